package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
)

// commandWithItems returns an unsigned command whose items all have the same operation.
func commandWithItems(t *testing.T, item risk.Item, count int) *risk.Signed {
	t.Helper()
	items := make([]risk.Item, count)
	for i := range items {
		items[i] = item
	}
	header, err := (&risk.Command{Signers: []risk.Signer{{Algorithm: risk.Ed25519}}, Time: 1, NotAfter: 2, Params: &risk.Listings{}, Items: items}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	return &risk.Signed{Header: header}
}

func TestLeaderDelaysOnlyImportsWhileFollowerLags(t *testing.T) {
	report := risk.Item{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 99, Level: 2, List: risk.ListBlack, Expiry: 1}
	removal := risk.Item{Op: risk.ItemLift, Target: risk.ListingID{Leaf: 1}}
	for _, c := range []struct {
		name        string
		command     *risk.Signed
		lag         time.Duration
		lagDuration time.Duration // how long the follower keeps lagging
		wantDelay   time.Duration
	}{
		{"import, follower is up to date", commandWithItems(t, report, 512), 100 * time.Millisecond, time.Minute, 0},
		{"import, follower catches up", commandWithItems(t, report, 512), 500 * time.Millisecond, 305 * time.Millisecond, 310 * time.Millisecond},
		{"import, follower always claims a lag", commandWithItems(t, report, 512), time.Second, time.Minute, maxImportDelay},
		{"import, follower is stuck", commandWithItems(t, report, 512), time.Hour, time.Minute, 0},
		{"single entry", commandWithItems(t, report, 1), time.Second, time.Minute, 0},
		{"many removals", commandWithItems(t, removal, 512), time.Second, time.Minute, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var pace importPace
				start := time.Now()
				for elapsed := time.Duration(0); elapsed < c.lagDuration; elapsed += 250 * time.Millisecond {
					defer time.AfterFunc(elapsed, func() { pace.recordLag("slow", time.Now(), c.lag, 30*time.Second) }).Stop()
				}
				defer time.AfterFunc(100*time.Millisecond, func() { pace.recordLag("fast", time.Now(), 0, 30*time.Second) }).Stop()
				defer time.AfterFunc(c.lagDuration, func() { pace.recordLag("slow", time.Now(), 0, 30*time.Second) }).Stop()
				synctest.Wait()
				pace.wait(t.Context(), time.Now, c.command, maxImportDelay)
				if delay := time.Since(start); delay != c.wantDelay {
					t.Errorf("got a delay of %v, want %v", delay, c.wantDelay)
				}
			})
		})
	}
}

func TestImportResumesIfFollowerStopsReportingLag(t *testing.T) {
	var pace importPace
	start := time.Unix(1_800_000_000, 0)
	pace.recordLag("slow", start, time.Second, 30*time.Second)
	if !pace.isPaused(start.Add(maxImportDelay/2)) || pace.isPaused(start.Add(maxImportDelay)) {
		t.Errorf("the pause does not last %v", maxImportDelay)
	}
}
