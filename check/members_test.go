package check

import (
	"context"
	"errors"
	"hash/maphash"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// countReads counts how often listings are read.
func (source *testSource) countReads() *atomic.Int64 {
	count := &atomic.Int64{}
	counting := func(uint64, Key) error {
		count.Add(1)
		return nil
	}
	source.onRead.Store(&counting)
	return count
}

func mustMember(t testing.TB, c *Checker, q *Query) bool {
	t.Helper()
	listed, stale, err := c.Member(q, &risk.Verdict{})
	if err != nil || stale {
		t.Fatalf("stale %t, %v", stale, err)
	}
	return listed
}

func TestListedTokenIsCachedUntilABatchTouchesIt(t *testing.T) {
	source, k := newTestSource(), keyNumber(1)
	now := int64(1_700_000_000_000)
	// In a small cache, two tokens sometimes share a place, and a batch for one marks both as changed.
	c := newChecker(t, source, 0, Config{Members: 1 << 19, MaxAge: time.Hour * 24, Now: func() time.Time { return time.UnixMilli(now) }})
	q, reads := queryFor(k), source.countReads()
	expect := func(what string, listed bool, read int64) {
		t.Helper()
		reads.Store(0)
		if got := mustMember(t, c, q); got != listed || reads.Load() != read {
			t.Errorf("%s: listed %t after %d readings; want %t after %d", what, got, reads.Load(), listed, read)
		}
	}
	expect("nobody has listed it", false, 0)
	c.ApplyBatch(source.list(k))
	expect("listed", true, 1)
	expect("listed still", true, 0)
	c.ApplyBatch(source.list(keyNumber(2)))
	expect("somebody else was listed", true, 0)
	c.ApplyBatch(source.list(k))
	expect("listed again", true, 1)
	c.ApplyBatch(source.unlist(k))
	expect("gone", false, 0)

	soon := authorityListing(k, 9)
	soon.Listing.Item.Expiry = now + 3*expiryUnitMillis
	c.ApplyBatch(source.write(func(page map[Key][]risk.ListingDetail) { page[k] = []risk.ListingDetail{soon} }, []Key{k}, nil))
	expect("for an hour", true, 1)
	now += expiryUnitMillis
	expect("for the rest of it", true, 0)
	now += 2 * expiryUnitMillis
	expect("its time is over", false, 1)
	now -= 2 * expiryUnitMillis

	q.Payment.Purpose = risk.PurposeAML
	expect("for another purpose", true, 1)
	q.Payment.Purpose = 0
	if err := c.Reset(t.Context(), newTestSource(), Batch{}); err != nil {
		t.Fatal(err)
	}
	expect("another state", false, 0)
}

func TestMemberReportsAStaleView(t *testing.T) {
	source, k := newTestSource(), keyNumber(1)
	now := time.UnixMilli(1_700_000_000_000)
	c := newChecker(t, source, 0, Config{Members: 1000, Now: func() time.Time { return now }})
	c.ApplyBatch(source.list(k))
	now = now.Add(time.Hour)
	if listed, _, err := c.Member(queryFor(k), &risk.Verdict{}); !listed || err != nil {
		t.Errorf("what was listed is listed: %t, %v", listed, err)
	}
	if listed, stale, err := c.Member(queryFor(keyNumber(2)), &risk.Verdict{}); listed || !stale || err != nil {
		t.Errorf("of another: listed %t, stale %t, %v", listed, stale, err)
	}
	empty, _ := New(Config{Members: 10})
	if _, _, err := empty.Member(queryFor(k), &risk.Verdict{}); err != ErrEmpty {
		t.Errorf("without a state: %v", err)
	}
}

// After each batch, the answer must match the new state, whatever other goroutines have cached
// meanwhile. There are far more tokens than places in the cache.
func TestMembersFollowEachBatchWhileOthersAsk(t *testing.T) {
	source, keys := newTestSource(), keysFrom(1, 60)
	c := newChecker(t, source, 0, Config{Members: 16, MaxAge: time.Hour})
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			q, v := queryFor(keys[0]), &risk.Verdict{}
			for i := 0; ; i++ {
				select {
				case <-done:
					return
				default:
				}
				k := keys[i%len(keys)]
				q.Subjects[0].Kind, q.Subjects[0].Asked[0] = k.Kind, risk.TokenLookup{Kind: k.Kind, Token: k.Token}
				if _, _, err := c.Member(q, v); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	dice, listed := rand.New(rand.NewPCG(1, 2)), map[Key]bool{}
	for range 300 {
		k := keys[dice.IntN(len(keys))]
		if listed[k] {
			c.ApplyBatch(source.unlist(k))
		} else {
			c.ApplyBatch(source.list(k))
		}
		listed[k] = !listed[k]
		for _, k := range keys {
			if got := mustMember(t, c, queryFor(k)); got != listed[k] {
				t.Fatalf("listed is %t and should be %t", got, listed[k])
			}
		}
	}
	close(done)
	readers.Wait()
}

func TestWarmCacheAvoidsReads(t *testing.T) {
	source, keys := newTestSource(), keysFrom(1, 600)
	c := newChecker(t, source, 0, Config{Members: 10_000, MaxAge: time.Hour})
	c.ApplyBatch(source.list(keys...))
	c.membershipCache.allocate() // Warm waits for the first question
	if err := c.warm(t.Context()); err != nil {
		t.Fatal(err)
	}
	reads, missed := source.countReads(), 0
	for _, k := range keys {
		if !mustMember(t, c, queryFor(k)) {
			t.Fatal("a listed token is no member")
		}
	}
	if missed = int(reads.Load()); missed > len(keys)/20 { // two of one place push each other out
		t.Errorf("%d of %d were read", missed, len(keys))
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	c.Warm(ended) // returns
}

func BenchmarkMember(b *testing.B) {
	book, keys := newTestSource(), keysFrom(1, 1000)
	c := newChecker(b, book, 0, Config{Members: 100_000, MaxAge: time.Hour})
	c.ApplyBatch(book.list(keys...))
	q, v := queryFor(keys[0]), &risk.Verdict{}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		k := keys[i%len(keys)]
		q.Subjects[0].Kind, q.Subjects[0].Asked[0] = k.Kind, risk.TokenLookup{Kind: k.Kind, Token: k.Token}
		if listed, _, err := c.Member(q, v); !listed || err != nil {
			b.Fatal(listed, err)
		}
	}
}

// Recall returns the same as Member, but reads nothing from the source.
func TestRecallAgreesWithMember(t *testing.T) {
	book := newTestSource()
	c := newChecker(t, book, 0, Config{Members: 1 << 12, MaxAge: time.Hour})
	c.MarkViewComplete(time.Now())
	keys := keysFrom(0, 400)
	c.ApplyBatch(book.list(keys[:200]...))
	look := func() (listed, unread int) {
		asked, known := make([]risk.TokenLookup, len(keys)), make([]TokenStatus, len(keys))
		for i, k := range keys {
			asked[i] = risk.TokenLookup{Kind: k.Kind, Token: k.Token}
		}
		stale, err := c.LookupTokens(asked, known)
		if err != nil || stale {
			t.Fatalf("stale %t, %v", stale, err)
		}
		for i, k := range keys {
			member, _, err := c.Member(queryFor(k), &risk.Verdict{})
			if err != nil || known[i] == Listed && !member || known[i] == Unlisted && member {
				t.Errorf("key %d: known as %d, member %t, %v", i, known[i], member, err)
			}
			if known[i] == Listed {
				listed++
			} else if known[i] == Undetermined {
				unread++
			}
		}
		return listed, unread
	}
	if listed, unread := look(); listed != 0 || unread < 200 {
		t.Errorf("before anything was read, %d are known and %d unread", listed, unread)
	}
	if listed, unread := look(); listed < 195 || listed+unread > 205 {
		t.Errorf("after all were read, %d are known and %d unread", listed, unread)
	}
	empty, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := empty.LookupTokens(nil, nil); !errors.Is(err, ErrEmpty) {
		t.Errorf("a checker without a state: %v", err)
	}
}

// Before the first query, a batch marks nothing in the cache. A query that still uses the view
// before this batch must not leave its answer in the cache.
func TestFirstQuestionDoesNotCacheAnOlderView(t *testing.T) {
	m, h, k := newMembershipCache(16), newHasher(maphash.MakeSeed()), keyNumber(1)
	batch, fingerprint, until := &Batch{Linked: []KeySum{{Key: k}}}, h.fingerprint(k), int64(10*expiryUnitMillis)
	before := m.invalidate(h, batch)
	now := m.invalidate(h, batch)
	m.allocate()
	if m.add(fingerprint, before, until); m.has(fingerprint, 0) {
		t.Error("the view before the batch has answered, and it counts")
	}
	if m.add(fingerprint, now, until); !m.has(fingerprint, 0) {
		t.Error("the view of the batch has answered, and it does not count")
	}
	if m.invalidate(h, batch); m.has(fingerprint, 0) {
		t.Error("a batch has touched it since")
	}
}
