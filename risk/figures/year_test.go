package figures

import (
	"testing"
	"time"
)

func TestPeakDayAndChangeOnTheYearBefore(t *testing.T) {
	day := func(date string, count, amount int64) Day {
		return newDay(date, domesticFigure("unionpay", "app", count, amount))
	}
	report := func(days ...Day) *Month {
		m, err := ReportSinceLaunch("2026-12", nil, days, nil, time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	first, second, before := day("2026-12-01", 10, 9000), day("2026-12-02", 20, 1000), day("2025-12-09", 10, 10000)
	m := report(before, day("2026-11-30", 99, 1), first, second)
	wantRows(t, m.peakTable(Chinese), "2026-12-02|20|10.00")
	wantRows(t, m.yearTable(English), "CNY|10|100.00|+50.0%|-50.0%")
	wantRows(t, report(first).yearTable(English), "CNY|–|–|–|–")

	second.Institution = "new"
	wantRows(t, report(before, first, second).yearTable(English), "CNY|10|100.00|–|–")
}
