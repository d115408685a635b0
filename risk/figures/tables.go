package figures

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/i18n"
)

// Table is a formatted table of the report.
type Table struct {
	Title string
	Head  []string
	Texts int // number of leading text columns; the rest are numeric
	Rows  [][]string
	// Groups are headings that each span two numeric columns. See [Table.Grouped].
	Groups  []string
	SumRows []int  // indexes of total and subtotal rows
	Note    string // text below the table
}

// IsSum reports whether a row is a total or subtotal.
func (t Table) IsSum(row int) bool { return slices.Contains(t.SumRows, row) }

// numberColumns lists the numeric column titles. Each entry of columnGroups spans two of these
// columns.
var (
	numberColumns = []string{"{report}Payments", "{report}Amount", "{report}Daily payments", "{report}Daily amount", "{report}Change in daily payments", "{report}Change in daily amount", "{report}Payments since January", "{report}Amount since January"}
	columnGroups  = []string{"{report}This month", "{report}Daily average", "{report}Change", "{report}Since January"}
)

// Grouped reports whether the table has the standard numeric columns, and so uses the headings in
// Groups.
func (t Table) Grouped() bool { return len(t.Head) == t.Texts+len(numberColumns) }

// Tables returns the report's non-empty tables.
func (m *Month) Tables(l Language) []Table {
	return slices.Concat(nonNilTables(m.RailTable(l), m.WalletTable(l)), m.FurtherTables(l), nonNilTables(m.RiskTable(l)))
}

func nonNilTables(candidates ...*Table) (tables []Table) {
	for _, table := range candidates {
		if table != nil {
			tables = append(tables, *table)
		}
	}
	return tables
}

// FurtherTables returns the non-empty payment tables other than RailTable and WalletTable. In each
// table, Line.Of is the key of the row, such as an institution or a rail.
func (m *Month) FurtherTables(l Language) (tables []Table) {
	var byInstitution []Line
	for _, line := range m.By {
		if line.Currency == "CNY" && len(m.Institutions) > 1 { // redundant for a single institution
			byInstitution = append(byInstitution, line)
		}
	}
	for _, t := range []struct {
		title       string
		textColumns []string
		lines       []Line
		textCells   func(*Line) []string
	}{
		{"{report}All payments", nil, m.All, func(*Line) []string { return nil }},
		{"{report}By institution (CNY only)", []string{"{report}Institution"}, byInstitution, func(line *Line) []string { return []string{line.Of} }},
		{"{report}By rail", []string{"{report}Rail"}, m.Rails, func(line *Line) []string { return []string{l.displayName(railNames, line.Of)} }},
		{"{report}By scenario", []string{"{report}Scenario"}, m.Scenes, func(line *Line) []string { return []string{l.displayName(scenarioNames, line.Of)} }},
		{"{report}Cross-border wallets", []string{"{report}Wallet", "{report}Country or region"}, m.Wallets, func(line *Line) []string {
			return []string{l.displayName(sceneNames, line.Of), l.countryName(line.Country)}
		}},
	} {
		if len(t.lines) == 0 {
			continue
		}
		table := Table{Title: l.translate(t.title), Texts: len(t.textColumns) + 1, Groups: l.translateAll(columnGroups)}
		table.Head = l.translateAll(slices.Concat(t.textColumns, []string{"{report}Currency"}, numberColumns))
		for i := range t.lines {
			table.Rows = append(table.Rows, append(t.textCells(&t.lines[i]), t.lines[i].numberCells(t.lines[i].Sum)...))
		}
		tables = append(tables, table)
	}
	return append(tables, nonNilTables(m.peakTable(l), m.yearTable(l))...)
}

// formatDailyCount formats the average daily payment count. Values below 100 are shown with one
// decimal.
func (line *Line) formatDailyCount() string {
	if line.Daily.Count >= 100 || line.Days == 0 {
		return withCommas(line.Daily.Count)
	}
	tenths := divideRounded(10*line.Count, line.Days)
	return fmt.Sprintf("%d.%d", tenths/10, tenths%10)
}

// shortDailyCount is like formatDailyCount, but abbreviates large numbers.
func (line *Line) shortDailyCount(l Language) string {
	if line.Daily.Count < 100 {
		return line.formatDailyCount()
	}
	return l.shortNumber(line.Daily.Count)
}

// numberCells returns the currency cell and the numeric cells of a line. The last two cells show
// the given total.
func (line *Line) numberCells(total Total) []string {
	changes := []string{"–", "–"}
	if line.Change != nil {
		changes = []string{percent(line.Change.Count), percent(line.Change.Amount)}
	}
	return []string{line.Currency, withCommas(line.Count), Money(line.Amount, line.Currency), line.formatDailyCount(), Money(line.Daily.Amount, line.Currency), changes[0], changes[1],
		withCommas(total.Count), Money(total.Amount, line.Currency)}
}

// Remarks returns a table of missing, late and otherwise irregular days, or nil if there are none.
func (m *Month) Remarks(l Language) *Table {
	table := &Table{Title: l.translate("{report}Remarks"), Texts: 4, Head: []string{l.translate("{report}Remark"), l.translate("{report}Institution"), l.translate("{report}From"), l.translate("{report}To")}}
	for _, group := range []struct {
		title   string
		remarks []Remark
	}{{"{report}Not closed", m.Missing}, {"{report}No figures for the previous month", m.Joined}, {"{report}Closed late", m.Late}, {"{report}Corrected", m.Corrected}, {"{report}Cannot be read", m.Unread}, {"{report}Does not match the ledger", m.Uncommitted}} {
		for _, r := range group.remarks {
			title := l.translate(group.title)
			if r.Version > 0 {
				title += ", " + l.render(i18n.Textf("{report}version %d", r.Version))
			}
			table.Rows = append(table.Rows, []string{title, r.Institution, r.From, r.To})
		}
	}
	if len(table.Rows) == 0 {
		return nil
	}
	return table
}

// WriteCSV writes all tables in sequence as one CSV file for spreadsheets.
func (m *Month) WriteCSV(w io.Writer, l Language) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil { // without a BOM, spreadsheets on Windows garble Chinese
		return err
	}
	tables := m.Tables(l)
	if remarks := m.Remarks(l); remarks != nil {
		tables = append(tables, *remarks)
	}
	csvWriter := csv.NewWriter(w)
	_ = csvWriter.Write([]string{m.Title(l)})
	for _, t := range tables {
		_ = csvWriter.Write([]string{""})
		_ = csvWriter.Write([]string{t.Title})
		_ = csvWriter.Write(t.Head)
		for _, row := range t.Rows {
			for i, cell := range row {
				if i < t.Texts {
					row[i] = escapeFormula(cell)
				} else {
					row[i] = strings.ReplaceAll(cell, ",", "") // so that spreadsheets parse it as a number
				}
			}
			_ = csvWriter.Write(row)
		}
		if t.Note != "" {
			_ = csvWriter.Write([]string{t.Note})
		}
	}
	csvWriter.Flush()
	return csvWriter.Error()
}

// escapeFormula keeps spreadsheets from evaluating text as a formula.
func escapeFormula(text string) string {
	if strings.IndexAny(strings.TrimLeft(text, "'"), "=+-@＝＋－＠") == 0 {
		return "'" + text
	}
	return text
}

// sanitizeName replaces control characters, bidi controls and line separators, which could corrupt
// the surrounding output.
func sanitizeName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return unicode.ReplacementChar
		}
		return r
	}, name)
}
