package list

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// earlierRunPeriod is how far back an import looks for earlier runs. It is less than a day, so
	// that a nightly import does not offer to undo the previous night.
	earlierRunPeriod  = 20 * time.Hour
	earlierRunTimeout = 10 * time.Second
	maxEarlierRuns    = 5
)

// noteEarlierRuns is for networks before protocol 9, where the undo of an import does not cover an
// interrupted run before it. It prints the undo commands of the recent imports that reported those listings.
func noteEarlierRuns(cmd *cobra.Command, c *client.Client, reporter risk.ID, result client.ImportResult) {
	if !noteListedBefore(cmd, result) {
		return
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), earlierRunTimeout)
	defer cancel()
	runs, _ := c.EarlierImports(ctx, reporter, &result, wallclock.Now().Add(-earlierRunPeriod)) // after an error, --since is offered
	flag := ""
	if result.LacksUndo {
		flag = " --as-errors"
	}
	for _, run := range runs[:min(len(runs), maxEarlierRuns)] {
		cli.Note(cmd, "the import at %s reported %s of them; if that was an interrupted run of this file, a full undo also requires: %s",
			cli.TimeWithZone(run.At), cli.FormatCount(run.ChangedReports), client.UndoCommand(run.From, run.To)+flag)
	}
	if len(runs) == 0 || len(runs) > maxEarlierRuns {
		cli.Note(cmd, `if an earlier run of this file was interrupted, "risknet list undo --since TIME%s" covers all your changes since that time, from all lists`, flag)
	}
}

// noteListedBefore prints how many listings of the file remain after an undo of this run. It reports
// whether there are any.
func noteListedBefore(cmd *cobra.Command, result client.ImportResult) bool {
	n := result.ListedBefore()
	if n == 0 || result.UndoCommand() == "" || result.CoversInterruptedRuns {
		return false
	}
	cli.Note(cmd, "undoing this run does not remove %s in this file that already existed", i18n.Count(n, "listing"))
	return true
}
