package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
)

type createdCAJSON struct {
	Network     string `json:"network"`
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
	Until       string `json:"until"`
}

func newCreateCACommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "new --out DIR",
		Short: "Make a new CA to replace the network's current CA",
		Long: `Make a new certificate authority (CA) to replace the network's current CA. The command writes the
new CA to DIR as ca.pem and ca.key. It reads the current CA only to copy the network's name.

No node trusts the new CA yet. To switch to it:

1. Append the new ca.pem to the CA file of every node and every profile.
2. Issue all certificates again with the new CA.
3. Remove the old CA's certificate from the CA files.

For the exact commands, see "Renew the CA" in docs/operations.md.`,
		Example: "  risknet ca new --ca ca.pem --out new-ca", Args: cobra.NoArgs}
	ca := cmd.Flags().String("ca", "ca.pem", "certificate `file` of the network's current CA")
	dir := cmd.Flags().String("out", "", "write the files to this `directory` (required)")
	_ = cmd.MarkFlagRequired("out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		out, err := createCA(*ca, *dir, time.Now())
		if err != nil {
			return err
		}
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "created %s and %s (keep the key secret); the new CA for %s is valid until %s; no node trusts it yet\n", out.Certificate, out.Key, out.Network, out.Until)
		})
	}
	return cmd
}

// createCA creates a CA for the same network as the CA in oldFile. It never overwrites an existing
// key, because certificates signed with it may still be in use.
func createCA(oldFile, dir string, now time.Time) (createdCAJSON, error) {
	cert, err := shared.ReadCertificate(oldFile)
	if err != nil {
		return createdCAJSON{}, fmt.Errorf("ca: %w", err)
	}
	if !cert.IsCA {
		return createdCAJSON{}, problem.Errorf("ca: %s is not the certificate of a CA; specify the network's CA certificate", oldFile)
	}
	out := createdCAJSON{Network: strings.Join(cert.Subject.Organization, " "), Certificate: filepath.Join(dir, "ca.pem"),
		Key: filepath.Join(dir, "ca.key"), Until: now.AddDate(10, 0, 0).UTC().Format(time.DateOnly)}
	for _, file := range []string{out.Certificate, out.Key} {
		if _, err := os.Lstat(file); err == nil {
			return out, problem.Errorf("out: %s exists, and a CA's files are never overwritten; choose another directory", file)
		}
	}
	authority, err := node.NewAuthority(out.Network, now)
	if err != nil {
		return out, err
	}
	key, err := authority.KeyPEM()
	if err != nil {
		return out, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return out, fmt.Errorf("out: %w", err)
	}
	return out, errors.Join(durable.ReplaceFile(out.Key, key), durable.Replacement{Mode: 0o644}.Write(out.Certificate, authority.CertificatePEM()))
}
