package store

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// activeNotes returns the Note field of each listing in force for the subject.
func activeNotes(t fataler, s *Store, log *testLog, subject int) (notes []string) {
	t.Helper()
	list, _, err := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(subject))
	if err != nil {
		t.Fatalf("subject %d: %v", subject, err)
	}
	for _, detail := range list {
		if detail.ActiveAt(log.now) {
			notes = append(notes, detail.Body.Note)
		}
	}
	return notes
}

// Undoing an import restores the earlier bodies of the listings that it changed. This must also
// work on a store restored from a snapshot.
func TestUndoneImportRestoresEarlierListings(t *testing.T) {
	log := newTestLog()
	var changedSubjects []TokenChange
	// OnCut is called with the changes of each committed transaction.
	s := openStore(t, t.TempDir(), Options{OnCut: func(changes TransactionChanges) { changedSubjects = changes.Linked }})
	defer func() { mustClose(t, s) }()
	log.publish(log.acquirer, "original", 1, 2, 3)
	mustApply(t, s, log.entries)
	from, applied := s.Head().Size, len(log.entries)
	firstID := risk.ListingID{Leaf: from - 1}
	secondID := risk.ListingID{Leaf: from - 1, Item: 1}
	log.publish(log.acquirer, "wrong", 1, 4)
	log.lift(log.acquirer, secondID)
	log.publish(log.acquirer, "wrong", 2) // replaces the withdrawn listing
	mustApply(t, s, log.entries[applied:])
	if got := activeNotes(t, s, log, 1); len(got) != 1 || got[0] != "wrong" {
		t.Fatalf("after the import, the listings of subject 1 have the notes %q", got)
	}
	verifyAll(t, s)

	snapshotStore := openFromSnapshotOf(t, filepath.Join(t.TempDir(), "restored"), s)
	defer func() { mustClose(t, snapshotStore) }()
	verifyAll(t, snapshotStore)

	applied = len(log.entries)
	to := s.Head().Size
	log.undo(log.acquirer, from, to, firstID, secondID, risk.ListingID{Leaf: from, Item: 1}, risk.ListingID{Leaf: to - 1})
	for name, store := range map[string]*Store{"the store": s, "the restored snapshot": snapshotStore} {
		outcomes := mustApply(t, store, log.entries[applied:])[0].Result.Outcomes
		if outcomes[0].Status != risk.StatusRestored || outcomes[1].Status != risk.StatusRestored || outcomes[2].Status != risk.StatusUndone || outcomes[3].Status != risk.StatusUndone {
			t.Errorf("%s: got outcomes %+v, want two restored and two undone", name, outcomes)
		}
		for subject, want := range map[int]int{1: 1, 2: 1, 3: 1, 4: 0} {
			if got := activeNotes(t, store, log, subject); len(got) != want || want == 1 && got[0] != "original" {
				t.Errorf("%s: subject %d has unexpected notes %q", name, subject, got)
			}
		}
		verifyAll(t, store)
	}
	requireSameState(t, "the restored snapshot", snapshotStore, s)
	for _, subject := range []int{1, 2} { // filters and caches must refresh these subjects
		if !slices.ContainsFunc(changedSubjects, func(change TokenChange) bool { return change.Key == Key{risk.KindIP, tokenOf(subject)} }) {
			t.Errorf("the transaction does not report that subject %d has changed", subject)
		}
	}

	log.now += 40 * day // long enough for the undone listings to be deleted
	applied = len(log.entries)
	log.publish(log.bank, "", 9)
	log.publish(log.bank, "", 10)
	mustApply(t, s, log.entries[applied:])
	verifyAll(t, s)
}

// A subject is blacklisted, removed and blacklisted again. Lifting the second listing as a false
// report must not remove the first listing's record before its retention period ends.
func TestLiftOfFalseReportKeepsEarlierRecord(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	log.publish(log.acquirer, "", 1)
	mustApply(t, s, log.entries)
	firstID := risk.ListingID{Leaf: s.Head().Size - 1}
	applied := len(log.entries)
	log.lift(log.acquirer, firstID)
	log.publish(log.acquirer, "", 1)
	mustApply(t, s, log.entries[applied:])
	applied = len(log.entries)
	note := risk.NewBody(nil)
	log.propose(log.acquirer, &risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: risk.ListingID{Leaf: s.Head().Size - 1},
		Reason: risk.LiftWrongReport, Commitment: note.Commit()}}, []risk.Body{note})
	log.now += 40 * day
	log.publish(log.bank, "", 9)
	log.publish(log.bank, "", 10)
	mustApply(t, s, log.entries[applied:])
	verifyAll(t, s)
}
