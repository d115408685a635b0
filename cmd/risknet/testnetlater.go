package main

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/testnet"
)

func newTestnetLaterCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "later --dir DIR --by DURATION",
		Short: "Move the test network's clock forward, for example to test deadlines",
		Long: `Move the test network's clock forward, for example to test what happens after a deadline or at the
end of a month. The command restarts the running nodes with the new time. Stopped nodes stay stopped.

This machine's clock does not change. Other risknet commands use the test network's time if you run
them with a profile from DIR/profiles. If "risknet console" is running, restart it so that it uses the
new time too.`,
		Example: "  risknet testnet later --dir /tmp/net --by 25h",
		Args:    cobra.NoArgs,
	}
	duration := cli.DurationFlag(cmd, "by", 0, "how far to move the clock forward, such as 25h or 3d (required)")
	cmd.Flags().StringVar(&dir, "dir", "", "directory with the test network's files (required)")
	cli.RequireFlags(cmd, "dir", "by")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *duration <= 0 {
			return cli.Usagef("by: must be more than 0, such as 25h or 3d")
		}
		plan, err := testnet.Load(dir)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Minute)
		defer cancel()
		if err := errors.Join(plan.AdvanceClocks(ctx, time.Duration(*duration)), wallclock.Follow(plan.ProfileDir())); err != nil {
			return err
		}
		now := wallclock.Now()
		return cli.Emit(cmd, map[string]string{"now": now.Format(time.RFC3339)}, func(w io.Writer) {
			if cli.IsTerminal(os.Stdout) { // scripts written for earlier releases expect no output
				cli.Printf(w, "the network's time is now %s\n", now.Format("2006-01-02 15:04"))
			}
		})
	}
	return cmd
}
