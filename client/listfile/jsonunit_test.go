package listfile

import (
	"io"
	"strings"
	"testing"
	"time"
)

// Like a table column, a JSON key can specify the unit or time zone of other values.
func TestUnitAndZoneAreReadFromJSONKeys(t *testing.T) {
	const first = `{"金额":"12.50","单位":"元","时间":"2026-12-20 02:00:00","时区":"UTC","渠道":"app"}` + "\n"
	for _, columns := range [][]Column{nil, {{Name: "渠道", Field: "channel"}}} {
		for line, want := range map[string]string{
			`{"金额":"1.00","单位":"元","时间":"2026-12-20 02:00:00","时区":"UTC+9"}`: "2026-12-20T02:00:00+09:00",
			`{"金额":"1.00","单位":"万元","时间":"2026-12-20 02:00:00"}`:             "amount: the unit 万元 differs",
			`{"金额":"100","单位":"分","时间":"2026-12-20 02:00:00"}`:               "amount: the unit 分 differs",
			`{"金额":"1.00","时间":"2026-12-20 02:00:00","时区":"Mars"}`:           "time: \"Mars\" is not a known zone",
		} {
			text := first + line
			if columns == nil {
				text = strings.ReplaceAll(text, "渠道", "channel")
			}
			rows, err := NewRowReader(strings.NewReader(text), RowOptions{Format: FormatNDJSON, Fields: []string{"amount", "time", "channel"}, Columns: columns, Repeat: true, Zone: nil})
			if err != nil {
				t.Fatal(err)
			}
			if !rows.InYuan() || len(rows.Unused) > 0 {
				t.Errorf("in yuan: %v, unused: %v", rows.InYuan(), rows.Unused)
			}
			row, _ := rows.Next()
			if got := strings.Join(row.Cells, " "); !strings.Contains(got, "2026-12-20T02:00:00Z") {
				t.Errorf("first line: %s %s", got, row.Fault)
			}
			if row, _ = rows.Next(); !strings.Contains(row.Fault+strings.Join(row.Cells, " "), want) {
				t.Errorf("%s: got %s %s, want %s", line, row.Fault, row.Cells, want)
			}
		}
		lines := strings.Repeat(`{"amount":"100","time":"2026-12-20 02:00:00"}`+"\n", 60) + `{"amount":"100","time":"2026-12-20 02:00:00","时区":"UTC"}`
		rows, err := NewRowReader(strings.NewReader(lines), RowOptions{Format: FormatNDJSON, Fields: []string{"amount", "time", "channel"}, Columns: []Column{{Name: "time", Field: "time"}}, Repeat: true, Zone: time.UTC})
		for err == nil {
			var row Row
			if row, err = rows.Next(); row.Line == 61 && !strings.Contains(row.Fault, "is missing from the first lines") {
				t.Errorf("a time zone that is not in the first lines is accepted: %s %s", row.Fault, row.Cells)
			}
		}
		if err != io.EOF {
			t.Error(err)
		}
	}
}
