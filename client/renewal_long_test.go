//go:build guides

package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func nextDay(now time.Time) time.Time { return now.AddDate(0, 0, 1) }

func nextWeek(now time.Time) time.Time { return now.AddDate(0, 0, 7) }

func nextMonth(now time.Time) time.Time { return now.AddDate(0, 1, 0) }

func TestRegularImportKeepsListingsInForce(t *testing.T) {
	noon := time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)
	valueOptions := client.RowOptions{Format: client.FormatValues}
	for _, c := range []struct {
		name       string
		nextImport func(time.Time) time.Time
		text       string
		modTime    time.Time
		options    client.RowOptions
		fields     []string
	}{
		{"weekly, with the default lifetime", nextWeek, "a\nb\n", noon.Add(-time.Hour), valueOptions, nil},
		{"monthly, for 32 days", nextMonth, "a\nb\n", noon.Add(-time.Hour), valueOptions, []string{"expires", "32d"}},
		{"weekly, for 8 days", nextWeek, "a\nb\n", noon, valueOptions, []string{"expires", "8d"}},
		{"each night", nextDay, "a\nb\n", noon, valueOptions, nil},
		{"each night, for 30 hours", nextDay, "a\nb\n", noon, valueOptions, []string{"expires", "30h"}},
		{"a file that is two years old", nextWeek, "a\nb\n", noon.AddDate(-2, 0, 0), valueOptions, nil},
		{"a file dated six months ahead", nextWeek, "a\nb\n", noon.AddDate(0, 6, 0), valueOptions, nil},
		{"standard input", nextWeek, "a\nb\n", time.Time{}, valueOptions, nil},
		{"a copy of a feed, fetched before each import", nextWeek, "a\nb\n", noon, valueOptions, []string{"origin", "copy:feed"}},
		{"ipsum", nextWeek, "a\t3\nb\t1\n", noon, client.RowOptions{Format: client.FormatIPsum}, nil},
		{"csv with listing dates", nextWeek, "device,listed\na,2026-12-01\nb,2020-01-01\n", noon, client.RowOptions{Format: client.FormatCSV}, nil},
		{"ndjson", nextWeek, `{"device":"a"}` + "\n" + `{"device":"b"}`, noon, client.RowOptions{Format: client.FormatNDJSON}, nil},
		{"the Treasury's list", nextWeek, fixture(t, "sdn.csv"), noon, client.RowOptions{Format: client.FormatOFAC}, nil},
		{"the Security Council's list, with an old date in the file", nextWeek, fixture(t, "consolidated.xml"), noon, client.RowOptions{Format: client.FormatUN}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFakeClock(t, func(t *testing.T) {
				source := newSource(t, newNetwork(t), risk.KindDevice, c.fields...)
				if source.options = c.options; c.options.Format.Source() != "" {
					source.kind = 0
				}
				wantListings := 0
				for end := time.Now().AddDate(1, 0, 0); time.Now().Before(end); {
					if source.fileModTime = c.modTime; strings.HasPrefix(c.name, "a copy") { // each fetch rewrites the file
						source.fileModTime = time.Now()
					}
					got := source.importList(c.text)
					if wantListings = max(wantListings, got.Accepted); got.err != nil || wantListings == 0 || got.Accepted > 0 && got.Accepted != wantListings {
						t.Fatalf("%s: %s (%v)", time.Now().Format(time.DateOnly), got.counts(), got.err)
					}
					for _, l := range source.n.currentListings(t) {
						if age := time.Since(time.UnixMilli(l.SourceDateMs)); age > day {
							t.Fatalf("%s: the source date is %s old", time.Now().Format(time.DateOnly), age)
						}
					}
					time.Sleep(time.Until(c.nextImport(time.Now())) - time.Second)
					if current := len(source.n.currentListings(t)); current != wantListings {
						t.Fatalf("%s: %d of %d listings are current a second before the next import", time.Now().Format(time.DateOnly), current, wantListings)
					}
					time.Sleep(time.Second)
				}
			})
		})
	}
}
