package lookback

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

func TestClockThatIsAheadNeitherEmptiesTheJournalNorStopsItsExpiry(t *testing.T) {
	node := newTestNode(t)
	start := node.At
	node.env.TrustedTime = trustedtime.Open(t.TempDir(), node.now, node.env.Log)
	node.checkPayment("member", "T-1", phone)
	node.searchListingChanges()

	node.At = start.Add(250 * 24 * time.Hour)
	node.checkPayment("member", "T-2", otherPhone)
	node.searchListingChanges()

	node.At = start
	node.checkPayment("member", "T-3", otherPhone)
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-1 allow step_up")
	if notes := node.keeper.Stats().Notes; notes != 3 {
		t.Errorf("the journal has %d notes; want 3", notes)
	}

	node.At = start.Add(node.env.Config.Journal.Keep + time.Minute)
	node.env.TrustedTime.Confirm(node.At, 0)
	if err := node.keeper.expire(); err != nil {
		t.Fatal(err)
	}
	if stats := node.keeper.journal.Stats(); stats.Notes != 0 || stats.Alerts != 0 {
		t.Errorf("%d notes and %d alerts have not expired", stats.Notes, stats.Alerts)
	}
}
