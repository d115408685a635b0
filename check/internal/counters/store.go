package counters

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/checkpoint"
	"github.com/risknet/risknet/check/internal/lists"
	"github.com/risknet/risknet/rules"
)

const shards = checkpoint.Shards

// Store holds the contents of one counter. It is safe for concurrent use.
type Store struct {
	shards [shards]shard // first, so that each starts a cache line

	shape       rules.CounterShape
	hasTotals   bool
	isConverted bool // see converted.go
	old         oldLoss

	// The store had these records when it was loaded or filled, and all that were written before from.
	positions countlog.Positions
	from      int64

	trustedUntil atomic.Int64 // nothing expires by a later clock
	maxEntries   atomic.Int64 // for the recent payments of each shard
	since        atomic.Int64 // the time of the own institution's oldest payment
	lostUntil    atomic.Int64

	rate rate

	guestsMu sync.RWMutex
	guests   map[uint64]int64 // like since

	periods periods
}

type shard struct {
	mu        sync.Mutex
	currency  uint16             // the usual one, which the first tile sets
	positions countlog.Positions // like those of the store, but may be later
	added     int64              // the live payments that have taken memory; those of a busy subject take none
	recent    recent
	lost      []bounds
	links     lists.Table[link]
	tiles     lists.Table[word]
	sightings lists.Table[sighting]
	totals    lists.Table[total]
	habits    lists.Table[Habit]
	_         [32]byte // up to a whole cache line
}

// NewStore returns an empty store.
func NewStore(shape rules.CounterShape) *Store {
	s := &Store{guests: map[uint64]int64{}}
	s.setShape(shape)
	entries, heads := new(recentMemory), new(lists.Memory)
	for i := range s.shards {
		sh := &s.shards[i]
		sh.recent.memory, sh.tiles.Memory, sh.sightings.Memory, sh.totals.Memory, sh.habits.Memory = entries, heads, heads, heads, heads
	}
	s.since.Store(math.MaxInt64)
	s.periods.liveSince.Store(math.MaxInt64)
	s.TrustUntil(math.MaxInt64)
	return s
}

func (s *Store) setShape(shape rules.CounterShape) {
	s.shape, s.hasTotals = shape, shape.Only == rules.Paid && shape.Window.Calendar != "" || shape.Only == rules.Suspicious
}

// TrustUntil protects the store from a clock that has jumped beyond a time.
func (s *Store) TrustUntil(at int64) { s.trustedUntil.Store(at) }

// stoppedClock is in 1972, so no payment expires by it.
const stoppedClock = 2 * 366 * day

// KeepAll stops the store's clock.
func (s *Store) KeepAll() { s.TrustUntil(stoppedClock) }

// clock returns the time by which payments may expire when an event is added.
func (s *Store) clock(e *Event) int64 {
	switch {
	case !e.State.Has(IsRow):
		return e.Now
	case s.shape.Only == rules.Fraudulent || s.shape.Only == rules.ChargedBack: // the next rows may precede the report
		return stoppedClock
	}
	return e.At
}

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
func (s *Store) recentExpiry(now int64) int64 { return min(now, s.trustedUntil.Load()) - day }

// expiry returns the time before which payments may be dropped.
func (s *Store) expiry(now int64) int64 {
	return s.shape.Window.Start(min(now, s.trustedUntil.Load()) - maxLead)
}

// find returns the entry of an event's payment, or a zero entry. stored is its place, if the shard has one.
func (s *Store) find(sh *shard, e *Event) (found entry, stored *entry) {
	id := e.id()
	switch stored = sh.recent.find(id); {
	case stored != nil && stored.isAbout(e):
		return *stored, stored
	case e.Earlier.State != 0 && (stored != nil || sh.recent.mayHaveForgotten(e.Earlier.Since, s.recentExpiry(e.Now))):
		return e.assumed(s.shape.Only), stored
	case s.isConverted && e.Now <= sh.recent.floor && s.shape.Only.IsSetback() && sh.tilesOf(e.Subject).has(e):
		return entry{}.after(e, s.shape.Only), stored // the old files have this record
	}
	return entry{}, stored
}

// Values is what a store has about a subject.
type Values struct {
	rules.Reading
	Habit  Habit
	Lost   Lost
	Former uint64 // the subject's key under the previous token key, or 0

	IsIncomplete bool // payments of the subject may have been evicted
}

// Read stores a subject's values in empty Values, as they are without the event's payment. Only signs include it.
func (s *Store) Read(e *Event, into *Values) {
	w := &s.shape.Window
	start, latest := w.Start(e.At), e.At+maxLead // a concurrent check may have read the clock a little later
	if e.State.Has(IsRow) {
		latest = e.At
	}
	sh := s.lock(e.Subject)
	defer sh.mu.Unlock()
	if links := sh.links.Get(e.Subject); len(links) > 0 {
		into.Former = links[0].former
	}
	if s.shape.Only == rules.Suspicious {
		into.Count = readSigns(sh.totals.Get(e.Subject), periodOf(w, e.At))
		return
	}
	var own *entry
	if found, _ := s.find(sh, e); found.state().countsIn(s.shape.Only) {
		own = &found
	}
	switch {
	case e.ReadsOnlyDistinct:
	case e.State.Has(IsOnlySighting):
		sh.tilesOf(e.Subject).read(e, start, latest, nil, &into.Reading)
	case s.shape.Only == rules.Usual:
		if h := findHabit(sh.habits.Get(e.Subject), e.Currency); h != nil && !h.isIdle(start) {
			if into.Habit = *h; own != nil {
				into.Habit.remove(own.amount)
			}
		}
	case s.hasTotals:
		if own != nil && w.Start(own.at) != start {
			own = nil
		}
		readTotals(sh.totals.Get(e.Subject), periodOf(w, start), e.Currency, own, &into.Reading)
	default:
		sh.tilesOf(e.Subject).read(e, start, latest, own, &into.Reading)
	}
	if s.shape.HasDistinct {
		into.Distinct = s.readDistinct(sh, e, own, start, latest)
	}
	into.Lost = sh.lostOf(e.Subject, e.Now)
	if into.IsIncomplete = into.Lost.Count > 0; s.old.Until >= max(1, start) {
		into.IsIncomplete = true
		s.old.addTo(&into.Lost, e, start)
	}
}

// Apply counts an event, unless the store had its record when it was loaded or filled.
func (s *Store) Apply(e *Event) {
	sh := s.lock(e.Subject)
	defer sh.mu.Unlock()
	if e.Run != 0 && (e.Offset < sh.positions[e.Run] || e.Now < s.from) {
		return
	}
	old, stored := s.find(sh, e)
	next := old.after(e, s.shape.Only)
	didCount, counts := old.state().countsIn(s.shape.Only), next.state().countsIn(s.shape.Only)
	isSame := didCount == counts && old.at == next.at && old.amount == next.amount
	if isSame && old.tag != 0 && stored == nil {
		return // another node may know better what it was before
	}
	if isSame = isSame || e.State.Has(IsOnlySighting); didCount && !isSame {
		s.remove(sh, e, &old)
	}
	if didCount && !counts && old.state().Has(sighted) && s.shape.HasDistinct {
		s.removeSighting(sh, e, &old)
		next.setState(next.state() &^ sighted)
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
		sh.recent.add(&next, s.recentExpiry(e.Now), int(s.maxEntries.Load()))
	}
}

func (s *Store) add(sh *shard, e *Event, p *entry) {
	switch {
	case s.shape.Only == rules.Usual:
		sh.addHabit(e.Subject, newHabit(p, e.Currency), s.expiry(s.clock(e)))
	case s.hasTotals:
		s.addTotal(sh, e.Subject, total{p.amount, 1, e.Currency, periodOf(&s.shape.Window, p.at)}, s.clock(e))
	default:
		if length := s.addTile(sh, e.Subject, newTile(p.at, p.amount, e.Currency), s.clock(e)); length <= busyDay && !e.State.Has(IsRow) {
			sh.added++
		}
	}
}

// addTile prunes the subject's list if that is full, and returns its length.
func (s *Store) addTile(sh *shard, subject uint64, t tile, now int64) int {
	if sh.tiles.Keys() == 0 {
		sh.currency = t.currency
	}
	width := t.width(sh.currency)
	list := sh.tiles.Extend(subject, width, func(_ uint64, list []word) []word {
		return tileList{list, sh.currency}.prune(&s.shape.Window, s.expiry(now))
	})
	if list != nil {
		t.pack(list[len(list)-width:])
	}
	return len(list)
}

func (s *Store) addTotal(sh *shard, subject uint64, more total, now int64) {
	if t := findTotal(sh.totals.Get(subject), more.period, more.currency); t != nil {
		t.add(&more)
		return
	}
	oldest := periodOf(&s.shape.Window, s.expiry(now))
	if list := sh.totals.Extend(subject, 1, func(_ uint64, list []total) []total { return pruneTotals(oldest, list) }); list != nil {
		list[len(list)-1] = more
		sh.added++
	}
}

func (s *Store) remove(sh *shard, e *Event, p *entry) {
	switch {
	case s.shape.Only == rules.Usual:
		findHabit(sh.habits.Get(e.Subject), e.Currency).remove(p.amount)
	case s.hasTotals:
		list, period := sh.totals.Get(e.Subject), periodOf(&s.shape.Window, p.at)
		t := findTotal(list, period, 0) // a pre without an amount may have lacked the currency too
		if p.amount != 0 || t == nil || t.count == 0 {
			t = findTotal(list, period, e.Currency)
		}
		t.remove(p.amount)
	default:
		sh.tilesOf(e.Subject).remove(p, e.Currency)
	}
}

func (s *Store) prune(sh *shard, now int64) {
	w, expiry := &s.shape.Window, s.expiry(now)
	sh.tiles.Prune(func(_ uint64, list []word) []word { return tileList{list, sh.currency}.prune(w, expiry) })
	sh.totals.Prune(func(_ uint64, list []total) []total { return pruneTotals(periodOf(w, expiry), list) })
	sh.sightings.Prune(func(_ uint64, list []sighting) []sighting { return pruneSightings(expiry, list) })
	sh.habits.Prune(func(_ uint64, list []Habit) []Habit { return pruneHabits(expiry, list) })
	sh.links.Prune(func(_ uint64, list []link) []link { return pruneLinks(expiry, list) })
	sh.lost = slices.DeleteFunc(sh.lost, func(b bounds) bool { return b.until <= min(now, s.trustedUntil.Load()) })
}

// Sweep deletes what has left the window, and frees its memory.
func (s *Store) Sweep(now int64) {
	s.eachShard(func(sh *shard) {
		s.prune(sh, now)
		if sh.recent.count > 0 {
			sh.recent.fit(s.recentExpiry(now), int(s.maxEntries.Load()))
		}
	})
}

func (sh *shard) bytes() int64 {
	bytes := sh.tiles.Bytes() + sh.totals.Bytes() + sh.sightings.Bytes() + sh.habits.Bytes() + sh.links.Bytes()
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

// Subjects returns about the number of subjects.
func (s *Store) Subjects() (count int) {
	s.eachShard(func(sh *shard) { count += sh.tiles.Keys() + sh.totals.Keys() + sh.habits.Keys() })
	return count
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

// KeepHistory extends the histories to those of the contents that a store replaces, which may be nil.
func (s *Store) KeepHistory(replaced *Store) {
	if replaced == nil {
		return
	}
	replaced.guestsMu.RLock()
	defer replaced.guestsMu.RUnlock()
	s.NotePayment(0, replaced.since.Load())
	for guest, since := range replaced.guests {
		s.NotePayment(guest, since)
	}
}

// Since is like NotePayment, but changes nothing. It returns math.MaxInt64 without a history.
func (s *Store) Since(institution uint64) int64 { return s.NotePayment(institution, math.MaxInt64) }
