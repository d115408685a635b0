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

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/suggest"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/scorecard"
)

const million = 1_000_000

type suggestOptions struct {
	input   *shared.HistoryFlags
	mayStop cli.Percentage
	out     string
}

type suggestionJSON struct {
	LabelledFrom string           `json:"labelled_from"`
	LaterFrom    string           `json:"later_from"`
	Searched     suggest.Counts   `json:"searched"`
	Later        suggest.Counts   `json:"later"`
	Trials       [3]suggest.Trial `json:"budgets"`
	Hold         bool             `json:"hold"`
	UnusedFacts  []string         `json:"unused_facts,omitempty"`
	Input        history.Remarks  `json:"input"`
}

func newRulesSuggestCommand() *cobra.Command {
	o := suggestOptions{mayStop: million / 100}
	cmd := &cobra.Command{
		Use:   "suggest FILE…",
		Short: "Suggest rules based on your past payments",
		Long: `Searches your earlier payments for up to five rules with up to three conditions each, using only the
labels that were known by then. Then it shows what these rules would have done to the later
payments. The split is at 60% of the payments, or later if most labels are recent. It reads the same
files as "risknet replay", treats them as one institution's payments, and needs no node.

The command writes the rules as your own rule set, in shadow mode. If there are too few frauds, or
if the rules do not hold up on the later payments, it writes nothing and fails.`,
		Example: "  risknet rules suggest payments.csv --outcomes chargebacks.csv --may-stop 1% --out own.yaml",
		Args:    cobra.MinimumNArgs(1),
		RunE:    o.run,
	}
	o.input = shared.AddHistoryFlags(cmd)
	cmd.Flags().Var(&o.mayStop, "may-stop", "maximum share of legitimate payments that the rules may stop in total (false positives)")
	cmd.Flags().StringVar(&o.out, "out", "", "write the rules to this new `file`")
	return cmd
}

func (o *suggestOptions) run(cmd *cobra.Command, paths []string) error {
	if o.mayStop == 0 {
		return cli.Usagef("may-stop: must be more than 0%%; use a value such as 1%%")
	}
	if _, err := os.Lstat(o.out); err == nil {
		return cli.Usagef("out: %s already exists; specify a new file", o.out)
	}
	h, remarks, err := o.input.Read(cmd, paths)
	if err != nil {
		return err
	}
	if h.LacksZone {
		cli.Note(cmd, "time-of-day rules are skipped, because the time zone is unknown; add --zone, such as --zone Asia/Shanghai")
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
		LabelledFrom: exactTime(result.LabelledFrom), LaterFrom: exactTime(result.LaterFrom),
		Searched: result.Searched, Later: result.Later,
		Trials: result.Trials, Hold: failure == nil, UnusedFacts: result.UnusedFacts, Input: remarks,
	}
	if err := errors.Join(cli.Emit(cmd, out, out.print), failure); err != nil || o.out == "" {
		return err
	}
	if err := durable.ReplaceFile(o.out, result.Chosen().Source); err != nil {
		return problem.Errorf("out: %w; specify a writable file", err)
	}
	cli.Note(cmd, "wrote the rules to %[1]s, in shadow mode; risknet replay reproduces these figures with --own-rules %[1]s --since %[2]s", o.out, out.LaterFrom)
	return nil
}

func exactTime(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.RFC3339Nano) }

func (out *suggestionJSON) print(w io.Writer) {
	chosen := &out.Trials[1]
	if out.Hold {
		out.printConclusion(w, chosen)
	}
	if chosen.IsOverBudget {
		cli.Printf(w, "warning: the rules stop %s of the later legitimate payments, which exceeds --may-stop %s\n",
			scorecard.Share(chosen.Together.Good.Payments, out.Later.Good.Payments), budgetText(chosen))
	}
	if out.Hold || chosen.IsOverBudget {
		fmt.Fprintln(w)
	}
	cli.Printf(w, "searched %s and %s, from the first fraud at %s until %s\n",
		i18n.Count(out.Searched.Frauds.Payments, "fraud"), i18n.Count(out.Searched.Good.Payments, "legitimate payment"), out.LabelledFrom, out.LaterFrom)
	shared.PrintHistoryRemarks(w, &out.Input)
	for _, name := range out.UnusedFacts {
		cli.Printf(w, "facts.%s: not searched, because rules can read only integers and enums with up to 256 values\n", name)
	}
	if len(chosen.Rules) > 0 {
		fmt.Fprintln(w)
	}
	var lines []table.Row
	for _, r := range chosen.Rules {
		fmt.Fprintf(w, "%s: %s\n", r.ID, r.When)
		lines = append(lines, out.line(r.ID, &r.Matched))
	}
	for _, trial := range []*suggest.Trial{chosen, &out.Trials[0], &out.Trials[2]} {
		lines = append(lines, out.line(cli.Tr("all rules for --may-stop %s", budgetText(trial)), &trial.Together))
	}
	lines = append(lines, out.line(cli.Tr("all later payments"), &out.Later))
	fmt.Fprintln(w)
	header := cli.Columns("on the later payments", "frauds", "defrauded payers", "fraud amount", "legitimate payments")
	cli.PrintColumns(w, 1, header, lines)
}

func (out *suggestionJSON) printConclusion(w io.Writer, trial *suggest.Trial) {
	frauds, allFrauds := trial.Together.Frauds.Payments, out.Later.Frauds.Payments
	good, allGood := trial.Together.Good.Payments, out.Later.Good.Payments
	cli.Printf(w, "On the later payments, the suggested rules would have stopped %s of %s (%s), with %s (%s).\n",
		cli.FormatCount(frauds), i18n.Count(allFrauds, "fraud"), scorecard.Share(frauds, allFrauds),
		i18n.Count(good, "false positive"), scorecard.Share(good, allGood))
	cli.Printf(w, "The share of frauds stopped is uncertain: %.0f%% to %.0f%% (95%% confidence interval, from resampling the %s defrauded payers).\n",
		100*trial.FraudShareInterval.Low, 100*trial.FraudShareInterval.High, cli.FormatCount(out.Later.DefraudedPayers))
}

func budgetText(trial *suggest.Trial) string {
	return explain.FormatMillionths(uint32(trial.Budget*million + 0.5))
}

func (out *suggestionJSON) line(name string, c *suggest.Counts) table.Row {
	var sums []string
	for _, currency := range slices.Sorted(maps.Keys(c.Frauds.Amounts)) {
		sums = append(sums, shared.AmountWithSeparators(c.Frauds.Amounts[currency], currency))
	}
	return table.Row{
		name, shared.CountWithShare(c.Frauds.Payments, out.Later.Frauds.Payments),
		shared.CountWithShare(c.DefraudedPayers, out.Later.DefraudedPayers), strings.Join(sums, ", "),
		shared.CountWithShare(c.Good.Payments, out.Later.Good.Payments),
	}
}
