package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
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
		note(cmd, inLocale("the import of %s reported %s of them; if that was an interrupted run of this file, a full undo also needs: %s", "%s 的导入报送了其中 %s 条；如果那是本文件中断的一次导入，完全撤回还需执行：%s"),
			timeWithZone(run.At), formatCount(run.ChangedReports), client.UndoCommand(run.From, run.To)+flag)
	}
	if len(runs) == 0 || len(runs) > maxEarlierRuns {
		note(cmd, inLocale(`if an earlier run of this file was interrupted, "risknet list undo --since TIME%s" covers all your changes since that time, from all lists`,
			"如果本文件此前的导入曾中断，可用 risknet list undo --since TIME%s 撤回该时间以来本机构所有名单的变更"), flag)
	}
}

// noteListedBefore prints how many listings of the file remain after an undo of this run. It reports
// whether there are any.
func noteListedBefore(cmd *cobra.Command, result client.ImportResult) bool {
	n := result.ListedBefore()
	if n == 0 || result.UndoCommand() == "" || result.CoversInterruptedRuns {
		return false
	}
	note(cmd, inLocale("an undo of this run does not end %s of this file that existed before", "本文件有 %s 条名单记录在本次导入前已存在，撤回本次导入不会终止这些记录"), inLocale(countText(n, "listing"), formatCount(n)))
	return true
}
