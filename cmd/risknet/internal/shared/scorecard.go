package shared

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// PrintScorecard prints what was stopped, the table by rule, and the comparison with an old system.
// The table has only the rules that matched; [IdleRules] names the others.
func PrintScorecard(w io.Writer, card *scorecard.Card) {
	printStopped(w, card)
	if card.Passed.Payments() > 0 {
		fmt.Fprintln(w)
		printPassed(w, card)
	}
	if rows := slices.DeleteFunc(slices.Clone(card.Rows), isIdle); len(rows) > 0 {
		fmt.Fprintln(w)
		printRows(w, card, rows)
	}
	if card.Old != nil {
		fmt.Fprintln(w)
		printOldSystem(w, card)
	}
}

func isIdle(row *scorecard.Row) bool { return row.Matched.Payments() == 0 }

// IdleRules returns the sorted names of the rules that matched no payment in any mode.
func IdleRules(card *scorecard.Card) []string {
	hasMatched := map[string]bool{}
	for _, row := range card.Rows {
		hasMatched[row.Rule] = hasMatched[row.Rule] || !isIdle(row)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(hasMatched)), func(rule string) bool { return hasMatched[rule] })
}

func printStopped(w io.Writer, card *scorecard.Card) {
	stopped := card.NetStopped()
	lines := slices.Concat(
		stoppedLines(cli.Tr("{label}frauds"), stopped.Frauds, card.All.Frauds),
		stoppedLines(cli.Tr("{label}legitimate payments"), stopped.Good, card.All.Good),
	)
	if card.All.Neither.Payments > 0 {
		lines = append(lines, stoppedLines(cli.Tr("{label}neither"), stopped.Neither, card.All.Neither)...)
	}
	header := cli.Columns("stopped by risknet", "payments", "total", "share", "amount", "total", "share")
	cli.PrintColumns(w, 1, header, lines)
}

func printPassed(w io.Writer, card *scorecard.Card) {
	header := cli.Columns("passed after verification", "payments", "total", "share", "amount", "total", "share")
	cli.PrintColumns(w, 1, header, slices.Concat(
		stoppedLines(cli.Tr("{label}frauds"), card.Passed.Frauds, card.All.Frauds),
		stoppedLines(cli.Tr("{label}legitimate payments"), card.Passed.Good, card.All.Good),
	))
	fmt.Fprintln(w, cli.Tr("These payments count as stopped, but the stopped amounts above exclude them."))
}

// stoppedLines returns a line for each currency. Only the first has the numbers of payments.
func stoppedLines(label string, stopped, all scorecard.Sum) (lines []table.Row) {
	line := table.Row{label, cli.FormatCount(stopped.Payments), cli.FormatCount(all.Payments),
		scorecard.Share(stopped.Payments, all.Payments)}
	for _, currency := range slices.Sorted(maps.Keys(all.Amounts)) {
		part, whole := stopped.Amounts[currency], all.Amounts[currency]
		line = append(line, AmountWithSeparators(part, currency), AmountWithSeparators(whole, currency), scorecard.Share(part, whole))
		lines = append(lines, line)
		line = table.Row{"", "", "", ""}
	}
	if len(lines) == 0 {
		return []table.Row{append(line, "", "", "")}
	}
	return lines
}

func printRows(w io.Writer, card *scorecard.Card, rows []*scorecard.Row) {
	hasNeither := card.All.Neither.Payments > 0
	header := cli.Columns("rule", "mode", "frauds", "legitimate payments", "frauds alone", "legitimate alone")
	if hasNeither {
		header = append(header, cli.Columns("neither")...)
	}
	var lines []table.Row
	for _, row := range rows {
		line := table.Row{row.Rule, modeText(row.Mode)}
		line = append(line, countsWithShares(&row.Matched, &card.All)...)
		line = append(line, cli.FormatCount(row.Alone.Frauds.Payments), cli.FormatCount(row.Alone.Good.Payments))
		if hasNeither {
			line = append(line, cli.FormatCount(row.Matched.Neither.Payments))
		}
		lines = append(lines, line)
	}
	cli.PrintColumns(w, 2, header, lines)
	cli.Printf(w, "alone: no other rule or listing stops the payment\n")
}

func modeText(mode scorecard.Mode) string {
	switch mode {
	case scorecard.Stops:
		return cli.Tr("{rule mode}stops")
	case scorecard.Observes:
		return cli.Tr("{rule mode}observes")
	}
	return cli.Tr("{rule mode}shadow")
}

func printOldSystem(w io.Writer, card *scorecard.Card) {
	line := func(who string, split *scorecard.Split) table.Row {
		counts := countsWithShares(split, &card.All)
		return slices.Concat(table.Row{who}, counts, table.Row{cli.FormatCount(split.Neither.Payments)})
	}
	cli.PrintColumns(w, 1, cli.Columns("stopped by", "frauds", "legitimate payments", "neither"), []table.Row{
		line(cli.Tr("{stopped by}both"), &card.Old.Both),
		line(cli.Tr("{stopped by}only the old system"), &card.Old.OnlyOld),
		line(cli.Tr("{stopped by}only risknet"), &card.Old.OnlyRisknet),
		line(cli.Tr("{stopped by}none"), &card.Old.None),
	})
}

func countsWithShares(part, all *scorecard.Split) table.Row {
	return table.Row{CountWithShare(part.Frauds.Payments, all.Frauds.Payments), CountWithShare(part.Good.Payments, all.Good.Payments)}
}

// AmountWithSeparators returns a cell such as "18,000.00 CNY". An amount in an unknown currency stays in
// minor units.
func AmountWithSeparators(minor int64, currency string) string {
	if _, isKnown := risk.Decimals(currency); !isKnown {
		return strings.TrimSpace(cli.FormatCount(minor) + " " + currency)
	}
	return figures.Money(minor, currency) + " " + currency
}

// CountWithShare returns a cell such as "6,715 (5.7%)".
func CountWithShare(part, all int) string {
	if part == 0 {
		return "0"
	}
	return fmt.Sprintf("%s (%s)", cli.FormatCount(part), scorecard.Share(part, all))
}
