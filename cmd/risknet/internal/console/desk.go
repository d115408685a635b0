package console

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/desk"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

func NewDeskCommand() *cobra.Command {
	return cli.NewCommandGroup("desk", "Run the console for a team, and take reports from programs", newDeskRunCommand(), newDeskBackupCommand())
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
		Long: `Serves the console to the officers of one member, who sign in at its identity provider. Grave
changes need two persons, and a trail says who did what. On a second port, the member's programs
report by JSON. Only the desk has a profile and a signing key.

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
		Short: "Verify the desk's trail, and save its data",
		Long: `Verifies the hashes of the whole trail. It then saves the trail, the outbox and the reports of
programs as a .tar.gz file, without keys and proposals. The desk may run meanwhile.

To restore it, unpack the file into the empty data folder of a stopped desk.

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
			cli.Printf(w, "saved %s; the trail is chained up to line %d, whose hash is %s\n", *out, chain.Lines, chain.LastHash)
		})
	}
	return cmd
}
