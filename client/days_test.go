package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func loadZone(t *testing.T, name string) *time.Location {
	t.Helper()
	zone, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

func parseTime(t *testing.T, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// A UTC day starts at 08:00 in Beijing. A listing dated today must take effect immediately, not at
// 08:00.
func TestListingDatedTodayIsInForceImmediately(t *testing.T) {
	for _, c := range []struct{ name, zone, now, listed string }{
		{"Beijing at one in the morning", "Asia/Shanghai", "2026-12-18T17:00:00Z", "2026-12-19"},
		{"Beijing at noon", "Asia/Shanghai", "2026-12-19T04:00:00Z", "2026-12-19"},
		{"Los Angeles in the evening", "America/Los_Angeles", "2026-12-19T04:00:00Z", "2026-12-18"},
		{"a file from Beijing, on a machine in UTC", "UTC", "2026-12-18T17:00:00Z", "2026-12-19"},
		{"a file from Beijing, on a machine in Los Angeles", "America/Los_Angeles", "2026-12-18T17:00:00Z", "2026-12-19"},
		{"start of daylight saving time", "America/Los_Angeles", "2026-03-08T08:00:01Z", "2026-03-08"},
	} {
		now := parseTime(t, c.now)
		for _, field := range []string{"listed", "effective"} {
			if field == "effective" && now.In(loadZone(t, c.zone)).Format(time.DateOnly) != c.listed {
				continue // in this zone, the given date is tomorrow
			}
			report := client.NewReport(risk.KindIP, now.In(loadZone(t, c.zone)))
			if err := report.Set(field, c.listed); err != nil || report.Body.Effective > now.UnixMilli() {
				t.Errorf("%s, %s: the listing is in force only %s later (%v)", c.name, field, time.UnixMilli(report.Body.Effective).Sub(now), err)
			}
		}
	}
}

func TestDateUsesMachineTimeZone(t *testing.T) {
	for _, c := range []struct{ zone, date, dayStart, dayEnd string }{
		{"UTC", "2026-12-31", "2026-12-31T00:00:00Z", "2027-01-01T00:00:00Z"},
		{"Asia/Shanghai", "2026-12-31", "2026-12-30T16:00:00Z", "2026-12-31T16:00:00Z"},
		{"America/Los_Angeles", "2026-12-31", "2026-12-31T08:00:00Z", "2027-01-01T08:00:00Z"},
		{"America/Los_Angeles", "2026-03-08", "2026-03-08T08:00:00Z", "2026-03-09T07:00:00Z"},
		{"America/Los_Angeles", "2026-11-01", "2026-11-01T07:00:00Z", "2026-11-02T08:00:00Z"},
		{"America/Sao_Paulo", "2018-11-04", "2018-11-04T03:00:00Z", "2018-11-05T02:00:00Z"}, // daylight saving time skips midnight
		{"Asia/Beirut", "2026-03-29", "2026-03-28T22:00:00Z", "2026-03-29T21:00:00Z"},       // daylight saving time skips midnight
		{"America/Havana", "2026-11-01", "2026-11-01T04:00:00Z", "2026-11-02T05:00:00Z"},    // the day has two midnights
		{"Asia/Amman", "2021-10-29", "2021-10-28T21:00:00Z", "2021-10-29T22:00:00Z"},        // the day has two midnights
	} {
		firstMs, lastMs := parseTime(t, c.dayStart).UnixMilli(), parseTime(t, c.dayEnd).UnixMilli()-1
		report := client.NewReport(risk.KindIP, parseTime(t, c.dayStart).Add(time.Hour).In(loadZone(t, c.zone)))
		for _, f := range []struct {
			field  string
			target *int64
			want   int64
		}{
			{"effective", &report.Body.Effective, firstMs}, {"listed", &report.Body.OccurredFrom, firstMs},
			{"occurred_from", &report.Body.OccurredFrom, firstMs}, {"occurred_to", &report.Body.OccurredTo, lastMs},
			{"found", &report.Body.Found, firstMs}, {"review", &report.Body.Review, firstMs},
			{"source_date", &report.Item.SourceDate, firstMs}, {"expires", &report.Item.Expiry, lastMs},
			{"delisted", &report.Delisted, firstMs + time.Hour.Milliseconds()}, // a removal dated today has happened
		} {
			if err := report.Set(f.field, c.date); err != nil || *f.target != f.want {
				t.Errorf("%s, %s=%s: got %s (%v), want %s", c.zone, f.field, c.date,
					time.UnixMilli(*f.target).UTC(), err, time.UnixMilli(f.want).UTC())
			}
		}
	}
}

func TestImportReportsTimeZone(t *testing.T) {
	csv := client.RowOptions{Format: client.FormatCSV}
	for _, c := range []struct {
		name, text string
		set        []string
		want       string
	}{
		{"a date column", "device,listed\na,2026-01-31\n", nil, "Asia/Shanghai"},
		{"a date in a flag", "device\na\n", []string{"found", "2026-01-31"}, "Asia/Shanghai"},
		{"a time with its zone", "device,listed\na,2026-01-31T08:00:00Z\n", nil, ""},
		{"no date", "device\na\n", []string{"expires", "30d"}, ""},
	} {
		report := client.NewReport(risk.KindDevice, time.Now().In(loadZone(t, "Asia/Shanghai")))
		for i := 0; i < len(c.set); i += 2 {
			if err := report.Set(c.set[i], c.set[i+1]); err != nil {
				t.Fatal(err)
			}
		}
		if got := importReport(t, nil, report, c.text, csv); got.err != nil || got.Accepted != 1 || got.Zone != c.want {
			t.Errorf("%s: got %q, %s (%v), want %q", c.name, got.Zone, got.counts(), got.err, c.want)
		}
	}
}

func TestRowOptionsZoneAppliesToDates(t *testing.T) {
	report := client.NewReport(risk.KindDevice, parseTime(t, "2026-12-18T12:00:00Z"))
	rows, err := report.OpenRows(strings.NewReader("device,occurred_from,expires\na,2026-12-01 08:00,2027-01-31\n"), time.Time{},
		client.RowOptions{Format: client.FormatCSV, Zone: loadZone(t, "Asia/Shanghai")})
	if err != nil {
		t.Fatal(err)
	}
	row, err := rows.Next()
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range rows.Columns {
		if err := report.Set(c.Field, row.Cells[i]); err != nil {
			t.Fatal(err)
		}
	}
	if from, end := parseTime(t, "2026-12-01T00:00:00Z").UnixMilli(), parseTime(t, "2027-01-31T16:00:00Z").UnixMilli()-1; report.Body.OccurredFrom != from || report.Item.Expiry != end {
		t.Errorf("got OccurredFrom %s and Expiry %s, want times in Asia/Shanghai", time.UnixMilli(report.Body.OccurredFrom).UTC(), time.UnixMilli(report.Item.Expiry).UTC())
	}
}

// Reimporting an unchanged record keeps the listing's expiry. Adding an end date counts as a
// change.
func TestDelistingDateEndsCurrentListing(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		source := newSource(t, newNetwork(t), risk.KindDevice).useDatedCSV()
		source.importList("value,from,until\na,2020-01-01,\nb,2020-01-01,\n")
		if got := source.importList("value,from,until\na,2020-01-01,2026-12-19\nb,2020-01-01,2026-12-18\n"); got.Revised != 1 || got.Lifted != 1 {
			t.Errorf("%s lifted %d (%v)", got.counts(), got.Lifted, got.err)
		}
		midnight := time.Date(2026, 12, 20, 0, 0, 0, 0, time.Local)
		time.Sleep(time.Until(midnight) - time.Second)
		if count := len(source.n.currentListings(t)); count != 1 {
			t.Errorf("%d listings are current on the last evening, want 1", count)
		}
		time.Sleep(time.Second)
		if count := len(source.n.currentListings(t)); count != 0 {
			t.Errorf("%d listings are current on the next day, want none", count)
		}
	})
}
