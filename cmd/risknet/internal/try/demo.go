// Package try has the commands for trying and measuring: "risknet demo", "testnet", "replay" and "bench".
package try

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/lmittmann/tint"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/testnet"
)

func NewDemoCommand() *cobra.Command {
	var nodes int
	var exit, verbose bool
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a whole network in one process, as a demonstration",
		Long: `Runs a whole network in one process, and demonstrates its main features. The network then keeps
running until you press Ctrl-C: it checks simulated payments, lists a merchant from time to
time, and lets a node fail and recover.

The demo prints links to the web consoles of an acquirer, the hub and the auditor, and to a
desk for a team. Open them in your browser.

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
					return openConsoles(ctx, cmd.OutOrStdout(), profiles)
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

// openConsoles starts one console each for an acquirer, the hub and the auditor. It prints their
// links, and serves the consoles until ctx is done.
func openConsoles(ctx context.Context, out io.Writer, profiles map[string]string) error {
	group, groupCtx := errgroup.WithContext(ctx)
	var links strings.Builder
	var serve []func() error
	for _, console := range []struct{ profile, name string }{
		{"member-1", cli.Tr("{demo console}acquirer")},
		{"hub", cli.Tr("{demo console}hub")},
		{"auditor", cli.Tr("{demo console}auditor")},
	} {
		path := profiles[console.profile]
		profile, err := client.LoadProfile(path)
		if err != nil {
			return err
		}
		c, err := client.Dial(profile, "")
		if err != nil {
			return err
		}
		defer c.Close()
		server, listener, err := shared.NewConsole(ctx, c, path)
		if err != nil {
			return err
		}
		defer listener.Close()
		server.MarkDemo()
		fmt.Fprintf(&links, "   %s: %s\n", console.name, server.Link(""))
		serve = append(serve, func() error { return server.Serve(groupCtx, listener) })
	}
	deskAddress, serveDesk, err := newDemoDesk(groupCtx, profiles["member-1"])
	if err != nil {
		return err
	}
	serve = append(serve, serveDesk)
	fmt.Fprintf(&links, "   %s: %s\n", cli.Tr("the acquirer's desk, for a team"), deskAddress)
	fmt.Fprintf(out, "   %s\n%s", cli.Tr("payments keep arriving: open a console in your browser to see its pending tasks; each link works once"), links.String())
	for _, serveConsole := range serve {
		group.Go(serveConsole)
	}
	return group.Wait()
}
