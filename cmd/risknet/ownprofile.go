package main

import (
	"errors"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
)

// certificateWarningOnce prevents a second warning if a command connects twice.
var certificateWarningOnce sync.Once

// loadProfile loads the profile given by --profile. It fails if the profile's certificate has
// expired.
func loadProfile(cmd *cobra.Command) (*client.Profile, error) {
	path, _ := cmd.Flags().GetString("profile")
	if path == "" {
		return nil, usagef("profile: no profile was specified; use --profile or set %s", client.ProfileEnv)
	}
	profile, err := client.LoadProfile(path)
	if err != nil {
		return nil, err
	}
	return profile, verifyCertificateExpiry(cmd, profile)
}

// verifyCertificateExpiry fails if the profile's certificate has expired, and warns if it expires
// soon. Other problems with the profile's files are reported when the files are used.
func verifyCertificateExpiry(cmd *cobra.Command, p *client.Profile) error {
	certErr, ok := errors.AsType[*client.CertificateError](p.CheckCertificate(time.Now()))
	switch {
	case !ok:
		return nil
	case certErr.HasExpired:
		return certErr
	}
	certificateWarningOnce.Do(func() { note(cmd, "warning: %v", certErr) })
	return nil
}

// verifyNetwork returns an error if author would sign for a network other than the one in the
// client's profile. It compares network IDs, because two networks can share a name and a CA.
func verifyNetwork(c *client.Client, author *client.Author) error {
	return c.VerifyNetworkID(author.Network) // fails for any other network
}
