package client_test

import (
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
