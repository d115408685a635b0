package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// Export scans the listings. It must find the same listings as a scan of the index entries (links).
func TestExportVisitsTheLinkedListings(t *testing.T) {
	t.Parallel()
	baseDir, statesWithUnlinked := t.TempDir(), 0
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(baseDir, "")
		if err != nil {
			t.Fatalf("%v", err)
		}
		defer os.RemoveAll(dir)
		log := newTestLog()
		log.reportNightly(t, rapid.IntRange(1, 12).Draw(t, "nights"))
		log.addRandomEntries(t, rapid.IntRange(0, 20).Draw(t, "entries"))
		s := openStore(t, filepath.Join(dir, "s"), Options{})
		defer s.Close()
		mustApply(t, s, log.entries)
		for _, includeEnded := range []bool{true, false} {
			isWanted := func(l *risk.Listing) bool { return includeEnded || l.ActiveAt(log.now) }
			got, want := map[risk.ListingID]risk.ListingDetail{}, map[risk.ListingID]risk.ListingDetail{}
			err := s.Export(ctx, isWanted, func(detail *risk.ListingDetail) error {
				if _, isDuplicate := got[detail.Listing.ID]; isDuplicate {
					return fmt.Errorf("listing %s was visited twice", detail.Listing.ID)
				}
				got[detail.Listing.ID] = *detail
				return nil
			})
			if err != nil {
				t.Fatalf("export: %v", err)
			}
			err = s.queryNewest(func(_ *meta, txn *badger.Txn) error {
				return walkLinks(txn, func(item *badger.Item) error {
					detail, err := readListingOfLinkItem(txn, item)
					if err == nil && isWanted(&detail.Listing) {
						want[detail.Listing.ID] = *detail
					}
					return err
				})
			})
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("includeEnded=%v: got %d listings, want %d; %v", includeEnded, len(got), len(want), err)
			}
		}
		if m := s.committed.Load(); m.listings > m.links {
			statesWithUnlinked++
		}
	})
	if statesWithUnlinked == 0 {
		t.Error("no generated state contained an unlinked listing")
	}
}

// If a block is damaged, badger may return an older version of a record, or no record. Export must
// detect both.
func TestExportDetectsDamagedState(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2, 3)
	id := risk.ListingID{Leaf: uint64(len(log.entries) - 1), Item: 1}
	initialCount := len(log.entries)
	log.publish(log.acquirer, "", 4)
	for name, corrupt := range map[string]func(t *testing.T, s *Store, key []byte){
		"a listing is missing": deleteKeyDirectly,
		"a listing and its link have different versions": func(t *testing.T, s *Store, key []byte) {
			stateTx := s.begin()
			raw, _, err := stateTx.readUncached(key)
			if err := errors.Join(err, stateTx.set(key, raw), stateTx.txn.CommitAt(s.Version(), nil)); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{})
			defer s.Close()
			mustApply(t, s, log.entries[:initialCount])
			mustApply(t, s, log.entries[initialCount:]) // the state is now newer than the listing's link
			corrupt(t, s, risk.ListingRecordKey(id))
			if err := s.Listings(ctx, func(*risk.ListingDetail) error { return nil }); !errors.Is(err, ErrDamaged) {
				t.Errorf("got %v, want ErrDamaged", err)
			}
		})
	}
}
