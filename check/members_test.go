package check

import (
	"context"
	"errors"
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

func queryMembership(t testing.TB, c *Checker, q *Query) bool {
	t.Helper()
	listed, stale, err := c.Member(q, &risk.Verdict{})
	if err != nil || stale {
		t.Fatalf("stale %t, %v", stale, err)
	}
	return listed
}

func TestListingsAreReadOnceUntilABatchTouchesTheirToken(t *testing.T) {
	source, k := newTestSource(), keyNumber(1)
	now := int64(1_700_000_000_000)
	c := newChecker(t, source, 0, Config{Members: 1 << 19, MaxAge: time.Hour * 24, Now: func() time.Time { return time.UnixMilli(now) }})
	q, reads := queryFor(k), source.countReads()
	expect := func(what string, listed bool, read int64) {
		t.Helper()
		reads.Store(0)
		if got := queryMembership(t, c, q); got != listed || reads.Load() != read {
			t.Errorf("%s: got listed = %t after %d reads, want %t after %d", what, got, reads.Load(), listed, read)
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
	soon.Listing.Item.Expiry = now + 3*time.Hour.Milliseconds()
	c.ApplyBatch(source.write(func(page map[Key][]risk.ListingDetail) { page[k] = []risk.ListingDetail{soon} }, []Key{k}, nil))
	expect("a listing that expires soon", true, 1)
	now += time.Hour.Milliseconds()
	expect("before the listing expires", true, 0)
	now += 2 * time.Hour.Milliseconds()
	expect("when the listing expires", false, 1)
	now += time.Hour.Milliseconds()
	expect("an hour later", false, 0)
	now -= 3 * time.Hour.Milliseconds()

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
		t.Errorf("listed token: got listed = %t, error %v; want true", listed, err)
	}
	if listed, stale, err := c.Member(queryFor(keyNumber(2)), &risk.Verdict{}); listed || !stale || err != nil {
		t.Errorf("unlisted token: got listed = %t, stale = %t, error %v; want false, true", listed, stale, err)
	}
	empty, _ := New(Config{Members: 10})
	if _, _, err := empty.Member(queryFor(k), &risk.Verdict{}); err != ErrEmpty {
		t.Errorf("without a state: %v", err)
	}
}

// After each batch, the answer must match the new state, whatever hints other goroutines have written
// meanwhile, also while the filter is rebuilt.
func TestMembershipStaysCorrectUnderConcurrentQueries(t *testing.T) {
	source, keys := newTestSource(), keysFrom(1, 60)
	c := newChecker(t, source, 0, Config{Members: 16, MaxAge: time.Hour, RecentKeys: 5})
	ctx, stop := context.WithCancel(t.Context())
	done := ctx.Done()
	var readers sync.WaitGroup
	readers.Go(func() { c.Run(ctx) })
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
	rng, listed := rand.New(rand.NewPCG(1, 2)), map[Key]bool{}
	for range 300 {
		k := keys[rng.IntN(len(keys))]
		if listed[k] {
			c.ApplyBatch(source.unlist(k))
		} else {
			c.ApplyBatch(source.list(k))
		}
		listed[k] = !listed[k]
		for _, k := range keys {
			if got := queryMembership(t, c, queryFor(k)); got != listed[k] {
				t.Fatalf("listed is %t and should be %t", got, listed[k])
			}
		}
	}
	stop()
	readers.Wait()
}

func BenchmarkMember(b *testing.B) {
	source, keys := newTestSource(), keysFrom(1, 1000)
	c := newChecker(b, source, 0, Config{Members: 100_000, MaxAge: time.Hour})
	c.ApplyBatch(source.list(keys...))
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

// LookupTokens agrees with Member, but reads nothing from the source.
func TestLookupTokensAgreesWithMember(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{Members: 1 << 12, MaxAge: time.Hour})
	c.MarkViewComplete(time.Now())
	keys := keysFrom(0, 400)
	c.ApplyBatch(source.list(keys[:200]...))
	countStatuses := func() (listed, undetermined int) {
		asked, known := make([]risk.TokenLookup, len(keys)), make([]TokenStatus, len(keys))
		for i, k := range keys {
			asked[i] = risk.TokenLookup{Kind: k.Kind, Token: k.Token}
		}
		stale, err := c.LookupTokens("", asked, known)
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
				undetermined++
			}
		}
		return listed, undetermined
	}
	if listed, undetermined := countStatuses(); listed != 0 || undetermined < 200 {
		t.Errorf("before anything was read, %d are known and %d undetermined", listed, undetermined)
	}
	if listed, undetermined := countStatuses(); listed != 200 || undetermined != 0 {
		t.Errorf("after all were read, %d are known and %d undetermined", listed, undetermined)
	}
	empty, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := empty.LookupTokens("", nil, nil); !errors.Is(err, ErrEmpty) {
		t.Errorf("a checker without a state: %v", err)
	}
}

func TestMembershipIsReadFromTheSourceIfMemoryIsShort(t *testing.T) {
	source, keys := newTestSource(), keysFrom(1, 100)
	source.list(keys...)
	c := newChecker(t, source, source.last, Config{MaxAge: time.Hour, Room: func(count int) error {
		if count > len(keys) {
			return errors.New("there is no memory")
		}
		return nil
	}})
	reads := source.countReads()
	for range 2 {
		if !queryMembership(t, c, queryFor(keys[0])) {
			t.Error("a listed token is no member")
		}
	}
	if bytes := c.Stats().Bytes; reads.Load() != 2 || bytes > 14*len(keys) {
		t.Errorf("got %d reads and a filter of %d bytes, want 2 reads and no hints", reads.Load(), bytes)
	}
}
