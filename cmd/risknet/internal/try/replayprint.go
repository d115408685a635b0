package try

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/summary"
	"github.com/risknet/risknet/rules"
)

func (out *replayJSON) print(w io.Writer) {
	out.printConclusion(w)
	fmt.Fprintln(w)
	out.printAssumptions(w)
	out.printRemarks(w)
	fmt.Fprintln(w)
	out.printPolicies(w)
	fmt.Fprintln(w)
	shared.PrintScorecard(w, &out.Card)
	out.Payees.print(w)
	out.printIdleRules(w)
}

func (out *replayJSON) dayText(millis int64) string {
	return time.UnixMilli(millis).In(out.zone).Format(time.DateOnly)
}

// periodText formats a period in days, or in hours if it is shorter than a day.
func periodText(hours float64) string {
	number, unit := hours/24, "day"
	if hours < 24 {
		number, unit = hours, "hour"
	}
	number = math.Round(10*number) / 10
	switch {
	case number == math.Trunc(number):
		return cli.Tr("%s", i18n.Count(int(number), unit))
	case hours < 24:
		return cli.Tr("%.1f hours", number)
	}
	return cli.Tr("%.1f days", number)
}

// printAssumptions says what the figures rest on.
func (out *replayJSON) printAssumptions(w io.Writer) {
	cli.Printf(w, "%s from %s to %s, %s of them fraud\n",
		i18n.Count(out.Payments, "payment"), out.dayText(out.first), out.dayText(out.last), cli.FormatCount(out.Frauds))
	switch {
	case out.AreInstitutionsMadeUp:
		cli.Printf(w, "institutions: %d, simulated by dividing the payers among them; each counts only its own payments\n", out.Institutions)
	case out.Institutions > 1:
		cli.Printf(w, "institutions: %d; each counts only its own payments\n", out.Institutions)
	default:
		cli.Printf(w, "institutions: %d\n", out.Institutions)
	}
	switch out.FraudsWithReportTime {
	case 0:
		cli.Printf(w, "labels: a fraud becomes known after %s\n", periodText(out.DelayHours))
	case out.Frauds:
		cli.Printf(w, "labels: a fraud becomes known when it is reported\n")
	default:
		cli.Printf(w, "labels: a fraud becomes known when it is reported; for %s without a report time, after %s\n",
			cli.FormatCount(out.Frauds-out.FraudsWithReportTime), periodText(out.DelayHours))
	}
	if out.Input.HasChargebacks {
		cli.Printf(w, "labels: chargebacks are treated as confirmed fraud; risknet decision report acts only on confirmed_fraud\n")
	}
	shared.PrintHistoryRemarks(w, &out.Input)
	if out.IsSimulated {
		cli.Printf(w, "simulated payments: half of the stopped payments are labeled immediately\n")
	}
	if out.AddedRule != "" {
		cli.Printf(w, "simulated payments: the rule %s stops amounts above 220; omit it with --without-amount-rule\n", out.AddedRule)
	}
}

// printRemarks says what else may make the figures wrong.
func (out *replayJSON) printRemarks(w io.Writer) {
	if out.Input.HasLabels && out.Young != nil {
		cli.Printf(w, "too recent to be fully labeled: %s from %s on; frauds among them may count as legitimate\n",
			i18n.Count(out.Young.Payments, "payment"), out.dayText(out.Young.first))
	}
	for _, name := range slices.Sorted(maps.Keys(out.DefaultedFacts)) {
		cli.Printf(w, "facts.%s: missing or not of the declared type, so its default applies unless it is required: %s\n", name, i18n.Count(out.DefaultedFacts[name], "row"))
	}
}

func (out *replayJSON) printPolicies(w io.Writer) {
	var scenarios []string
	if out.IsSimulated {
		scenarios = slices.Sorted(maps.Keys(out.Scenarios))
	}
	header := cli.Columns("policy", "frauds stopped", "false positives")
	for _, s := range scenarios {
		header = append(header, cli.Tr("scenario %s (%s)", s, cli.FormatCount(out.Scenarios[s])))
	}
	header = append(header, cli.Columns("first stop after")...)
	var lines []table.Row
	for _, policy := range summary.Policies(out.Institutions > 1) {
		t := out.ByPolicy[policy.Key]
		line := table.Row{cli.Tr("%s", policy.Name), shared.CountWithShare(t.FraudsCaught, out.Frauds), shared.CountWithShare(t.GenuineStopped, out.Good)}
		for _, s := range scenarios {
			line = append(line, cli.FormatCount(t.Scenarios[s]))
		}
		firstStop := ""
		if t.ProtectedAfterHours > 0 {
			firstStop = periodText(t.ProtectedAfterHours)
		}
		lines = append(lines, append(line, firstStop))
	}
	cli.PrintColumns(w, 1, header, lines)
	cli.Printf(w, "victims who never complain count as false positives\n")
	cli.Printf(w, "plain blacklist: stops every payment to a payee for %s after a fraud is reported\n", periodText(out.options.Life.Hours()))
}

// printIdleRules accounts for the rules that the table leaves out.
func (out *replayJSON) printIdleRules(w io.Writer) {
	var unmatched, unusable []string
	for _, rule := range shared.IdleRules(&out.Card) {
		if len(out.CannotMatch[rule]) > 0 {
			unusable = append(unusable, rule)
		} else {
			unmatched = append(unmatched, rule)
		}
	}
	if len(unmatched)+len(unusable) > 0 {
		fmt.Fprintln(w)
	}
	if len(unmatched) > 0 {
		cli.Printf(w, "matched no payment: %s\n", strings.Join(unmatched, ", "))
	}
	if len(unusable) > 0 {
		out.printUnusableRules(w, unusable)
	}
}

// printUnusableRules prints one line about the rules that lack a column. It names only the user's own rules.
func (out *replayJSON) printUnusableRules(w io.Writer, ids []string) {
	var names i18n.List
	var columns []string
	for _, id := range ids {
		columns = append(columns, out.CannotMatch[id]...)
		if strings.HasPrefix(id, rules.OwnPrefix) {
			names = append(names, id)
		}
	}
	if others := len(ids) - len(names); others > 0 {
		names = append(names, i18n.Count(others, "network rule"))
	}
	slices.Sort(columns)
	cli.Printf(w, "cannot match: %s; missing columns: %s\n", names, strings.Join(slices.Compact(columns), ", "))
}
