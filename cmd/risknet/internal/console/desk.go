package console

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

func NewDeskCommand() *cobra.Command {
	return cli.NewCommandGroup("desk", "Run the desk: a multi-user console that also accepts reports from programs", newDeskRunCommand(), newDeskBackupCommand())
}

func deskConfigFlag(cmd *cobra.Command) *string {
	path := cmd.Flags().String("config", "", "`file` with the desk's settings")
	cli.RequireFlags(cmd, "config")
	return path
}

func newDeskRunCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run --config FILE",
		Short: "Run a member's desk until it is stopped",
		Long: `Serves the console to one member's staff, who sign in through the member's identity provider.
High-risk changes require four-eyes approval, and an audit log records who did what. On a second
port, the member's programs submit reports as JSON. Only the desk holds a profile and a signing key.

The settings are described in docs/deploy/desk.md.`,
		Example: "  risknet desk run --config desk.yaml",
		Args:    cobra.NoArgs,
	}
	path := deskConfigFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		config, err := desk.LoadConfig(*path)
		if err != nil {
			return err
		}
		if err := wallclock.Follow(filepath.Dir(config.Profile)); err != nil {
			return err
		}
		listeners, err := desk.Listen(cmd.Context(), config)
		if err != nil {
			return err
		}
		log := slog.New(slog.NewTextHandler(os.Stderr, nil))
		return (&desk.Desk{Config: config, Log: log, Now: wallclock.Now}).Run(cmd.Context(), listeners)
	}
	return cmd
}

type deskBackupJSON struct {
	File     string `json:"file"`
	Lines    int    `json:"lines"`
	LastHash string `json:"last_hash"`
}

func newDeskBackupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup --config FILE --out FILE",
		Short: "Verify the desk's audit log, and back up its data",
		Long: `Verifies the hashes of the whole audit log. It then saves the audit log, the outbox and the reports
submitted by programs as a .tar.gz file. Keys and proposals are not included. The desk can keep
running during the backup.

To restore it, unpack the file into the empty data directory of a stopped desk.

JSON: {"file","lines","last_hash"}.`,
		Example: "  risknet desk backup --config desk.yaml --out desk.tar.gz",
		Args:    cobra.NoArgs,
	}
	path := deskConfigFlag(cmd)
	out := cmd.Flags().String("out", "", "new `file` for the backup")
	cli.RequireFlags(cmd, "out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		config, err := desk.LoadConfig(*path)
		if err != nil {
			return err
		}
		chain, err := desk.Backup(config, *out)
		if err != nil {
			return err
		}
		return cli.Emit(cmd, deskBackupJSON{*out, chain.Lines, chain.LastHash}, func(w io.Writer) {
			cli.Printf(w, "saved %s; the audit log's hash chain is intact up to line %d, whose hash is %s\n", *out, chain.Lines, chain.LastHash)
		})
	}
	return cmd
}
