package store

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// A replay of an earlier part of the ledger lacks the bodies (contents) that have since been
// deleted. VisitListingsWithoutBody and ProtectionsWithoutBody must report the affected records.
func TestListingsWithoutABodyAreVisited(t *testing.T) {
	log, original := newTestLog(), openStore(t, t.TempDir(), Options{})
	defer original.Close()
	lifted := log.publish(log.acquirer, "", 1)
	current := log.publish(log.acquirer, "", 2)
	twoSubjects := log.report(log.bank, "", 0, 4, 5)
	// Subjects 4 and 5 were reported together, as one case. So revising the listing of subject 4 also
	// revises the listing of subject 5.
	log.report(log.bank, "again", 0, 4)
	log.protect(7, 30*day)
	mustApply(t, original, log.entries)
	size, replayTime, from := original.Head().Size, log.now, len(log.entries)
	ids := []risk.ListingID{firstListingIDOf(t, log, lifted), firstListingIDOf(t, log, current), firstListingIDOf(t, log, twoSubjects)}

	log.lift(log.acquirer, ids[0])
	log.report(log.bank, "once more", 0, 4)
	mustApply(t, original, log.entries[from:])
	if incomplete, _ := replayWithoutBodies(t, original, size, replayTime); len(incomplete) != 0 {
		t.Errorf("right after a revision: got %v without a body, want none", incomplete)
	}
	from = len(log.entries)
	log.now += 8 * day // old bodies are kept for a week, for undo
	log.publish(log.bank, "a week later", 10)
	mustApply(t, original, log.entries[from:])
	if incomplete, withSubject := replayWithoutBodies(t, original, size, replayTime); len(incomplete) != 2 || slices.Contains(incomplete, ids[0]) || len(withSubject) != 1 {
		t.Errorf("after a week: got %v without a body and %v with a known subject, want 2 and 1 listings", incomplete, withSubject)
	}

	from = len(log.entries)
	log.now += 400 * day // long enough for ended listings to be removed
	log.publish(log.bank, "much later", 8)
	log.publish(log.bank, "once more", 9)
	mustApply(t, original, log.entries[from:])
	if incomplete, _ := replayWithoutBodies(t, original, size, replayTime); len(incomplete) != 4 || !slices.Contains(incomplete, ids[0]) || !slices.Contains(incomplete, ids[1]) {
		t.Errorf("after a year: got %v without a body, want 4 listings", incomplete)
	}
}

// replayWithoutBodies replays the first size ledger entries, using only the bodies that still
// exist. It returns the listings that lack a body, and the subset of them whose subject is still
// known.
func replayWithoutBodies(t *testing.T, original *Store, size uint64, now int64) (incomplete, withSubject []risk.ListingID) {
	t.Helper()
	replayed := openStore(t, t.TempDir(), Options{})
	defer replayed.Close()
	for leaf := range size {
		encoded, err := original.Leaf(leaf)
		if err != nil {
			t.Fatal(err)
		}
		bodies, err := original.Bodies(leaf)
		if err != nil {
			t.Fatal(err)
		}
		if err := replayed.Replay([]Replayed{{Leaf: encoded, Bodies: bodies}}); err != nil {
			t.Fatal(err)
		}
	}
	err := replayed.VisitListingsWithoutBody(ctx, now, func(l *risk.Listing, bodyWithSubject risk.Body) error {
		if incomplete = append(incomplete, l.ID); !bodyWithSubject.Erased() {
			withSubject = append(withSubject, l.ID)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	protections, err := replayed.ProtectionsWithoutBody(now)
	if err != nil || len(protections) != len(incomplete)/4 {
		t.Errorf("%d listings and %d protections lack a body (%v)", len(incomplete), len(protections), err)
	}
	return incomplete, withSubject
}
