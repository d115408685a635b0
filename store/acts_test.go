package store

import (
	"errors"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The store counts the actions of institutions on a listing across transactions and restarts, and
// deletes them with the listing.
func TestActsAreDeletedWithTheirListing(t *testing.T) {
	log, dir := newTestLog(), t.TempDir()
	s := openStore(t, dir, Options{})
	first := log.publish(log.acquirer, "", 1)
	id := firstListingIDOf(t, log, first)
	log.reportAction(log.acquirer, risk.HoldFunds, id)
	mustApply(t, s, log.entries)
	mustClose(t, s)
	s = openStore(t, dir, Options{})
	defer s.Close()
	from := len(log.entries)
	log.reportAction(log.bank, risk.HoldFunds, id)
	log.reportAction(log.acquirer, risk.Deny, id)
	mustApply(t, s, log.entries[from:])
	list, _, err := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(1))
	if err != nil || len(list) != 1 || list[0].Listing.Taken != (risk.CountsByMeasure{risk.HoldFunds: 1, risk.Deny: 1}) {
		t.Fatalf("the counts are %v, %v", list, err)
	}
	from = len(log.entries)
	log.now += 200 * day
	log.publish(log.bank, "much later", 2)
	log.publish(log.bank, "once more", 3)
	mustApply(t, s, log.entries[from:])
	if acts := countOf(t, s, risk.TableActs); acts != 0 {
		t.Errorf("%d acts outlive their listing", acts)
	}
	if _, err := s.VerifyAll(ctx); err != nil {
		t.Error(err)
	}
}

// If badger has lost the record of an action, the store notices it when it deletes the listing.
func TestLostActIsNoticed(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	first := log.publish(log.acquirer, "", 1)
	log.reportAction(log.bank, risk.HoldFunds, firstListingIDOf(t, log, first))
	mustApply(t, s, log.entries)
	txn := s.committed.Load().gen.db.NewTransactionAt(s.Version(), true)
	key := append(firstListingIDOf(t, log, first).AppendTo([]byte{risk.TableActs}), log.bank.id[:]...)
	if err := errors.Join(txn.Delete(key), txn.CommitAt(s.Version(), nil)); err != nil {
		t.Fatal(err)
	}
	from := len(log.entries)
	log.now += 200 * day
	log.publish(log.bank, "much later", 2)
	log.publish(log.bank, "once more", 3)
	results := s.Apply(log.entries[from:])
	if err := results[len(results)-1].Err; !errors.Is(err, ErrDamaged) {
		t.Errorf("the listing went without the act on it: %v", err)
	}
}

func TestOnCutReportsProtections(t *testing.T) {
	log, dir, changed := newTestLog(), t.TempDir(), 0
	options := Options{OnCut: func(c TransactionChanges) {
		if c.ProtectionsChanged {
			changed++
		}
	}}
	s := openStore(t, dir, options)
	log.protect(1, 30*day)
	mustApply(t, s, log.entries)
	mustClose(t, s)
	s = openStore(t, dir, options)
	defer s.Close()
	from := len(log.entries)
	log.publish(log.acquirer, "", 1)
	mustApply(t, s, log.entries[from:])
	list, version, err := s.Protections()
	if err != nil || version != s.Version() || len(list) != 1 || list[0].Body.Token != tokenOf(1) || list[0].Kind != risk.KindPhone || !list[0].ActiveAt(log.now) {
		t.Fatalf("protected are %+v at %d, %v", list, version, err)
	}
	from = len(log.entries)
	log.unprotect(list[0].ID)
	mustApply(t, s, log.entries[from:])
	if list, _, err = s.Protections(); err != nil || len(list) != 1 || list[0].ActiveAt(log.now+1) {
		t.Fatalf("after the end they are %+v, %v", list, err)
	}
	if changed != 2 {
		t.Errorf("%d cuts changed the protections, want 2", changed)
	}
	replayed := openStore(t, t.TempDir(), Options{})
	defer replayed.Close()
	for i := range s.Head().Size {
		leaf, err := s.Leaf(i)
		if err != nil {
			t.Fatal(err)
		}
		if err := replayed.Replay([]Replayed{{Leaf: leaf}}); err != nil {
			t.Fatal(err)
		}
	}
	if list, _, err := replayed.Protections(); err != nil || len(list) != 0 {
		t.Errorf("of a protection whose body is gone nobody is protected: %+v, %v", list, err)
	}
	txn := s.committed.Load().gen.db.NewTransactionAt(s.Version(), true)
	if err := errors.Join(txn.Delete(bodyKey(list[0].ID)), txn.CommitAt(s.Version(), nil)); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Protections(); !errors.Is(err, ErrDamaged) {
		t.Errorf("a protection without its body is %v", err)
	}
}

// A listing can have more actions than one command may delete. Then several commands delete them,
// and the result does not depend on where a transaction ends.
func TestListingWithManyActsIsDeletedInSteps(t *testing.T) {
	log := newTestLog()
	id := firstListingIDOf(t, log, log.publish(log.acquirer, "", 1))
	const many = risk.MaxActRemovals + 6
	for i := range many {
		who := newAuthor(1, 1)
		who.id = risk.ID{1, byte(i), byte(i >> 8)}
		log.propose(log.hub, &risk.Admit{Reporter: who.id, Role: risk.RoleMember, Keys: []risk.PublicKey{publicKeyOf(who.keys[0])}}, nil, nil)
		log.reportAction(who, risk.Advice(1+i%7), id)
	}
	log.publish(log.bank, "gone with it", 7)
	log.now += 200 * day
	for i := range 4 {
		log.publish(log.bank, "later", 20+i)
	}
	whole, single := openStore(t, t.TempDir(), Options{}), openStore(t, t.TempDir(), Options{})
	defer whole.Close()
	defer single.Close()
	mustApply(t, whole, log.entries)
	left := map[int]bool{}
	for i := range log.entries {
		mustApply(t, single, log.entries[i:i+1])
		if i >= len(log.entries)-4 {
			left[countOf(t, single, risk.TableActs)] = true
		}
	}
	if !left[6] || !left[0] {
		t.Errorf("there were %v acts after the commands that swept", left)
	}
	requireSameState(t, "a cut for each command", single, whole)
	if n := whole.Count(); n != 4 {
		t.Errorf("%d listings are left, want the 4 last", n)
	}
	if _, err := single.VerifyAll(ctx); err != nil {
		t.Error(err)
	}
}

func countOf(t *testing.T, s *Store, table byte) (n int) {
	t.Helper()
	err := s.Records(ctx, func(risk.Head) error { return nil }, func(key, _ []byte) error {
		if key[0] == table {
			n++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}
