package store

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestTestimonySurvivesASnapshotAndIsSwept(t *testing.T) {
	log := newTestLog()
	id := firstListingIDOf(t, log, log.publish(log.acquirer, "one", 1))
	for range 2 {
		log.propose(log.bank, &risk.Testimony{Statements: []risk.WitnessStatement{{Target: id, LastPayerAt: log.now}}}, nil, nil)
	}
	source, replica := openStore(t, t.TempDir(), Options{}), openStore(t, t.TempDir(), Options{})
	defer mustClose(t, source)
	defer mustClose(t, replica)
	mustApply(t, source, log.entries)
	if err := install(replica, imageOf(t, source), source.Position()); err != nil {
		t.Fatal(err)
	}
	verifyFormat(t, replica, 8)
	testifiedAt := log.now
	requireStored := func(want int) {
		t.Helper()
		l, err := replica.Reader().ByID(replica.Version(), id)
		if err != nil {
			t.Fatal(err)
		}
		list, _, err := replica.Reader().Standing(replica.Version(), l.Listing.Item.Kind, l.Body.Token)
		if err != nil {
			t.Fatal(err)
		}
		if got := risk.DefaultPolicy().Weigh(testifiedAt, []*risk.ListingDetail{&list[0]}).Witnesses; got != want {
			t.Errorf("got %d witnesses, want %d", got, want)
		}
		requireSameState(t, "the replica", replica, source)
	}
	requireStored(1)

	from := len(log.entries)
	log.now += risk.TestimonyMillis
	log.publish(log.acquirer, "two", 2)
	mustApply(t, source, log.entries[from:])
	mustApply(t, replica, log.entries[from:])
	requireStored(0)
}
