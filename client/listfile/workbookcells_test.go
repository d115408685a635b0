package listfile

import (
	"bytes"
	"strings"
	"testing"
)

func TestCellsOfWorkbooks(t *testing.T) {
	const (
		fullCalc = `<calcPr fullCalcOnLoad="1"/>`
		phone    = `<c r="A2"><v>13800138001</v></c>`
		noResult = "has no result yet"
	)
	header := `<row r="1">` + textCellXML("A1", "phone") + textCellXML("B1", "amount") +
		textCellXML("C1", "status") + textCellXML("D1", "extra") + `</row>`
	for _, c := range []struct{ name, cells, calcPr, want string }{
		{"a text cell without a value", phone + `<c r="B2" t="s"/>`, "", "[13800138001|]"},
		{"a text cell with an empty value", phone + `<c r="B2" t="s"><v/></c>`, "", "[13800138001|]"},
		{"a missing text", phone + `<c r="B2" t="s"><v>7</v></c>`, "", "damaged"},
		{"text like the end of the rows", phone + textCellXML("D2", "a>sheetData>"), "", "[13800138001|]"},
		{"an uncalculated 0", phone + `<c r="B2"><f>2*3</f><v>0</v></c>`, fullCalc, noResult},
		{"an uncalculated status", phone + `<c r="C2"><f>2*3</f><v>0</v></c>`, fullCalc, noResult},
		{"a row of only a formula", `<c r="A2"><f>Z1</f><v>0</v></c>`, fullCalc, noResult},
		{"a row of only an unused formula", `<c r="D2"><f>Z1</f><v>0</v></c>`, fullCalc, "EOF"},
		{"an unused formula", phone + `<c r="D2"><f>2*3</f><v>0</v></c>`, fullCalc, "[13800138001|]"},
		{"a stored result", phone + `<c r="B2"><f>2*3</f><v>6</v></c>`, fullCalc, "[13800138001|6]"},
		{"a calculated 0", phone + `<c r="B2"><f>2*0</f><v>0</v></c>`, "", "[13800138001|0]"},
		{"a 0 without a formula", phone + `<c r="B2"><v>0</v></c>`, fullCalc, "[13800138001|0]"},
	} {
		packed := sheetXML{rows: header + `<row r="2">` + c.cells + `</row>`, afterSheets: c.calcPr}.pack(t)
		options := RowOptions{Format: FormatValues, Guess: true, Fields: []string{"phone", "amount", "delisted"}}
		var row Row
		r, err := NewRowReader(bytes.NewReader(packed), options)
		if err == nil {
			row, err = r.Next()
		}
		got := "[" + strings.Join(row.Cells, "|") + "]" + row.Fault
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
