package rules

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/backtest/suggest"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

const million = 1_000_000

type suggestOptions struct {
	input   *shared.HistoryFlags
	mayStop cli.Percentage
	out     string
}

type suggestionJSON struct {
	LaterFrom   string           `json:"later_from"`
	Searched    suggest.Counts   `json:"searched"`
	Later       suggest.Counts   `json:"later"`
	Trials      [3]suggest.Trial `json:"budgets"`
	Hold        bool             `json:"hold"`
	UnusedFacts []string         `json:"unused_facts,omitempty"`
	Input       history.Remarks  `json:"input"`
}

func newRulesSuggestCommand() *cobra.Command {
	o := suggestOptions{mayStop: million / 100}
	cmd := &cobra.Command{
		Use:   "suggest FILE…",
		Short: "Find own rules in your past payments",
		Long: `Searches the first 60% of your past payments for at most five rules of at most three conditions. It
uses only the labels that were known by then. Then it shows what these rules would have done to the
later 40%, which it has not searched. It reads the files of "risknet replay" as one institution's,
and needs no node.

It writes the rules as an own set in shadow. With too few frauds, or if the rules do not hold on the
later payments, it writes nothing and fails.`,
		Example: "  risknet rules suggest payments.csv --outcomes chargebacks.csv --may-stop 1% --out own.yaml",
		Args:    cobra.MinimumNArgs(1),
		RunE:    o.run,
	}
	o.input = shared.AddHistoryFlags(cmd)
	cmd.Flags().Var(&o.mayStop, "may-stop", "share of the good payments that the rules may stop together")
	cmd.Flags().StringVar(&o.out, "out", "", "write the rules to this new `file`")
	return cmd
}

func (o *suggestOptions) run(cmd *cobra.Command, paths []string) error {
	if o.mayStop == 0 {
		return cli.Usagef("may-stop: give more than 0%%, such as 1%%")
	}
	if _, err := os.Lstat(o.out); err == nil {
		return cli.Usagef("out: %s exists already; name a new file", o.out)
	}
	h, remarks, err := o.input.Read(cmd, paths)
	if err != nil {
		return err
	}
	if h.LacksZone {
		cli.Note(cmd, "rules on the hour are left out, because the time zone is not known; add --zone, such as --zone Asia/Shanghai")
	}
	meter := cli.NewMeter(cmd, "check", int64(len(h.Payments)))
	options := suggest.Options{Budget: float64(o.mayStop) / million, Delay: o.input.Delay(), Progress: meter.Update}
	result, err := suggest.Run(cmd.Context(), h, options)
	meter.Finish()
	if err != nil {
		return err
	}
	failure := result.Verify()
	out := suggestionJSON{
		LaterFrom: time.UnixMilli(result.LaterFrom).UTC().Format(time.RFC3339Nano), Searched: result.Searched, Later: result.Later,
		Trials: result.Trials, Hold: failure == nil, UnusedFacts: result.UnusedFacts, Input: remarks,
	}
	if err := errors.Join(cli.Emit(cmd, out, out.print), failure); err != nil || o.out == "" {
		return err
	}
	if err := durable.ReplaceFile(o.out, result.Chosen().Source); err != nil {
		return problem.Errorf("out: %w; name a file that you can write", err)
	}
	cli.Note(cmd, "wrote the rules to %[1]s, in shadow; risknet replay gives the same figures with --own-rules %[1]s --since %[2]s", o.out, out.LaterFrom)
	return nil
}

func (out *suggestionJSON) print(w io.Writer) {
	cli.Printf(w, "searched the %s payments before %s, with the %s frauds that were known by then\n",
		cli.FormatCount(out.Searched.Payments()), out.LaterFrom, cli.FormatCount(out.Searched.Frauds.Payments))
	shared.PrintHistoryRemarks(w, &out.Input)
	for _, name := range out.UnusedFacts {
		cli.Printf(w, "facts.%s: not searched, because rules read only whole numbers and up to 256 words\n", name)
	}
	chosen := &out.Trials[1]
	if len(chosen.Rules) > 0 {
		fmt.Fprintln(w)
	}
	var lines []table.Row
	for _, r := range chosen.Rules {
		fmt.Fprintf(w, "%s: %s\n", r.ID, r.When)
		lines = append(lines, out.line(r.ID, &r.Matched))
	}
	for _, trial := range []*suggest.Trial{chosen, &out.Trials[0], &out.Trials[2]} {
		budget := explain.FormatMillionths(uint32(trial.Budget*million + 0.5))
		lines = append(lines, out.line(cli.Tr("all rules for --may-stop %s", budget), &trial.Together))
	}
	lines = append(lines, out.line(cli.Tr("all later payments"), &out.Later))
	fmt.Fprintln(w)
	header := cli.Columns("on the later payments", "frauds", "defrauded payers", "money of the frauds", "good payments")
	cli.PrintColumns(w, 1, header, lines)
}

func (out *suggestionJSON) line(name string, c *suggest.Counts) table.Row {
	var sums []string
	for _, currency := range slices.Sorted(maps.Keys(c.Frauds.Amounts)) {
		sums = append(sums, client.AmountText(c.Frauds.Amounts[currency], currency))
	}
	return table.Row{
		name, shared.CountWithShare(c.Frauds.Payments, out.Later.Frauds.Payments),
		shared.CountWithShare(c.DefraudedPayers, out.Later.DefraudedPayers), strings.Join(sums, ", "),
		shared.CountWithShare(c.Good.Payments, out.Later.Good.Payments),
	}
}
