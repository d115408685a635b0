package listfile

import (
	"errors"
	"strings"
	"testing"
)

// unitTables maps a table to the expected title of its amount column.
var unitTables = map[string]string{
	"单位：分\nip,金额\n203.0.113.7,5\n":                      "金额(分)",
	"单位：,分\nip,金额\n203.0.113.7,5\n":                     "金额(分)",
	"Amounts in cents\nip,金额\n203.0.113.7,5\n":          "金额(分)",
	"金额以分计\nip,金额\n203.0.113.7,5\n":                     "金额(分)",
	"单位：美元\nip,金额\n203.0.113.7,5\n":                     "金额(美元)",
	"ip,金额\n203.0.113.7,5\n注：金额单位为元\n":                  "金额(元)",
	"ip,金额\n203.0.113.7,5\n,以上金额均以人民币元为单位\n":            "金额(元)",
	"ip,金额\n203.0.113.7,5\n单位,分\n":                      "金额(分)",
	"ip,金额,单位\n203.0.113.7,5,元\n":                       "金额(元)",
	"ip,金额,金额单位\n203.0.113.7,5,分\n":                     "金额(分)",
	"ip,金额,unit\n203.0.113.7,5,CNY\n":                   "金额(元)",
	"ip,金额,币种\n203.0.113.7,5,人民币元\n":                    "金额(元)",
	"ip,金额,币种\n203.0.113.7,5,CNY\n":                     "金额",
	"ip,金额,单位\n203.0.113.7,5,示例公司\n":                    "金额",
	"单位：分\nip,金额(元)\n203.0.113.7,5\n":                   "金额(元)",
	"ip,金额,note\n203.0.113.7,5,红包(元)\n203.0.113.8,5,\n": "金额",
}

func TestUnitIsFoundAnywhereInTable(t *testing.T) {
	for text, want := range unitTables {
		r, err := openTable(text, RowOptions{Fields: []string{"ip", "amount", "currency", "note"}})
		if err != nil {
			t.Errorf("%q: got %v", text, err)
			continue
		}
		if got := r.Columns[1].Name; got != want || r.InYuan() != strings.Contains(want, "元") {
			t.Errorf("%q: %s, in yuan %v", text, got, r.InYuan())
		}
		if row, err := r.Next(); err != nil || row.Fault != "" || row.Cells[1] != "5" {
			t.Errorf("%q: got %+v, %v", text, row, err)
		}
	}
}

func TestContradictingUnitsAreRefused(t *testing.T) {
	for _, text := range []string{
		"单位：分\nip,金额\n203.0.113.7,5\n注：金额单位为元\n", "单位：元\nip,金额,单位\n203.0.113.7,5,分\n", "ip,金额\n203.0.113.7,5\n注：金额单位为万元\n", "单位：角\nip,金额\n203.0.113.7,5\n",
	} {
		if r, err := openTable(text, RowOptions{}); err == nil {
			t.Errorf("%q: got %v", text, r.Columns)
		}
	}
	rows := readAll(t, strings.NewReader("ip,金额,单位\n203.0.113.7,5,元\n203.0.113.8,5,分\n203.0.113.9,5,万元\n"), RowOptions{Format: FormatCSV, Fields: []string{"ip", "amount"}})
	if len(rows) != 3 || rows[0] != "203.0.113.7|5" || !strings.Contains(rows[1], "the unit 分 differs") || !strings.Contains(rows[2], "the unit 万元 differs") {
		t.Errorf("got %q", rows)
	}
}

func TestUnitBelowLongTableMustMatchDefaultUnit(t *testing.T) {
	text := "ip,金额\n" + strings.Repeat("203.0.113.7,5\n", 100) + "注：金额单位为元\n"
	for assumedUnit, wantErr := range map[string]bool{"": true, "fen": true, "yuan": false} {
		r, err := openTable(text, RowOptions{})
		r.SetDefaultUnit(assumedUnit)
		for err == nil {
			_, err = r.Next()
		}
		if errors.Is(err, ErrContradictingUnits) != wantErr {
			t.Errorf("%q: got %v", assumedUnit, err)
		}
	}
}
