package client_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const day = 24 * time.Hour

// withFakeClock runs a test with a fake clock that starts at 12:00 UTC on 18 December 2026.
func withFakeClock(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)))
		test(t)
	})
}

func nextDay(now time.Time) time.Time   { return now.AddDate(0, 0, 1) }
func nextWeek(now time.Time) time.Time  { return now.AddDate(0, 0, 7) }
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

// Older versions used the file's timestamp as the source date. Their listings must still be
// renewed.
func TestListingWithFileTimeIsRenewed(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		network := newNetwork(t)
		modTime := time.Now().Add(-40 * day)
		newSource(t, network, risk.KindDevice, "source_date", modTime.Format(time.RFC3339)).importList("a\nb\n")
		time.Sleep(day)
		source := newSource(t, network, risk.KindDevice)
		source.fileModTime = modTime
		if got := source.importList("a\nb\n"); got.Extended != 2 {
			t.Errorf("got %s (%v)", got.counts(), got.err)
		}
		for range 10 {
			time.Sleep(time.Minute)
			if got := source.importList("a\nb\n"); got.Unchanged != 2 {
				t.Errorf("%s, import a minute later: %s (%v)", time.Now().Format(time.TimeOnly), got.counts(), got.err)
			}
		}
		for _, l := range network.currentListings(t) {
			if remaining := time.Until(time.UnixMilli(l.ExpiresAtMs)); remaining != 30*day-10*time.Minute {
				t.Errorf("the listing lasts another %s, want nearly 30 days", remaining)
			}
		}
	})
}

func TestGivenSourceDateIsKept(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		source := newSource(t, newNetwork(t), risk.KindDevice)
		source.options.Format = client.FormatCSV
		text := "device,source_date\na,2026-12-01\nb,\n"
		source.importList(text)
		time.Sleep(7 * day)
		if got := source.importList(text); got.Unchanged != 1 || got.Extended != 1 {
			t.Errorf("%s (%v), want only the record without a date renewed", got.counts(), got.err)
		}
	})
}

func TestStaleCopyRenewsNothing(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		network := newNetwork(t)
		source := newSource(t, network, risk.KindDevice, "origin", "copy:feed", "expires", "10d")
		source.fileModTime = time.Now()
		source.importList("a\nb\n")
		time.Sleep(9 * day)
		if got := source.importList("a\nb\n"); got.Extended != 2 || got.Stale != 0 {
			t.Fatalf("after nine days: %s, %d stale", got.counts(), got.Stale)
		}
		time.Sleep(9 * day)
		if got := source.importList("a\nb\n"); got.Unchanged != 2 || got.Stale != 2 {
			t.Errorf("after 18 days: %s, %d stale", got.counts(), got.Stale)
		}
		time.Sleep(2 * day)
		if got := source.importList("a\nb\nc\n"); got.Rejected != 2 || got.Accepted != 1 || got.Stale != 3 {
			t.Errorf("after its listings have ended: %s, %d stale; want only the new device accepted", got.counts(), got.Stale)
		}
		source.fileModTime = time.Now()
		if got := source.importList("a\nb\nc\n"); got.Accepted != 2 || got.Stale != 0 {
			t.Errorf("a new copy: %s, %d stale", got.counts(), got.Stale)
		}
		ownList := newSource(t, network, risk.KindDevice, "code", "7", "expires", "10d")
		if got := ownList.importList("a\n"); got.Accepted != 1 || got.Stale != 0 {
			t.Errorf("our own list, which is never stale: %s, %d stale", got.counts(), got.Stale)
		}
	})
}

func TestSyncRecognisesOlderFile(t *testing.T) {
	for _, c := range []struct {
		name                string
		firstAge, secondAge time.Duration // ages of the two files
		lifted, kept        int
	}{
		{"two new files", 2 * time.Minute, time.Minute, 1, 0},
		{"an older second file", time.Minute, time.Hour, 0, 1},
		{"an older second file, with a difference of whole days", 30 * day, 40 * day, 0, 1},
		{"two old files with the same timestamp", 30 * day, 30 * day, 1, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFakeClock(t, func(t *testing.T) {
				source := newSource(t, newNetwork(t), risk.KindDevice)
				now := time.Now()
				source.fileModTime = now.Add(-c.firstAge)
				source.importList("a\nb\nc\n")
				source.fileModTime = now.Add(-c.secondAge)
				if got := source.syncList("a\nb\n"); got.err != nil || got.Lifted != c.lifted || got.Kept != c.kept {
					t.Errorf("lifted %d, kept %d (%v); want %d and %d", got.Lifted, got.Kept, got.err, c.lifted, c.kept)
				}
			})
		})
	}
}
