// Package workbook writes a monthly report as an .xlsx workbook, with one sheet per table. It is
// separate from package figures so that nodes and clients need not link the spreadsheet library.
package workbook

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	pretty "github.com/jedib0t/go-pretty/v6/text"
	"github.com/xuri/excelize/v2"

	"github.com/risknet/risknet/risk/figures"
)

// MediaType is the content type of a workbook.
const MediaType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"

const (
	// headerRow is the row of the column titles. The table's title is in the row above.
	headerRow = 2
	// maxDigits is the number of significant digits that a spreadsheet preserves.
	maxDigits = 15
	// maxColumnWidth is the maximum column width, in characters.
	maxColumnWidth = 60
	// boldFactor widens columns for bold digits. A spreadsheet shows ### if a number does not fit.
	boldFactor  = 1.35
	paperSizeA4 = 9 // paper size code in the .xlsx format
)

type cellStyle struct {
	format               string // number format; empty for text
	isBold, isShaded     bool
	alignRight, wrapText bool
}

// writer builds a workbook. Its methods store the first error in err instead of returning it.
type writer struct {
	file       *excelize.File
	styles     map[cellStyle]int
	sheetCount int
	err        error
}

// Write writes a monthly report as a workbook. Numbers become numeric cells, and text is never
// interpreted as a formula. Numbers with more than 15 digits are written as text, because
// spreadsheets would round them.
func Write(out io.Writer, m *figures.Month, l figures.Language) error {
	w := &writer{file: excelize.NewFile(), styles: map[cellStyle]int{}}
	title := m.Title(l)
	// A rail is a clearing network, such as UnionPay.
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
	for _, table := range []*figures.Table{m.RiskTable(l), m.Remarks(l)} {
		if table != nil {
			w.addTable(title, table)
		}
	}
	w.addSummary(m, l)
	if w.err == nil {
		w.recordErr(w.file.Write(out))
	}
	return errors.Join(w.err, w.file.Close())
}

func (w *writer) recordErr(err error) {
	if w.err == nil {
		w.err = err
	}
}

// addSheet adds a sheet that is scaled to the page width when printed.
func (w *writer) addSheet(name string) {
	if w.sheetCount++; w.sheetCount == 1 {
		w.recordErr(w.file.SetSheetName(w.file.GetSheetName(0), name))
	} else {
		_, err := w.file.NewSheet(name)
		w.recordErr(err)
	}
	w.recordErr(w.file.SetSheetProps(name, &excelize.SheetPropsOptions{FitToPage: new(true)}))
	w.recordErr(w.file.SetPageLayout(name, &excelize.PageLayoutOptions{Size: new(paperSizeA4), Orientation: new("landscape"), FitToWidth: new(1), FitToHeight: new(0)}))
}

// columnName returns the letter for a zero-based column index. No table has more than 26 columns.
func columnName(column int) string { return string(rune('A' + column)) }

func cellName(column, row int) string { return columnName(column) + strconv.Itoa(row) }

// cellRange returns an absolute reference to a range of cells in one column.
func cellRange(sheet string, column, firstRow, rows int) string {
	return fmt.Sprintf("'%s'!$%s$%d:$%[2]s$%[4]d", sheet, columnName(column), firstRow, firstRow+rows-1)
}

func (w *writer) setStyle(sheet, cell string, cs cellStyle) {
	id, exists := w.styles[cs]
	if !exists {
		style := &excelize.Style{Font: &excelize.Font{Bold: cs.isBold, Size: 11}, Alignment: &excelize.Alignment{WrapText: cs.wrapText, Vertical: "top"}}
		if cs.format != "" {
			style.CustomNumFmt = &cs.format
		}
		if cs.alignRight {
			style.Alignment.Horizontal = "right"
		}
		if cs.isShaded {
			style.Fill = excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{"E8EDF2"}}
		}
		var err error
		id, err = w.file.NewStyle(style)
		w.recordErr(err)
		w.styles[cs] = id
	}
	w.recordErr(w.file.SetCellStyle(sheet, cell, cell, id))
}

func (w *writer) setText(sheet, cell, text string, style cellStyle) {
	w.recordErr(w.file.SetCellStr(sheet, cell, text))
	w.setStyle(sheet, cell, style)
}

// setNumber writes a formatted value, such as 1,234.50 or +3.1%, as a numeric cell with the same
// format. Non-numeric values are written as text.
func (w *writer) setNumber(sheet, cell, text string, style cellStyle) {
	style.alignRight = true
	digits, isPercent := strings.CutSuffix(strings.ReplaceAll(text, ",", ""), "%")
	whole, fraction, _ := strings.Cut(digits, ".")
	value, err := strconv.ParseFloat(digits, 64)
	if err != nil || len(whole)+len(fraction) > maxDigits {
		w.setText(sheet, cell, text, style)
		return
	}
	decimals := len(fraction)
	style.format = strings.TrimSuffix("#,##0."+strings.Repeat("0", decimals), ".")
	if isPercent {
		value, decimals, style.format = value/100, decimals+2, "+0.0%;-0.0%"
	}
	w.recordErr(w.file.SetCellFloat(sheet, cell, value, decimals, 64))
	w.setStyle(sheet, cell, style)
}

// addTable adds a table on a new sheet named after it.
func (w *writer) addTable(reportTitle string, t *figures.Table) {
	sheet := t.Title
	w.addSheet(sheet)
	w.setText(sheet, "A1", reportTitle+" · "+t.Title, cellStyle{isBold: true})
	// The first t.Texts columns contain text, and the others contain numbers.
	for column, head := range t.Head {
		w.setText(sheet, cellName(column, headerRow), head, cellStyle{isBold: true, isShaded: true, alignRight: column >= t.Texts})
		maxWidth := pretty.StringWidth(head)
		for row, cells := range t.Rows {
			setCell := w.setNumber
			if column < t.Texts {
				setCell = w.setText
			}
			setCell(sheet, cellName(column, headerRow+1+row), cells[column], cellStyle{isBold: t.IsSum(row), isShaded: t.IsSum(row)})
			maxWidth = max(maxWidth, pretty.StringWidth(cells[column]))
		}
		w.recordErr(w.file.SetColWidth(sheet, columnName(column), columnName(column), min(float64(maxWidth)*boldFactor+2, maxColumnWidth)))
	}
	if t.Note != "" {
		w.setText(sheet, cellName(0, headerRow+len(t.Rows)+2), t.Note, cellStyle{})
	}
	w.recordErr(w.file.SetPanes(sheet, &excelize.Panes{Freeze: true, YSplit: headerRow, TopLeftCell: cellName(0, headerRow+1), ActivePane: "bottomLeft"}))
}

func newChart(kind excelize.ChartType, title, categories, values string) *excelize.Chart {
	font := excelize.Font{Color: "222222"}
	return &excelize.Chart{Type: kind, Title: excelize.ChartTitle{Paragraph: []excelize.RichTextRun{{Text: title}}}, Legend: excelize.ChartLegend{Position: "none"}, VaryColors: new(false),
		Series:    []excelize.ChartSeries{{Categories: categories, Values: values, Fill: excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{"2B5C8A"}}}},
		XAxis:     excelize.ChartAxis{Font: font},
		YAxis:     excelize.ChartAxis{Font: font, Minimum: new(0.0), MajorGridLines: true, NumFmt: excelize.ChartNumFmt{CustomNumFmt: "#,##0"}},
		Dimension: excelize.ChartDimension{Width: 720, Height: 300}}
}

// addChart adds a chart to a sheet. It scales the sheet to one printed page, so that no chart is
// split.
func (w *writer) addChart(sheet, cell string, chart *excelize.Chart) {
	w.recordErr(w.file.AddChart(sheet, cell, chart))
	w.recordErr(w.file.SetPageLayout(sheet, &excelize.PageLayoutOptions{FitToHeight: new(1)}))
}

// addComparison adds a chart below a table, along with a copy of the charted values. The chart
// needs this copy, because the table's own rows also include totals and other currencies.
func (w *writer) addComparison(t *figures.Table, c *figures.Comparison) {
	if c == nil {
		return
	}
	const valueColumn = 4
	sheet, firstRow := t.Title, headerRow+len(t.Rows)+5
	w.setText(sheet, cellName(0, firstRow-1), c.Title, cellStyle{isBold: true})
	for i, line := range c.Lines {
		w.setText(sheet, cellName(0, firstRow+i), line.Name, cellStyle{})
		w.setNumber(sheet, cellName(valueColumn, firstRow+i), figures.Money(line.Daily.Amount, "CNY"), cellStyle{})
	}
	chart := newChart(excelize.Bar, c.Title, cellRange(sheet, 0, firstRow, len(c.Lines)), cellRange(sheet, valueColumn, firstRow, len(c.Lines)))
	chart.XAxis.ReverseOrder, chart.Dimension.Height = true, uint(120+22*len(c.Lines))
	w.addChart(sheet, cellName(valueColumn+1, firstRow-1), chart)
}

// addDailyCharts adds one chart per numeric column, next to the table of days.
func (w *writer) addDailyCharts(t *figures.Table) {
	const rowsPerChart = 18
	for column := t.Texts; column < len(t.Head); column++ {
		chart := newChart(excelize.Col, t.Head[column], cellRange(t.Title, 0, headerRow+1, len(t.Rows)), cellRange(t.Title, column, headerRow+1, len(t.Rows)))
		chart.XAxis.NumFmt.CustomNumFmt = "m-d" // some spreadsheets parse the labels as dates
		w.addChart(t.Title, cellName(len(t.Head)+1, headerRow+1+(column-t.Texts)*rowsPerChart), chart)
	}
}

// addSummary adds a sheet with the report's prose summary and methodology note.
func (w *writer) addSummary(m *figures.Month, l figures.Language) {
	const textWidth, lineHeight, maxRowHeight = 120, 16, 400
	sheet, s := "Summary", m.Summary(l)
	if l == figures.Chinese {
		sheet = "概述"
	}
	w.addSheet(sheet)
	w.recordErr(w.file.SetColWidth(sheet, "A", "A", textWidth))
	w.setText(sheet, "A1", m.Title(l), cellStyle{isBold: true})
	paragraphs := slices.Concat([]string{s.Overview}, s.Rails, []string{s.Wallets, l.Explanation()})
	for i, text := range slices.DeleteFunc(paragraphs, func(text string) bool { return text == "" }) {
		w.setText(sheet, cellName(0, headerRow+i), text, cellStyle{wrapText: true})
		w.recordErr(w.file.SetRowHeight(sheet, headerRow+i, float64(min((pretty.StringWidth(text)/textWidth+2)*lineHeight, maxRowHeight))))
	}
}
