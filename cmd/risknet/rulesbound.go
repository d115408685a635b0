package main

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// firstProtocolWithStages is the first protocol version that supports staged rollouts and a
// configurable stop limit. The stop limit is the share of all payments that a new rule set may stop
// in addition to those that the previous set stops.
const firstProtocolWithStages = 8

// percentage is a share of all payments, stored in millionths. As a flag value, it is written like
// "3%".
type percentage uint32

func (p *percentage) String() string { return explain.FormatMillionths(uint32(*p)) }
func (p *percentage) Type() string   { return "percent" }

func (p *percentage) Set(text string) error {
	number, hasPercent := strings.CutSuffix(norm.NFKC.String(text), "%") // NFKC converts full-width characters
	integer, decimals, _ := strings.Cut(number, ".")
	millionths, err := strconv.ParseUint(integer+(decimals + "0000")[:4], 10, 32)
	if !hasPercent || err != nil || len(decimals) > 4 || millionths == 0 || millionths > 1_000_000 {
		return problem.Errorf("must be above %s and at most %s, with up to 4 decimals, such as %s", "0%", "100%", "3%")
	}
	*p = percentage(millionths)
	return nil
}

// addStopLimitFlag adds --may-stop, which sets a rule set's stop limit.
func addStopLimitFlag(cmd *cobra.Command) *percentage {
	limit := percentage(risk.DefaultStopLimit)
	cmd.Flags().Var(&limit, "may-stop", "share of all payments that the new set may stop in addition to those that the previous set stops; above 1%, several people at the hub must sign")
	return &limit
}

// stopLimitText returns a sentence for the activation prompt. It compares the stop limit with the
// result of a trial on past payments.
func stopLimitText(stopLimit percentage, previousVersion uint32, trial *client.DraftTrial) string {
	if previousVersion == 0 {
		return ""
	}
	trialText := tr("no trial result is available")
	if trial != nil && trial.Stopped != nil {
		trialText = tr("in the trial it stopped %s", formatRoundedPercent(*trial.Stopped))
	}
	return tr(" It may stop an extra %s of all payments, compared with rule set %d; %s.", &stopLimit, previousVersion, trialText)
}

// formatRoundedPercent formats millionths as a percentage. One decimal is enough, because a trial
// is only a sample.
func formatRoundedPercent(millionths uint32) string {
	return strconv.FormatFloat(float64(millionths)/10_000, 'f', 1, 64) + "%"
}

// warnAboveStopLimit warns if a rule set exceeded its stop limit in the trial. If the set were
// activated, nodes would revert the rules that stop too many payments.
func warnAboveStopLimit(cmd *cobra.Command, stopLimit percentage, previousVersion uint32, trial *client.DraftTrial) {
	if previousVersion == 0 || trial.Stopped == nil || *trial.Stopped <= uint32(stopLimit) {
		return
	}
	note(cmd, "warning: in the trial, the new set stopped an extra %s of all payments compared with rule set %d, but the limit is %s. Once the set is in force, each node would revert the rules that stop too many. If this increase is intended, raise the limit with --may-stop",
		formatRoundedPercent(*trial.Stopped), previousVersion, &stopLimit)
}
