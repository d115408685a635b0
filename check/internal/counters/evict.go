package counters

import "slices"

// A full shard drops its oldest payments, whoever made them. So the memory covers the same time for all subjects.
// What rules still need of them is kept as an upper bound; see lost.go.
//
// Blocks are not in the order of time. Eviction therefore runs in sweeps: it chooses a cutoff from a sample, and then
// visits a few pages whenever memory is needed. No payment after the cutoff is ever dropped.

// eviction is the state of a shard's sweep.
type eviction struct {
	cutoff int64
	step   int
	draws  uint64 // seeds the next sample
}

const (
	sweepSteps    = 512
	cutoffSamples = 256
	// A sweep frees an eighth of the payments. To spare those that rules read, it can free less, which costs more time.
	usualSweepDivisor = 8
	smallSweepDivisor = 32
	// maxClockError is how far a payment may be ahead before it is the first to go. It is generous, because a
	// sibling's backlog arrives with its own, earlier times.
	maxClockError = day
)

func (t *subjectTable) chargedBytes() int { return t.usedBytes + max(0, t.busyCount-minBusy)*pageBytes }

// fitMemory evicts payments until the shard is within its limit. It may move any block.
func (s *Store) fitMemory(sh *shard, p *Payment) {
	t := &sh.counts
	for t.chargedBytes() > s.limits.bytes {
		if t.eviction.step == 0 {
			t.eviction.cutoff = t.chooseCutoff(p, s.loads.Load() != 0)
		}
		s.sweep(sh, p)
		if sh.lost != nil && s.loads.Load() == 0 {
			s.finishSweep(sh, p)
		}
	}
	if t.sparse != 0 {
		t.compact()
	}
}

// finishSweep evicts all payments up to the cutoff, which the sketches then cover. After half a sweep, a restore could
// not tell which saved payments they have. Blocks can move past a sweep, so it repeats until one finds nothing.
func (s *Store) finishSweep(sh *shard, p *Payment) {
	for isDone := false; !isDone; {
		isDone = true
		for range sweepSteps {
			if s.sweep(sh, p) {
				isDone = false
			}
		}
	}
	sh.counts.eviction.step = 0
	for i := range sh.lost {
		sh.lost[i].dropExpired(s.boundsAt(p.Now).earliest)
		if len(sh.lost[i].sketches) > 0 {
			s.touchLost(sh, i).coveredUntil = min(sh.counts.eviction.cutoff, p.Now-1)
		}
	}
}

func (sh *shard) noteLoss(at, now int64) {
	if at > sh.lostUntil || at != 0 && sh.lostUntil > now+maxClockError {
		sh.lostUntil = at
	}
}

// chooseCutoff takes the small share while portions are loaded, because the rules may not be known yet.
func (t *subjectTable) chooseCutoff(p *Payment, isLoading bool) int64 {
	var buffer [cutoffSamples]int64
	times := t.sampleTimes(buffer[:0], p.Now)
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	usual, small, needed := times[len(times)/usualSweepDivisor], times[len(times)/smallSweepDivisor], p.Now-p.neededHistory()
	switch {
	case isLoading:
		return small
	case small <= needed:
		return min(usual, needed)
	}
	return usual
}

// sampleTimes fills times from random places in the pages.
func (t *subjectTable) sampleTimes(times []int64, now int64) []int64 {
	pages := 0
	for _, ofClass := range &t.pages {
		pages += len(ofClass)
	}
	for tries := 0; len(times) < cap(times) && tries < 8*cap(times); tries++ {
		t.eviction.draws++
		random := MixHashes(mixBits(t.eviction.draws), 1)
		c, page := smallestClass, int(random>>32%uint64(pages))
		for ; page >= len(t.pages[c]); c++ {
			page -= len(t.pages[c])
		}
		b := t.pool.at(newRef(c, t.pages[c][page], int(uint16(random))%c.perPage()))
		if b.subject == 0 {
			continue
		}
		at := b.entries()[uint16(random>>16)%b.length].at()
		if at > now+maxClockError {
			at = 0
		}
		times = append(times, at)
	}
	return times
}

// sweep takes one step, and reports whether it has evicted anything. It visits the same share of each class,
// so that the freed blocks have the sizes that new payments need.
func (s *Store) sweep(sh *shard, p *Payment) bool {
	t, now, newestDropped := &sh.counts, p.Now, int64(0)
	cutoff, step := t.eviction.cutoff, t.eviction.step
	t.eviction.step = (step + 1) % sweepSteps
	for c := smallestClass; c <= largestClass; c++ {
		for _, page := range shareOfStep(t.pages[c], step) {
			for _, b := range t.blocksIn(c, page) {
				if b.entries()[0].at() <= cutoff {
					t.prefetchHead(b.subject)
				}
			}
			for _, b := range t.blocksIn(c, page) {
				if cutoff > now-p.neededHistory() {
					s.keepBounds(sh, b, p)
				}
				newestDropped = max(newestDropped, t.trim(b, cutoff+1, now+maxClockError))
			}
		}
	}
	for _, r := range shareOfStep(t.busy, step) {
		if r == 0 {
			continue
		}
		if b := t.pool.at(r); b.buckets().last <= cutoff {
			newestDropped = max(newestDropped, b.buckets().last)
			s.keepBusyBound(sh, b.subject, &b.buckets().totals, p)
			t.remove(b)
		}
	}
	sh.noteLoss(newestDropped, now)
	return newestDropped != 0
}

// keepBounds calls keepBound for the payments of a block that the sweep evicts.
func (s *Store) keepBounds(sh *shard, b *block, p *Payment) {
	for _, entry := range b.entries() {
		if e := entry.unpack(b.subject); e.at <= sh.counts.eviction.cutoff {
			s.keepBound(sh, &e, p)
		}
	}
}

func shareOfStep[T any](all []T, step int) []T {
	return all[len(all)*step/sweepSteps : len(all)*(step+1)/sweepSteps]
}
