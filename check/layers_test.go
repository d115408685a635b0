package check

import (
	"context"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// After any order of changes and builds, the filter must have every listed key, and must drop the
// others.
func TestNoListedKeyIsMissed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		source := newTestSource()
		c, err := New(Config{RecentKeys: 1 << 20})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Reset(context.Background(), source, Batch{}); err != nil {
			t.Fatal(err)
		}
		var pinned *View // of a build that is under way
		var base *index
		few := rapid.SliceOfNDistinct(rapid.IntRange(0, 40), 0, 8, rapid.ID[int])
		draw := func(t *rapid.T, what string) (keys []Key) {
			for _, n := range few.Draw(t, what) {
				keys = append(keys, keyNumber(n))
			}
			return keys
		}
		t.Repeat(map[string]func(*rapid.T){
			"": func(t *rapid.T) { compareWithSource(t, c, source) },
			"link": func(t *rapid.T) {
				c.ApplyBatch(source.list(draw(t, "keys")...))
			},
			"unlink": func(t *rapid.T) {
				c.ApplyBatch(source.unlist(draw(t, "keys")...))
			},
			"link and unlink in one batch": func(t *rapid.T) {
				linked, unlinked := draw(t, "linked"), draw(t, "unlinked")
				before := source.last
				source.list(linked...)
				source.unlist(unlinked...)
				c.ApplyBatch(source.batchSince(before, linked, unlinked))
			},
			"unlink one of several": func(t *rapid.T) {
				keys, before := draw(t, "keys"), source.last
				source.list(keys...)
				c.ApplyBatch(source.batchSince(before, keys, keys))
			},
			"begin a build, or end it": func(t *rapid.T) {
				if pinned != nil {
					c.installBase(pinned, base)
					pinned = nil
					return
				}
				pinned, _ = c.freezeRecent()
				if base, err = c.build(context.Background(), pinned.source, pinned.Version); err != nil {
					t.Fatal(err)
				}
			},
			"give a build up": func(t *rapid.T) {
				if pinned != nil {
					c.thawRecent(pinned)
					pinned = nil
				}
			},
			"reset": func(t *rapid.T) {
				if err := c.Reset(context.Background(), source, Batch{Version: source.last}); err != nil {
					t.Fatal(err)
				}
			},
		})
	})
}

func compareWithSource(t *rapid.T, c *Checker, source *testSource) {
	page, v := (*source.pages.Load())[source.last], c.Load()
	for n := range 45 {
		k := keyNumber(n)
		known, found := v.filter.lookup(c.hasher.fingerprint(k), k)
		sum := found.sum()
		if got, want := known == hit, len(page[k]) > 0; got != want {
			t.Fatalf("key %d at version %d: the filter says %v, the book %v", n, source.last, got, want)
		}
		if want := sumOf(page[k]); known == hit && sum != want && sum != 0 {
			t.Fatalf("key %d at version %d: its sum is %d, and of the book %d", n, source.last, sum, want)
		}
	}
}

// Two keys have the same fingerprint. If one of them is removed, the other one must still be found.
func TestRemovedKeyDoesNotHideAKeyWithAnEqualFingerprint(t *testing.T) {
	const shared = 12345
	a, b := keyNumber(1), keyNumber(2)
	both := newIndex([]entry{{fingerprint: shared}}, bloomBlocks(1))
	for name, f := range map[string]filter{
		"in the base":   {recent: &layer{added: newIndex(nil, 1), removed: []Key{a}}, base: both},
		"in the recent": {recent: &layer{added: both, removed: []Key{a}}, base: newIndex(nil, 1)},
		"in the frozen": {recent: emptyLayer(), frozen: &layer{added: both, removed: []Key{a}}, base: newIndex(nil, 1)},
	} {
		forA, _ := f.lookup(shared, a)
		if forB, _ := f.lookup(shared, b); forA == hit || forB != hit {
			t.Errorf("%s: a is %v and b is %v, want only b to be held", name, forA, forB)
		}
	}
}

// lossySource returns fewer tokens than it has while it is damaged, and reports the damage.
type lossySource struct {
	*testSource
	damaged bool
}

func (f *lossySource) Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	n := 0
	err := f.testSource.Tokens(version, func(kind risk.Kind, token risk.Token, sum ListingChecksum) error {
		if n++; f.damaged && n%10 == 0 {
			return nil
		}
		return yield(kind, token, sum)
	})
	if err == nil && f.damaged {
		err = errors.New("9 of 10 links can be read")
	}
	return err
}

func TestBuildThatMissesAKeyFails(t *testing.T) {
	b := newTestSource()
	source := &lossySource{testSource: b}
	var alarm error
	c := newChecker(t, source, 0, Config{Alarm: func(err error) { alarm = err }})
	c.ApplyBatch(b.list(keysFrom(0, 100)...))
	source.damaged = true
	if err := c.Rebuild(context.Background()); err == nil {
		t.Fatal("the build passed its test")
	}
	if _, ok := errors.AsType[*BuildError](alarm); !ok || c.Stats().BuildsFailed != 1 {
		t.Errorf("the alarm is %v, %d builds failed", alarm, c.Stats().BuildsFailed)
	}
	for _, k := range keysFrom(0, 100) {
		if !mustCheck(t, c, queryFor(k)).Listed {
			t.Fatalf("%v is missed after the failed build", k)
		}
	}
	if err := c.Reset(context.Background(), source, Batch{Version: 1}); err == nil {
		t.Error("a reset over a wrong filter was accepted")
	}
	source.damaged = false
	if err := c.Rebuild(context.Background()); err != nil || c.Stats().Recent != 0 || c.Stats().Tokens != 100 {
		t.Errorf("the next build: %v, %+v", err, c.Stats())
	}
}
