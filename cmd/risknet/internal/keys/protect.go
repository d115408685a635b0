package keys

import (
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/keyfile"
)

func newKeyProtectCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "protect FILE",
		Short: "Encrypt a signing key or the CA's key with a passphrase",
		Long: `Replaces the file with an encrypted one, which ssh-add can also read. Commands then take the key
from your ssh-agent, or ask for the passphrase. Without a terminal, they read it from the file
specified by RISKNET_PASSPHRASE_FILE.`,
		Example: "  risknet key protect signing.key",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if name := filepath.Base(args[0]); name == "tls.key" || name == "log.key" {
				return cli.Usagef("FILE: nodes and programs can read %s only if it is unencrypted; specify a signing key or the CA's key", name)
			}
			if err := keyfile.Protect(args[0]); err != nil {
				return err
			}
			return cli.Emit(cmd, map[string]string{"file": args[0]}, func(w io.Writer) {
				cli.Printf(w, "encrypted %s; earlier copies and backups still contain the unencrypted key\n", args[0])
			})
		},
	}
}
