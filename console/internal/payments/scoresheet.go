package payments

import (
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/scorecard"
)

// scoreSheet returns all tables of a scorecard as one CSV file, with a line for each group of payments.
func scoreSheet(pc *web.Page, card *scorecard.Card) *web.Table[scoreLine] {
	var lines []scoreLine
	for _, row := range card.Rows {
		lines = append(lines, scoreLine{name: row.Rule, Split: row.Matched, rule: row})
	}
	lines = append(lines,
		scoreLine{name: pc.Translate("{score}All payments"), Split: card.All},
		scoreLine{name: pc.Translate("Stopped by risknet"), Split: card.Stopped},
	)
	if card.Passed.Payments() > 0 {
		lines = append(lines, scoreLine{name: pc.Translate("Stopped, but passed after verification"), Split: card.Passed})
	}
	lines = append(lines, oldSystemLines(pc.Locale, card.Old)...)

	sheet := web.NewTable(pc, "comparison", lines)
	sheet.AddColumn("Rule or group", func(l scoreLine) string { return l.name })
	sheet.AddColumn("Mode", ruleCell(func(r *scorecard.Row) string { return string(r.Mode) }))
	sheet.AddColumn("{score}Frauds", func(l scoreLine) string { return web.NumberCell(l.Frauds.Payments) })
	sheet.AddColumn("{score}Good payments", func(l scoreLine) string { return web.NumberCell(l.Good.Payments) })
	sheet.AddColumn("{score}Frauds alone", ruleCell(func(r *scorecard.Row) string { return web.NumberCell(r.Alone.Frauds.Payments) }))
	sheet.AddColumn("{score}Good alone", ruleCell(func(r *scorecard.Row) string { return web.NumberCell(r.Alone.Good.Payments) }))
	sheet.AddColumn("{score}Neither", func(l scoreLine) string { return web.NumberCell(l.Neither.Payments) })
	sheet.AddColumn("Amount of frauds", func(l scoreLine) string { return amountsCell(l.Frauds) })
	sheet.AddColumn("Amount of legitimate payments", func(l scoreLine) string { return amountsCell(l.Good) })
	return &sheet
}

// ruleCell returns a cell that is empty unless the line is a rule.
func ruleCell(cell func(*scorecard.Row) string) func(scoreLine) string {
	return func(line scoreLine) string {
		if line.rule == nil {
			return ""
		}
		return cell(line.rule)
	}
}

// amountsCell formats the sum of each currency, as in "12.50 CNY; 3.00 EUR".
func amountsCell(sum scorecard.Sum) string {
	var amounts []string
	for _, currency := range slices.Sorted(maps.Keys(sum.Amounts)) {
		amounts = append(amounts, client.AmountText(sum.Amounts[currency], currency))
	}
	return strings.Join(amounts, "; ")
}
