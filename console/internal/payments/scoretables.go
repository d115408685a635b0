package payments

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/scorecard"
)

// scoreTable is one table of a scorecard. Its texts are translated.
type scoreTable struct {
	Title, Note string
	TextColumns int // the other columns have numbers
	Head        []string
	Rows        [][]string
}

func scoreTables(l web.Locale, card *scorecard.Card) []scoreTable {
	tables := []scoreTable{stoppedTable(l, card)}
	if card.Passed.Payments() > 0 {
		tables = append(tables, passedTable(l, card))
	}
	tables = append(tables, ruleTable(l, card))
	if card.Old != nil {
		tables = append(tables, oldSystemTable(l, card))
	}
	return tables
}

func stoppedTable(l web.Locale, card *scorecard.Card) scoreTable {
	table := scoreTable{Title: l.Translate("Stopped by risknet"), TextColumns: 1, Head: []string{
		l.Translate("{score}Finding"), l.Translate("{score}Stopped"), l.Translate("{score}Total"), l.Translate("{score}Share"),
		l.Translate("{score}Stopped amount"), l.Translate("{score}Total"), l.Translate("{score}Share"),
	}}
	stopped := card.NetStopped()
	table.Rows = slices.Concat(
		stoppedRows(l, l.Translate("{score}Frauds"), stopped.Frauds, card.All.Frauds),
		stoppedRows(l, l.Translate("{score}Legitimate payments"), stopped.Good, card.All.Good),
	)
	if card.All.Neither.Payments > 0 {
		table.Rows = append(table.Rows, stoppedRows(l, l.Translate("{score}Neither"), stopped.Neither, card.All.Neither)...)
		table.Note = l.Translate("A declined payment with no finding counts as neither fraud nor legitimate.")
	}
	return table
}

func passedTable(l web.Locale, card *scorecard.Card) scoreTable {
	table := scoreTable{Title: l.Translate("Stopped, but passed after verification"), TextColumns: 1, Head: []string{
		l.Translate("{score}Finding"), l.Translate("{score}Payments"), l.Translate("{score}Total"), l.Translate("{score}Share"),
		l.Translate("Amount"), l.Translate("{score}Total"), l.Translate("{score}Share"),
	}}
	table.Rows = slices.Concat(
		stoppedRows(l, l.Translate("{score}Frauds"), card.Passed.Frauds, card.All.Frauds),
		stoppedRows(l, l.Translate("{score}Legitimate payments"), card.Passed.Good, card.All.Good),
	)
	table.Note = l.Translate("These payments count as stopped, but the stopped amounts above exclude them.")
	return table
}

// stoppedRows returns a row for each currency. Only the first has the numbers of payments.
func stoppedRows(l web.Locale, label string, stopped, all scorecard.Sum) (rows [][]string) {
	row := []string{label, countText(stopped), countText(all), scorecard.Share(stopped.Payments, all.Payments)}
	if len(all.Amounts) == 0 {
		return [][]string{append(row, "", "", "")}
	}
	for _, currency := range slices.Sorted(maps.Keys(all.Amounts)) {
		part, whole := stopped.Amounts[currency], all.Amounts[currency]
		row = append(row, l.FormatKnownMoney(part, currency), l.FormatKnownMoney(whole, currency), scorecard.Share(part, whole))
		rows = append(rows, row)
		row = []string{"", "", "", ""}
	}
	return rows
}

func ruleTable(l web.Locale, card *scorecard.Card) scoreTable {
	table := scoreTable{Title: l.Translate("{score}By rule"), TextColumns: 2, Head: []string{
		l.Translate("Rule"), l.Translate("Mode"), l.Translate("{score}Frauds"), l.Translate("{score}Legitimate payments"),
		l.Translate("{score}Frauds alone"), l.Translate("{score}Good alone"), l.Translate("{score}Neither"),
	}}
	table.Note = l.Translate("“Alone” means that nothing else stops the payment. The “listing” row covers the shared list, and “local_override” covers your own lists and exceptions.")
	for _, row := range card.Rows {
		table.Rows = append(table.Rows, []string{
			row.Rule, modeText(l, row.Mode),
			countWithShare(row.Matched.Frauds, card.All.Frauds), countWithShare(row.Matched.Good, card.All.Good),
			countText(row.Alone.Frauds), countText(row.Alone.Good), countText(row.Matched.Neither),
		})
	}
	return table
}

func oldSystemTable(l web.Locale, card *scorecard.Card) scoreTable {
	table := scoreTable{Title: l.Translate("Old system vs. risknet"), TextColumns: 1, Head: []string{
		l.Translate("{score}Payments"), l.Translate("{score}Frauds"), l.Translate("{score}Legitimate payments"), l.Translate("{score}Neither"),
	}}
	for _, line := range oldSystemLines(l, card.Old) {
		table.Rows = append(table.Rows, []string{
			line.name, countWithShare(line.Frauds, card.All.Frauds), countWithShare(line.Good, card.All.Good), countText(line.Neither),
		})
	}
	return table
}

// scoreLine is a named group of payments.
type scoreLine struct {
	name string
	scorecard.Split
	rule *scorecard.Row // nil unless the group is the payments of a rule
}

func oldSystemLines(l web.Locale, old *scorecard.Comparison) []scoreLine {
	if old == nil {
		return nil
	}
	return []scoreLine{
		{name: l.Translate("Stopped by both"), Split: old.Both},
		{name: l.Translate("Stopped only by the old system"), Split: old.OnlyOld},
		{name: l.Translate("Stopped only by risknet"), Split: old.OnlyRisknet},
		{name: l.Translate("Stopped by none"), Split: old.None},
	}
}

func modeText(l web.Locale, mode scorecard.Mode) string {
	switch mode {
	case scorecard.Stops:
		return l.Translate("{rule mode}stops")
	case scorecard.Observes:
		return l.Translate("{rule mode}observes")
	default:
		return l.Translate("{rule mode}shadow")
	}
}

func countText(sum scorecard.Sum) string { return explain.FormatNumber(sum.Payments) }

func countWithShare(part, all scorecard.Sum) string {
	if part.Payments == 0 {
		return "0"
	}
	return countText(part) + " (" + scorecard.Share(part.Payments, all.Payments) + ")"
}
