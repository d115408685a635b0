package declared

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/rules"
)

// shards is part of the saved format. With 100 million subjects, a shard is rebuilt in some milliseconds.
const shards = 256

// Store holds the contents of one counter. It is safe for concurrent use.
type Store struct {
	shards [shards]shard // first, so that each starts a cache line

	shape     rules.CounterShape
	hasTotals bool

	trustedUntil atomic.Int64 // nothing expires by a later clock
	heldSince    atomic.Int64 // recent payments are kept for a day before this time
	maxEntries   atomic.Int64 // for the recent payments of each shard
	since        atomic.Int64 // the time of the own institution's oldest payment

	guestsMu sync.RWMutex
	guests   map[uint64]int64 // like since
}

type shard struct {
	mu        sync.Mutex
	isChanged bool
	currency  uint16 // the usual one, which the first tile sets
	recent    recent
	lost      []bounds
	tiles     lists[word]
	sightings lists[sighting]
	totals    lists[total]
	_         [8]byte // up to six cache lines
}

// NewStore returns an empty store.
func NewStore(shape rules.CounterShape) *Store {
	s := &Store{shape: shape, hasTotals: shape.Only == rules.Paid && shape.Window.Calendar != "", guests: map[uint64]int64{}}
	entries, heads := new(hugepages.Slab[entry]), new(hugepages.Slab[head])
	for i := range s.shards {
		sh := &s.shards[i]
		sh.recent.memory, sh.tiles.memory, sh.sightings.memory, sh.totals.memory = entries, heads, heads, heads
	}
	s.since.Store(math.MaxInt64)
	s.SetClocks(math.MaxInt64, math.MaxInt64)
	return s
}

// SetClocks protects the store from a clock that has jumped beyond trustedUntil. It also keeps the recent payments
// from a day before heldSince, because the decisions since then are still to be replayed.
func (s *Store) SetClocks(trustedUntil, heldSince int64) {
	s.trustedUntil.Store(trustedUntil)
	s.heldSince.Store(heldSince)
}

// KeepAll stops the store's clock in 1972, so that no payment leaves it.
func (s *Store) KeepAll() { s.SetClocks(2*366*day, 0) }

// SetRecentBytes limits the memory for recognizing recent payments.
func (s *Store) SetRecentBytes(bytes int64) { s.maxEntries.Store(bytes / shards / entryBytes) }

func (s *Store) lock(subject uint64) *shard {
	sh := &s.shards[subject%shards]
	sh.mu.Lock()
	return sh
}

func (s *Store) eachShard(visit func(*shard)) {
	for i := range s.shards {
		sh := s.lock(uint64(i))
		visit(sh)
		sh.mu.Unlock()
	}
}

// recentExpiry returns the time before which recent payments may be dropped.
func (s *Store) recentExpiry(now int64) int64 {
	return min(now, s.heldSince.Load(), s.trustedUntil.Load()) - day
}

// find returns the entry of an event's payment, or a zero entry. stored is nil unless the shard has it.
func (s *Store) find(sh *shard, e *Event) (found entry, stored *entry) {
	id := e.id()
	if stored = sh.recent.find(id); stored != nil {
		return *stored, stored
	}
	if e.Earlier != 0 && sh.recent.mayHaveForgotten(id, e.EarlierSeen, s.recentExpiry(e.Seen)) {
		return e.assumed(), nil
	}
	return entry{}, nil
}

// MayHaveForgotten reports whether the store would no longer know that it has applied an event.
func (s *Store) MayHaveForgotten(e *Event) bool {
	sh := s.lock(e.Subject)
	defer sh.mu.Unlock()
	return sh.recent.find(e.id()) == nil && sh.recent.mayHaveForgotten(e.id(), e.Seen, s.recentExpiry(e.Seen))
}

// Read stores a subject's values in an empty Reading, as they are without the event's payment.
func (s *Store) Read(e *Event, into *rules.Reading) Lost {
	w := &s.shape.Window
	start, latest := w.Start(e.At), e.At+maxLead // a concurrent check may have read the clock a little later
	if e.State.has(IsRow) {
		latest = e.At
	}
	sh := s.lock(e.Subject)
	defer sh.mu.Unlock()
	var own *entry
	if found, _ := s.find(sh, e); found.state().countsIn(s.shape.Only) {
		own = &found
	}
	switch {
	case e.State.has(IsOnlySighting):
		sh.tilesOf(e.Subject).read(e, start, latest, nil, into)
	case s.hasTotals:
		if own != nil && w.Start(own.at) != start {
			own = nil
		}
		readTotals(sh.totals.get(e.Subject), periodOf(w, start), e.Currency, own, into)
	default:
		sh.tilesOf(e.Subject).read(e, start, latest, own, into)
	}
	if s.shape.HasDistinct {
		var ownSighting sighting
		if own != nil && own.state().has(sighted) {
			ownSighting = sighting{hash: e.Party, last: toSeconds(own.at)}
		}
		into.Distinct = countSightings(sh.sightings.get(e.Subject), start, latest, ownSighting)
	}
	return sh.lostOf(e.Subject, e.Seen)
}

// Apply counts an event, and reports whether it has changed anything.
func (s *Store) Apply(e *Event) bool {
	sh := s.lock(e.Subject)
	defer sh.mu.Unlock()
	old, stored := s.find(sh, e)
	if old.tag == 0 && !e.State.has(Qualifies) {
		return false
	}
	next := old.after(e, s.shape.Only)
	didCount, counts := old.state().countsIn(s.shape.Only), next.state().countsIn(s.shape.Only)
	isSame := didCount == counts && old.at == next.at && old.amount == next.amount
	if isSame && old.tag != 0 && stored == nil {
		return false // another node may know better what it was before
	}
	if isSame = isSame || e.State.has(IsOnlySighting); didCount && !isSame {
		s.remove(sh, e, &old)
	}
	if counts && !isSame {
		s.add(sh, e, &next)
	}
	if counts && s.shape.HasDistinct && e.Party != 0 {
		s.addSighting(sh, e, &old, &next)
	}
	if stored != nil {
		*stored = next
	} else {
		sh.recent.add(&next, s.recentExpiry(e.Seen), int(s.maxEntries.Load()))
	}
	sh.isChanged = sh.isChanged || next != old
	return next != old
}

// expiry returns the time before which payments may be dropped.
func (s *Store) expiry(now int64) int64 {
	return s.shape.Window.Start(min(now, s.trustedUntil.Load()) - maxLead)
}

func (s *Store) add(sh *shard, e *Event, p *entry) {
	w := &s.shape.Window
	if !s.hasTotals {
		prune := func(_ uint64, list []word) []word { return tileList{list, sh.currency}.prune(w, s.expiry(e.clock())) }
		sh.addTile(e.Subject, newTile(p.at, p.amount, e.Currency), prune)
		return
	}
	period := periodOf(w, w.Start(p.at))
	if t := findTotal(sh.totals.get(e.Subject), period, e.Currency); t != nil {
		t.add(p.amount)
		return
	}
	oldest := periodOf(w, s.expiry(e.clock()))
	if list := sh.totals.extend(e.Subject, 1, func(_ uint64, list []total) []total { return pruneTotals(oldest, list) }); list != nil {
		list[len(list)-1] = total{p.amount, 1, e.Currency, period}
	}
}

func (s *Store) remove(sh *shard, e *Event, p *entry) {
	if w := &s.shape.Window; s.hasTotals {
		findTotal(sh.totals.get(e.Subject), periodOf(w, w.Start(p.at)), e.Currency).remove(p.amount)
	} else {
		sh.tilesOf(e.Subject).remove(p, e.Currency)
	}
}

// addSighting adds the payment's distinct identifier once, or moves it to the payment's new time.
func (s *Store) addSighting(sh *shard, e *Event, old, next *entry) {
	wasSighted := old.state().has(sighted)
	if wasSighted && old.at == next.at {
		return
	}
	next.setState(next.state() | sighted)
	list := sh.sightings.get(e.Subject)
	if i, isKnown := findSighting(list, e.Party); isKnown {
		if wasSighted {
			list[i].remove(toSeconds(old.at))
		}
		list[i].add(toSeconds(next.at))
		return
	}
	expiry := s.expiry(e.clock())
	if list = sh.sightings.extend(e.Subject, 1, func(_ uint64, list []sighting) []sighting { return pruneSightings(expiry, list) }); list != nil {
		i, _ := findSighting(list[:len(list)-1], e.Party)
		copy(list[i+1:], list[i:])
		list[i] = sighting{hash: e.Party, last: toSeconds(next.at)}
	}
}

func (s *Store) prune(sh *shard, now int64) {
	w, expiry, before := &s.shape.Window, s.expiry(now), sh.bytes()
	used := sh.tiles.used + sh.totals.used
	sh.tiles.rebuild(0, func(_ uint64, list []word) []word { return tileList{list, sh.currency}.prune(w, expiry) })
	sh.totals.rebuild(0, func(_ uint64, list []total) []total { return pruneTotals(periodOf(w, expiry), list) })
	sh.sightings.rebuild(0, func(_ uint64, list []sighting) []sighting { return pruneSightings(expiry, list) })
	sh.lost = slices.DeleteFunc(sh.lost, func(b bounds) bool { return b.until <= min(now, s.trustedUntil.Load()) })
	sh.isChanged = sh.isChanged || sh.bytes() != before || sh.tiles.used+sh.totals.used != used
}

// maxHeld limits how long a sibling that is down keeps recent payments from being deleted.
const maxHeld = 30 * day

// Sweep deletes what has left the window, and frees its memory.
func (s *Store) Sweep(now int64) {
	expiry := max(s.recentExpiry(now), min(now, s.trustedUntil.Load())-maxHeld)
	s.eachShard(func(sh *shard) {
		s.prune(sh, now)
		floor, maxEntries := sh.recent.floor, int(s.maxEntries.Load())
		sh.recent.fit(expiry, maxEntries)
		sh.isChanged = sh.isChanged || sh.recent.floor != floor
	})
}

func (sh *shard) bytes() int64 {
	bytes := sh.tiles.bytes() + sh.totals.bytes() + sh.sightings.bytes()
	for i := range sh.lost {
		bytes += int64(len(sh.lost[i].cells)) * boundBytes
	}
	return bytes
}

// Bytes returns the memory of the store, without that for recent payments.
func (s *Store) Bytes() (bytes int64) {
	s.eachShard(func(sh *shard) { bytes += sh.bytes() })
	return bytes
}

// IsChanged reports whether the store differs from what it has last written.
func (s *Store) IsChanged() (isChanged bool) {
	s.eachShard(func(sh *shard) { isChanged = isChanged || sh.isChanged })
	return isChanged
}

// NotePayment extends the history of an institution, which is 0 for the node's own, to a time. It returns the time
// from which the store has that history.
func (s *Store) NotePayment(institution uint64, at int64) (since int64) {
	if institution == 0 {
		for since = s.since.Load(); at < since && !s.since.CompareAndSwap(since, at); {
			since = s.since.Load()
		}
		return min(since, at)
	}
	s.guestsMu.RLock()
	since, isKnown := s.guests[institution]
	s.guestsMu.RUnlock()
	if isKnown && since <= at {
		return since
	}
	if at != math.MaxInt64 {
		s.guestsMu.Lock()
		s.guests[institution] = at
		s.guestsMu.Unlock()
	}
	return at
}

// Since is like NotePayment, but changes nothing. It returns math.MaxInt64 without a history.
func (s *Store) Since(institution uint64) int64 { return s.NotePayment(institution, math.MaxInt64) }
