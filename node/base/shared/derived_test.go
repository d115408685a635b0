package shared

import (
	"maps"
	"testing"
	"time"
)

func (node *testNode) mustPut(t *testing.T, record Record) {
	t.Helper()
	if err := node.set.Put(record); err != nil {
		t.Fatal(err)
	}
}

// wantSettled lets two nodes copy once in each direction. They must then have the same records, and
// nothing more to copy.
func wantSettled(t *testing.T, a, b *testNode) {
	t.Helper()
	a.copyFrom(b)
	b.copyFrom(a)
	if !maps.Equal(a.contents(), b.contents()) {
		t.Errorf("one node has %v, and the other has %v", a.contents(), b.contents())
	}
	if copied := a.copyFrom(b) + b.copyFrom(a); copied != 0 {
		t.Errorf("the nodes copy %d records again", copied)
	}
}

func TestDerivedRemovalKeepsItsTombstoneForTheRetention(t *testing.T) {
	a, b := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
	a.mustPut(t, Record{ID: "link", Value: "asked", IsDerived: true})
	b.copyFrom(a)
	a.mustPut(t, Record{ID: "link", IsRemoved: true, IsDerived: true})
	a.now = a.now.Add(draftsKind.TombstoneRetention)
	b.now = a.now
	a.start()
	wantSettled(t, a, b)
	if got := a.contents(); len(got) != 0 {
		t.Errorf("the removed record is back: %v", got)
	}
	a.now = a.now.Add(48 * time.Hour)
	if sums := a.set.bucketChecksums(a.set.now()); sums != nil {
		t.Error("the tombstone outlasts its retention")
	}
}

func TestDifferentDerivedRecordsConverge(t *testing.T) {
	for name, other := range map[string]Record{
		"another value":  {Value: "two"},
		"another expiry": {Value: "one", EndsAt: noon.Add(time.Hour).UnixMilli()},
		"a removal":      {IsRemoved: true},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
			other.ID, other.IsDerived = "entry", true
			a.mustPut(t, Record{ID: "entry", Value: "one", IsDerived: true})
			b.mustPut(t, other)
			wantSettled(t, a, b)
			a.now = a.now.Add(2 * time.Hour)
			b.now = a.now
			wantSettled(t, a, b)
		})
	}
}

func TestEqualDerivedRecordsAreNotCopied(t *testing.T) {
	a, b := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
	b.now = b.now.Add(time.Minute)
	for _, node := range []*testNode{a, b} {
		node.mustPut(t, Record{ID: "entry", Value: "one", IsDerived: true})
		node.mustPut(t, Record{ID: "link", IsRemoved: true, IsDerived: true})
	}
	if copied := a.copyFrom(b) + b.copyFrom(a); copied != 0 {
		t.Errorf("the nodes copy %d records, want 0", copied)
	}
}

func TestPersonsChangeWinsOverADerivedChangeOfTheSameVersion(t *testing.T) {
	a, b := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
	a.mustPut(t, Record{ID: "entry", Value: "taken"})
	b.copyFrom(a)
	a.mustPut(t, Record{ID: "entry", Value: "done"}) // in the same millisecond
	b.mustPut(t, Record{ID: "entry", Value: "reminded", IsDerived: true})
	wantSettled(t, a, b)
	if got := b.contents()["entry"]; got != "done" {
		t.Errorf("got %q, want the person's change", got)
	}
}

// The checksum is that of v0.3.0, which stamps a derived record with process id zero.
func TestRecordOfRelease3HasItsOldChecksum(t *testing.T) {
	node := newTestNode(t, 1, draftsKind)
	node.set.add([]change{{"entry", storedRecord{stamp: &stamp{changedAt: 1}, value: "one"}}})
	if got := node.set.bucketChecksums(node.set.now())[0]; got != 0x2243478a3971720c {
		t.Errorf("got the checksum %#x", got)
	}
}
