package listfile

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

// readTimes returns the time of each row, or the error message if the row is invalid.
func readTimes(t *testing.T, file string, format Format) (times []string) {
	// The option Repeat is set for payment files, in which a field may repeat in several columns.
	rows, err := NewRowReader(strings.NewReader(file), RowOptions{Format: format, Fields: []string{"transaction_id", "time", "amount", "payee.merchant"}, Repeat: true, Zone: time.UTC})
	if err != nil {
		t.Fatalf("%q: %v", file, err)
	}
	rows.Peek()
	for {
		row, err := rows.Next()
		if err == io.EOF {
			return times
		}
		if row.Fault != "" {
			times = append(times, row.Fault)
			continue
		}
		times = append(times, row.Cells[slices.IndexFunc(rows.Columns, func(c Column) bool { return c.Field == "time" })])
	}
}

func TestDateAndTimeColumnsAreJoined(t *testing.T) {
	for _, c := range []struct{ header, date, clock, want string }{
		{"交易日期,交易时间", "2026-12-03", "12:00:01", "2026-12-03T12:00:01Z"},
		{"交易日期,交易时间", "20261203", "093001", "2026-12-03T09:30:01Z"},
		{"交易日期,交易时间", "20261203", "93001", "2026-12-03T09:30:01Z"},
		{"日期,时间", "2026年12月3日", "下午9:30", "2026-12-03T21:30:00Z"},
		{"日期,交易时间", "2026/12/3", "0.5", "2026-12-03T12:00:00Z"},
		{"Date,Time", "12/31/2026", "9:30 PM", "2026-12-31T21:30:00Z"},
		{"transaction_date,transaction_time", "`2026-12-03", "`12:00", "2026-12-03T12:00:00Z"},
		{"Date,Time", "2026-12-03 00:00:00", "0930", "2026-12-03T09:30:00Z"},
		{"Date,Time", "2026-12-03", "1200", `time: "1200" may be hours and minutes, or minutes and seconds; write the time like 12:00:00`},
		{"Date,Time", "2026-12-01", "2026-12-03 12:00:01", "2026-12-03T12:00:01Z"},
		{"Date,Time", "", "2026-12-03 12:00:01", "2026-12-03T12:00:01Z"},
		{"到期日期,时间", "2027-12-01", "12:00:01", "12:00:01"},
	} {
		first, second, _ := strings.Cut(c.header, ",")
		for name, file := range map[string]string{
			"date before time": c.header + ",amount\n" + c.date + "," + c.clock + ",1\n",
			"time before date": "amount," + second + "," + first + "\n1," + c.clock + "," + c.date + "\n",
		} {
			if got := readTimes(t, file, FormatCSV); len(got) != 1 || got[0] != c.want {
				t.Errorf("%s: %q: got %q, want %q", name, file, got, c.want)
			}
		}
	}
	if got := readTimes(t, `{"date":"2026-12-03","time":"12:00:01","amount":1}`, FormatNDJSON); got[0] != "2026-12-03T12:00:01Z" {
		t.Error("json:", got)
	}
}

func TestCountryNamesBecomeCodes(t *testing.T) {
	for text, want := range map[string]string{"泰国": "TH", "中国": "CN", "香港": "HK", "中国香港特别行政区": "HK", "Thailand": "TH", "THA": "TH", "764": "TH", "156": "CN", "th": "th", "Atlantis": "Atlantis"} {
		if got := countryCell.normalise(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
