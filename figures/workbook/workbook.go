// Package workbook writes the report of a month as a workbook (.xlsx), with a sheet for each table.
// It is apart from package figures, so that nodes and clients do not link the library for workbooks.
package workbook

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/width"

	"github.com/risknet/risknet/figures"
)

// MediaType is the content type of a workbook.
const MediaType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"

const (
	// headRow is the row with the titles of the columns. The title of the table is above it.
	headRow = 2
	// maxDigits is the number of digits that spreadsheets keep of a number.
	maxDigits = 15
	// maxColumnWidth is the width of the widest column, in Latin letters.
	maxColumnWidth = 60
	// boldFactor makes room for bold digits. A spreadsheet shows ### if a number does not fit.
	boldFactor = 1.35
	a4Paper    = 9 // the format's number for A4
)

// look is the style of a cell.
type look struct {
	format              string // format of a number; empty for a text
	isBold, isShaded    bool
	isRight, isWrapping bool
}

// writer fills a workbook. It collects errors, so its methods return none.
type writer struct {
	file   *excelize.File
	styles map[look]int
	sheets int
	err    error
}

// Write writes the report of a month as a workbook. Numbers are numbers, and texts are never
// formulas. A number of more than 15 digits is written as a text, because spreadsheets would round it.
func Write(out io.Writer, m *figures.Month, l figures.Language) error {
	w := &writer{file: excelize.NewFile(), styles: map[look]int{}}
	title := m.Title(l)
	if table := m.RailTable(l); table != nil {
		w.addTable(title, table)
		w.addComparison(table, m.RailComparison(l))
	}
	if table := m.WalletTable(l); table != nil {
		w.addTable(title, table)
		w.addComparison(table, m.WalletComparison(l))
	}
	if table := m.DailyTable(l); table != nil {
		w.addTable(title, table)
		w.addDailyCharts(table)
	}
	for _, table := range m.FurtherTables(l) {
		w.addTable(title, &table)
	}
	for _, table := range []*figures.Table{m.KnownTable(l), m.Remarks(l)} {
		if table != nil {
			w.addTable(title, table)
		}
	}
	w.addSummary(m, l)
	if w.err == nil {
		w.record(w.file.Write(out))
	}
	return errors.Join(w.err, w.file.Close())
}

// record keeps the first error.
func (w *writer) record(err error) {
	if w.err == nil {
		w.err = err
	}
}

// addSheet adds a sheet that is printed on the width of one page.
func (w *writer) addSheet(name string) {
	if w.sheets++; w.sheets == 1 {
		w.record(w.file.SetSheetName(w.file.GetSheetName(0), name))
	} else {
		_, err := w.file.NewSheet(name)
		w.record(err)
	}
	w.record(w.file.SetSheetProps(name, &excelize.SheetPropsOptions{FitToPage: new(true)}))
	w.record(w.file.SetPageLayout(name, &excelize.PageLayoutOptions{Size: new(a4Paper), Orientation: new("landscape"), FitToWidth: new(1), FitToHeight: new(0)}))
}

// columnName returns the letter of a column. The first column has the index 0. No table has more
// than 26 columns.
func columnName(column int) string { return string(rune('A' + column)) }

func cellName(column, row int) string { return columnName(column) + strconv.Itoa(row) }

// cellRange returns the reference to a part of a column, for a chart.
func cellRange(sheet string, column, firstRow, rows int) string {
	return fmt.Sprintf("'%s'!$%s$%d:$%[2]s$%[4]d", sheet, columnName(column), firstRow, firstRow+rows-1)
}

func (w *writer) setLook(sheet, cell string, l look) {
	id, exists := w.styles[l]
	if !exists {
		style := &excelize.Style{Font: &excelize.Font{Bold: l.isBold, Size: 11}, Alignment: &excelize.Alignment{WrapText: l.isWrapping, Vertical: "top"}}
		if l.format != "" {
			style.CustomNumFmt = &l.format
		}
		if l.isRight {
			style.Alignment.Horizontal = "right"
		}
		if l.isShaded {
			style.Fill = excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{"E8EDF2"}}
		}
		var err error
		id, err = w.file.NewStyle(style)
		w.record(err)
		w.styles[l] = id
	}
	w.record(w.file.SetCellStyle(sheet, cell, cell, id))
}

func (w *writer) setText(sheet, cell, text string, l look) {
	w.record(w.file.SetCellStr(sheet, cell, text))
	w.setLook(sheet, cell, l)
}

// setNumber writes a cell of a table, such as 1,234.50 or +3.1%, as a number with the same format. A
// cell that is no number, such as –, stays a text.
func (w *writer) setNumber(sheet, cell, text string, l look) {
	l.isRight = true
	digits, isPercent := strings.CutSuffix(strings.ReplaceAll(text, ",", ""), "%")
	whole, fraction, _ := strings.Cut(digits, ".")
	value, err := strconv.ParseFloat(digits, 64)
	if err != nil || len(whole)+len(fraction) > maxDigits {
		w.setText(sheet, cell, text, l)
		return
	}
	decimals := len(fraction)
	l.format = strings.TrimSuffix("#,##0."+strings.Repeat("0", decimals), ".")
	if isPercent {
		value, decimals, l.format = value/100, decimals+2, "+0.0%;-0.0%"
	}
	w.record(w.file.SetCellFloat(sheet, cell, value, decimals, 64))
	w.setLook(sheet, cell, l)
}

// displayWidth returns the width of a text in Latin letters. A Chinese character is as wide as two.
func displayWidth(text string) (n int) {
	for _, r := range text {
		if n++; width.LookupRune(r).Kind() == width.EastAsianWide || width.LookupRune(r).Kind() == width.EastAsianFullwidth {
			n++
		}
	}
	return n
}

// addTable adds a sheet with a table. The sheet has the name of the table.
func (w *writer) addTable(reportTitle string, t *figures.Table) {
	sheet := t.Title
	w.addSheet(sheet)
	w.setText(sheet, "A1", reportTitle+" · "+t.Title, look{isBold: true})
	for column, head := range t.Head {
		w.setText(sheet, cellName(column, headRow), head, look{isBold: true, isShaded: true, isRight: column >= t.Texts})
		widest := displayWidth(head)
		for row, cells := range t.Rows {
			set := w.setNumber
			if column < t.Texts {
				set = w.setText
			}
			set(sheet, cellName(column, headRow+1+row), cells[column], look{isBold: t.IsSum(row), isShaded: t.IsSum(row)})
			widest = max(widest, displayWidth(cells[column]))
		}
		w.record(w.file.SetColWidth(sheet, columnName(column), columnName(column), min(float64(widest)*boldFactor+2, maxColumnWidth)))
	}
	if t.Note != "" {
		w.setText(sheet, cellName(0, headRow+len(t.Rows)+2), t.Note, look{})
	}
	w.record(w.file.SetPanes(sheet, &excelize.Panes{Freeze: true, YSplit: headRow, TopLeftCell: cellName(0, headRow+1), ActivePane: "bottomLeft"}))
}

func newChart(kind excelize.ChartType, title, names, values string) *excelize.Chart {
	font := excelize.Font{Color: "222222"}
	return &excelize.Chart{Type: kind, Title: excelize.ChartTitle{Paragraph: []excelize.RichTextRun{{Text: title}}}, Legend: excelize.ChartLegend{Position: "none"}, VaryColors: new(false),
		Series:    []excelize.ChartSeries{{Categories: names, Values: values, Fill: excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{"2B5C8A"}}}},
		XAxis:     excelize.ChartAxis{Font: font},
		YAxis:     excelize.ChartAxis{Font: font, Minimum: new(0.0), MajorGridLines: true, NumFmt: excelize.ChartNumFmt{CustomNumFmt: "#,##0"}},
		Dimension: excelize.ChartDimension{Width: 720, Height: 300}}
}

// addChart adds a chart to a sheet. The sheet is then printed on one page, so that no chart is cut.
func (w *writer) addChart(sheet, cell string, chart *excelize.Chart) {
	w.record(w.file.AddChart(sheet, cell, chart))
	w.record(w.file.SetPageLayout(sheet, &excelize.PageLayoutOptions{FitToHeight: new(1)}))
}

// addComparison adds a chart below a table, with the numbers that it shows. The chart cannot use the
// rows of the table, because sums and other currencies are among them.
func (w *writer) addComparison(t *figures.Table, c *figures.Comparison) {
	if c == nil {
		return
	}
	const valueColumn = 4
	sheet, first := t.Title, headRow+len(t.Rows)+5
	w.setText(sheet, cellName(0, first-1), c.Title, look{isBold: true})
	for i, line := range c.Lines {
		w.setText(sheet, cellName(0, first+i), line.Name, look{})
		w.setNumber(sheet, cellName(valueColumn, first+i), figures.Money(line.Daily.Amount, "CNY"), look{})
	}
	chart := newChart(excelize.Bar, c.Title, cellRange(sheet, 0, first, len(c.Lines)), cellRange(sheet, valueColumn, first, len(c.Lines)))
	chart.XAxis.ReverseOrder, chart.Dimension.Height = true, uint(120+22*len(c.Lines))
	w.addChart(sheet, cellName(valueColumn+1, first-1), chart)
}

// addDailyCharts adds a chart for each column with numbers, beside the table of days.
func (w *writer) addDailyCharts(t *figures.Table) {
	const rowsPerChart = 18
	for column := t.Texts; column < len(t.Head); column++ {
		chart := newChart(excelize.Col, t.Head[column], cellRange(t.Title, 0, headRow+1, len(t.Rows)), cellRange(t.Title, column, headRow+1, len(t.Rows)))
		chart.XAxis.NumFmt.CustomNumFmt = "m-d" // some spreadsheets read the texts as dates
		w.addChart(t.Title, cellName(len(t.Head)+1, headRow+1+(column-t.Texts)*rowsPerChart), chart)
	}
}

// addSummary adds a sheet with the sentences of the report, and with the way in which it counts.
func (w *writer) addSummary(m *figures.Month, l figures.Language) {
	const textWidth, lineHeight, maxRowHeight = 120, 16, 400
	sheet, s := "Summary", m.Summary(l)
	if l == figures.Chinese {
		sheet = "概述"
	}
	w.addSheet(sheet)
	w.record(w.file.SetColWidth(sheet, "A", "A", textWidth))
	w.setText(sheet, "A1", m.Title(l), look{isBold: true})
	paragraphs := slices.Concat([]string{s.Overview}, s.Rails, []string{s.Wallets, l.Explanation()})
	for i, text := range slices.DeleteFunc(paragraphs, func(text string) bool { return text == "" }) {
		w.setText(sheet, cellName(0, headRow+i), text, look{isWrapping: true})
		w.record(w.file.SetRowHeight(sheet, headRow+i, float64(min((displayWidth(text)/textWidth+2)*lineHeight, maxRowHeight))))
	}
}
