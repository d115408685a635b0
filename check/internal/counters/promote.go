package counters

import "slices"

const (
	// A subject is busy if it has busyPayments within a day, or listFactor times as many in all. One in
	// busyTestEvery of its payments tests that. No rule's window matters, or one rule would change another's counts.
	busyPayments  = 32
	listFactor    = 4
	busyTestEvery = 16
	// minBusy subjects get buckets even in the smallest store.
	minBusy               = 2
	maxThresholdDoublings = 7
)

// busyThreshold returns the number of payments that make a subject busy. Buckets cannot be turned back into a list, so
// a subject keeps its page as long as it pays at all. The threshold therefore doubles with each sixteenth of the
// memory that buckets take, which leaves room for a very large newcomer.
func (s *Store) busyThreshold(t *subjectTable) int {
	return busyPayments << min(maxThresholdDoublings, 16*max(0, t.busyCount+1-minBusy)*pageBytes/s.limits.bytes)
}

// findAndPromote returns the first block of a new payment's subject, or nil. If the subject has become busy, it gets
// its buckets. The key decides which payments test that, so that all nodes do it at the same one. While portions are
// loaded, buckets would hide the saved payments.
func (s *Store) findAndPromote(sh *shard, p *Payment) *block {
	t := &sh.counts
	first := t.find(p.Subject)
	if first == nil || first.class == busyClass || mixBits(p.Key)%busyTestEvery != 0 || s.loads.Load() != 0 {
		return first
	}
	today, all := 0, 0
	for _, e := range t.payments(p.Subject) {
		if lead := e.at() - p.Now; maxLead < lead && lead <= hour {
			return first // p comes from a sibling's backlog, and promote would drop e as dated by a wrong clock
		}
		today += int(byteOf(e.at() >= p.Now-day))
		all += int(byteOf(e.at() >= p.Now-longestWindow(AllWindows)))
	}
	if count := max(today, all/listFactor); count < busyPayments || count < s.busyThreshold(t) || s.promote(sh, p.Subject, p) == nil {
		return first
	}
	s.fitMemory(sh, p)
	return t.find(p.Subject)
}

// promote moves a subject's payments into buckets. It returns nil if buckets take three quarters of the memory already.
func (s *Store) promote(sh *shard, subject uint64, p *Payment) *busySubject {
	t := &sh.counts
	if t.busyCount == s.limits.busy {
		return nil
	}
	if t.busyCount == len(t.busy) {
		t.busy = append(t.busy, 0)
	}
	index, r := slices.Index(t.busy, 0), newRef(busyClass, t.pool.take(), 0)
	b := t.pool.at(r)
	*b = block{subject: subject, class: busyClass, length: uint16(index)}
	for list := t.find(subject); list != nil; list = t.find(subject) {
		for _, entry := range list.entries() {
			if e := entry.unpack(subject); p.Now-maxAge <= e.at && e.at <= p.Now+maxLead { // another node may have deleted an older one
				b.buckets().add(&e, p)
			}
		}
		t.remove(list)
	}
	t.link(r, b)
	t.busy[index] = r
	t.busyCount++
	t.blocks++
	return s.touchBuckets(sh, b)
}

// mergeBusy merges buckets that may include the payments which the shard has of the subject. For isRebuilt, see
// [Rebuild.Merge].
func (s *Store) mergeBusy(sh *shard, subject uint64, other *busySubject, p *Payment, isRebuilt bool) {
	b := s.touchBusy(sh, subject)
	if b == nil {
		clock := other.alignDay(*p)
		b = s.promote(sh, subject, &clock)
	}
	if b == nil {
		raise(&s.lostEarlier, min(p.Now, other.last))
		s.keepBusyBound(sh, subject, &other.totals, p)
		return
	}
	keepsPaid := isRebuilt && b.hasDayOf(&other.totals)
	b.merge(&other.totals)
	if !keepsPaid {
		b.mergePaid(&other.totals)
	}
	b.parties.merge(&other.parties)
	s.fitMemory(sh, p)
}
