package check

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// The test compares the set with a map that holds the newest change for each key.
func TestExceptionsKeepNewestChangePerKey(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	c := newChecker(t, newTestSource(), 0, Config{})
	set, model := c.EmptyExceptions(), map[Key]Exception{}
	for now := int64(1); now < 400; now++ {
		var changes []ExceptionChange
		for range 1 + rng.IntN(3) {
			e := Exception{Kind: risk.Kind(1 + rng.IntN(2)), Advice: risk.Advice(rng.IntN(int(risk.Deny) + 1)), Changed: now - int64(rng.IntN(5)), By: rng.Uint64N(3),
				Expires: now + int64(rng.IntN(90)), Comment: fmt.Sprint(rng.IntN(4))}
			e.Keep = e.Expires + 5 + int64(rng.IntN(50)) // as on a node, a record outlasts the delay of any change
			var tokens []risk.Token
			for range rng.IntN(60) {
				k := Key{e.Kind, keyNumber(rng.IntN(3000)).Token}
				tokens = append(tokens, k.Token)
				if old, known := model[k]; !known || e.isNewer(&old) {
					stored := e
					stored.Keep = max(e.Keep, old.Keep)
					model[k] = stored
				}
			}
			changes = append(changes, ExceptionChange{e, tokens})
		}
		set, _ = set.With(now, changes)
		for range 20 {
			k := Key{risk.Kind(1 + rng.IntN(2)), keyNumber(rng.IntN(3000)).Token}
			want := model[k]
			got, ok := set.find(c.hasher.fingerprint(k), k, now)
			if ok != want.InForce(now) || ok && (got.Advice != want.Advice || got.Expires != want.Expires || got.Comment != want.Comment) {
				t.Fatalf("time %d, key %v: got %v (%t), want %v", now, k, got, ok, want)
			}
		}
	}
	maps.DeleteFunc(model, func(_ Key, e Exception) bool { return !e.InForce(400) })
	for token, e := range set.All() {
		if k := (Key{e.Kind, token}); e.InForce(400) && model[k].Changed != e.Changed {
			t.Errorf("key %v: got %v, want %v", k, e, model[k])
		} else {
			delete(model, k)
		}
	}
	if len(model) > 0 {
		t.Errorf("%d exceptions are missing", len(model))
	}
	ended := ExceptionChange{Exception{Kind: 1, Advice: risk.Deny, Changed: 400, Keep: 400}, []risk.Token{keyNumber(3000).Token}}
	if _, applied := set.With(400, []ExceptionChange{ended}); len(applied) > 0 {
		t.Errorf("a change whose record has ended was applied: %v", applied)
	}
}

// Sets share their filter, so each set is compared with its model while later sets are derived from it.
func TestExceptionsEqualAMapAcrossMerges(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	set, model := newChecker(t, newTestSource(), 0, Config{}).EmptyExceptions(), map[Key]Exception{}
	var readers sync.WaitGroup
	defer readers.Wait()
	merges := 0
	for now := int64(1); now <= 600; now++ {
		// Changes arrive out of order, but never after an older change of their key could have been dropped.
		e := Exception{Kind: risk.Kind(1 + rng.IntN(2)), Advice: risk.Advice(rng.IntN(3)), Changed: now - rng.Int64N(20), By: uint64(now)}
		e.Keep = e.Changed + 300
		change := ExceptionChange{Exception: e}
		for range rng.IntN(100) {
			k := Key{e.Kind, keyNumber(rng.IntN(10_000)).Token}
			change.Tokens = append(change.Tokens, k.Token)
			if old := model[k]; old.Keep == 0 || e.Changed >= old.Changed {
				model[k] = e
			}
		}
		before := len(set.recentRows)
		if set, _ = set.With(now, []ExceptionChange{change}); len(set.recentRows) < before {
			merges++
		}
		if rng.IntN(200) == 0 {
			set = set.Pruned(now)
		}
		if now%20 == 0 {
			maps.DeleteFunc(model, func(_ Key, e Exception) bool { return e.Keep <= now })
			set, model := set, maps.Clone(model)
			readers.Go(func() { compareWithModel(t, set, model, now) })
		}
	}
	if merges < 10 {
		t.Errorf("got only %d merges", merges)
	}
}

func compareWithModel(t *testing.T, set *Exceptions, model map[Key]Exception, now int64) {
	all := map[Key]Exception{}
	for token, e := range set.All() {
		if e.Keep > now {
			all[Key{e.Kind, token}] = *e
		}
	}
	if !maps.Equal(all, model) {
		t.Errorf("time %d: the set's %d keys differ from the model's %d", now, len(all), len(model))
	}
	for i := range 20_000 {
		k, got := Key{risk.Kind(1 + i%2), keyNumber(i / 2).Token}, Exception{}
		if e := set.Lookup(k); e != nil && e.Keep > now {
			got = *e
		}
		if got != model[k] {
			t.Errorf("time %d, key %v: got %v, want %v", now, k, got, model[k])
			return
		}
	}
}

// An exception is a local override of the advice. If it is tied to a listing, it can only make the
// advice stricter.
func TestTiedExceptionNeverWeakensAdvice(t *testing.T) {
	for name, reporter := range map[string]risk.ID{"without a listing": {}, "with a listing": {1}} {
		source := newTestSource()
		c := newChecker(t, source, 0, Config{})
		memberListing := authorityListing(keyNumber(7), 1)
		memberListing.ByHub, memberListing.Listing.Item.Origin = false, risk.Origin{Kind: risk.OriginOwn}
		c.ApplyBatch(source.write(func(listings map[Key][]risk.ListingDetail) {
			listings[keyNumber(7)] = []risk.ListingDetail{memberListing}
		}, []Key{keyNumber(7)}, nil))
		q, v := queryFor(keyNumber(7)), &risk.Verdict{}
		if err := c.Check(q, v); err != nil {
			t.Fatal(err)
		}
		before := v.Advice
		if before == risk.Allow {
			t.Fatal("the listing does not change the advice")
		}
		set, _ := c.EmptyExceptions().With(0, []ExceptionChange{{Exception{Kind: keyNumber(7).Kind, Advice: risk.Allow, Expires: farFuture, Keep: farFuture,
			Reporter: reporter}, []risk.Token{keyNumber(7).Token}}})
		c.SetExceptions(set)
		want := risk.Allow
		if !reporter.IsZero() {
			want = before
		}
		if err := c.Check(q, v); err != nil || v.Advice != want {
			t.Errorf("%s: got %s, want %s (%v)", name, v.Advice, want, err)
		}
	}
}

// An exception that is tied to a listing ends with that listing.
func TestExceptionEndsWithItsListing(t *testing.T) {
	hour := time.Hour.Milliseconds()
	for name, c := range map[string]struct {
		edit func(*risk.Listing)
		leaf uint64 // a ledger index at which the exception's listing was current; 0 if unknown
		want risk.Advice
	}{
		"a current listing":                            {func(*risk.Listing) {}, 1, risk.Deny},
		"a lifted listing":                             {func(l *risk.Listing) { l.State, l.EndedAt = risk.LiftedError, 5 }, 1, risk.Allow},
		"an expired listing":                           {func(l *risk.Listing) { l.Item.Expiry = 3 * hour }, 1, risk.Allow},
		"a listing of another institution":             {func(l *risk.Listing) { l.Reporter = risk.ID{2} }, 1, risk.Allow},
		"a listing that was lifted and reported again": {func(l *risk.Listing) { l.ID.Leaf = 2 }, 1, risk.Allow},
		"an exception newer than its listing":          {func(*risk.Listing) {}, 7, risk.Deny},

		"a current listing, with an unknown leaf":                 {func(*risk.Listing) {}, 0, risk.Deny},
		"a listing that was reported again, with an unknown leaf": {func(l *risk.Listing) { l.ReportedAt = 3 * hour }, 0, risk.Allow},
	} {
		source, k := newTestSource(), keyNumber(7)
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(4 * hour) }})
		listing := authorityListing(k, 1)
		listing.Body.Action, listing.ByHub, listing.Listing.Item.Origin = risk.Observe, false, risk.Origin{Kind: risk.OriginOwn}
		listing.Body.Phases = 1 << risk.PhasePost // the listing has no advice in this phase
		c.edit(&listing.Listing)
		batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[k] = []risk.ListingDetail{listing} }, []Key{k}, nil)
		batch.Head.Size = 8
		checker.ApplyBatch(batch)
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{{Exception{Kind: k.Kind, Advice: risk.Deny, Expires: farFuture, Keep: farFuture,
			Reporter: risk.ID{1}, Leaf: c.leaf, Changed: hour}, []risk.Token{k.Token}}})
		checker.SetExceptions(set)
		if v := mustCheck(t, checker, queryFor(k)); v.Advice != c.want {
			t.Errorf("%s: got %s, want %s", name, v.Advice, c.want)
		}
	}
}

// The ledger's time is eight hours ahead, and the node's clock is right.
func TestOwnBlockEndsByTheNodesClock(t *testing.T) {
	hour := time.Hour.Milliseconds()
	for name, c := range map[string]struct {
		advice            risk.Advice
		expires           int64
		isTied, isOwnList bool
		isInForce         bool
	}{
		"deny":                      {advice: risk.Deny, expires: 5 * hour, isInForce: true},
		"step_up":                   {advice: risk.StepUp, expires: 5 * hour, isInForce: true},
		"advice tied to a listing":  {advice: risk.Deny, expires: 5 * hour, isTied: true, isInForce: true},
		"an entry of an own list":   {advice: risk.Deny, expires: 5 * hour, isOwnList: true, isInForce: true},
		"a block that has expired":  {advice: risk.Deny, expires: 4 * hour},
		"allow":                     {advice: risk.Allow, expires: 5 * hour},
		"observe":                   {advice: risk.Observe, expires: 5 * hour},
		"allow, in force by either": {advice: risk.Allow, expires: 13 * hour, isInForce: true},
	} {
		source, k := newTestSource(), keyNumber(7)
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(4 * hour) }})
		listing := authorityListing(k, 1)
		listing.Listing.Item.Expiry = 5 * hour
		batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[k] = []risk.ListingDetail{listing} }, []Key{k}, nil)
		batch.Head.Size, batch.Time = 8, 12*hour
		checker.ApplyBatch(batch)
		e := Exception{Kind: k.Kind, Advice: c.advice, Expires: c.expires, Keep: farFuture}
		if c.isTied {
			e.Reporter, e.Leaf = listing.Listing.Reporter, 1
		}
		if changes := []ExceptionChange{{e, []risk.Token{k.Token}}}; c.isOwnList {
			checker.SetOwnLists(changes)
		} else {
			set, _ := checker.EmptyExceptions().With(0, changes)
			checker.SetExceptions(set)
		}
		v := mustCheck(t, checker, queryFor(k))
		isInForce := slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonOverride })
		if isInForce != c.isInForce || isInForce && v.Advice != c.advice {
			t.Errorf("%s: got %s with the reasons %v", name, v.Advice, v.Reasons)
		}
	}
}

func newMillionExceptions(tb testing.TB, c *Checker) *Exceptions {
	tb.Helper()
	set := c.EmptyExceptions()
	for from := 0; from < 1_000_000; from += 1000 {
		change := ExceptionChange{Exception: Exception{Kind: risk.KindDevice, Advice: risk.Deny, Expires: farFuture, Keep: farFuture, Changed: int64(from)}}
		for i := range 1000 {
			change.Tokens = append(change.Tokens, keyNumber(1<<50+from+i).Token)
		}
		set, _ = set.With(0, []ExceptionChange{change})
	}
	return set
}

// BenchmarkCheckWithUnrelatedExceptions measures a check of tokens that have no exception, with an empty
// set and with a million exceptions for other tokens.
func BenchmarkCheckWithUnrelatedExceptions(b *testing.B) {
	for _, hasExceptions := range []bool{false, true} {
		c, query := newUnlistedCheck(b, numberedSource(1_000_000))
		if hasExceptions {
			c.SetExceptions(newMillionExceptions(b, c))
		}
		b.Run(fmt.Sprintf("million=%t", hasExceptions), func(b *testing.B) {
			q, v := query(), &risk.Verdict{}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				changeTokens(q, i)
				if err := c.Check(q, v); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkAMillionExceptions adds a million exceptions in batches of a thousand, like an import.
func BenchmarkAMillionExceptions(b *testing.B) {
	c := newChecker(b, newTestSource(), 0, Config{})
	var before, after runtime.MemStats
	for b.Loop() {
		runtime.GC()
		runtime.ReadMemStats(&before)
		set := newMillionExceptions(b, c)
		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/float64(set.Len()), "B/exception")
		runtime.KeepAlive(set)
	}
}
