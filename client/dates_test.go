package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

// A file uses one date order throughout, so a single unambiguous date settles the rest.
func TestUnambiguousDateDecidesDateOrder(t *testing.T) {
	for name, c := range map[string]struct {
		dates []string
		want  []string // empty for a date that is returned unchanged
	}{
		"a date that begins with the day":   {[]string{"01/02/2026", "31/01/2026"}, []string{"2026-02-01", "2026-01-31"}},
		"a date that begins with the month": {[]string{"01/02/2026", "1/31/2026 8:30"}, []string{"2026-01-02", time.Date(2026, 1, 31, 8, 30, 0, 0, time.Local).Format(time.RFC3339)}},
		"only ambiguous dates":              {[]string{"01/02/2026", "03/04/2026"}, []string{"", ""}},
		"dates that contradict each other":  {[]string{"01/02/2026", "31/01/2026", "01/31/2026"}, []string{"", "", ""}},
		"dates in several forms":            {[]string{"2026-03-01", "31.1.2026", "1.2.2026"}, []string{"", "2026-01-31", "2026-02-01"}},
	} {
		text := "ip,occurred_from\n"
		for _, date := range c.dates {
			text += "192.0.2.1," + date + "\n"
		}
		// Identity is unused here. It names the field for files that have one identifier per line.
		rows, err := client.NewRowReader(strings.NewReader(text), client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields(), Identity: "value"})
		if err != nil {
			t.Fatal(err)
		}
		for i, row := range rows.Peek() {
			if want := c.want[i]; row.Cells[1] != want && (want != "" || row.Cells[1] != c.dates[i]) {
				t.Errorf("%s: %s was wrongly read as %s", name, c.dates[i], row.Cells[1])
			}
		}
	}
}

func TestContradictingDateIsRejected(t *testing.T) {
	text := "ip,occurred_from\n192.0.2.1,31/01/2026\n" + strings.Repeat("192.0.2.2,01/02/2026\n", 1000) + "192.0.2.3,01/31/2026\n"
	rows, err := client.NewRowReader(strings.NewReader(text), client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields(), Identity: "value"})
	if err != nil {
		t.Fatal(err)
	}
	rows.Peek()
	var last client.Row
	for {
		row, err := rows.Next()
		if err != nil {
			break
		}
		last = row
	}
	if last.Line != 1003 || !strings.Contains(last.Fault, "if read day-first, like the earlier dates") {
		t.Errorf("got %+v", last)
	}
}
