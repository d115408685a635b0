package try

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/rules"
)

// warnOfUnknownZone asks for --zone if the rules may see other hours than the file shows. The rules
// still run, because leaving them out would hide their false positives.
func (o *replayOptions) warnOfUnknownZone(cmd *cobra.Command, h *history.History, assumedZones []string) {
	if h.IsSimulated || len(assumedZones) == 0 || cmd.Flags().Changed("zone") {
		return
	}
	isInOtherZone := func(source []byte) bool {
		set, err := rules.ParseOwn(source)
		return err == nil && set.UTCOffset != h.UTCOffset
	}
	if h.LacksZone || isInOtherZone(o.Rules) || isInOtherZone(o.OwnRules) {
		cli.Note(cmd, "warning: time-of-day rules may match the wrong payments, because the time zone is unknown; add --zone, such as --zone Asia/Shanghai")
	}
}
