package check

import (
	"context"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/risk"
)

// membershipCache caches listed tokens for membership queries, which ask only whether a subject is listed.
// Reading the listings takes ten times as long as the rest of such a query. Only positive answers
// are cached, because the filter already rules out unlisted tokens.
//
// Each batch or reset increments a counter called the step. An entry records the step of its view,
// and is valid until a later batch touches its token. A batch invalidates entries before its view
// is published, so readers of that view never use outdated entries. All fields are accessed
// atomically. Each entry is stored with a tag, which is a hash of the token and the entry. After a
// torn read the tag does not match, so the result is a cache miss.
type membershipCache struct {
	size      int              // number of pairs; a power of two, or zero
	pairs     []cacheEntryPair // allocated on first use; most nodes never need the cache
	steps     atomic.Uint64    // number of batches and resets
	minStep   atomic.Uint64    // entries of earlier steps are not valid
	count     atomic.Int64
	once      sync.Once
	allocated atomic.Bool
}

type cacheEntryPair struct {
	touched atomic.Uint64 // the last step that touched a token of this pair
	ways    [2]struct{ tag, entry atomic.Uint64 }
}

// An entry stores a step in its lower 40 bits. The upper bits store the listing's expiry time, in
// units of 1,024 s since 1970. The time is rounded down, so the entry expires slightly early.
const (
	stepBits         = 40
	expiryUnitMillis = 1_024_000
)

func newMembershipCache(count int) *membershipCache {
	if count <= 0 {
		return &membershipCache{}
	}
	return &membershipCache{size: 1 << bits.Len(uint(count-1)/2)}
}

// allocate creates the cache's table on first use. Once m.allocated is true, any goroutine may read
// m.pairs.
func (m *membershipCache) allocate() {
	if !m.allocated.Load() {
		m.once.Do(func() {
			m.pairs = make([]cacheEntryPair, m.size)
			m.allocated.Store(true)
		})
	}
}

func tagOf(fingerprint, entry uint64) uint64 { return fingerprint ^ entry*0x9e3779b97f4a7c15 }

// candidatePairs returns the two pairs where a token may be. With only one candidate pair, a tenth of the
// tokens would evict each other even in a half-empty cache. With two, evictions are rare.
func (m *membershipCache) candidatePairs(fingerprint uint64) [2]*cacheEntryPair {
	last := uint64(len(m.pairs) - 1)
	return [2]*cacheEntryPair{&m.pairs[fingerprint&last], &m.pairs[fingerprint>>32&last]}
}

// has reports whether the cache has a valid entry for a token at time now.
func (m *membershipCache) has(fingerprint uint64, now int64) bool {
	if len(m.pairs) == 0 {
		return false
	}
	for _, p := range m.candidatePairs(fingerprint) {
		since := max(p.touched.Load(), m.minStep.Load())
		for i := range p.ways {
			entry := p.ways[i].entry.Load()
			if p.ways[i].tag.Load() == tagOf(fingerprint, entry) && entry != 0 {
				return entry&(1<<stepBits-1) >= since && int64(entry>>stepBits)*expiryUnitMillis > now
			}
		}
	}
	return false
}

// add records that a token is listed until the given time. step identifies the view that was read.
func (m *membershipCache) add(fingerprint uint64, step uint64, until int64) {
	if len(m.pairs) == 0 || until < expiryUnitMillis {
		return
	}
	entry := min(uint64(until/expiryUnitMillis), 1<<(64-stepBits)-1)<<stepBits | step
	places := m.candidatePairs(fingerprint)
	way := &places[0].ways[fingerprint>>63]
	for free, i := false, 0; i < 4; i++ {
		at := &places[i/2].ways[i%2]
		old := at.entry.Load()
		if old != 0 && at.tag.Load() == tagOf(fingerprint, old) {
			way, free = at, false
			break
		}
		if old == 0 && !free {
			way, free = at, true
		}
	}
	if way.entry.Load() == 0 {
		m.count.Add(1)
	}
	way.entry.Store(entry)
	way.tag.Store(tagOf(fingerprint, entry))
}

// invalidate begins a new step and invalidates the entries for a batch's tokens. If the cache is
// not allocated yet, it invalidates all earlier steps instead, because a concurrent first query
// could cache an answer from an older view.
func (m *membershipCache) invalidate(h hasher, b *Batch) (step uint64) {
	if !m.allocated.Load() {
		return m.invalidateAll()
	}
	step = m.steps.Add(1)
	if len(m.pairs) > 0 {
		for _, list := range [][]KeySum{b.Linked, b.Unlinked} {
			for _, t := range list {
				for _, p := range m.candidatePairs(h.fingerprint(t.Key)) {
					p.touched.Store(step)
				}
			}
		}
	}
	return step
}

// invalidateAll begins a new step and invalidates all entries.
func (m *membershipCache) invalidateAll() (step uint64) {
	step = m.steps.Add(1)
	for old := m.minStep.Load(); old < step && !m.minStep.CompareAndSwap(old, step); {
		old = m.minStep.Load()
	}
	return step
}

// Member answers a list membership query. It reports whether one of the subjects has a listing in
// force, other than as a victim. [Checker.Review] does the same and returns the reasons. If the
// view is stale, a negative answer is unreliable.
func (c *Checker) Member(q *Query, v *risk.Verdict) (listed, stale bool, err error) {
	if q.Payment.Purpose != 0 && q.Payment.Purpose != risk.PurposeScreening {
		err := c.Review(q, v)
		return isMember(v), v.Stale, err
	}
	view, now := c.Load(), c.config.Now()
	if view.source == nil {
		return false, false, ErrEmpty
	}
	c.membershipCache.allocate()
	at, surelyUnlisted := max(now.UnixMilli(), view.Time), true
	for i := range q.Subjects {
		for j := range q.Subjects[i].Asked {
			key := Key{q.Subjects[i].Asked[j].Kind, q.Subjects[i].Asked[j].Token}
			fingerprint := c.hasher.fingerprint(key)
			if !view.filter.mayContain(fingerprint) {
				continue // most lookups end here, after one memory access
			}
			if c.membershipCache.has(fingerprint, at) && !c.isPlaceholder(q, i, j) {
				return true, false, nil
			}
			if result, _ := view.filter.lookup(fingerprint, key); result == hit {
				surelyUnlisted = false
			}
		}
	}
	if surelyUnlisted {
		return false, c.ageAt(now) > c.config.MaxAge, nil
	}
	return c.findMember(q, v)
}

// TokenStatus is the result of [Checker.LookupTokens] for one token.
type TokenStatus uint8

const (
	Unlisted     TokenStatus = iota // no listing in force
	Undetermined                    // possibly listed; call Member to find out
	Listed                          // a listing in force
)

// lookupBatchSize is the number of tokens looked up together, so that their CPU cache misses
// overlap. One miss costs as much as the rest of a lookup.
const lookupBatchSize = 32

// LookupTokens looks up many tokens in one view, without reading listings. It stores the status of
// asked[i] in statuses[i]. If the view is stale, Unlisted is unreliable.
func (c *Checker) LookupTokens(asked []risk.TokenLookup, statuses []TokenStatus) (stale bool, err error) {
	view, now := c.Load(), c.config.Now()
	if view.source == nil {
		return false, ErrEmpty
	}
	c.membershipCache.allocate()
	at := max(now.UnixMilli(), view.Time)
	var fingerprints [lookupBatchSize]uint64
	for len(asked) > 0 {
		n := min(len(asked), lookupBatchSize)
		for i := range n {
			fingerprints[i] = c.hasher.fingerprint(Key{asked[i].Kind, asked[i].Token})
		}
		for i, fingerprint := range fingerprints[:n] {
			statuses[i] = Unlisted
			if view.filter.mayContain(fingerprint) {
				statuses[i] = Undetermined
			}
		}
		for i, fingerprint := range fingerprints[:n] {
			switch {
			case statuses[i] == Unlisted:
			case c.membershipCache.has(fingerprint, at):
				statuses[i] = Listed
			default:
				if found, _ := view.filter.lookup(fingerprint, Key{asked[i].Kind, asked[i].Token}); found != hit {
					statuses[i] = Unlisted
				}
			}
		}
		asked, statuses = asked[n:], statuses[n:]
	}
	return c.ageAt(now) > c.config.MaxAge, nil
}

// findMember reads the listings, and adds the listed tokens to the cache.
func (c *Checker) findMember(q *Query, v *risk.Verdict) (listed, stale bool, err error) {
	if err := c.lookupSubjects(q, v); err != nil {
		return false, false, err
	}
	w := q.work
	for _, f := range w.inForce {
		if f.Body.Part == risk.CaseRoleVictim {
			continue
		}
		key := Key{f.Listing.Item.Kind, f.Body.Token}
		c.membershipCache.add(c.hasher.fingerprint(key), w.view.cacheStep, f.Listing.Item.Expiry)
		if key.Token = f.Body.PlainToken; key.Token != (risk.Token{}) {
			c.membershipCache.add(c.hasher.fingerprint(key), w.view.cacheStep, f.Listing.Item.Expiry)
		}
	}
	w.countLookups()
	w.finish()
	return isMember(v), v.Stale, nil
}

// isMember reports whether a verdict includes a listing for someone other than a victim. Victims
// are excluded because callers reject a subject if the result is true. A damaged listing counts,
// because it may refer to a suspect.
func isMember(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool {
		return r.Rule == risk.ReasonDamage || r.Rule == "" && r.Part != risk.CaseRoleVictim
	})
}

const (
	// Warm processes at most warmBatchSize tokens per warmPause, to leave CPU time for checks.
	warmBatchSize = 256
	warmPause     = 15 * time.Millisecond
	// warmEvery is how often Warm polls for work.
	warmEvery = time.Second
)

// Warm fills the cache with listed tokens before callers ask for them. It starts after the first
// membership query, and repeats after each filter rebuild, because a rebuild means that many
// listings have changed. It runs until ctx is done.
func (c *Checker) Warm(ctx context.Context) {
	tick := time.NewTicker(warmEvery)
	defer tick.Stop()
	for buildsAtLastWarm := uint64(0); c.membershipCache.size > 0; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if builds := c.counters.builds.Load(); c.membershipCache.allocated.Load() && builds != buildsAtLastWarm {
			if c.warm(ctx) == nil {
				buildsAtLastWarm = builds
			}
		}
	}
}

// warm reads the listings of all tokens once. It skips the remaining tokens when the cache is
// more than three quarters full.
func (c *Checker) warm(ctx context.Context) error {
	view, lookups := c.Load(), 0
	if view.source == nil {
		return ErrEmpty
	}
	q, v := &Query{Subjects: []Subject{{Kind: risk.KindDevice, Role: risk.RoleOther, Asked: make([]risk.TokenLookup, 1)}}}, &risk.Verdict{}
	pause := time.NewTicker(warmPause)
	defer pause.Stop()
	return view.source.Tokens(view.Version, stopIfDone(ctx, func(t KeySum) error {
		if c.membershipCache.has(c.hasher.fingerprint(t.Key), c.config.Now().UnixMilli()) || int(c.membershipCache.count.Load()) > len(c.membershipCache.pairs)*3/2 {
			return nil
		}
		if lookups++; lookups%warmBatchSize == 0 {
			select {
			case <-pause.C:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		q.Subjects[0].Kind, q.Subjects[0].Asked[0] = t.Kind, risk.TokenLookup{Kind: t.Kind, Token: t.Token}
		_, _, err := c.findMember(q, v)
		return err
	}))
}
