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

// newUnlistedCheck returns a checker with the blacklist of source and the built-in rules. It also
// returns a function that creates a query with six identifiers, none of which is on the blacklist.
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

// numberedSource is a Source with the keys keyNumber(0) to keyNumber(n-1). It has no blacklist
// entries for them.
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
	c, newQuery := newUnlistedCheck(t, numberedSource(10_000))
	c.setTokenExceptions([]tokenException{{Kind: risk.KindIP, Advice: risk.Deny, Expires: farFuture}})
	q, verdict := newQuery(), &risk.Verdict{}
	if n := testing.AllocsPerRun(1000, func() {
		if err := c.Check(q, verdict); err != nil {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("a check of unlisted identifiers allocates %v times, want 0", n)
	}
	if verdict.Advice != risk.Allow || verdict.Listed || len(verdict.Reasons) != 0 {
		t.Errorf("got verdict %+v, want allow without listings or reasons", verdict)
	}
}

func TestParallelChecksWaitForNoLock(t *testing.T) {
	c, newQuery := newUnlistedCheck(t, numberedSource(10_000))
	oldFraction := runtime.SetMutexProfileFraction(1)
	defer runtime.SetMutexProfileFraction(oldFraction)
	const checksPerWorker = 250_000
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			q, verdict := newQuery(), &risk.Verdict{}
			for range checksPerWorker {
				if err := c.Check(q, verdict); err != nil || verdict.Advice != risk.Allow {
					t.Errorf("%v: %+v", err, verdict)
					return
				}
			}
		})
	}
	workers.Wait()
	records := make([]runtime.BlockProfileRecord, 1000)
	n, _ := runtime.MutexProfile(records)
	for _, r := range records[:min(n, len(records))] {
		frames, inCheck, growsStack, trace := runtime.CallersFrames(r.Stack()), false, false, ""
		for {
			frame, more := frames.Next()
			trace += "\n" + frame.Function
			inCheck = inCheck || strings.Contains(frame.Function, "/check.(*Checker).Check")
			growsStack = growsStack || frame.Function == "runtime.newstack" // takes a lock inside the runtime
			if !more {
				break
			}
		}
		if inCheck && !growsStack {
			t.Errorf("Check waited %d times for a lock at:%s", r.Count, trace)
		}
	}
	// Each of the 4 workers looks up 6 identifiers per check. Lookups are added to the statistics
	// in batches, so allow for up to 2 missing batches per worker.
	if s := c.Stats(); s.Lookups < 4*checksPerWorker*6-4*2*lookupsPerCounterUpdate {
		t.Errorf("only %d lookups were counted", s.Lookups)
	}
}

// The test adds and removes blacklist entries, and drops old versions from the Source. Meanwhile,
// one goroutine keeps rebuilding the in-memory filter, and another keeps setting overrides. Each
// verdict names the version of the blacklist that it used, and must be correct for that version.
func TestVerdictsMatchTheirVersionDuringChangesAndRebuilds(t *testing.T) {
	const versions, readers = 400, 3
	source := newTestSource()
	c := newChecker(t, source, 0, Config{RecentKeys: 16, RetryAfter: time.Millisecond, MaxAge: time.Hour})
	ctx, stop := context.WithCancel(context.Background())
	var background, readerGroup sync.WaitGroup
	background.Go(func() { c.Run(ctx) })
	background.Go(func() {
		for ctx.Err() == nil {
			c.setTokenExceptions([]tokenException{{Kind: risk.KindIP, Advice: risk.Allow, Expires: farFuture}})
			c.MarkViewComplete(time.Now())
			runtime.Gosched()
		}
	})
	for range readers {
		readerGroup.Go(func() { checkUntil(t, c, versions) })
	}
	// Version n adds key n to the blacklist, and removes key n-100.
	for n := 1; n <= versions; n++ {
		if n <= 100 {
			c.ApplyBatch(source.list(keyNumber(n)))
		} else {
			c.ApplyBatch(source.write(func(listings map[Key][]risk.ListingDetail) {
				listings[keyNumber(n)] = []risk.ListingDetail{authorityListing(keyNumber(n), uint64(n))}
				delete(listings, keyNumber(n-100))
			}, []Key{keyNumber(n)}, []Key{keyNumber(n - 100)}))
		}
		if n%50 == 0 {
			source.dropOldVersions()
		}
		runtime.Gosched()
	}
	readerGroup.Wait()
	stop()
	background.Wait()
	if s := c.Stats(); s.Damage != 0 || s.Builds < 3 {
		t.Errorf("got statistics %+v, want no damage and at least 3 builds", s)
	}
}

// checkUntil runs checks until a verdict names lastVersion. It cycles through 130 keys, so that it
// covers the 100 listed keys, some removed keys and some keys that are not yet listed.
func checkUntil(t *testing.T, c *Checker, lastVersion uint64) {
	verdict, version := &risk.Verdict{}, uint64(0)
	q := queryFor(keyNumber(0))
	for i := 0; version < lastVersion; i++ {
		n := max(1, int(version)+10-i%130)
		k := keyNumber(n)
		q.Subjects[0].Kind, q.Subjects[0].Asked[0] = k.Kind, risk.TokenLookup{Kind: k.Kind, Token: k.Token}
		if err := c.Check(q, verdict); err != nil {
			t.Error(err)
			return
		}
		if i%64 == 0 {
			runtime.Gosched() // let the writer run, even with few cores
		}
		version = verdict.Head.Size
		if want := uint64(n) <= version && version < uint64(n)+100; verdict.Listed != want {
			t.Errorf("key %d at version %d: got listed=%v, want the opposite", n, version, verdict.Listed)
			return
		}
	}
}
