package store

import (
	"reflect"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// Paging must visit the same listings as a single pass. ListingCursor.SubjectListings must return the same listings
// as a payment check, even if a reporter has more listings about a subject than a check uses.
func TestPagingVisitsEachListingOnce(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	log.reportCodes(log.acquirer, 3, day, 1, 100)
	log.reportCodes(log.acquirer, 1, 20*day, 400, 402)
	log.publish(log.bank, "", 1, 2, 3, 4, 5)
	log.report(log.bank, "", 0, 6, 7)  // a merchant and a person
	log.report(log.bank, "", 0, 10, 7) // another merchant of the same person
	log.lift(log.bank, risk.ListingID{Leaf: 5, Item: 2})
	mustApply(t, s, log.entries)

	readPages := func(kind risk.Kind, pageSize int) (keys []risk.ListingKey) {
		after := risk.ListingKey{}
		for end := false; !end; {
			n := 0
			var err error
			end, err = s.Reader().ListingsAfter(s.Version(), after, kind, func(cursor *ListingCursor) (bool, error) {
				if n == pageSize {
					return false, nil
				}
				n++
				keys, after = append(keys, cursor.Key), cursor.Key
				detail, err := cursor.Listing()
				if err != nil || detail.Key() != cursor.Key {
					t.Fatalf("cursor at %+v: got listing %+v, %v; want the same key", cursor.Key, detail, err)
				}
				got, err := cursor.SubjectListings(detail, log.now)
				want, _, wantErr := s.Reader().StandingAt(s.Version(), cursor.Key.Kind, cursor.Key.Token, log.now)
				if err != nil || wantErr != nil || !reflect.DeepEqual(got, want) {
					t.Fatalf("cursor at %+v: SubjectListings returned %d listings (%v), want %d (%v)", cursor.Key, len(got), err, len(want), wantErr)
				}
				return true, nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		return keys
	}
	allKeys := readPages(0, 1_000)
	// A link is an index entry that points to a listing. Beside is set in the key of a listing that exists
	// in parallel with another one. The test data must include that special case.
	if links := s.committed.Load().links; uint64(len(allKeys)) != links || !slices.ContainsFunc(allKeys, func(k risk.ListingKey) bool { return k.Beside != risk.ListingID{} }) {
		t.Fatalf("got %d listings, want %d, including a key with Beside set", len(allKeys), links)
	}
	for _, pageSize := range []int{1, 7} {
		if paged := readPages(0, pageSize); !slices.Equal(paged, allKeys) {
			t.Errorf("page size %d: got %d listings, want %d", pageSize, len(paged), len(allKeys))
		}
	}
	total := 0
	for _, kind := range risk.AllKinds() {
		total += len(readPages(kind, 3))
	}
	if total != len(allKeys) {
		t.Errorf("reading kind by kind: got %d listings, want %d", total, len(allKeys))
	}
}
