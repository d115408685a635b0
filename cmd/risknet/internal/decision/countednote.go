package decision

import (
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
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
