package store

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// countBodies returns how many bodies (the contents of listings) are stored in the record of their
// listing, and how many in records of their own.
func countBodies(t *testing.T, s *Store) (inline, separate int) {
	t.Helper()
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) error {
		err := walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			return item.Value(func(raw []byte) error {
				_, body, err := splitListing(raw)
				if body != nil {
					inline++
				}
				return err
			})
		})
		if err != nil {
			return err
		}
		return walk(txn, []byte{prefixBody}, func(*badger.Item) error { separate++; return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
	return inline, separate
}

// readImageParts returns all keys and values of an image (a snapshot of the state) as text.
func readImageParts(t *testing.T, image []byte) string {
	t.Helper()
	r := newImageReader(bytes.NewReader(image))
	if _, err := r.readHeader(); err != nil {
		t.Fatal(err)
	}
	var parts strings.Builder
	for {
		key, value, err := r.next()
		if err != nil {
			t.Fatal(err)
		}
		if key == nil {
			return parts.String()
		}
		fmt.Fprintf(&parts, "%x %x\n", key, value)
	}
}

// Where a body is stored depends on its length and on the history of its listing. After each change,
// and after a restore from an image, every body must be found and no stale copy may remain.
func TestBodyIsFoundInEachPlace(t *testing.T) {
	long := strings.Repeat("x", maxInlineBodyBytes)
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	for _, step := range []struct {
		what             string
		do               func()
		inline, separate int
	}{
		{"two short ones and a long one", func() { log.publish(log.acquirer, "", 0, 1); log.publish(log.acquirer, long, 2) }, 2, 1},
		// The body before a revision is kept for a week.
		{"one is revised", func() { log.publish(log.acquirer, "worse", 0) }, 1, 3},
		{"and again", func() { log.publish(log.acquirer, "worse still", 0) }, 1, 4},
		{"one is extended", func() { log.now += minute; log.publishWithSourceDate(log.acquirer, "", log.now, 1) }, 1, 4},
		// The reason of a lift is also a body.
		{"one is lifted", func() { log.liftAll(3, 2) }, 1, 5},
		{"and listed anew", func() { log.publish(log.acquirer, "", 0) }, 2, 5},
		{"the ended listings are deleted", func() { log.now += 400 * day; log.publish(log.acquirer, long, 9) }, 0, 1},
	} {
		from := len(log.entries)
		step.do()
		if from == len(newTestLog().entries) {
			from = 0 // the founding too
		}
		mustApply(t, s, log.entries[from:])
		if inline, separate := countBodies(t, s); inline != step.inline || separate != step.separate {
			t.Errorf("%s: %d inline and %d separate bodies, want %d and %d", step.what, inline, separate, step.inline, step.separate)
		}
		verifyAll(t, s)
		restored := openFromSnapshotOf(t, t.TempDir(), s)
		if inline, separate := countBodies(t, restored); inline != step.inline || separate != step.separate {
			t.Errorf("%s: the image has %d inline and %d separate bodies", step.what, inline, separate)
		}
		verifyAll(t, restored)
		if readImageParts(t, imageOf(t, s)) != readImageParts(t, imageOf(t, restored)) {
			t.Errorf("%s: the image of the restored state differs from the first image", step.what)
		}
		mustClose(t, restored)
	}
}
