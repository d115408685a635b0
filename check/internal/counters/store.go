package counters

import (
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/hugepages"
	"github.com/risknet/risknet/rules"
)

// Store holds the counters of one node. It is safe for concurrent use. The same calls in the same
// order give the same facts on every machine, so replays are reliable.
type Store struct {
	shards   []shard
	limits   limits
	pools    []*pagePool
	payments *paymentTable
	resized  [maxResizedTables]atomic.Pointer[paymentTable] // see resize.go
	attempts *attemptTable

	// changed has a bit for each group of the shards' tables that has unsaved entries, and marked for
	// each group that must be saved whole. Both are nil if the store is not saved.
	changed, marked dirtyBits
	firstGroups     [tables + 1]int

	clockBounds func(now int64) (earliest, latest int64) // may be nil
	feed        atomic.Pointer[Feed]                     // nil without other nodes
	rebuild     atomic.Pointer[Rebuild]                  // nil unless a fill is about to be merged
	loads       atomic.Int32                             // Restorers that are not done
	// lostEarlier is the time of the newest payment that a restore or a copy could not supply, for lack of memory here
	// or at its source.
	lostEarlier atomic.Int64

	_          [64]byte // keeps the fields below off the cache line that checks read
	unfinished atomic.Pointer[unfinishedGroup]
	rate       trafficRate
	headMemory hugepages.Slab[blockRef]
	resizing   sync.Mutex // for new tables in resized
	rebuilding sync.Mutex // held while rebuild is set
	uniqueKeys atomic.Uint64
	turns      [turnLocks]sync.Mutex
}

// limits apply to each shard.
type limits struct {
	bytes         int // for blocks
	groups, heads int // of the subjectTable
	busy, habits  int
	lostParts     int
}

// shard holds everything about some of the subjects.
type shard struct {
	mu    sync.Mutex
	index int
	// lostUntil is the time of the newest payment that was dropped for lack of memory.
	lostUntil int64
	firstAt   int64 // time of the oldest payment that was ever listed
	traffic   Traffic
	habits    habitTable
	counts    subjectTable
	lost      []lostPart // nil until a payment is evicted that a rule needs
	inherited []inheritedParts

	savedLostUntil int64
}

const (
	// shardBytes is large enough that shards fill evenly, and small enough that one is rehashed in about a millisecond.
	shardBytes = 4 << 20
	// bytesPerSmallestBlock is the memory for a subject with one payment: its block, and a head.
	bytesPerSmallestBlock = headerBytes + entryBytes + headBytes
	headBytes             = 4
	minBlocks             = 64
)

func newLimits(bytes int) (l limits) {
	blocks := max(minBlocks, bytes/bytesPerSmallestBlock)
	l.groups = max(1, blocks/maxHeadsPerGroup)
	l.heads = l.groups * min(maxHeadsPerGroup, 1<<(bits.Len(uint(blocks))-1))
	l.bytes = blocks*bytesPerSmallestBlock - l.heads*headBytes
	l.busy = minBusy + l.bytes*3/4/pageBytes
	l.lostParts = max(1, bytes/bytesPerLostPart)
	return l
}

// New returns a store that takes up to the given bytes for counts, and keeps that many habits. It recognises
// repeated payments with a table that starts with the given entries, at [BytesPerPayment] each, and can grow to about
// maxPayments.
func New(bytes int64, payments, maxPayments, habits int) *Store {
	shards := max(1, bytes/shardBytes)
	sets := divideUp(max(1, payments), entriesPerLine)
	s := &Store{shards: make([]shard, shards), payments: newPaymentTable(uint64(sets), uint64(maxPayments))}
	s.attempts = newAttemptTable(sets*entriesPerLine, s.MaxPayments())
	s.limits = newLimits(int(bytes / shards))
	for i := range s.shards {
		if i%shardsPerPool == 0 {
			s.pools = append(s.pools, newPagePool(bytes))
		}
		s.shards[i] = shard{index: i, counts: subjectTable{heads: make([]blockRef, s.limits.groups), blockHeap: blockHeap{pool: s.pools[i/shardsPerPool]}}}
	}
	s.SetMaxHabits(habits)
	return s
}

// MaxPayments returns the number of entries to which the table of payments can grow.
func (s *Store) MaxPayments() int { return int(s.payments.capacity()) }

// SetMaxHabits replaces the number of habits given to New. Call it before any other method.
func (s *Store) SetMaxHabits(habits int) {
	s.limits.habits = max(1, (habits+len(s.shards)-1)/len(s.shards))
	memory := newTableMemory[habit](len(s.shards), s.limits.habits)
	for i := range s.shards {
		s.shards[i].habits = habitTable{chainedTable: newChainedTable(s.limits.habits, memory)}
	}
	s.numberGroups()
}

func (s *Store) shardOf(subject uint64) *shard {
	i, _ := bits.Mul64(mixBits(subject), uint64(len(s.shards)))
	return &s.shards[i]
}

// lock locks the shard of a subject.
func (s *Store) lock(subject uint64) *shard {
	sh := s.shardOf(subject)
	sh.mu.Lock()
	return sh
}

// Read stores the facts about a subject in *into, as they are without this payment. So a repeated
// check gets the same answer as the first. The result is true if payments in its windows may have been
// dropped for lack of memory.
func (s *Store) Read(p *Payment, into *rules.Velocity) (mayLackPayments bool) {
	*into = rules.Velocity{}
	s.inherit(p)
	if p.Former != 0 {
		s.followFormer(p)
	}
	sh := s.lock(p.Subject)
	defer sh.mu.Unlock()
	earlier := s.findPayment(p)
	if p.WasCounted && !earlier.isCounted {
		earlier = p.forgottenEntry()
	}
	s.readHabit(sh, p, &earlier, into)
	if !p.readsCounts() {
		return false
	}
	var first *block
	if p.Key != 0 && !earlier.isCounted && !p.IsOnlyRead { // Add would promote it, and a retry would then read other windows
		first = s.findAndPromote(sh, p)
	} else {
		first = sh.counts.find(p.Subject)
	}
	if b := first.buckets(); b != nil {
		b.read(p, &earlier, into)
	} else if first != nil {
		sh.counts.read(first, p, &earlier, into)
	}
	lostUntil := max(sh.lostUntil, s.lostEarlier.Load())
	return p.earliest() <= lostUntil && lostUntil <= p.Now+maxLead
}

// Add counts a payment for a subject. If it was counted before, the newest answer decides whether
// it is paid and whether its amount is usual, unless that answer has only refused another amount.
func (s *Store) Add(p *Payment) {
	if p.Key == 0 {
		unique := s.withUniqueKey(*p)
		p = &unique
	}
	sh := s.lock(p.Subject)
	defer sh.mu.Unlock()
	s.noteLate(lateCheck, p)
	earlier := s.findPayment(p)
	if p.WasCounted && !earlier.isCounted {
		// Outcomes may have changed its marks, which are forgotten. So the new answer changes nothing. An
		// event would make the other nodes count the payment again.
		return
	}
	if earlier.isCounted && s.updateParty(sh, p, &earlier) {
		s.feed.Load().append(eventParty, p)
	}
	if earlier.isCounted && p.Amounts.isSettled {
		return
	}
	if p.Amounts.differ {
		single, old := p.withAmount(p.Amounts.counting()), p.countedAmount(&earlier)
		if earlier.isCounted && s.changeAmount(sh, &single, &earlier, old) {
			s.feed.Load().appendAmount(&single, old)
		}
		if earlier.isCounted && p.IsDenied && p.Amount != single.Amount {
			return
		}
		p = &single
	}
	if !earlier.isCounted {
		s.count(sh, p)
		s.feed.Load().append(eventCount, p)
		return
	}
	hasMoved := s.moveToAnswer(sh, p, &earlier)
	if s.setMarks(sh, p, &earlier, earlier.marks().afterAnswer(p)) || hasMoved {
		s.feed.Load().append(eventAnswerAgain, p)
	}
}

// withUniqueKey gives p a key that no other payment has, so that other nodes count it once even if
// they get it twice.
func (s *Store) withUniqueKey(p Payment) Payment {
	p.Key = max(1, MixHashes(s.uniqueKeys.Add(1), uint64(p.Now))) // the counter starts again in each process
	return p
}

// afterAnswer returns the state of a payment after another check. It is no longer declined, because
// the check may be a new attempt that succeeds.
func (m marks) afterAnswer(p *Payment) marks {
	newest := p.marks()
	next := m&(markSign|markPast|markGood|markSecondAmount) | newest&(markUsual|markDenied)
	if m.has(markGood) { // another stop does not outweigh the finding
		next |= markUsual
	}
	if p.HasUnusualAmount && m.has(markUsual) != next.has(markUsual) {
		next = next.with(markSign, !next.has(markUsual))
	}
	return next
}

// count counts a new payment.
func (s *Store) count(sh *shard, p *Payment) {
	m := p.marks()
	s.addPayment(p, m)
	if h := s.touchHabit(sh, p, p.Currency, m.has(markUsual)); h != nil && m.has(markUsual) {
		h.add(p.Amount)
	}
	if m.has(markSign) {
		s.setSign(sh, p, p.At, true)
	}
	first := s.findAndPromote(sh, p)
	if p.Now-p.At > maxAge {
		return
	}
	e := p.asRecent(m)
	b := s.touchBuckets(sh, first)
	sh.traffic.add(p, b != nil)
	if b != nil {
		b.add(&e, p)
	} else {
		s.list(sh, &e, p)
	}
}

// setMarks changes the state of a counted payment, and reports whether it was different. It never undoes an approval.
func (s *Store) setMarks(sh *shard, p *Payment, earlier *countedPayment, next marks) bool {
	old := earlier.marks()
	if old.isApproved() {
		next |= markApproved
	}
	if old == next {
		return false
	}
	earlier.setMarks(p.Key, next)
	at := earlier.countedAt(p)
	if old.has(markUsual) != next.has(markUsual) {
		s.setUsual(sh, p, next.has(markUsual))
	}
	if old.has(markSign) != next.has(markSign) {
		s.setSign(sh, p, at, next.has(markSign))
	}
	if old.isPaid() == next.isPaid() && old.isApproved() == next.isApproved() {
		return true
	}
	if first := sh.counts.find(p.Subject); first.buckets() != nil {
		if old.isPaid() != next.isPaid() {
			s.touchBuckets(sh, first).setPaid(p, at, next.isPaid())
		}
	} else if e := s.touchOwnRecent(sh, p, earlier); e != nil {
		e.setState(next.isPaid(), next.isApproved())
	} else if next.isPaid() && !old.isPaid() && at <= sh.lostUntil { // it was evicted as unpaid
		s.keepPaid(sh, &recentPayment{subject: p.Subject, at: at, amount: p.Amount, currency: p.Currency}, 1, p)
	}
	return true
}

// touchOwnRecent returns a counted payment's entry for a change, or nil.
func (s *Store) touchOwnRecent(sh *shard, p *Payment, earlier *countedPayment) *listEntry {
	b, own := sh.counts.findOwn(p, earlier)
	if own != nil {
		s.touchEntry(sh, b, own)
	}
	return own
}

// Correction is something that becomes known about a payment after its check.
type Correction uint8

// Each correction is followed by the one that undoes it.
const (
	Declined      Correction = iota // it does not count as paid, unless it was approved
	NotDeclined                     // it was approved after all
	Fraud                           // its amount leaves the habit
	NotFraud                        // its amount returns, or enters if it was stopped
	Suspicious                      // it is a sign of a stolen card
	NotSuspicious                   // it is no sign
	corrections
)

// Correct applies a correction. p describes the payment and its verdict, and p.At is the time of
// the check. Repeating a correction changes nothing, unless p.Key is zero.
func (s *Store) Correct(p *Payment, c Correction) {
	if p.Key == 0 {
		if c <= NotDeclined {
			return // the payment cannot be found
		}
		unique := s.withUniqueKey(*p)
		p = &unique
	}
	sh := s.lock(p.Subject)
	defer sh.mu.Unlock()
	if p.Amounts.differ {
		earlier := s.findPayment(p)
		single := p.withAmount(p.countedAmount(&earlier))
		p = &single
	}
	s.noteLate(eventCorrection+event(c), p)
	switch isNew := s.correct(sh, p, c); {
	case isNew && c == NotDeclined:
		s.feed.Load().appendNotDeclined(p)
	case isNew:
		s.feed.Load().append(eventCorrection+event(c), p)
	}
}

// correct reports whether the correction is new.
func (s *Store) correct(sh *shard, p *Payment, c Correction) bool {
	isSet := c%2 == 0
	if c <= NotDeclined {
		return s.setDeclined(sh, p, isSet)
	}
	// A finding has an entry of its own in the table of payments, because each node that has checked
	// the payment reports it. The entry's only mark is whether the finding is set.
	finding := *p
	finding.Key ^= mixBits(uint64(c/2)) &^ timeMask
	earlier, state := s.findPayment(&finding), marks(0).with(markSign, isSet)
	switch {
	case !earlier.isCounted:
		s.addPayment(&finding, state)
	case earlier.marks() == state:
		return false
	default:
		earlier.setMarks(finding.Key, state)
	}
	if c >= Suspicious {
		s.setSign(sh, p, p.At, isSet)
	} else if p.Amount > 0 {
		s.correctHabit(sh, p, !isSet)
	}
	return true
}

// maxFeedLag is how long a sibling's check can take to arrive while that sibling answers.
const maxFeedLag = 5 * second

// setDeclined declines a payment or approves it, and reports whether that is new.
func (s *Store) setDeclined(sh *shard, p *Payment, isDeclined bool) bool {
	earlier := s.findPayment(p)
	if !earlier.isCounted && p.At > max(p.Now-maxFeedLag, s.payments.lostUntil.Load()+tickMillis) {
		check := *p // its event is still on the way from a sibling
		check.Now, check.IsPast = p.At, false
		s.count(sh, &check)
		earlier = s.findPayment(p)
	}
	if !earlier.isCounted { // the table has dropped it
		earlier = s.addPayment(p, p.marks().with(markDeclined, !isDeclined && !p.IsDenied))
	}
	if isDeclined {
		return s.setMarks(sh, p, &earlier, earlier.marks()&^markDenied|markDeclined)
	}
	return s.setMarks(sh, p, &earlier, earlier.marks()|markApproved)
}

// correctHabit adds the amount of a payment to the habit, or removes it, because of a finding.
func (s *Store) correctHabit(sh *shard, p *Payment, isUsual bool) {
	// For a day, another check can repeat a stopped payment and let it pass. The marks keep that
	// check from adding the amount again.
	if earlier := s.findPayment(p); !p.IsUsual && earlier.isCounted && p.Now-p.At <= day {
		if m := earlier.marks(); isUsual || m.has(markGood) {
			s.setMarks(sh, p, &earlier, m.with(markUsual|markGood, isUsual))
			return
		}
	}
	switch h := sh.habits.find(p.Subject, p.Currency); {
	case isUsual && (h != nil || !p.IsUsual): // a payer who was always stopped has no habit yet
		s.setUsual(sh, p, true)
	case !isUsual && h != nil && h.mayContain(p.Amount):
		s.setUsual(sh, p, false)
	}
}

// inherit copies a subject's counters from its former hash, if it has none under the new one.
// Counterparties are left out, because their hashes have changed too and each would count twice.
func (s *Store) inherit(p *Payment) {
	if p.Former == 0 || s.isKnown(p.Subject) {
		return
	}
	var habits []habit
	var buckets *busySubject
	from := s.lock(p.Former)
	for _, h := range from.habits.of(p.Former) {
		habits = append(habits, *h)
	}
	payments := from.counts.copyPayments(p.Former)
	if b := from.counts.find(p.Former).buckets(); b != nil {
		buckets = &busySubject{totals: b.totals}
	}
	from.mu.Unlock()

	to := s.lock(p.Subject)
	defer to.mu.Unlock()
	if to.has(p.Subject) { // another check was faster
		return
	}
	for _, h := range habits {
		h.subject = p.Subject
		s.putHabit(to, h)
	}
	for i := len(payments) - 1; i >= 0; i-- {
		payments[i].subject = p.Subject
		payments[i].party = 0
		s.list(to, &payments[i], p)
	}
	if buckets != nil {
		s.mergeBusy(to, p.Subject, buckets, p, false)
	}
}

func (s *Store) isKnown(subject uint64) bool {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	return sh.has(subject)
}

func (sh *shard) has(subject uint64) bool {
	for range sh.habits.of(subject) {
		return true
	}
	return sh.counts.find(subject) != nil
}
