package main

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// firstProtocolWithStages is the first protocol version that supports staged rollouts and a
// configurable stop limit. The stop limit is the share of all payments that a new rule set may stop
// in addition to those that the previous set stops.
const firstProtocolWithStages = 8

// addStopLimitFlag adds --may-stop, which sets a rule set's stop limit.
func addStopLimitFlag(cmd *cobra.Command) *cli.Percentage {
	limit := cli.Percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "share of all payments that the new set may stop in addition to those that the previous set stops; above 1%, several people at the hub must sign")
	return &limit
}

// stopLimitText returns a sentence for the activation prompt. It compares the stop limit with the
// result of a trial on past payments.
func stopLimitText(stopLimit cli.Percentage, previousVersion uint32, trial *client.DraftTrial) string {
	if previousVersion == 0 {
		return ""
	}
	trialText := cli.Tr("no trial result is available")
	if trial != nil && trial.Stopped != nil {
		trialText = cli.Tr("in the trial it stopped %s", formatRoundedPercent(*trial.Stopped))
	}
	return cli.Tr(" It may stop an extra %s of all payments, compared with rule set %d; %s.", &stopLimit, previousVersion, trialText)
}

// formatRoundedPercent formats millionths as a percentage. One decimal is enough, because a trial
// is only a sample.
func formatRoundedPercent(millionths uint32) string {
	return strconv.FormatFloat(float64(millionths)/10_000, 'f', 1, 64) + "%"
}

// warnAboveStopLimit warns if a rule set exceeded its stop limit in the trial. If the set were
// activated, nodes would revert the rules that stop too many payments.
func warnAboveStopLimit(cmd *cobra.Command, stopLimit cli.Percentage, previousVersion uint32, trial *client.DraftTrial) {
	if previousVersion == 0 || trial.Stopped == nil || *trial.Stopped <= uint32(stopLimit) {
		return
	}
	cli.Note(cmd, "warning: in the trial, the new set stopped an extra %s of all payments compared with rule set %d, but the limit is %s. Once the set is in force, each node would revert the rules that stop too many. If this increase is intended, raise the limit with --may-stop",
		formatRoundedPercent(*trial.Stopped), previousVersion, &stopLimit)
}
