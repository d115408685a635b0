package check

import (
	"context"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// newUnlistedCheck returns a checker with many listed keys and the starter rules, and a query with
// six unlisted subjects.
func newUnlistedCheck(t testing.TB, source Source) (*Checker, func() *Query) {
	c := newChecker(t, source, 0, Config{MaxAge: time.Hour})
	c.ApplyBatch(Batch{Rules: []RuleSet{{1, industry.Source}}})
	if c.Load().ProgramVersion != 1 {
		t.Fatal("the starter rules do not compile")
	}
	return c, func() *Query {
		q := queryFor(keysFrom(1<<40, 6)...)
		q.Payment = risk.Payment{Time: 1_700_000_000_000, Amount: 12_345, Currency: "CNY", MCC: "5411",
			Channel: "netsunion", Scene: "domestic", Country: "CN", PayerCountry: "CN", Phase: risk.PhaseIn}
		return q
	}
}

// numberedSource is a Source of n numbered keys, without their listings.
type numberedSource int

func (n numberedSource) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, ListingChecksum, error) {
	return nil, 0, nil
}

func (n numberedSource) Tokens(_ uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	for i := range int(n) {
		if k := keyNumber(i); yield(k.Kind, k.Token, 0) != nil {
			break
		}
	}
	return nil
}

func TestCheckOfUnlistedSubjectsAllocatesNothing(t *testing.T) {
	c, query := newUnlistedCheck(t, numberedSource(10_000))
	if err := c.SetOverrides([]Override{{Kind: risk.KindIP, Advice: risk.Deny, Expires: farFuture}}); err != nil {
		t.Fatal(err)
	}
	q, v := query(), &risk.Verdict{}
	if n := testing.AllocsPerRun(1000, func() {
		if err := c.Check(q, v); err != nil {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("a clean check allocates %v times", n)
	}
	if v.Advice != risk.Allow || v.Listed || len(v.Reasons) != 0 {
		t.Errorf("the check is not clean: %+v", v)
	}
}

func TestParallelChecksWaitForNoLock(t *testing.T) {
	c, query := newUnlistedCheck(t, numberedSource(10_000))
	before := runtime.SetMutexProfileFraction(1)
	defer runtime.SetMutexProfileFraction(before)
	const each = 250_000
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			q, v := query(), &risk.Verdict{}
			for range each {
				if err := c.Check(q, v); err != nil || v.Advice != risk.Allow {
					t.Errorf("%v: %+v", err, v)
					return
				}
			}
		})
	}
	all.Wait()
	records := make([]runtime.BlockProfileRecord, 1000)
	n, _ := runtime.MutexProfile(records)
	for _, r := range records[:min(n, len(records))] {
		frames, ours, grows, trace := runtime.CallersFrames(r.Stack()), false, false, ""
		for {
			frame, more := frames.Next()
			trace += "\n" + frame.Function
			ours = ours || strings.Contains(frame.Function, "/check.(*Checker).Check")
			grows = grows || frame.Function == "runtime.newstack" // the runtime's own lock
			if !more {
				break
			}
		}
		if ours && !grows {
			t.Errorf("%d waits for a lock:%s", r.Count, trace)
		}
	}
	if s := c.Stats(); s.Lookups < 4*each*6-4*2*lookupBatch {
		t.Errorf("%d lookups were counted", s.Lookups)
	}
}

// One goroutine adds and removes listings, another one rebuilds the filter without a pause, and a
// third one changes exceptions, while the Source drops old versions. Each verdict must be right for
// the version that it names.
func TestVerdictsMatchTheirHeadDuringChangesAndBuilds(t *testing.T) {
	const versions, readers = 400, 3
	source := newTestSource()
	c := newChecker(t, source, 0, Config{RecentKeys: 16, RetryAfter: time.Millisecond, MaxAge: time.Hour})
	ctx, stop := context.WithCancel(context.Background())
	var side, reading sync.WaitGroup
	side.Go(func() { c.Run(ctx) })
	side.Go(func() {
		for ctx.Err() == nil {
			if err := c.SetOverrides([]Override{{Kind: risk.KindIP, Advice: risk.Allow, Expires: farFuture}}); err != nil {
				t.Error(err)
			}
			c.MarkViewComplete(time.Now())
			runtime.Gosched()
		}
	})
	for range readers {
		reading.Go(func() { checkUntil(t, c, versions) })
	}
	// Version n lists key n and purges key n-100.
	for n := 1; n <= versions; n++ {
		if n <= 100 {
			c.ApplyBatch(source.list(keyNumber(n)))
		} else {
			c.ApplyBatch(source.write(func(page map[Key][]risk.ListingDetail) {
				page[keyNumber(n)] = []risk.ListingDetail{authorityListing(keyNumber(n), uint64(n))}
				delete(page, keyNumber(n-100))
			}, []Key{keyNumber(n)}, []Key{keyNumber(n - 100)}))
		}
		if n%50 == 0 {
			source.dropOldVersions()
		}
		runtime.Gosched()
	}
	reading.Wait()
	stop()
	side.Wait()
	if s := c.Stats(); s.Damage != 0 || s.Builds < 3 {
		t.Errorf("the counts are %+v", s)
	}
}

// checkUntil checks keys around the head until it has seen the last version.
func checkUntil(t *testing.T, c *Checker, last uint64) {
	v, now := &risk.Verdict{}, uint64(0)
	q := queryFor(keyNumber(0))
	for i := 0; now < last; i++ {
		n := max(1, int(now)+10-i%130)
		k := keyNumber(n)
		q.Subjects[0].Kind, q.Subjects[0].Asked[0] = k.Kind, risk.TokenLookup{Kind: k.Kind, Token: k.Token}
		if err := c.Check(q, v); err != nil {
			t.Error(err)
			return
		}
		if i%64 == 0 {
			runtime.Gosched() // the writer has its turn on a small machine too
		}
		now = v.Head.Size
		if want := uint64(n) <= now && now < uint64(n)+100; v.Listed != want {
			t.Errorf("key %d at size %d: listed is %v", n, now, v.Listed)
			return
		}
	}
}
