package listfile

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// tableEncoders maps each file format to a function that encodes a table in it.
var tableEncoders = map[string]func(t testingT, lines [][]string) string{
	"CSV":        func(_ testingT, lines [][]string) string { return separatedBy(',', lines) },
	"TSV":        func(_ testingT, lines [][]string) string { return separatedBy('\t', lines) },
	"semicolons": func(_ testingT, lines [][]string) string { return separatedBy(';', lines) },
	"XLSX": func(t testingT, lines [][]string) string {
		var rows strings.Builder
		for i, cells := range lines {
			fmt.Fprintf(&rows, `<row r="%d">`, i+1)
			for column, cell := range cells {
				var escaped bytes.Buffer
				if err := xml.EscapeText(&escaped, []byte(cell)); err != nil {
					t.Fatal(err)
				}
				rows.WriteString(textCellXML(fmt.Sprint(columnName(column), i+1), escaped.String()))
			}
			rows.WriteString(`</row>`)
		}
		return string(sheetXML{rows: rows.String()}.pack(t))
	},
}

// separatedBy encodes a table as delimited text. It pads every line to four cells, as a spreadsheet
// would.
func separatedBy(separator rune, lines [][]string) string {
	var text strings.Builder
	out := csv.NewWriter(&text)
	out.Comma = separator
	for _, cells := range lines {
		cells = append(slices.Clone(cells), "", "", "", "")[:4]
		if err := out.Write(cells); err != nil {
			panic(err)
		}
	}
	out.Flush()
	return text.String()
}

// A title, notes and remarks around a table must not change its rows.
func TestTextAroundTableDoesNotChangeRows(t *testing.T) {
	above := []string{"2026年12月高风险名单", "高风险设备（内部资料）", "单位：元", "导出时间：2026-12-23 10:00:00", "Risk list, December 2026", "", "制表单位：示例支付有限公司", "共2条记录"}
	id := rapid.StringMatching(`[A-Za-z]{1,6}[0-9]{1,6}(-[A-Za-z0-9]{1,6})?`)
	note := rapid.SampledFrom([]string{"", "群控", "刷单，套现", "see case 12", "2026-12-01", "投诉3次"})
	rapid.Check(t, func(t *rapid.T) {
		table := [][]string{{"序号", "设备号", "备注", "金额"}}
		for n := range rapid.IntRange(1, 6).Draw(t, "rows") {
			table = append(table, []string{fmt.Sprint(n + 1), id.Draw(t, "device"), note.Draw(t, "note"), "4.35"})
		}
		lines := [][]string{}
		for _, text := range rapid.SliceOfN(rapid.SampledFrom(above), 0, 5).Draw(t, "above") {
			lines = append(lines, []string{text})
		}
		lines = append(lines, table...)
		for _, text := range rapid.SliceOfN(rapid.SampledFrom(append([]string{""}, tableRemarks...)), 0, 5).Draw(t, "below") {
			lines = append(lines, slices.Insert([]string{text}, 0, make([]string, rapid.IntRange(0, 1).Draw(t, "column"))...))
		}
		for _, format := range []string{"CSV", "TSV", "semicolons", "XLSX"} {
			want := readAll(t, strings.NewReader(tableEncoders["CSV"](nil, table)), deviceOptions)
			if got := readAll(t, strings.NewReader(tableEncoders[format](t, lines)), deviceOptions); !slices.Equal(got, want) {
				t.Fatalf("%s: got %q, want %q", format, got, want)
			}
		}
	})
}

// FuzzWorkbook checks that reading terminates, that row numbers increase, and that each row has
// either an error or one cell per column.
func FuzzWorkbook(f *testing.F) {
	f.Add(`<row r="1">`+textCellXML("A1", "ip")+textCellXML("B1", "note")+`</row><row r="3">`+textCellXML("A3", "192.0.2.1")+`<c r="B3" s="1"><v>46387.5</v></c></row>`, `<mergeCells><mergeCell ref="B3:B4"/></mergeCells>`, `<numFmt numFmtId="164" formatCode="yyyy\-m;@"/><cellXfs><xf/><xf numFmtId="164"/></cellXfs>`)
	f.Add(`<row><c t="s"><v>0</v></c></row><row r="1048576"><c r="XFD1048576" t="b"><v>1</v></c></row>`, `<mergeCell ref="A1:XFD1048576"/>`, `<cellXfs><xf numFmtId="9999999999"/></cellXfs>`)
	f.Add(`<row r="0"><c r="A0"><f/></c><c r="ZZZ1"><v>1E999</v></c></row>`, `</x>`, `<numFmt formatCode="&quot;"/>`)
	f.Add(`<row r="1">`+textCellXML("1", "ip")+textCellXML("B-1", "note")+`</row>`, `<mergeCell ref="1:2"/>`, "")
	f.Fuzz(func(t *testing.T, rows, afterRows, styles string) {
		// pack would expand hugePlaceholder to 128 MiB of text, which is too slow for fuzzing.
		if len(rows) > 1<<16 || strings.Contains(rows+afterRows+styles, hugePlaceholder) {
			return
		}
		packed := sheetXML{rows: rows, afterRows: afterRows, styles: styles, texts: "<si><t>ip</t></si>"}.pack(t)
		r, err := NewRowReader(bytes.NewReader(packed), RowOptions{Format: FormatCSV, Fields: []string{"ip", "note", "expires"}})
		for last := 0; err == nil; {
			var row Row
			if row, err = r.Next(); err != nil {
				return
			}
			if row.Line <= last || row.Line > maxSheetRows {
				t.Fatalf("row %d after %d", row.Line, last)
			}
			if last = row.Line; row.Fault == "" && len(row.Cells) != len(r.Columns) {
				t.Fatalf("%d cells for %d columns", len(row.Cells), len(r.Columns))
			}
		}
	})
}
