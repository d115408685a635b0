package figures

import (
	"maps"
	"slices"
	"strings"
)

// This file has the peak day (日交易峰值) and the change on the year before (同比).

// YearChange compares the payments in one currency with the same month of the year before.
type YearChange struct {
	Currency string  `json:"currency"`
	Before   Total   `json:"year_before"`
	Change   *Change `json:"change"` // of the daily average; null if the two months cannot be compared
}

// findPeakDay returns the earliest of the days with the most payments, or nil if none has any.
func findPeakDay(days []DaySum) *DaySum {
	var peak DaySum
	for _, day := range days {
		if day.Count > peak.Count {
			peak = day
		}
	}
	if peak.Count == 0 {
		return nil
	}
	return &peak
}

// compareWithYearBefore returns a line for each currency of the month. As with the previous month,
// there is a change only if the same institutions closed days in both months.
func (m *Month) compareWithYearBefore(days []Day) []YearChange {
	prefix := m.start.AddDate(-1, 0, 0).Format("2006-01-")
	dates, institutions, totals := map[string]bool{}, map[string]bool{}, map[string]Total{}
	for i := range days {
		day := &days[i]
		if !strings.HasPrefix(day.Date, prefix) {
			continue
		}
		dates[day.Date], institutions[sanitizeName(day.Institution)] = true, true
		for j := range day.Figures {
			f := &day.Figures[j]
			total := totals[f.Currency]
			total.add(f)
			totals[f.Currency] = total
		}
	}
	isComparable := slices.Equal(slices.Sorted(maps.Keys(institutions)), m.Institutions)
	changes := []YearChange{}
	for _, line := range m.All {
		before := totals[line.Currency]
		change := YearChange{Currency: line.Currency, Before: before}
		if isComparable && before.Count > 0 && before.Amount > 0 {
			change.Change = &Change{
				Count:  changePerMille(line.Count, m.Closed, before.Count, len(dates)),
				Amount: changePerMille(line.Amount, m.Closed, before.Amount, len(dates)),
			}
		}
		changes = append(changes, change)
	}
	return changes
}

func (m *Month) peakTable(l Language) *Table {
	peak := m.PeakDay
	if peak == nil {
		return nil
	}
	return &Table{Title: l.translate("{report}Peak day"), Texts: 1,
		Head: l.translateAll([]string{"{report}Date", "{report}Payments", "{report}Amount, CNY"}),
		Rows: [][]string{{peak.Date, withCommas(peak.Count), Money(peak.Amount, "CNY")}}}
}

func (m *Month) yearTable(l Language) *Table {
	if len(m.YearChanges) == 0 {
		return nil
	}
	table := &Table{Title: l.translate("{report}Change on the year before"), Texts: 1,
		Head: l.translateAll([]string{"{report}Currency", "{report}Payments a year before", "{report}Amount a year before",
			"{report}Daily payments, year on year", "{report}Daily amount, year on year"})}
	for _, line := range m.YearChanges {
		row := []string{line.Currency, "–", "–", "–", "–"}
		if line.Before.Count > 0 {
			row[1], row[2] = withCommas(line.Before.Count), Money(line.Before.Amount, line.Currency)
		}
		if line.Change != nil {
			row[3], row[4] = percent(line.Change.Count), percent(line.Change.Amount)
		}
		table.Rows = append(table.Rows, row)
	}
	return table
}
