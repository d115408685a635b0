package audit

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// A check finds listings through the index of tokens. If the index lost a listing that has not
// ended, payments of a listed subject would be allowed, and the nodes would report their data as
// damaged.
func TestEveryCurrentListingIsFoundByItsToken(t *testing.T) {
	base := t.TempDir()
	rapid.Check(t, func(r *rapid.T) {
		dir, err := os.MkdirTemp(base, "")
		if err != nil {
			r.Fatal(err)
		}
		defer os.RemoveAll(dir)
		history := newRandomLedger(t, r, dir, rapid.SampledFrom([]uint32{7, risk.ProtocolVersion}).Draw(r, "protocol"))
		defer history.Store.Close()
		for range 80 {
			history.applyRandom()
			for _, id := range history.ids {
				history.requireIndexed(id)
			}
		}
		if _, err := history.Store.VerifyAll(t.Context()); err != nil {
			r.Fatal(err)
		}
		history.replay(filepath.Join(dir, "replay"), history.Store.Head().Size, false).Close()
	})
}

func (history *randomLedger) requireIndexed(id risk.ListingID) {
	reader, now := history.Store.Reader(), history.At.UnixMilli()
	want, err := reader.ByID(history.Store.Version(), id)
	if err != nil {
		history.Fatal(err)
	}
	if want == nil || want.Listing.StateAt(now).Terminal() {
		return
	}
	found, _, err := reader.StandingAt(history.Store.Version(), want.Listing.Item.Kind, want.Body.Token, now)
	if err != nil {
		history.Fatal(err)
	}
	if !slices.ContainsFunc(found, func(l risk.ListingDetail) bool { return l.Listing.ID == id }) {
		history.Fatalf("listing %s is current, but a lookup of its token does not find it", id)
	}
}

// Release v0.2.0 has a bug: erasing an old listing also removes a newer listing of the same
// identifier from the index. The next report then creates a third listing instead of revising the
// second. An auditor cannot see the erased token, but must still accept this honest ledger.
func TestReplayAcceptsReportAfterHiddenListing(t *testing.T) {
	open := func() *store.Store {
		st, err := store.Open(t.TempDir(), store.Options{Logger: discardLogger, MemTableBytes: 16 << 20})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { st.Close() })
		return st
	}
	l := ledgertest.New(t)
	l.Store, l.Protocol = open(), 7
	l.CreateNetwork([32]byte{1})
	bank, phone := l.Members[0], risk.Token{1}
	first := l.Report(bank, 2, phone)
	l.Change(bank, risk.ItemLift, risk.LiftWithdrawn, first)
	l.Report(bank, 2, phone)
	l.Apply(l.Hub, &risk.Erase{Listings: []risk.ListingID{first}}, nil, nil)
	if _, err := l.Store.VerifyAll(t.Context()); err == nil {
		t.Fatal("the erasure has hidden no listing, so this test does not reproduce the bug of protocol 7")
	}
	l.Report(bank, 1, phone)
	if _, err := l.Store.VerifyAll(t.Context()); err != nil {
		t.Fatalf("a new report does not repair the index: %v", err)
	}

	replayed := open()
	for index := range l.Store.Head().Size {
		leaf, leafErr := l.Store.Leaf(index)
		bodies, bodiesErr := l.Store.Bodies(index)
		if err := errors.Join(leafErr, bodiesErr, replayed.Replay([]store.Replayed{{Leaf: leaf, Bodies: bodies}})); err != nil {
			t.Fatal(err)
		}
	}
}
