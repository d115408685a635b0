package decision

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

// totalJSON is a counter that a rule has read, with a page of its payments.
type totalJSON struct {
	Name     string               `json:"name"`
	Text     string               `json:"text"`
	Total    *int64               `json:"total,omitempty"`
	IsAmount bool                 `json:"is_amount,omitempty"`
	Payments []countedPaymentJSON `json:"payments"`
	Next     string               `json:"next,omitempty"`
	Unstored *int64               `json:"unstored,omitempty"`
	KeptFrom string               `json:"kept_from,omitempty"`
	Error    string               `json:"error,omitempty"` // why there are no payments

	total explain.Total
	page  *apiv1.OpenedTotal
	err   error
}

type countedPaymentJSON struct {
	DecisionID    string `json:"decision_id"`
	TransactionID string `json:"transaction_id,omitempty"`
	At            string `json:"at"`
	Amount        int64  `json:"amount"`
	Currency      string `json:"currency,omitempty"`
	Advice        string `json:"advice"`
	Share         int64  `json:"share"`
}

// totalFlags select a total and its page.
type totalFlags struct {
	name, after string
	limit       uint32
}

func (f *totalFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.name, "total", "", "list the payments behind only this counter `value`, such as own/near_limit.amount or payer.count_1h")
	cmd.Flags().StringVar(&f.after, "after", "", "with --total: continue after the page that printed this `cursor`")
	cmd.Flags().Uint32Var(&f.limit, "limit", 20, "number of payments to list for each total, at most 1,000")
}

// open returns the totals that the matching rules have read, or the one that the flags name. Only for that one is it an
// error if the payments cannot be listed.
func (f *totalFlags) open(ctx context.Context, c *client.Client, d *apiv1.Decision, programs []*rules.Program) (opened []totalJSON, err error) {
	if f.name == "" {
		for _, total := range explain.TotalsOf(d, programs) {
			opened = append(opened, f.openTotal(ctx, c, d, total))
		}
		return opened, nil
	}
	short := strings.TrimPrefix(f.name, rules.CounterPrefix)
	var known []string
	for _, total := range explain.TotalsOf(d, programs) {
		if known = append(known, total.Values[0].Name); total.Label == short || total.Label == rules.OwnPrefix+short {
			short = total.Values[0].Name
		}
	}
	for _, name := range []string{short, rules.OwnPrefix + short} {
		for _, p := range programs {
			if value, ok := p.FindValue(name); ok {
				one := f.openTotal(ctx, c, d, explain.TotalOf(value))
				return []totalJSON{one}, one.err
			}
		}
	}
	if len(known) == 0 {
		return nil, problem.Errorf("total: the rules of this decision have no counter value %.100q; use a name such as own/near_limit.amount or payer.count_1h", f.name)
	}
	return nil, problem.Errorf("total: the rules of this decision have no counter value %.100q; use one of %s", f.name, strings.Join(known, ", "))
}

func (f *totalFlags) openTotal(ctx context.Context, c *client.Client, d *apiv1.Decision, total explain.Total) totalJSON {
	value := total.Values[0]
	out := totalJSON{Name: value.Name, Text: total.Describe(d).String(), Payments: []countedPaymentJSON{}, total: total}
	if value.Counter.Only.IsAboutHabit() {
		return out
	}
	if out.page, out.err = c.OpenTotal(ctx, &apiv1.OpenTotalRequest{DecisionId: d.Id, Name: value.Name, After: f.after, Limit: f.limit}); out.err != nil {
		out.Error = out.err.Error()
		return out
	}
	out.Total, out.IsAmount, out.Next = out.page.Total, out.page.IsAmount, out.page.Next
	out.Unstored, out.KeptFrom = out.page.Unstored, cli.TimeText(out.page.KeptFromMs)
	for _, p := range out.page.Payments {
		out.Payments = append(out.Payments, countedPaymentJSON{p.DecisionId, p.TransactionId, cli.TimeText(p.AtMs), p.Amount, p.Currency, p.Advice, p.Share})
	}
	return out
}

func (t *totalJSON) print(w io.Writer, d *apiv1.Decision) {
	cli.Printf(w, "counter %s: %s\n", t.total.Label, t.total.Describe(d))
	if t.err != nil {
		cli.Printf(w, "  its payments cannot be listed: %v\n", t.err)
	}
	if t.page == nil {
		return
	}
	var rows []table.Row
	for _, p := range t.page.Payments {
		rows = append(rows, table.Row{
			cli.LocalTime(p.AtMs), cli.AdviceText(p.Advice), textform.OneLine(p.TransactionId), client.AmountText(p.Amount, p.Currency), p.DecisionId,
		})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("time", "advice", "transaction", "amount", "id"), rows)
	}
	for _, note := range explain.TotalNotes(t.total.Values[0].Counter, t.page, cli.LocalTime) {
		cli.Printf(w, "  %s\n", note)
	}
	if t.Next != "" {
		cli.Printf(w, "  next page: %s\n", fmt.Sprintf("risknet decision show %s --total %s --after %s", d.Id, t.Name, t.Next))
	}
}
