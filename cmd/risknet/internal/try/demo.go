// Package try has the commands for trying and measuring: "risknet demo", "testnet", "replay" and "bench".
package try

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/lmittmann/tint"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/testnet"
)

func NewDemoCommand() *cobra.Command {
	var nodes int
	var exit, verbose bool
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a whole network in one process, as a demonstration",
		Long: `Runs a whole network in one process, and demonstrates its main features. The network then keeps
running until you press Ctrl-C: it checks made-up payments, reports the fake shops among their
payees, and lets a node fail and recover.

The demo prints links to the web consoles of an acquirer, the hub and the auditor, and to a
desk for a team. Open them in your browser.

It ends with commands to paste into another terminal: two institutions report a merchant, and the
advice rises to step_up and then to deny.

The demo's files are temporary, and are removed when it exits. With 3 nodes, they use less than
500 MB of disk space.`,
		Example: "  risknet demo\n  risknet demo --exit",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			level := slog.LevelError + 1 // the demo kills nodes on purpose, so their errors are not shown
			if verbose {
				level = slog.LevelInfo
			}
			log := slog.New(tint.NewTextHandler(os.Stderr, &tint.Options{Level: level, NoColor: os.Getenv("NO_COLOR") != ""}))
			demo := &testnet.Demo{
				Nodes:   nodes,
				Out:     cmd.OutOrStdout(),
				Log:     log,
				Chinese: cli.IsChineseLocale(),
				Stay:    !exit,
				Open: func(ctx context.Context, profiles map[string]string) error {
					return openConsoles(ctx, cmd.OutOrStdout(), profiles, nodes)
				},
			}
			err := demo.Run(ctx)
			if errors.Is(err, context.Canceled) && ctx.Err() != nil {
				return nil
			}
			return err
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", 3, "number of nodes")
	cmd.Flags().BoolVar(&exit, "exit", false, "exit after the demonstration, instead of keeping the network running")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also show the logs of the nodes")
	return cmd
}
