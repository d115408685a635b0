package counters

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// periods says from which times a store has the own institution's payments. A loaded row is recognized by its stored
// decision. Where those are gone, the store skips the rows of a period that it has already.
type periods struct {
	liveSince atomic.Int64 // the first live payment

	mu    sync.Mutex
	loads []load
}

// load has the rows that were loaded in one hour.
type load struct {
	From, To, At int64 // of their payments, and of the first record
	IsUnstored   bool  // their decisions were not stored
}

const (
	hour     = day / 24
	maxLoads = 256
	// exportLead is how much earlier than its check an export may date a payment.
	exportLead = hour / 60
)

// NotePeriod notes the time of a payment.
func (s *Store) NotePeriod(e *Event, isUnstored bool) {
	p := &s.periods
	if !e.State.Has(IsRow) {
		if e.At < p.liveSince.Load() {
			p.liveSince.Store(e.At) // concurrent checks differ by moments
		}
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.loads, func(l load) bool { return l.At/hour == e.Now/hour && l.IsUnstored == isUnstored })
	if i < 0 {
		if len(p.loads) == maxLoads { // the two oldest become one
			p.loads[1].From, p.loads[1].To = min(p.loads[0].From, p.loads[1].From), max(p.loads[0].To, p.loads[1].To)
			p.loads = slices.Delete(p.loads, 0, 1)
		}
		i, p.loads = len(p.loads), append(p.loads, load{e.At, e.At, e.Now, isUnstored})
	}
	p.loads[i].From, p.loads[i].To = min(p.loads[i].From, e.At), max(p.loads[i].To, e.At)
}

// Covers reports whether the store has the period of a row, and the decisions of that period are gone. The node has those
// that were made from keptFrom on. The table of payments recognizes the last day's.
func (s *Store) Covers(e *Event, keptFrom int64) bool {
	p, known := &s.periods, e.Now-day
	if keptFrom = min(keptFrom, known); p.liveSince.Load()-exportLead <= e.At && e.At < keptFrom {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.loads, func(l load) bool {
		return l.From <= e.At && e.At <= l.To && (l.At < keptFrom || l.IsUnstored && l.At < known)
	})
}

// Unrecorded returns the period after a time whose payments the store has, but the decisions from keptFrom on do not. from
// is not before until if there is none.
func (s *Store) Unrecorded(start, keptFrom int64) (from, until int64) {
	p := &s.periods
	if from, until = max(start, p.liveSince.Load()), keptFrom; from >= until {
		from, until = math.MaxInt64, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.loads {
		if l.To >= start && (l.At < keptFrom || l.IsUnstored) {
			from, until = min(from, max(start, l.From)), max(until, l.To+1)
		}
	}
	return from, until
}
