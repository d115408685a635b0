package check

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/risknet/risknet/risk"
)

// testSource is a Source for tests: it keeps every version of a small state. One
// goroutine writes, any number read.
type testSource struct {
	pages  atomic.Pointer[map[uint64]map[Key][]risk.ListingDetail]
	last   uint64
	onRead atomic.Pointer[func(version uint64, k Key) error] // called by Standing, which returns its error; nil for none
}

func newTestSource() *testSource {
	source := &testSource{}
	source.pages.Store(&map[uint64]map[Key][]risk.ListingDetail{0: {}})
	return source
}

// write adds a version, and returns its batch.
func (source *testSource) write(edit func(page map[Key][]risk.ListingDetail), linked, unlinked []Key) Batch {
	pages := maps.Clone(*source.pages.Load())
	page := maps.Clone(pages[source.last])
	edit(page)
	source.last++
	pages[source.last] = page
	source.pages.Store(&pages)
	return source.batchSince(source.last-1, linked, unlinked)
}

// batchSince returns a batch with the changes after a version.
func (source *testSource) batchSince(version uint64, linked, unlinked []Key) Batch {
	pages := *source.pages.Load()
	batch := Batch{Version: source.last, Head: risk.Head{Size: source.last}}
	seen := map[Key]bool{}
	delta := func(k Key) (sum ListingChecksum) {
		if !seen[k] {
			sum = sumOf(pages[source.last][k]) - sumOf(pages[version][k])
		}
		seen[k] = true
		return sum
	}
	for _, k := range linked {
		batch.Linked = append(batch.Linked, KeySum{k, delta(k)})
	}
	for _, k := range unlinked {
		batch.Unlinked = append(batch.Unlinked, KeySum{k, delta(k)})
	}
	return batch
}

func sumOf(list []risk.ListingDetail) (sum ListingChecksum) {
	for i := range list {
		sum += ListingChecksum(40_503 * (list[i].Listing.ID.Leaf + 1))
	}
	return sum
}

// list links one active listing to each key.
func (source *testSource) list(keys ...Key) Batch {
	return source.write(func(page map[Key][]risk.ListingDetail) {
		for _, k := range keys {
			page[k] = append(slices.Clone(page[k]), authorityListing(k, source.last+1))
		}
	}, keys, nil)
}

// unlist removes all listings of each key.
func (source *testSource) unlist(keys ...Key) Batch {
	return source.write(func(page map[Key][]risk.ListingDetail) {
		for _, k := range keys {
			delete(page, k)
		}
	}, nil, keys)
}

// dropOldVersions drops every version but the last.
func (source *testSource) dropOldVersions() {
	source.pages.Store(&map[uint64]map[Key][]risk.ListingDetail{source.last: (*source.pages.Load())[source.last]})
}

func (source *testSource) page(version uint64) (map[Key][]risk.ListingDetail, error) {
	page, ok := (*source.pages.Load())[version]
	if !ok {
		return nil, fmt.Errorf("version %d: %w", version, ErrGone)
	}
	return page, nil
}

func (source *testSource) Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, ListingChecksum, error) {
	if fault := source.onRead.Load(); fault != nil {
		if err := (*fault)(version, Key{kind, token}); err != nil {
			return nil, 0, err
		}
	}
	page, err := source.page(version)
	list := page[Key{kind, token}]
	return list, sumOf(list), err
}

func (source *testSource) Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	page, err := source.page(version)
	for k, list := range page {
		if err = yield(k.Kind, k.Token, sumOf(list)); err != nil {
			return err
		}
	}
	return err
}

// keyNumber returns the n-th key of a test.
func keyNumber(n int) Key {
	k := Key{Kind: risk.Kind(1 + n%int(risk.Kinds-1))}
	binary.BigEndian.PutUint64(k.Token[8:], uint64(n))
	return k
}

func keysFrom(from, n int) []Key {
	keys := make([]Key, n)
	for i := range keys {
		keys[i] = keyNumber(from + i)
	}
	return keys
}

const farFuture = int64(1) << 60

// authorityListing returns a listing of the hub that repeats the list of an authority.
func authorityListing(k Key, leaf uint64) risk.ListingDetail {
	return risk.ListingDetail{ByHub: true,
		Listing: risk.Listing{ID: risk.ListingID{Leaf: leaf}, Reporter: risk.ID{1}, State: risk.Active,
			Item: risk.Item{Kind: k.Kind, Code: 2, Level: 1, List: risk.ListBlack, Expiry: farFuture,
				Origin: risk.OriginNamed(risk.OriginAuthority, "a court")}},
		Body: risk.ListingBody{Token: k.Token, Part: risk.CaseRoleSuspect, Purposes: risk.AllPurposes, Action: risk.Deny, Note: "fraud", NoteZH: "欺诈"},
	}
}

// queryFor returns a query with one payee for each key.
func queryFor(keys ...Key) *Query {
	q := &Query{}
	for _, k := range keys {
		q.Subjects = append(q.Subjects, Subject{Kind: k.Kind, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: k.Kind, Token: k.Token}}})
	}
	return q
}

// newChecker returns a new checker for a version of a source.
func newChecker(t testing.TB, source Source, version uint64, config Config) *Checker {
	t.Helper()
	c, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Reset(context.Background(), source, Batch{Version: version, Head: risk.Head{Size: version}}); err != nil {
		t.Fatal(err)
	}
	c.MarkViewComplete(c.config.Now())
	return c
}

func mustCheck(t testing.TB, c *Checker, q *Query) *risk.Verdict {
	t.Helper()
	v := &risk.Verdict{}
	if err := c.Check(q, v); err != nil {
		t.Fatal(err)
	}
	return v
}
