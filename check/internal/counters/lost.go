package counters

import (
	"math"
	"math/bits"
	"slices"

	"github.com/risknet/risknet/rules"
)

// An evicted payment that a rule still needs leaves an upper bound of its subject's sums. The bounds are count-min
// sketches (Cormode and Muthukrishnan, An Improved Data Stream Summary, 2005) with conservative updates: a subject
// has three cells, and none of them is below its true total.
//
// A sketch cannot forget single payments, so each covers one period and expires as a whole. The subjects are spread
// over many parts, each with its own small sketches. These take memory only while payments are missing.

const (
	sketchCells     = 256
	cellsPerSubject = 3
	// bytesPerLostPart of a shard's memory have one part. So a sketch in each part takes a twelfth as much, and there
	// are usually at most three for sums and two for today.
	bytesPerLostPart = 12 * 2 * sketchCells
)

// lostPart holds the bounds for a range of hashes.
type lostPart struct {
	sketches []*lostSketch
	// coveredUntil is the time up to which no payment is listed. Saved files may still have these payments, and a
	// restore must not add them to the sketches again.
	coveredUntil int64
	hasUnsaved   bool
}

// measure is what a sketch adds up.
type measure uint8

const (
	lostAmount measure = iota
	lostPaidAmount
	lostPaidCount
)

type lostSketch struct {
	measure measure
	expires int64 // identifies the period
	last    int64 // time of the newest payment
	cells   [sketchCells]bound
}

// bound is a number that was rounded up to boundBits significant bits, below its exponent. Bounds compare like numbers.
type bound uint16

const (
	boundBits = 10
	maxBound  = 1 << 56 // leaves room to add up the bounds of all periods
)

func roundUp(n int64) bound {
	n = min(n, maxBound)
	shift := max(0, bits.Len64(uint64(n))-boundBits)
	digits := (n-1)>>shift + 1
	if digits == 1<<boundBits {
		digits, shift = digits/2, shift+1
	}
	return bound(shift<<boundBits) | bound(digits)
}

func (b bound) value() int64 { return int64(b%(1<<boundBits)) << (b >> boundBits) }

func cellsOf(subject uint64, currency Currency) (cells [cellsPerSubject]uint8) {
	hash := mixBits(MixHashes(subject, uint64(currency)))
	for i := range cells {
		cells[i] = uint8(hash >> (8 * i))
	}
	return cells
}

func (k *lostSketch) read(cells [cellsPerSubject]uint8) int64 {
	lowest := bound(math.MaxUint16)
	for _, cell := range cells {
		lowest = min(lowest, k.cells[cell])
	}
	return lowest.value()
}

func (k *lostSketch) add(cells [cellsPerSubject]uint8, n, at int64) {
	total := roundUp(addCapped(k.read(cells), n))
	for _, cell := range cells {
		k.cells[cell] = max(k.cells[cell], total)
	}
	k.last = max(k.last, at)
}

// sketch returns the sketch of a period, which it adds if necessary.
func (part *lostPart) sketch(m measure, expires int64) *lostSketch {
	for _, k := range part.sketches {
		if k.measure == m && k.expires == expires {
			return k
		}
	}
	part.sketches = append(part.sketches, &lostSketch{measure: m, expires: expires})
	return part.sketches[len(part.sketches)-1]
}

func (part *lostPart) dropExpired(now int64) {
	part.sketches = slices.DeleteFunc(part.sketches, func(k *lostSketch) bool { return k.expires <= now })
}

// total returns the bound of the payments from a time on.
func (part *lostPart) total(m measure, cells [cellsPerSubject]uint8, from int64) (sum int64) {
	for _, k := range part.sketches {
		if k.measure == m && k.last >= from {
			sum = addCapped(sum, k.read(cells))
		}
	}
	return sum
}

func (s *Store) allLostParts() int { return len(s.shards) * s.limits.lostParts }

// lostIndex returns the index of a subject's part in its shard. The parts divide the ranges of [Store.shardOf].
func (s *Store) lostIndex(subject uint64) int {
	index, _ := bits.Mul64(mixBits(subject), uint64(s.allLostParts()))
	return int(index) % s.limits.lostParts
}

// touchLost returns one of a shard's parts for a change.
func (s *Store) touchLost(sh *shard, index int) *lostPart {
	if sh.lost == nil {
		sh.lost = make([]lostPart, s.limits.lostParts)
	}
	sh.lost[index].hasUnsaved = true
	s.touchGroup(ofLost, sh, index/lostPartsPerGroup)
	return &sh.lost[index]
}

// isCovered reports whether a subject's payments at a time belong in the sketches, and not in its list.
func (s *Store) isCovered(sh *shard, subject uint64, at int64) bool {
	return sh.lost != nil && at <= sh.lost[s.lostIndex(subject)].coveredUntil
}

// keepBound adds a payment to the sketches, as far as a rule can still read it. clock supplies the time, the windows
// and the start of a day.
func (s *Store) keepBound(sh *shard, e *recentPayment, clock *Payment) {
	s.keepAmount(sh, e, clock)
	if e.isPaid {
		s.keepPaid(sh, e, 1, clock)
	}
}

func (s *Store) keepAmount(sh *shard, e *recentPayment, clock *Payment) {
	if window := longestWindow(clock.Windows); e.at+window > clock.Now && window > 0 && e.amount > 0 {
		part := s.touchLost(sh, s.lostIndex(e.subject))
		part.sketch(lostAmount, periodExpiry(e.at, window)).add(cellsOf(e.subject, e.currency), e.amount, e.at)
	}
}

func (s *Store) keepPaid(sh *shard, e *recentPayment, count int64, clock *Payment) {
	expires := clock.midnightBefore(e.at) + day
	if clock.Subject == 0 { // a Restorer may not know yet when the day begins
		expires = periodExpiry(e.at, day)
	}
	if expires > clock.Now && e.at+day > clock.Now {
		part := s.touchLost(sh, s.lostIndex(e.subject))
		part.sketch(lostPaidAmount, expires).add(cellsOf(e.subject, e.currency), max(0, e.amount), e.at)
		part.sketch(lostPaidCount, expires).add(cellsOf(e.subject, 0), count, e.at)
	}
}

// periodExpiry divides time into periods of half a window, and returns when the period of at leaves that window.
func periodExpiry(at, window int64) int64 {
	period := window / 2
	return at - at%period + period + window
}

// keepBusyBound is keepBound for the buckets of a subject.
func (s *Store) keepBusyBound(sh *shard, subject uint64, t *totals, clock *Payment) {
	window, count := max(0, bits.Len8(clock.Windows&AllWindows)-1), t.paidCount
	for i := range t.currencies {
		sums := &t.currencies[i]
		if sums.last == 0 {
			continue
		}
		e := recentPayment{subject: subject, at: t.last, amount: sums.paidAmount, currency: sums.currency}
		s.keepPaid(sh, &e, count, clock)
		count = 0 // it includes all currencies
		for index := window * bucketSlots; index < (window+1)*bucketSlots; index++ {
			end := int64(t.numbers[index]+1) * (windowLengths[window] / bucketsPerWindow)
			e.at, e.amount = min(t.last, end-1), sums.amounts[index]
			s.keepAmount(sh, &e, clock)
		}
	}
}

// AddLost raises the sums and the paid count that [Store.Read] has returned to their upper bounds, and reports whether
// they have changed.
func (s *Store) AddLost(p *Payment, facts *rules.Velocity) (isRaised bool) {
	for _, subject := range [...]uint64{p.Subject, p.Former} {
		if subject != 0 && s.addLostOf(subject, p, facts) {
			isRaised = true
		}
	}
	return isRaised
}

func (s *Store) addLostOf(subject uint64, p *Payment, facts *rules.Velocity) (isRaised bool) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	if sh.lost != nil {
		isRaised = sh.lost[s.lostIndex(subject)].addTo(facts, subject, p)
	}
	for i := range sh.inherited {
		if part := sh.inherited[i].of(subject); part != nil && part.addTo(facts, subject, p) {
			isRaised = true
		}
	}
	return isRaised
}

func (part *lostPart) addTo(facts *rules.Velocity, subject uint64, p *Payment) (isRaised bool) {
	cells := cellsOf(subject, p.Currency)
	add := func(fact *int64, lost int64) {
		*fact, isRaised = addCapped(*fact, lost), isRaised || lost > 0
	}
	for w, length := range windowLengths {
		if p.Windows>>w&1 == 1 {
			add(&facts.Amount[w], part.total(lostAmount, cells, p.At-length+1))
		}
	}
	if p.ReadsToday {
		add(&facts.PaidAmountToday, part.total(lostPaidAmount, cells, p.Midnight()))
		add(&facts.PaidCountToday, part.total(lostPaidCount, cellsOf(subject, 0), p.Midnight()))
	}
	return isRaised
}

// AddLostRefunds is like AddLost, for the sums of refunds.
func (s *Store) AddLostRefunds(p *Payment, facts *rules.Setbacks) (isRaised bool) {
	refund, sums := p.asSetback(rules.Refund), rules.Velocity{Amount: facts.RefundAmount}
	isRaised = s.AddLost(&refund, &sums)
	facts.RefundAmount = sums.Amount
	return isRaised
}
