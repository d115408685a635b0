// Package tables renders a test table in the many formats that users upload. Tests use it to try
// each command and page with every format.
package tables

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding/simplifiedchinese"
)

// AllFormats returns the table in many file formats, keyed by the name of the format. Each element
// of table is a row of comma-separated cells. The first row is the header, and at least two rows
// must follow it. The last column must be one that the program under test ignores.
func AllFormats(t testing.TB, table []string) map[string]string {
	text := strings.Join(table, "\n") + "\n"
	emptyCells := strings.Repeat(",", strings.Count(table[0], ","))
	gb18030Text, err := simplifiedchinese.GB18030.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"plain":                  text,
		"tabs":                   strings.ReplaceAll(text, ",", "\t"),
		"a title above":          "十二月" + emptyCells + "\n" + emptyCells + "\n" + text,
		"remarks below":          text + emptyCells + "\n注：以上数据已核实" + emptyCells + "\n共2条" + emptyCells + "\n",
		"the header again":       table[0] + "\n" + table[1] + "\n" + table[0] + "\n" + table[2] + "\n",
		"semicolons":             strings.ReplaceAll(text, ",", ";"),
		"GB 18030 and tabs":      strings.ReplaceAll(gb18030Text, ",", "\t"),
		"columns without titles": strings.ReplaceAll(text, "\n", ",,\n"),
		"backtick before values": changeCells(table, func(cell string) string { return "`" + cell }),
		"quotes inside quotes":   changeCells(table, func(cell string) string { return `"""` + cell + `"""` }),
		"Excel text formulas":    changeCells(table, func(cell string) string { return `="` + cell + `"` }),
		"a workbook":             toWorkbook(t, table, 0),
		"JSON":                   toJSON(t, table),
	}
}

// changeCells returns the table as CSV, with change applied to each cell below the header.
func changeCells(table []string, change func(string) string) string {
	text := table[0] + "\n"
	for _, line := range table[1:] {
		cells := strings.Split(line, ",")
		for i := range cells {
			cells[i] = change(cells[i])
		}
		text += strings.Join(cells, ",") + "\n"
	}
	return text
}

// FilteredWorkbook returns a table as a workbook whose filter hides the last row.
func FilteredWorkbook(t testing.TB, table []string) string { return toWorkbook(t, table, len(table)) }

// toWorkbook returns an Excel workbook with the table on the first of two sheets. hiddenRow is the
// number of a row to hide, or 0.
func toWorkbook(t testing.TB, table []string, hiddenRow int) string {
	book := excelize.NewFile()
	for i, line := range table {
		cells := strings.Split(line, ",")
		if err := book.SetSheetRow("Sheet1", fmt.Sprintf("A%d", i+1), &cells); err != nil {
			t.Fatal(err)
		}
	}
	if hiddenRow > 0 {
		if err := book.SetRowVisible("Sheet1", hiddenRow, false); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := book.NewSheet("十一月"); err != nil {
		t.Fatal(err)
	}
	if err := book.SetCellStr("十一月", "A1", "商户号"); err != nil {
		t.Fatal(err)
	}
	file := &bytes.Buffer{}
	if err := book.Write(file); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// toJSON returns one JSON object per row. It omits the last column, because the program under test
// rejects unknown JSON fields.
func toJSON(t testing.TB, table []string) string {
	titles, text := strings.Split(table[0], ","), ""
	for _, line := range table[1:] {
		object := map[string]string{}
		for i, cell := range strings.Split(line, ",") {
			if i < len(titles)-1 {
				object[titles[i]] = cell
			}
		}
		record, err := json.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		text += string(record) + "\n"
	}
	return text
}
