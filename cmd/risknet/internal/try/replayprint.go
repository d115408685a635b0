package try

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/backtest/simulation"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/payment/scorecard"
)

func (out *replayJSON) print(w io.Writer) {
	out.printAssumptions(w)
	out.printRemarks(w)
	fmt.Fprintln(w)
	out.printPolicies(w)
	fmt.Fprintln(w)
	card := out.Card
	card.Rows = slices.DeleteFunc(slices.Clone(card.Rows), isIdleRule)
	shared.PrintScorecard(w, &card)
	out.Payees.print(w)
	out.printIdleRules(w)
}

func dayText(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.DateOnly) }

// printAssumptions says what the figures rest on.
func (out *replayJSON) printAssumptions(w io.Writer) {
	cli.Printf(w, "%s from %s to %s, %s of them fraud\n",
		i18n.Count(out.Payments, "payment"), dayText(out.first), dayText(out.last), cli.FormatCount(out.Frauds))
	switch {
	case out.AreInstitutionsMadeUp:
		cli.Printf(w, "institutions: %d, made up by dividing the payers among them; each counts only its own payments\n", out.Institutions)
	case out.Institutions > 1:
		cli.Printf(w, "institutions: %d; each counts only its own payments\n", out.Institutions)
	default:
		cli.Printf(w, "institutions: %d\n", out.Institutions)
	}
	switch out.FraudsWithReportTime {
	case 0:
		cli.Printf(w, "labels: a fraud is known after %v h\n", out.DelayHours)
	case out.Frauds:
		cli.Printf(w, "labels: a fraud is known when it was reported\n")
	default:
		cli.Printf(w, "labels: a fraud is known when it was reported, and %s without that time after %v h\n",
			cli.FormatCount(out.Frauds-out.FraudsWithReportTime), out.DelayHours)
	}
	if out.Input.HasChargebacks {
		cli.Printf(w, "labels: chargebacks are treated as confirmed fraud; risknet decision report acts only on confirmed_fraud\n")
	}
	shared.PrintHistoryRemarks(w, &out.Input)
	if out.IsSimulated {
		cli.Printf(w, "simulated payments: half of the stopped ones get their label at once\n")
	}
	if out.AddedRule != "" {
		cli.Printf(w, "simulated payments: the rule %s stops amounts above 220; leave it out with --without-amount-rule\n", out.AddedRule)
	}
}

// printRemarks says what else may make the figures wrong.
func (out *replayJSON) printRemarks(w io.Writer) {
	if !out.Input.HasLabels {
		cli.Printf(w, "warning: no payment has a label, so none counts as a fraud; add --column TITLE=fraud, or --outcomes with the same transaction ids\n")
	} else if out.Young != nil {
		cli.Printf(w, "too young to have all their labels: %s from %s on; frauds among them may count as good\n",
			i18n.Count(out.Young.Payments, "payment"), dayText(out.Young.first))
	}
	for _, name := range slices.Sorted(maps.Keys(out.DefaultedFacts)) {
		cli.Printf(w, "facts.%s: missing or not of the declared type, so its default applies unless it is required: %s\n", name, i18n.Count(out.DefaultedFacts[name], "row"))
	}
	if out.HasLostCounts {
		cli.Printf(w, "warning: the counters were full, so rules on counters may have missed payments; replay fewer payers at a time\n")
	}
}

func (out *replayJSON) printPolicies(w io.Writer) {
	policies := simulation.Policies()
	if out.Institutions == 1 {
		policies = []string{simulation.Alone, simulation.Default}
	}
	var scenarios []string
	if out.IsSimulated {
		scenarios = slices.Sorted(maps.Keys(out.Scenarios))
	}
	header := cli.Columns("policy", "frauds caught", "good payments stopped")
	for _, s := range scenarios {
		header = append(header, cli.Tr("scenario %s (%d)", s, out.Scenarios[s]))
	}
	header = append(header, cli.Columns("first stop after")...)
	var lines []table.Row
	for _, name := range policies {
		t := out.ByPolicy[name]
		line := table.Row{name, shared.CountWithShare(t.FraudsCaught, out.Frauds), shared.CountWithShare(t.GenuineStopped, out.Good)}
		for _, s := range scenarios {
			line = append(line, cli.FormatCount(t.Scenarios[s]))
		}
		firstStop := ""
		if t.ProtectedAfterHours > 0 {
			firstStop = cli.Tr("%.0f h", t.ProtectedAfterHours)
		}
		lines = append(lines, append(line, firstStop))
	}
	cli.PrintColumns(w, 1, header, lines)
}

func isIdleRule(row *scorecard.Row) bool {
	return row.Matched.Payments() == 0
}

// printIdleRules names the rules that the table leaves out, and the columns that they lack.
func (out *replayJSON) printIdleRules(w io.Writer) {
	hasMatched := map[string]bool{}
	for _, row := range out.Card.Rows {
		hasMatched[row.Rule] = hasMatched[row.Rule] || !isIdleRule(row)
	}
	var unmatched []string
	var lines []table.Row
	for _, rule := range slices.Sorted(maps.Keys(hasMatched)) {
		switch fields := out.CannotMatch[rule]; {
		case hasMatched[rule]:
		case len(fields) > 0:
			lines = append(lines, table.Row{rule, strings.Join(fields, ", ")})
		default:
			unmatched = append(unmatched, rule)
		}
	}
	if len(unmatched) > 0 {
		fmt.Fprintln(w)
		cli.Printf(w, "matched no payment: %s\n", strings.Join(unmatched, ", "))
	}
	if len(lines) > 0 {
		fmt.Fprintln(w)
		cli.PrintTable(w, cli.Columns("could never match", "no column for"), lines)
	}
}
