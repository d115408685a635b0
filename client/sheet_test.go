package client_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/risknet/risknet/client"
)

// writeWorkbook returns a workbook whose first sheet is empty and whose second sheet has the given
// rows.
func writeWorkbook(t *testing.T, rows ...[]any) string {
	t.Helper()
	book := excelize.NewFile()
	if _, err := book.NewSheet("名单"); err != nil {
		t.Fatal(err)
	}
	for i, row := range rows {
		cell, err := excelize.CoordinatesToCellName(1, i+1)
		if err != nil {
			t.Fatal(err)
		}
		if err := book.SetSheetRow("名单", cell, &row); err != nil {
			t.Fatal(err)
		}
	}
	workbook, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return workbook.String()
}

func TestWorkbookIsReadLikeTable(t *testing.T) {
	// Identity is the field that gets the identifiers of a file without columns.
	listOptions := client.RowOptions{Format: client.FormatValues, Fields: client.ReportFields(), Identity: "value", Guess: true}
	day := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	text := writeWorkbook(t, []any{"2026年名单"}, nil, []any{"手机号", "备注", "到期日"},
		[]any{int64(13800138000), "骗子\n甲", day}, []any{"13900139000", "", "2026-03-01"}, []any{"", "", ""})
	got, layout := readCells(t, text, listOptions)
	want := []map[string]string{{"phone": "13800138000", "note": "骗子 甲", "expires": "2026-03-01"}, {"phone": "13900139000", "expires": "2026-03-01"}}
	if !sameCells(got, want) {
		t.Errorf("got %v", got)
	}
	if layout != `the sheet "名单" of a workbook, csv, header in line 3` {
		t.Error(layout)
	}
	if cells, _ := readCells(t, writeWorkbook(t, []any{int64(13800138000)}, []any{int64(13900139000)}), listOptions); len(cells) != 2 || cells[1]["value"] != "13900139000" {
		t.Errorf("a list of values: %v", cells)
	}
}

func TestInvalidWorkbookIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"an old workbook":      {"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + strings.Repeat("\x00", 512), "save it as .xlsx or CSV"},
		"another archive":      {"PK\x03\x04" + strings.Repeat("x", 100), "unpack the archive"},
		"an empty workbook":    {writeWorkbook(t), "no non-empty sheets"},
		"a truncated workbook": {writeWorkbook(t, []any{"phone"}, []any{"13800138000"})[:3000], "unpack the archive"},
	} {
		_, err := client.NewRowReader(strings.NewReader(c.text), client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestEmptyRowsBelowTableAreIgnored(t *testing.T) {
	paymentOptions := client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV})
	if rows, _ := readCells(t, "ip,amount\n192.0.2.1,100\n,\n192.0.2.2,100\n,\n , \n", paymentOptions); len(rows) != 3 || len(rows[1]) != 0 {
		t.Errorf("payments: %v", rows)
	}
	listOptions := client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields(), Identity: "value"}
	if rows, _ := readCells(t, "ip,note\n192.0.2.1,a\n,\n192.0.2.2,b\n,\n", listOptions); len(rows) != 2 {
		t.Errorf("a list: %v", rows)
	}
}

// writeSheets returns a workbook with several sheets. The first row of each argument holds the
// sheet name, and the rest is its content.
func writeSheets(t *testing.T, sheets ...[][]any) string {
	t.Helper()
	book := excelize.NewFile()
	for _, rows := range sheets {
		name := rows[0][0].(string)
		if _, err := book.NewSheet(name); err != nil {
			t.Fatal(err)
		}
		for i, row := range rows[1:] {
			if err := book.SetSheetRow(name, fmt.Sprint("A", i+1), &row); err != nil {
				t.Fatal(err)
			}
		}
	}
	workbook, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return workbook.String()
}

// A workbook may have one sheet per month, plus a sheet of instructions.
func TestSheetSelection(t *testing.T) {
	workbook := writeSheets(t, [][]any{{"说明"}, {"填报说明"}, {"商户编号必填"}},
		[][]any{{"11月"}, {"商户编号", "备注"}, {"0102/7211", "x"}, {"合计", 1}},
		[][]any{{"12月"}, {"2026年12月"}, {"备注", "商户编号"}, {"y", "0102/7212"}, {"z", "0102/7213"}},
		[][]any{{"其他"}, {"商户编号"}, {"0102/7214"}})
	o := client.RowOptions{Format: client.FormatValues, Guess: true, Fields: client.ReportFields(), Identity: "merchant"}
	read := func(sheet string) string {
		o.Sheet = sheet
		r, err := client.NewRowReader(strings.NewReader(workbook), o)
		if err != nil {
			return err.Error()
		}
		text := strings.Join(r.OtherSheets, " ") + ":"
		for {
			row, err := r.Next()
			if err != nil {
				return text
			}
			text += fmt.Sprintf(" %d %s%s", row.Line, strings.Join(row.Cells, "|"), row.Fault)
		}
	}
	for sheet, want := range map[string]string{
		"":    "说明 12月 其他: 2 0102/7211|x",
		"12月": "说明 11月 其他: 3 y|0102/7212 4 z|0102/7213",
		"10月": `sheet: "10月" is empty or not in the workbook; available sheets: 说明, 11月, 12月, 其他`,
		"all": `sheet: "11月" has the columns 商户编号, 备注, but "其他" has 商户编号; read each sheet separately with --sheet NAME`,
	} {
		if got := read(sheet); got != want {
			t.Errorf("sheet %q:\n got %s\nwant %s", sheet, got, want)
		}
	}
	workbook = writeSheets(t, [][]any{{"11月"}, {"商户编号", "备注"}, {"0102/7211", "x"}}, [][]any{{"说明"}, {"填报说明"}}, [][]any{{"12月"}, {"备注", "商户编号"}, {"y", "0102/7212"}})
	// Line numbers include the sheet: 20000002 is row 2 of the second sheet that is read.
	if got, want := read("all"), "说明: 2 0102/7211|x 20000002 0102/7212|y"; got != want {
		t.Errorf("all sheets: %s, want %s", got, want)
	}
	if _, err := client.NewRowReader(strings.NewReader("merchant\n0102/7211\n"), o); err == nil || !strings.Contains(err.Error(), "not a workbook") {
		t.Errorf("a sheet name for a text file is accepted: %v", err)
	}
}
