package decision

import (
	"cmp"
	"encoding/hex"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/payment/ranking"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

type rankingJSON struct {
	Merchants []rankedMerchantJSON `json:"merchants"`
	More      int                  `json:"more"` // merchants beyond --limit
	From      string               `json:"from"`
	RankedBy  ranking.Order        `json:"ranked_by"`

	Unreachable     []string `json:"unreachable,omitempty"`
	LeftOut         uint64   `json:"left_out,omitempty"`
	CompleteFrom    string   `json:"complete_from,omitempty"`
	ReadFrom        string   `json:"read_from,omitempty"`
	WithoutMerchant int      `json:"without_merchant,omitempty"`
}

type rankedMerchantJSON struct {
	Merchant      string           `json:"merchant,omitempty"` // from --names
	Tokens        []string         `json:"tokens"`
	TransactionID string           `json:"transaction_id,omitempty"`
	Count         int              `json:"count"`
	Payers        int              `json:"payers"`
	Amounts       map[string]int64 `json:"amounts"`
	Payments      *int             `json:"payments,omitempty"`
	MorePayments  bool             `json:"more_payments,omitempty"`
	Share         float64          `json:"share,omitempty"`
	Reason        string           `json:"reason,omitempty"`
	Rule          string           `json:"rule,omitempty"`
}

func newDecisionMerchantsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "merchants",
		Short: "Rank your merchants by disputed or flagged payments in the last 28 days",
		Long: `Ranks your merchants by the chargebacks and confirmed frauds recorded in the last 28 days. Merchants
with disputes from at least three payers come first, by disputes per payment. If the period's
decisions are incomplete, no share is shown, and merchants are ranked by payers.

Cash-out and gambling cause no disputes. To find them, add --flagged.

JSON: {"merchants":[{"merchant","tokens","transaction_id","count","payers","amounts","payments",
"more_payments","share","reason","rule"}],"more","from","ranked_by"}. "count" is the number of
disputed or flagged payments, and "amounts" are in minor units. With "more_payments", "share" is an
upper bound. Payments are missing if there is "unreachable", "left_out", "complete_from",
"read_from" or "without_merchant". With -o ndjson, each merchant is printed on its own line.`,
		Example: "  risknet decision merchants --names merchants.csv\n  risknet decision merchants --flagged -o json",
		Args:    cobra.NoArgs,
	}
	isFlagged := cmd.Flags().Bool("flagged", false, "rank by the payments that got any advice other than allow, and show the most common reason")
	limit := cmd.Flags().Uint("limit", 50, "maximum number of merchants to show; 0 shows all")
	names := cmd.Flags().String("names", "", "`file` with your merchant numbers, to show them in place of tokens; the file is not sent to the node")
	fileFlags := shared.AddCustomerFileFlags(cmd, "kind of the identifiers in --names")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) (err error) {
			customers := &shared.CustomerList{}
			if *names != "" {
				if customers, err = fileFlags.Read(cmd, c, *names); err != nil {
					return err
				}
				customers.NoteSkippedLines(cmd, *names)
			}
			rank := ranking.Disputed
			if *isFlagged {
				rank = ranking.Flagged
			}
			result, err := rank(cmd.Context(), c, wallclock.Now())
			if err != nil {
				return err
			}
			return emitRanking(cmd, result, *limit, customers.Identifiers)
		})
	}
	return cmd
}

func emitRanking(cmd *cobra.Command, t *ranking.Table, limit uint, numbers client.IdentifiersByToken) error {
	rows := t.Rows
	if limit > 0 && limit < uint(len(rows)) {
		rows = rows[:limit]
	}
	out := rankingJSON{
		Merchants: []rankedMerchantJSON{}, More: len(t.Rows) - len(rows), From: cli.TimeText(t.FromMs), RankedBy: t.Order,
		Unreachable: t.Unreachable, LeftOut: t.LeftOut, WithoutMerchant: t.WithoutMerchant,
		CompleteFrom: cli.TimeText(t.CompleteFromMs), ReadFrom: cli.TimeText(t.ReadFromMs),
	}
	for _, row := range rows {
		out.Merchants = append(out.Merchants, newRankedMerchantJSON(row, numbers))
	}
	var value any = out
	if format, _ := cli.FormatOf(cmd); format == "ndjson" {
		value = out.Merchants
	}
	err := cli.Emit(cmd, value, func(w io.Writer) { printRanking(w, &out, rows) })
	if out.More > 0 {
		cli.Note(cmd, "merchants not shown: %s; to see all, add --limit 0", cli.FormatCount(out.More))
	}
	cli.NoteTableWarnings(cmd, t.Warnings(cli.LocalTime))
	return err
}

func newRankedMerchantJSON(row *ranking.Row, numbers client.IdentifiersByToken) rankedMerchantJSON {
	out := rankedMerchantJSON{TransactionID: row.TransactionID, Count: row.Count, Payers: row.Payers, Amounts: row.Amounts}
	for _, t := range row.Merchant.Tokens {
		token := hex.EncodeToString(t.Token)
		out.Tokens = append(out.Tokens, token)
		out.Merchant = cmp.Or(out.Merchant, numbers[token])
	}
	if row.Total != nil {
		out.Payments, out.MorePayments = &row.Total.Payments, row.Total.IsLowerBound
	}
	if share, ok := row.Share(); ok {
		out.Share = share
	}
	if row.Reason != nil {
		out.Reason, out.Rule = row.ReasonText().String(), row.Reason.Rule
	}
	return out
}

// tagLength is the number of a token's last hex digits that stand for a merchant, as in the console.
const tagLength = 6

func printRanking(w io.Writer, out *rankingJSON, rows []*ranking.Row) {
	if len(rows) == 0 {
		cli.Printf(w, "%s\n", cli.Tr("No merchant has such payments in this period."))
		return
	}
	isFlagged := out.RankedBy == ranking.ByCount
	var lines []table.Row
	for i, row := range rows {
		var sums []string
		for _, currency := range slices.Sorted(maps.Keys(row.Amounts)) {
			sums = append(sums, client.AmountText(row.Amounts[currency], currency))
		}
		token := out.Merchants[i].Tokens[0]
		line := table.Row{cmp.Or(out.Merchants[i].Merchant, "#"+token[len(token)-tagLength:]), cli.OneLine(row.TransactionID)}
		if isFlagged {
			line = append(line, cli.OneLine(cli.Tr("%s", row.ReasonText())), cli.FormatCount(row.Count))
		} else {
			line = append(line, cli.FormatCount(row.Count), row.PaymentsText(), row.ShareText())
		}
		lines = append(lines, append(line, cli.FormatCount(row.Payers), strings.Join(sums, ", ")))
	}
	if isFlagged {
		cli.PrintColumns(w, 3, cli.Columns("merchant", "latest order", "reason", "flagged", "payers", "amount"), lines)
		return
	}
	cli.PrintColumns(w, 2, cli.Columns("merchant", "latest order", "disputes", "payments", "share", "payers", "amount"), lines)
}
