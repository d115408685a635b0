package figures

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
)

// Table is a table of the report, as text.
type Table struct {
	Title string
	Head  []string
	Texts int // number of columns with text; the others have numbers
	Rows  [][]string
	// Groups are the headings above each two columns with numbers, if the table is [Table.Grouped].
	Groups  []string
	SumRows []int  // indexes of the rows that add up other rows
	Note    string // text below the table
}

// IsSum reports whether the row with this index adds up other rows.
func (t Table) IsSum(row int) bool { return slices.Contains(t.SumRows, row) }

// numberColumns has the titles of the columns with numbers. Each of columnGroups is the heading
// above two of them.
var (
	numberColumns = []string{"Payments", "Amount", "Daily payments", "Daily amount", "Change in daily payments", "Change in daily amount", "Payments since January", "Amount since January"}
	columnGroups  = []string{"This month", "Daily average", "Change", "Since January"}
)

// Grouped reports whether the table has as many columns with numbers as numberColumns. If so, it
// also gets the headings in Groups.
func (t Table) Grouped() bool { return len(t.Head) == t.Texts+len(numberColumns) }

// Tables returns the tables of the report that are not empty.
func (m *Month) Tables(l Language) []Table {
	return slices.Concat(existing(m.RailTable(l), m.WalletTable(l)), m.FurtherTables(l), existing(m.KnownTable(l)))
}

// existing returns the tables that are not nil.
func existing(list ...*Table) (tables []Table) {
	for _, table := range list {
		if table != nil {
			tables = append(tables, *table)
		}
	}
	return tables
}

// FurtherTables returns the tables of payments that follow the first chapter, except empty ones.
func (m *Month) FurtherTables(l Language) (tables []Table) {
	var byInstitution []Line
	for _, line := range m.By {
		if line.Currency == "CNY" && len(m.Institutions) > 1 { // with one institution, this table would repeat the first
			byInstitution = append(byInstitution, line)
		}
	}
	for _, t := range []struct {
		title       string
		textColumns []string
		lines       []Line
		textCells   func(*Line) []string
	}{
		{"All payments", nil, m.All, func(*Line) []string { return nil }},
		{"By institution, CNY alone", []string{"Institution"}, byInstitution, func(line *Line) []string { return []string{line.Of} }},
		{"By rail", []string{"Rail"}, m.Rails, func(line *Line) []string { return []string{l.wordName(railNames, line.Of)} }},
		{"By scene", []string{"Scene"}, m.Scenes, func(line *Line) []string { return []string{l.wordName(reportSceneNames, line.Of)} }},
		{"Wallets across borders", []string{"Wallet", "Country or region"}, m.Wallets, func(line *Line) []string {
			return []string{l.wordName(sceneNames, line.Of), l.countryName(line.Country)}
		}},
	} {
		if len(t.lines) == 0 {
			continue
		}
		table := Table{Title: l.translate(t.title), Texts: len(t.textColumns) + 1, Groups: l.translateAll(columnGroups)}
		table.Head = l.translateAll(slices.Concat(t.textColumns, []string{"Currency"}, numberColumns))
		for i := range t.lines {
			table.Rows = append(table.Rows, append(t.textCells(&t.lines[i]), t.lines[i].numberCells(t.lines[i].Sum)...))
		}
		tables = append(tables, table)
	}
	return tables
}

// formatDailyCount formats the average number of payments in a day. A number below 100 gets a
// decimal.
func (line *Line) formatDailyCount() string {
	if line.Daily.Count >= 100 || line.Days == 0 {
		return withCommas(line.Daily.Count)
	}
	tenths := average(10*line.Count, line.Days)
	return fmt.Sprintf("%d.%d", tenths/10, tenths%10)
}

// shortDailyCount is formatDailyCount with units for large numbers, such as 万.
func (line *Line) shortDailyCount(l Language) string {
	if line.Daily.Count < 100 {
		return line.formatDailyCount()
	}
	return l.shortNumber(line.Daily.Count)
}

// numberCells returns the currency and the numbers of a line. The last two cells have the total.
func (line *Line) numberCells(total Total) []string {
	changes := []string{"–", "–"}
	if line.Change != nil {
		changes = []string{percent(line.Change.Count), percent(line.Change.Amount)}
	}
	return []string{line.Currency, withCommas(line.Count), Money(line.Amount, line.Currency), line.formatDailyCount(), Money(line.Daily.Amount, line.Currency), changes[0], changes[1],
		withCommas(total.Count), Money(total.Amount, line.Currency)}
}

// Remarks returns a table of all remarks about days. It returns nil if there are none.
func (m *Month) Remarks(l Language) *Table {
	table := &Table{Title: l.translate("Remarks"), Texts: 4, Head: []string{l.translate("Remark"), l.translate("Institution"), l.translate("From"), l.translate("To")}}
	for _, group := range []struct {
		title   string
		remarks []Remark
	}{{"Not closed", m.Missing}, {"No day closed in the month before", m.Joined}, {"Closed late", m.Late}, {"Corrected", m.Corrected}, {"Cannot be read", m.Unread}, {"Not as in the ledger", m.Uncommitted}} {
		for _, r := range group.remarks {
			title := l.translate(group.title)
			if r.Version > 0 {
				title += ", " + fmt.Sprintf(l.translate("version %d"), r.Version)
			}
			table.Rows = append(table.Rows, []string{title, r.Institution, r.From, r.To})
		}
	}
	if len(table.Rows) == 0 {
		return nil
	}
	return table
}

// WriteCSV writes all tables, one below the other, into a CSV file that spreadsheets can open.
func (m *Month) WriteCSV(w io.Writer, l Language) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil { // without it, spreadsheets on Windows garble Chinese
		return err
	}
	tables := m.Tables(l)
	if remarks := m.Remarks(l); remarks != nil {
		tables = append(tables, *remarks)
	}
	out := csv.NewWriter(w)
	_ = out.Write([]string{m.Title(l)})
	for _, t := range tables {
		_ = out.Write([]string{""})
		_ = out.Write([]string{t.Title})
		_ = out.Write(t.Head)
		for _, row := range t.Rows {
			for i, cell := range row {
				if i < t.Texts {
					row[i] = escapeFormula(cell)
				} else {
					row[i] = strings.ReplaceAll(cell, ",", "") // spreadsheets cannot add up numbers with commas
				}
			}
			_ = out.Write(row)
		}
		if t.Note != "" {
			_ = out.Write([]string{t.Note})
		}
	}
	out.Flush()
	return out.Error()
}

// escapeFormula changes the text of a cell, so that no spreadsheet evaluates it as a formula.
func escapeFormula(text string) string {
	if strings.IndexAny(strings.TrimLeft(text, "'"), "=+-@＝＋－＠") == 0 {
		return "'" + text
	}
	return text
}

// printable replaces some characters in a name: control characters of terminals, and characters
// that change the direction or the lines of the text around the name.
func printable(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return unicode.ReplacementChar
		}
		return r
	}, name)
}
