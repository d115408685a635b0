package check

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
)

// newStartedChecker returns a checker that has just started, and has no filter yet.
func newStartedChecker(t *testing.T, source *testSource, config Config) *Checker {
	t.Helper()
	c, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	c.MarkViewComplete(time.Now())
	c.Begin(source, Batch{Version: source.last, Head: risk.Head{Size: source.last}})
	return c
}

func TestChecksWorkBeforeTheFilterIsBuilt(t *testing.T) {
	source := newTestSource()
	source.list(keysFrom(0, 10)...)
	c := newStartedChecker(t, source, Config{})
	says := func(when string, listed ...bool) {
		t.Helper()
		for i, want := range listed {
			if v := mustCheck(t, c, queryFor(keyNumber(i*5))); v.Listed != want || len(v.Reasons) > 0 != want {
				t.Errorf("%s: key %d: %+v", when, i*5, v)
			}
			if got, _, err := c.Member(queryFor(keyNumber(i*5)), &risk.Verdict{}); got != want || err != nil {
				t.Errorf("%s: key %d as a member: %v, %v", when, i*5, got, err)
			}
		}
	}
	says("at the start", true, true, false, false)
	c.ApplyBatch(source.list(keyNumber(10)))
	c.ApplyBatch(source.unlist(keyNumber(0)))
	says("after batches", false, true, true, false)
	if err := c.Rebuild(context.Background()); err != nil {
		t.Fatal(err)
	}
	says("with a filter", false, true, true, false)
	if s := c.Stats(); s.Damage != 0 || s.Builds != 1 || s.Tokens != 10 || c.Load().filter.base.isUnbuilt {
		t.Errorf("%+v", s)
	}
}

func TestRunBuildsTheFirstFilter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := newTestSource()
		source.list(keysFrom(0, 10)...)
		c := newStartedChecker(t, source, Config{})
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { c.Run(ctx); close(done) }()
		synctest.Wait()
		if s := c.Stats(); s.Builds != 1 || s.Tokens != 10 {
			t.Errorf("%+v", s)
		}
		stop()
		<-done
	})
}

// If a token was listed after the start, the checker knows this without a filter. If its listings
// cannot be read, the data is damaged.
func TestDamageIsReportedBeforeTheFilterIsBuilt(t *testing.T) {
	source := newTestSource()
	c := newStartedChecker(t, source, Config{})
	k := keyNumber(1)
	c.ApplyBatch(source.list(k))
	source.pages.Store(&map[uint64]map[Key][]risk.ListingDetail{source.last: {}})
	if v := mustCheck(t, c, queryFor(k)); v.Advice != risk.Deny || c.Stats().Damage != 1 {
		t.Errorf("a listing that came in is not there: %+v", v)
	}
	broken := func(uint64, Key) error { return errors.New("the disk is broken") }
	source.onRead.Store(&broken)
	if v := mustCheck(t, c, queryFor(keyNumber(2))); v.Advice != risk.Deny || c.Stats().Damage != 2 {
		t.Errorf("a token that cannot be read: %+v", v)
	}
}

// buildHook calls a function during a build. It can also lose a listing, as badger does after
// damage.
type buildHook struct {
	*testSource
	onBuild      func()
	losesListing bool
}

func (d *buildHook) Tokens(version uint64, yield func(risk.Kind, risk.Token, ListingChecksum) error) error {
	if do := d.onBuild; do != nil {
		d.onBuild = nil
		do()
	}
	return d.testSource.Tokens(version, yield)
}

func (d *buildHook) Standing(version uint64, kind risk.Kind, token risk.Token) ([]risk.ListingDetail, ListingChecksum, error) {
	list, sum, err := d.testSource.Standing(version, kind, token)
	if d.losesListing && len(list) > 1 {
		list = list[:1]
		sum = sumOf(list)
	}
	return list, sum, err
}

// Listings that arrive while the first filter is built have no sum for comparison. They must get it
// in the next build, and must not stay without one.
func TestListingsAddedDuringTheFirstBuildGetTheirSumInTheNext(t *testing.T) {
	b, k := newTestSource(), keyNumber(1)
	b.list(keysFrom(100, 50)...)
	b.list(k)
	source := &buildHook{testSource: b}
	c, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	c.MarkViewComplete(time.Now())
	c.Begin(source, Batch{Version: b.last, Head: risk.Head{Size: b.last}})
	source.onBuild = func() {
		c.ApplyBatch(b.write(func(page map[Key][]risk.ListingDetail) {
			second := authorityListing(k, b.last+1)
			second.Body.Action = risk.Observe
			page[k] = append(slices.Clone(page[k]), second)
		}, []Key{k}, nil))
	}
	if err := c.Rebuild(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.ApplyBatch(b.list(keyNumber(2)))
	if err := c.updateBase(t.Context()); err != nil {
		t.Fatal(err)
	}
	source.losesListing = true
	v := mustCheck(t, c, queryFor(k))
	if !slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonDamage }) {
		t.Errorf("the missing listing is not seen: %+v", v)
	}
}
