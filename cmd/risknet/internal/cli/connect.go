package cli

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// Dial creates a client from the --profile and --endpoint flags.
func Dial(cmd *cobra.Command) (*client.Client, error) {
	profile, err := LoadProfile(cmd)
	if err != nil {
		return nil, err
	}
	endpoint, _ := cmd.Flags().GetString("endpoint")
	c, err := client.Dial(profile, endpoint)
	if err == nil && endpoint == "" {
		path, _ := cmd.Flags().GetString("profile")
		c.RememberNodes(path + ".endpoints")
	}
	return c, err
}

// DialWithSigner returns a client and a signer (client.Author) that uses the profile's keys.
func DialWithSigner(cmd *cobra.Command) (*client.Client, *client.Author, error) {
	c, err := Dial(cmd)
	if err != nil {
		return nil, nil, err
	}
	a, err := client.NewAuthor(cmd.Context(), c)
	if err == nil {
		err = VerifyNetwork(c, a)
	}
	if err != nil {
		c.Close()
		return nil, nil, err
	}
	for _, keyErr := range c.Profile().SigningKeyErrors() {
		Note(cmd, "warning: %v. The other keys still work, which is enough for commands that need only one key", keyErr)
	}
	EnableRetries(cmd, a)
	if a, err = draftingAuthor(cmd, c, a); err != nil {
		c.Close()
		return nil, nil, err
	}
	return c, a, nil
}

// WithNode calls a function with a client for the profile's node, and then closes the client's connections.
func WithNode(cmd *cobra.Command, call func(*client.Client) error) error {
	c, err := Dial(cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	return call(c)
}

// WithAuthor is like WithNode, but also passes an Author for signing.
func WithAuthor(cmd *cobra.Command, call func(*client.Client, *client.Author) error) error {
	c, signer, err := DialWithSigner(cmd)
	if err != nil {
		return err
	}
	defer c.Close()
	return call(c, signer)
}

// EnableRetries makes the Author retry failed commands for up to retryTime and print periodic notices.
func EnableRetries(cmd *cobra.Command, a *client.Author) {
	a.Patience = retryTime
	var lastNote atomic.Int64
	a.Retrying = func(err error) { // several commands may fail at the same time
		now := time.Now().UnixNano()
		previous := lastNote.Load()
		if now-previous > int64(retryNoteInterval) && lastNote.CompareAndSwap(previous, now) {
			Note(cmd, "%s; retrying for up to %s (it is safe to press Ctrl-C)", withoutAPIRetryHint(err), a.Patience)
		}
	}
}

const (
	// retryTime is how long a command is retried while no majority of voters is available.
	retryTime = 2 * time.Minute
	// retryNoteInterval is the minimum time between retry notices.
	retryNoteInterval = 20 * time.Second
)

// certificateWarningOnce prevents a second warning if a command connects twice.
var certificateWarningOnce sync.Once

// LoadProfile loads the profile given by --profile. It fails if the profile's certificate has
// expired.
func LoadProfile(cmd *cobra.Command) (*client.Profile, error) {
	path, _ := cmd.Flags().GetString("profile")
	if path == "" {
		return nil, Usagef("profile: no profile was specified; use --profile or set %s", client.ProfileEnv)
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
	certificateWarningOnce.Do(func() { Note(cmd, "warning: %v", certErr) })
	return nil
}

// VerifyNetwork returns an error if author would sign for a network other than the one in the
// client's profile. It compares network IDs, because two networks can share a name and a CA.
func VerifyNetwork(c *client.Client, author *client.Author) error {
	return c.VerifyNetworkID(author.Network) // fails for any other network
}

// FollowTestClock makes this process use the clock of the profile's network, if that is a test
// network whose clock was set ahead. It does nothing for commands that start networks or nodes.
// They need no profile, and one set in the environment may belong to another network.
func FollowTestClock(cmd *cobra.Command) error {
	profile, _ := cmd.Flags().GetString("profile")
	path := cmd.CommandPath()
	if profile == "" || slices.ContainsFunc([]string{"testnet", "demo", "node run"}, func(name string) bool {
		return strings.HasPrefix(path, "risknet "+name)
	}) {
		return nil
	}
	return wallclock.Follow(filepath.Dir(profile))
}

const WaitPollInterval = 200 * time.Millisecond
