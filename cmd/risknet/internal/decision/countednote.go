package decision

import (
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk/payment"
)

// noteCountedRows says which rows of a file count as payments, unless none of them can. flags holds the fields
// that all rows share.
func noteCountedRows(cmd *cobra.Command, flags *apiv1.Payment, columns []client.Column) {
	if flags.GetRefund() {
		return
	}
	hasColumn := func(fields ...string) bool {
		return slices.ContainsFunc(columns, func(c client.Column) bool { return slices.Contains(fields, c.Field) })
	}
	hasAmountOrID := flags.GetAmount() != 0 || flags.GetAmountDecimal() != "" || flags.GetTransactionId() != "" ||
		hasColumn("amount", "amount_decimal", "transaction_id")
	if hasColumn("phase") || payment.IsCountedByName(flags.GetPhase(), flags.GetPurpose(), hasAmountOrID) {
		cli.Note(cmd, "only rows with a transaction id load history into the counters; to backtest rules without changing any data, use risknet replay FILE")
	}
}

// noteLoad says how many rows were taken as history, and how many as payments that are still to be made.
func noteLoad(cmd *cobra.Command, l client.LoadCounts) {
	history := l.Paid + l.Failed + l.Assumed
	if history == 0 {
		return
	}
	cli.Note(cmd, "loaded %s as history: %s paid, %s failed, and %s without a result, which count as paid",
		i18n.Count(history, "row"), cli.FormatCount(l.Paid), cli.FormatCount(l.Failed), cli.FormatCount(l.Assumed))
	if l.Pending > 0 {
		cli.Note(cmd, "counted %s by the advice, as payments that are still to be made; add --history if they have been made", i18n.Count(l.Pending, "row"))
	}
	if l.Known > 0 {
		cli.Note(cmd, "%s repeated a payment that the node had already, and did not count again", i18n.Count(l.Known, "row"))
	}
	if l.Covered > 0 {
		cli.Note(cmd, "%s did not count, because the counters have that period already; its decisions are gone, so the node cannot tell whether a row is new", i18n.Count(l.Covered, "row"))
	}
	if l.Unstored > 0 {
		cli.Note(cmd, "warning: %s counted, but the node has no room for the decisions, so trials, new counters and findings lack them; raise decisions.bytes", i18n.Count(l.Unstored, "row"))
	}
}
