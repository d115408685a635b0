package store

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The newest changes are in a table that is damaged while the node runs. Badger then returns older
// values from other tables without an error: an expired listing instead of its renewal, one
// reporter of two, or a listing that was lifted since. A checksum over the token's links (index
// entries) must reveal this.
func TestOlderLinksOfATokenAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		after  int64
		change func(log *testLog, first *risk.Signed)
	}{
		"another reporter":      {10 * minute, func(log *testLog, _ *risk.Signed) { log.publish(log.bank, "second", subjectRange(0, 400)...) }},
		"renewed after its end": {10 * minute, func(log *testLog, _ *risk.Signed) { log.publish(log.acquirer, "again", subjectRange(0, 400)...) }},
		"revised":               {1, func(log *testLog, _ *risk.Signed) { log.publish(log.acquirer, "worse", subjectRange(0, 400)...) }},
		"lifted": {1, func(log *testLog, first *risk.Signed) {
			log.lift(log.acquirer, firstListingIDOf(t, log, first))
			log.publish(log.bank, "others", subjectRange(200, 400)...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			log, dir := newTestLog(), t.TempDir()
			s := openStore(t, dir, Options{})
			item, body := log.newListing(120, "first", minute, 0)
			first := log.propose(log.acquirer, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
			mustApply(t, s, log.entries)
			mustClose(t, s)
			before := tablesIn(t, dir)
			s = openStore(t, dir, Options{})
			log.now += c.after
			c.change(log, first)
			mustApply(t, s, log.entries)
			intactList, intactSum, err := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(120))
			if err != nil {
				t.Fatal(err)
			}
			mustClose(t, s)
			s = openStore(t, dir, Options{})
			for _, path := range tablesIn(t, dir) {
				if !slices.Contains(before, path) {
					damageTable(t, path)
				}
			}
			list, sum, err := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(120))
			switch {
			case err != nil && !errors.Is(err, ErrDamaged):
				t.Error(err)
			case err == nil && reflect.DeepEqual(list, intactList):
				t.Error("the damage had no effect, so the test verified nothing")
			case err == nil && sum == intactSum:
				t.Errorf("the stale listings %v have the same checksum as %v", list, intactList)
			}
			_ = s.Close() // closing may find the damage, too
		})
	}
}

// The token sums from a scan are the same as the sums that are updated with each transaction.
func TestTokenSumsEqualThoseOfTheScan(t *testing.T) {
	log, sums := newTestLog(), map[Key]uint16{}
	s := openStore(t, t.TempDir(), Options{OnCut: func(c TransactionChanges) {
		for _, one := range slices.Concat(c.Linked, c.Unlinked) {
			sums[one.Key] += one.Delta
		}
	}})
	first := log.publish(log.acquirer, "one", subjectRange(0, 50)...)
	log.publish(log.bank, "two", subjectRange(20, 50)...)
	mustApply(t, s, log.entries)
	from := len(log.entries)
	log.publish(log.acquirer, "worse", subjectRange(10, 30)...)
	log.reportAction(log.bank, risk.HoldFunds, firstListingIDOf(t, log, first))
	log.suspendOrResume(log.hub, risk.ItemSuspend, firstListingIDOf(t, log, first))
	log.lift(log.acquirer, firstListingIDOf(t, log, first))
	log.publish(log.acquirer, "worse still", subjectRange(5, 10)...)
	log.now += 20 * 365 * 24 * 60 * minute // nothing is kept for so long
	for range 4 {
		log.publish(log.acquirer, "much later", 900)
	}
	mustApply(t, s, log.entries[from:])
	read := map[Key]uint16{}
	if err := s.Reader().Tokens(s.Version(), func(kind risk.Kind, token risk.Token, sum uint16) error {
		read[Key{kind, token}] = sum
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	gone := 0
	for k, sum := range sums {
		if sum != read[k] {
			t.Errorf("%v has the sum %d, and in the scan %d", k, sum, read[k])
		}
		if _, there := read[k]; !there {
			gone++
		}
	}
	if gone == 0 || len(read) == 0 {
		t.Errorf("got %d purged and %d remaining tokens, want some of each", gone, len(read))
	}
	mustClose(t, s)
}

func firstListingIDOf(t *testing.T, log *testLog, signed *risk.Signed) risk.ListingID {
	t.Helper()
	for i, e := range log.entries {
		if entry, err := risk.DecodeEntry(e.Data); err == nil && entry.Signed.ID() == signed.ID() {
			return risk.ListingID{Leaf: uint64(i)}
		}
	}
	t.Fatal("the command is not in the log")
	return risk.ListingID{}
}

func tablesIn(t *testing.T, dir string) []string {
	t.Helper()
	tables, err := filepath.Glob(filepath.Join(dir, "state-1", "*.sst"))
	if err != nil {
		t.Fatal(err)
	}
	return tables
}

// damageTable damages every block of a table in place, because badger has mapped the file.
func damageTable(t *testing.T, path string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	blocks := len(data)
	for range 2 { // after the blocks: index and checksum with their lengths
		blocks -= 4 + int(binary.BigEndian.Uint32(data[blocks-4:]))
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	for at := 5; at < blocks; at += 16 {
		if _, err := f.WriteAt([]byte{data[at] ^ 0xff}, int64(at)); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}
