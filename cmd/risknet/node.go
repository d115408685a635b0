package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/lmittmann/tint"
	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/node"
)

func newNodeCommand() *cobra.Command {
	return cli.NewCommandGroup("node", "Run a node, back it up, or add one to the network",
		newNodeRunCommand(), newNodeInviteCommand(), newNodeJoinCommand(), newNodeBackupCommand(), newNodeRestoreCommand(), newNodeRejoinCommand(), newNodeCleanCommand(), newNodeMoveCommand(),
		newNodeConfigCommand())
}

func newNodeRunCommand() *cobra.Command {
	var configFile string
	cmd := &cobra.Command{
		Use:     "run --config FILE",
		Short:   "Run a node in the foreground until you stop it with Ctrl-C or SIGTERM",
		Example: "  risknet node run --config /etc/risknet/node.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// Only the node's own user may access its files and its fault injection socket,
			// regardless of the inherited umask.
			setPrivateUmask()
			cfg, err := node.LoadConfig(configFile)
			if err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			return runNode(ctx, cfg)
		},
	}
	cmd.Flags().StringVar(&configFile, "config", "", "the node's configuration file (required)")
	_ = cmd.MarkFlagRequired("config")
	return cmd
}

func runNode(ctx context.Context, cfg node.Config) error {
	log, err := newLogger(cfg.Log)
	if err != nil {
		return err
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Ignore(syscall.SIGPIPE) // the same hangup may end a program that reads the log
	backgroundCtx, stop := context.WithCancel(ctx)
	var background sync.WaitGroup
	background.Go(func() { limitHeapGrowth(backgroundCtx) })
	background.Go(func() { logHangups(backgroundCtx, hangups, log) })
	defer background.Wait()
	defer stop()
	return node.Serve(ctx, cfg, node.Environment{Version: cli.SourceVersion()}, log, nil)
}

// logHangups logs each SIGHUP, because its sender may expect the node to reload something.
func logHangups(ctx context.Context, hangups <-chan os.Signal, log *slog.Logger) {
	for {
		select {
		case <-hangups:
			log.Info("SIGHUP has no effect: certificates are reloaded automatically, and changed settings need a restart")
		case <-ctx.Done():
			return
		}
	}
}

// newLogger returns a logger that writes JSON or plain text to standard error. On a terminal, the
// text is in colour.
func newLogger(cfg node.LogConfig) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(cfg.Level)); err != nil {
		return nil, err
	}
	if cfg.Format == "json" {
		return slog.New(slog.NewJSONHandler(&cli.EscapingWriter{Out: os.Stderr}, &slog.HandlerOptions{Level: level})), nil
	}
	noColor := os.Getenv("NO_COLOR") != "" || !isatty.IsTerminal(os.Stderr.Fd())
	return slog.New(tint.NewHandler(os.Stderr, &tint.Options{Level: level, NoColor: noColor})), nil
}
