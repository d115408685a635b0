package counters

import (
	"math/bits"
)

// Restorer loads portions while checks go on. It is not safe for concurrent use.
//
// Saved portions must be added newest first, because only the first record of each entry is used.
// They are added to what was counted since the start.
//
// The portions of another node's copy are merged instead, because both nodes have mostly counted the
// same payments. Lists are united. For a habit or a bucket, the one with more payments wins. So taking a
// copy twice changes nothing.
type Restorer struct {
	Loaded
	store     *Store
	isCopy    bool
	isRebuilt bool
	// clock supplies the time, the windows and the start of a day.
	clock  Payment
	bounds timeBounds

	isDone         bool
	legacySubjects map[uint64]bool // subjects whose counts were restored from an earlier release
	copiedLists    copiedLists
	buckets        busySubject
}

// Loaded tells what a Restorer has loaded.
type Loaded struct {
	Subjects int   // habits and busy subjects
	Payments int   // payments that are recognised if they are checked again
	Newest   int64 // time of the newest payment; 0 if none
	Ahead    int   // records that were ignored, because they are ahead of the clock
	Resized  bool  // a table of payments was ignored, because too many different sizes are in use
}

// Restore returns a Restorer for the portions that an earlier process has saved.
func (s *Store) Restore(now int64) *Restorer {
	s.loads.Add(1)
	return &Restorer{
		store: s, clock: Payment{Now: now, Windows: AllWindows}, bounds: s.boundsAt(now),
		legacySubjects: map[uint64]bool{}, copiedLists: copiedLists{},
	}
}

// TakeCopy returns a Restorer for the portions of another node's [Store.AppendCopy].
func (s *Store) TakeCopy(now int64) *Restorer {
	r := s.Restore(now)
	r.isCopy = true
	return r
}

// SetTime tells a Restorer the node's time, and when a day begins.
func (r *Restorer) SetTime(now int64, utcOffsetMinutes int16) {
	r.clock.Now, r.clock.UTCOffsetMinutes = now, utcOffsetMinutes
	r.bounds = r.store.boundsAt(now)
}

// Done ends the loading. Further calls do nothing.
func (r *Restorer) Done() {
	if r.isDone {
		return
	}
	r.isDone, r.legacySubjects, r.copiedLists = true, nil, nil
	r.store.loads.Add(-1)
}

// Add loads a portion that was written at savedAt. If the portion is damaged, Add loads the records
// before the damage and returns an error.
func (r *Restorer) Add(portion []byte, savedAt int64) error {
	in := &reader{data: portion, failed: r.isDone}
	portionType := in.byte()
	if IsPaymentsPortion(portion) {
		r.addPayments(in, savedAt, portionType == legacyPaymentsPortion)
	}
	for in.hasMore() {
		r.addRecord(in, portionType, savedAt)
	}
	r.copiedLists.mergeInto(r.store, &r.clock, r.isRebuilt)
	if in.failed {
		return errBadPortion
	}
	return nil
}

func (r *Restorer) addRecord(in *reader, portionType byte, savedAt int64) {
	switch portionType {
	case recentPortion:
		if e := in.recent(savedAt); !in.failed {
			r.addRecent(&e)
		}
	case busyPortion:
		if subject := in.busy(&r.buckets); !in.failed {
			r.addBusy(subject, &r.buckets)
		}
	case habitsPortion:
		if h := in.habit(); !in.failed {
			r.addHabit(h)
		}
	case lostPortion:
		r.addLost(in)
	case legacySubjectsPortion:
		r.addLegacySubject(in, savedAt)
	case legacyHabitsPortion:
		r.addLegacyHabit(in)
	default:
		in.failed = true
	}
}

// isAhead reports whether a record is dated in the future, and counts it.
func (r *Restorer) isAhead(at int64) bool {
	if r.bounds.isFuture(at) {
		r.Ahead++
		return true
	}
	r.Newest = max(r.Newest, at)
	return false
}

func (r *Restorer) addRecent(e *recentPayment) {
	if r.bounds.isExpired(e.at) || r.isAhead(e.at) {
		return
	}
	s := r.store
	if e.subject == lossMarker {
		raise(&s.lostEarlier, e.at)
		return
	}
	sh := s.lock(e.subject)
	defer sh.mu.Unlock()
	if own := sh.counts.find(e.subject).buckets(); own != nil { // unless this is a copy, the buckets are newer and include the payment
		if r.isCopy {
			clock := own.alignDay(r.clock)
			r.copiedLists.add(e, &clock)
		}
		return
	}
	// Two nodes have different times for a payment whose retry overtook the stream.
	b, known := sh.counts.findEntry(e.subject, e.id, e.at)
	if known == nil {
		if b, moved := sh.counts.findMoved(e); moved != nil {
			if moved.at() < e.at {
				*moved = e.pack()
				s.touchEntry(sh, b, moved)
			}
			return
		}
	} else if known.party == 0 && e.party != 0 && r.isCopy {
		known.party = e.party
		s.touchEntry(sh, b, known)
	}
	switch {
	case known == nil && s.isCovered(sh, e.subject, e.at):
		sh.noteLoss(e.at, r.clock.Now)
	case known == nil && sh.isInherited(e.subject, e.at):
	case known == nil && e.at > sh.lostUntil:
		s.list(sh, e, &r.clock)
	case known == nil:
		s.keepBound(sh, e, &r.clock)
	case e.isApproved && !known.isApproved():
		known.setState(true, true)
		known.amount = e.amount
		s.touchEntry(sh, b, known)
	case known.isApproved() && !e.isApproved: // e is out of date
	case r.isCopy && (known.isPaid() && !e.isPaid || known.amount < e.amount):
		known.setState(known.isPaid() && (e.isPaid || r.isRebuilt), false)
		known.amount = max(known.amount, e.amount) // a later check has raised it
		s.touchEntry(sh, b, known)
	}
}

func (r *Restorer) addBusy(subject uint64, saved *busySubject) {
	if r.bounds.isExpired(saved.last) || r.isAhead(saved.last) {
		return
	}
	s := r.store
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	if s.isCovered(sh, subject, saved.last) || sh.isInherited(subject, saved.last) {
		return
	}
	if r.isCopy {
		s.mergeBusy(sh, subject, saved, &r.clock, r.isRebuilt)
		return
	}
	if sh.counts.find(subject).buckets() != nil { // a newer record was restored
		return
	}
	// The listed payments are newer than the record, so they are added to it.
	newer := sh.counts.copyPayments(subject)
	b := s.promote(sh, subject, &r.clock)
	if b == nil {
		raise(&s.lostEarlier, min(r.clock.Now, saved.last))
		s.keepBusyBound(sh, subject, &saved.totals, &r.clock)
		return
	}
	b.totals, b.parties = saved.totals, saved.parties
	clock := r.clock
	if saved.paidDay != 0 { // the rule set may not be loaded yet
		clock.UTCOffsetMinutes = saved.utcOffsetMinutes()
	}
	for i := range newer {
		b.add(&newer[i], &clock)
	}
	s.fitMemory(sh, &r.clock)
	r.Subjects++
}

func (r *Restorer) addHabit(saved habit) {
	if r.bounds.isIdle(saved.lastUntil()) || r.isAhead(saved.last()) {
		return
	}
	s := r.store
	sh := s.lock(saved.subject)
	defer sh.mu.Unlock()
	position := sh.habits.positionOf(saved.subject, saved.currency)
	if position < 0 {
		saved.flags |= habitRestored
		s.putHabit(sh, saved)
		r.Subjects++
		return
	}
	known := sh.habits.at(position)
	if known.flags&habitRestored != 0 && !r.isCopy {
		return
	}
	before := *known
	last := max(known.last(), saved.last())
	known.moveTo(last)
	saved.moveTo(last)
	known.merge(&saved, r.isCopy)
	known.flags |= habitRestored
	if before.count != known.count || before.sum != known.sum || before.minute != known.minute {
		s.touchHabitAt(sh, position)
	}
}

// merge adds the payments of other. If isCopy is set, both have mostly the same payments.
func (h *habit) merge(other *habit, isCopy bool) {
	isSigns := h.currency == signsCurrency
	switch {
	case isSigns && (!isCopy || h.removals == other.removals):
		h.count |= other.count
		h.removals = max(h.removals, other.removals)
	case !isCopy:
		h.count += other.count
		h.sum += other.sum
		h.squares += other.squares
		h.removals = max(h.removals, other.removals)
	case isSigns && other.removals > h.removals, !isSigns && other.isAheadOf(h):
		h.count, h.sum, h.squares, h.removals = other.count, other.sum, other.squares, other.removals
	}
}

func (r *Restorer) addPayments(in *reader, savedAt int64, isLegacy bool) {
	sets := in.uvarint()
	if sets == setsOfAttempts && !isLegacy {
		r.addAttempts(in, savedAt)
	}
	var t *paymentTable
	for set := uint64(0); in.hasMore(); {
		areApproved := in.isFlagged()
		set += in.uvarint()
		in.require(set < sets)
		for range bits.OnesCount8(in.byte()) {
			entry := in.uint64()
			if in.failed {
				return
			}
			if isLegacy {
				entry &^= marksMask &^ uint64(markUsual)
			}
			// An entry stores only the lower bits of its time. The upper bits come from savedAt.
			age := r.clock.Now/tickMillis - (savedAt/tickMillis - entryAge(entry, savedAt))
			if entry == 0 || age < -maxFutureMillis/tickMillis || age > maxEntryAge {
				continue
			}
			if t == nil {
				t = r.store.tableFor(sets, r.clock.Now)
			}
			r.addEntry(t, set, sets, loadedEntry(entry, areApproved))
		}
	}
}

// addEntry restores an entry of a table with the given sets. t may be nil.
func (r *Restorer) addEntry(t *paymentTable, set, sets, entry uint64) {
	if t == nil {
		r.Resized = true
		r.store.payments.noteEviction(entryAge(entry, r.clock.Now), r.clock.Now/tickMillis)
		return
	}
	first, last := t.overlappingSets(set, sets)
	tick := r.clock.Now / tickMillis
	taken := marks(0).with(markDeclined, r.isCopy && !r.isRebuilt) // the copy's lists and buckets have released the amount
	if t.restore(first, entry, tick, r.isCopy, taken) {
		r.Payments++
	}
	if last != first {
		t.restore(last, entry, tick, r.isCopy, taken)
	}
}

func (r *Restorer) addAttempts(in *reader, savedAt int64) {
	for in.hasMore() {
		a := in.attempt(savedAt)
		if in.failed || !a.isOfLastDay(r.clock.Now) || r.bounds.isFuture(a.at()) {
			continue
		}
		set := r.store.attempts.lock(a.order)
		set.restore(&a, r.clock.Now, r.isCopy)
		set.unlock()
	}
}
