package check

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/hugepages"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// VelocityCounters tracks each subject's payment activity (事中交易动态): its usual amounts, and its
// payment counts, totals and counterparties per time window. This data never leaves the node. The
// number of subjects is fixed. Each subject belongs to a set of four slots, where a new subject
// replaces the least recently used one.
//
// No check waits for another. A slot has one writer at a time. If a slot stays locked, the check
// skips counting the payment; see UncountedPayments. The same checks in the same order produce the
// same result on every machine, so replays are reliable.
type VelocityCounters struct {
	slots           []slot
	sets            uint64
	payments        paymentTable
	habits          habitTable
	changed         dirtyBits            // slots that have changed; nil if they are not saved
	isRestoring     atomic.Bool          // saved data is being loaded; see Restore
	shortageWarning atomic.Pointer[Note] // added to answers; nil if there is enough memory; see FindMemoryShortage

	clockBounds func(now int64) (earliest, latest int64) // may be nil; see SetClockBounds

	_ [64]byte // keeps the counters below off the cache line that checks read

	lost         atomic.Uint64
	subjectCount atomic.Int64
}

const (
	slotsPerSet      = 4 // slots in a set
	bucketsPerWindow = 8 // a window advances in steps of one eighth of its length
	maxAttempts      = 64

	// IdleMillis is how long a subject is remembered after its last payment, in milliseconds. Older
	// amounts are of little use, and the law requires personal data to be deleted.
	IdleMillis = risk.RetentionMillis
)

// bucketWidths are the lengths of the windows' buckets in milliseconds.
var bucketWidths = [rules.Windows]int64{
	time.Minute.Milliseconds() / bucketsPerWindow, 10 * time.Minute.Milliseconds() / bucketsPerWindow, time.Hour.Milliseconds() / bucketsPerWindow,
	24 * time.Hour.Milliseconds() / bucketsPerWindow, 7 * 24 * time.Hour.Milliseconds() / bucketsPerWindow, 30 * 24 * time.Hour.Milliseconds() / bucketsPerWindow,
}

// bucket is one eighth of a window. All fields are read and written atomically. Readers detect
// concurrent changes with the slot's sequence number.
type bucket struct {
	number  int64 // start time in Unix milliseconds, divided by the bucket width
	count   int64
	amount  int64
	parties uint64 // a bit for each counterparty, by its hash (linear counting)
}

// slot holds one subject's data.
type slot struct {
	sequence uint32 // odd while a goroutine writes
	currency uint32 // currency of the usual amounts
	hash     uint64 // hash of the subject's token; 0 for none
	last     int64  // time of its last payment

	kind              uint32 // risk.Kind of the subject; 0 if it was restored from disk
	signs             uint32 // recent signs of a stolen card; see stolenCardSigns
	usualCount        uint64
	mean              uint64 // float64 bits, minor units
	squaredDeviations uint64 // float64 bits, sum of squared differences (Welford)

	windows [rules.Windows][bucketsPerWindow]bucket
}

// BytesPerSubject is the memory that one subject takes.
const BytesPerSubject = 56 + 8 + rules.Windows*bucketsPerWindow*32

// paymentsPerSubject sizes the table that detects repeated queries about a payment. All subjects
// share the table, so frequent payers use most of it. A payment that was evicted from the table is
// counted again if it is queried again.
const paymentsPerSubject = 32

// NewVelocityCounters allocates memory for a number of subjects, rounded up to a multiple of four.
func NewVelocityCounters(subjects int) *VelocityCounters {
	return NewVelocityCountersWithPayments(subjects, 0)
}

// NewVelocityCountersWithPayments also sets how many payments are remembered. A payment uses one
// entry per counted subject. Zero means 32 entries per subject.
func NewVelocityCountersWithPayments(subjects, payments int) *VelocityCounters {
	sets := max(1, (subjects+slotsPerSet-1)/slotsPerSet)
	return &VelocityCounters{slots: hugepages.Make[slot](sets * slotsPerSet), sets: uint64(sets), payments: newPaymentTable(cmp.Or(payments, sets*slotsPerSet*paymentsPerSubject))}
}

// UncountedPayments returns the number of payments that were not counted, because other checks were using the
// slots.
func (d *VelocityCounters) UncountedPayments() uint64 { return d.lost.Load() }

// Subjects returns the number of subjects in memory.
func (d *VelocityCounters) Subjects() int { return int(d.subjectCount.Load()) }

// hashKey maps a key to a number that is the same in every process. It needs no hash function,
// because tokens are keyed hashes already.
func hashKey(k Key) uint64 {
	return max(1, binary.BigEndian.Uint64(k.Token[:])^uint64(k.Kind)<<56)
}

// mixBits scrambles p, because test tokens differ in only a few bits.
func mixBits(p uint64) uint64 {
	p ^= p >> 32
	p *= 0x9e3779b97f4a7c15
	return p ^ p>>29
}

func (d *VelocityCounters) slotsOf(hash uint64) []slot {
	i := d.firstSlot(hash)
	return d.slots[i : i+slotsPerSet]
}

// firstSlot returns the index of the first slot in a subject's set.
func (d *VelocityCounters) firstSlot(hash uint64) uint64 { return mixBits(hash) % d.sets * slotsPerSet }

// subjectPayment is a payment as seen by one of its subjects.
type subjectPayment struct {
	now           int64
	amount        int64
	currency      uint32
	counterparty  uint64        // hash of the counterparty; 0 for none
	hash          uint64        // hash of payment and subject; 0 if the payment cannot be identified
	kind          risk.Kind     // kind of the subject
	tablePosition entryPosition // position of hash in the payment table
	isUsual       bool          // the payment was not stopped, so its amount counts as usual
	unreadWindows uint8         // a bit for each window that no rule reads

	// hasUnusualAmount is set for a payer if an amount-based rule advises stopping the payment.
	hasUnusualAmount bool

	hasID bool // the payment has a transaction id
}

// read stores a subject's counters in *into, as they were before this payment. If an earlier query
// has counted the payment, read subtracts it, so that both queries get the same answer. It returns
// false if the subject is not known.
func (d *VelocityCounters) read(hash uint64, s *subjectPayment, into *rules.Velocity) bool {
	if s.tablePosition = (entryPosition{}); s.hash != 0 {
		s.tablePosition = d.payments.find(s.hash, s.now, s.hasID)
	}
	set := d.slotsOf(hash)
	for i := range set {
		if atomic.LoadUint64(&set[i].hash) != hash {
			continue
		}
		known := true
		for range maxAttempts {
			sequence := atomic.LoadUint32(&set[i].sequence)
			known = atomic.LoadUint64(&set[i].hash) == hash // another subject may have taken the slot
			set[i].read(s, into)
			if sequence%2 == 0 && atomic.LoadUint32(&set[i].sequence) == sequence {
				break
			}
		}
		if known {
			return true
		}
	}
	*into = rules.Velocity{}
	e, ok := d.habits.find(hash, s.now)
	if ok && e.currency() == s.currency {
		e.habit().setFactsFor(s, into)
	}
	if ok {
		e.signs().setFacts(e.lastPaymentMillis(), s.now, into)
	}
	return ok
}

func (sl *slot) read(s *subjectPayment, into *rules.Velocity) {
	*into = rules.Velocity{}
	for w := range sl.windows {
		if s.unreadWindows>>w&1 == 1 { // saves reading four cache lines
			continue
		}
		newest := s.now / bucketWidths[w]
		countedBucket, party := int64(-1), uint64(0)
		if s.tablePosition.isCounted {
			countedBucket, party = s.countedBucketAndParty(w)
		}
		var parties uint64
		for b := range sl.windows[w] {
			at := &sl.windows[w][b]
			n := atomic.LoadInt64(&at.number)
			if n <= newest-bucketsPerWindow || n > newest {
				continue
			}
			count, amount, others := atomic.LoadInt64(&at.count), atomic.LoadInt64(&at.amount), atomic.LoadUint64(&at.parties)
			if n == countedBucket {
				count, amount, others = max(0, count-1), max(0, amount-s.amount), others&^party
			}
			into.Count[w] += count
			into.Amount[w] = addCapped(into.Amount[w], amount)
			parties |= others
		}
		into.Parties[w] = estimateParties(parties)
	}
	last := atomic.LoadInt64(&sl.last)
	stolenCardSigns(atomic.LoadUint32(&sl.signs)).setFacts(last, s.now, into)
	if n := atomic.LoadUint64(&sl.usualCount); n > 0 && atomic.LoadUint32(&sl.currency) == s.currency && s.now-last <= IdleMillis {
		amountHabit{n, math.Float64frombits(atomic.LoadUint64(&sl.mean)), math.Float64frombits(atomic.LoadUint64(&sl.squaredDeviations))}.setFactsFor(s, into)
	}
}

// setFactsFor stores the amount statistics, excluding this payment, in *into.
func (h amountHabit) setFactsFor(s *subjectPayment, into *rules.Velocity) {
	if s.tablePosition.isCounted && s.tablePosition.entry&habitChangedBit != 0 {
		h = h.remove(s.amount)
	}
	h.setFacts(s.amount, into)
}

// countedBucketAndParty returns the number of the bucket in which the payment was already counted. It also
// returns the counterparty's bit if this payment added it to the bucket.
func (s *subjectPayment) countedBucketAndParty(window int) (bucket int64, party uint64) {
	bucket = (s.now/tickMillis - entryAge(s.tablePosition.entry, s.now)) / (bucketWidths[window] / tickMillis)
	if s.tablePosition.entry>>(1+window)&1 == 1 {
		party = partyBit(s.counterparty)
	}
	return bucket, party
}

// addCapped returns a+b, capped at math.MaxInt64.
func addCapped(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// countPayment counts a payment for a subject, unless it was already counted.
func (d *VelocityCounters) countPayment(hash uint64, s *subjectPayment) {
	position := d.payments.add(s.tablePosition, s.hash, s.now)
	if position.isCounted {
		d.updateUsual(hash, s, position)
		return
	}
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		d.lost.Add(1)
		position.finish(0, false)
		return
	}
	sl := &d.slots[i]
	if atomic.LoadUint64(&sl.hash) != hash {
		if sl.hash == 0 {
			d.subjectCount.Add(1)
		}
		d.moveHabitOut(sl)
		sl.clear()
		atomic.StoreUint64(&sl.hash, hash)
		d.moveHabitIn(sl, hash, s.now)
	}
	if sl.kind != uint32(s.kind) {
		atomic.StoreUint32(&sl.kind, uint32(s.kind))
	}
	d.resetIdleHabit(sl, s.now)
	changeFlags := sl.addPayment(s)
	atomic.StoreUint32(&sl.sequence, sequence+2)
	d.changed.set(i)
	position.finish(changeFlags, true)
	d.payments.markSet(d.payments.setsWithAdditions, s.hash)
}

// updateUsual updates a payment that was counted before. The newest answer decides whether the
// payment was stopped, and therefore whether its amount counts as usual.
func (d *VelocityCounters) updateUsual(hash uint64, s *subjectPayment, at entryPosition) {
	countsAsUsual := s.isUsual && s.amount > 0
	if countsAsUsual == (at.entry&habitChangedBit != 0) || !atomic.CompareAndSwapUint64(at.word, at.entry, at.entry^habitChangedBit) {
		return
	}
	d.payments.markSet(d.payments.changedSets, s.hash)
	i, sequence := d.lockSlot(hash)
	if i == noSlot {
		return
	}
	sl := &d.slots[i]
	if paidAt := s.now - entryAge(at.entry, s.now)*tickMillis; s.hasUnusualAmount {
		d.addOrRemoveSign(sl, hash, paidAt, !countsAsUsual)
	}
	switch {
	case atomic.LoadUint64(&sl.hash) != hash: // another subject has the slot now
		d.habits.update(hash, s, countsAsUsual)
	case countsAsUsual:
		sl.addUsual(s)
	case sl.currency == s.currency && sl.usualCount > 0:
		sl.setHabit(sl.habit().remove(s.amount))
	}
	atomic.StoreUint32(&sl.sequence, sequence+2)
	d.changed.set(i)
}

// noSlot means that no slot could be locked.
const noSlot = math.MaxUint64

// lockSlot finds the slot of a subject, or one for a new subject, and locks it. It returns the
// slot's index and its sequence number before locking. To unlock the slot, the caller stores
// sequence+2, or sequence if nothing was changed.
func (d *VelocityCounters) lockSlot(hash uint64) (index uint64, sequence uint32) {
	first := d.firstSlot(hash)
	set := d.slots[first : first+slotsPerSet]
	for range maxAttempts {
		best, at := &set[0], first
		for i := range set {
			sl := &set[i]
			slotHash := atomic.LoadUint64(&sl.hash)
			if slotHash == hash {
				best, at = sl, first+uint64(i)
				break
			}
			if slotHash == 0 && atomic.LoadUint64(&best.hash) != 0 || atomic.LoadInt64(&sl.last) < atomic.LoadInt64(&best.last) {
				best, at = sl, first+uint64(i)
			}
		}
		sequence := atomic.LoadUint32(&best.sequence)
		if sequence%2 != 0 || !atomic.CompareAndSwapUint32(&best.sequence, sequence, sequence+1) {
			continue
		}
		if atomic.LoadUint64(&best.hash) == hash || !isContested(set, best, hash) {
			return at, sequence
		}
		atomic.StoreUint32(&best.sequence, sequence) // nothing was changed
	}
	return noSlot, 0
}

// removeIdle removes the subject of a slot if its last payment was too long ago.
func (d *VelocityCounters) removeIdle(sl *slot, bounds timeBounds) {
	sequence := atomic.LoadUint32(&sl.sequence)
	if sequence%2 != 0 || !atomic.CompareAndSwapUint32(&sl.sequence, sequence, sequence+1) {
		return // a check is writing to it
	}
	if bounds.isIdle(sl.last) {
		sl.clear()
		atomic.StoreUint64(&sl.hash, 0)
		d.subjectCount.Add(-1)
	}
	atomic.StoreUint32(&sl.sequence, sequence+2)
}

// isContested reports whether another slot in the set holds the subject or is locked. A locked slot
// may be receiving the same subject from another check. The subject would then have two slots, and
// only one of them would be read.
func isContested(set []slot, taken *slot, hash uint64) bool {
	for i := range set {
		sl := &set[i]
		if sl != taken && (atomic.LoadUint64(&sl.hash) == hash || atomic.LoadUint32(&sl.sequence)%2 != 0) {
			return true
		}
	}
	return false
}

func (sl *slot) clear() {
	for w := range sl.windows {
		for b := range sl.windows[w] {
			at := &sl.windows[w][b]
			atomic.StoreInt64(&at.number, 0)
			atomic.StoreInt64(&at.count, 0)
			atomic.StoreInt64(&at.amount, 0)
			atomic.StoreUint64(&at.parties, 0)
		}
	}
	atomic.StoreUint64(&sl.usualCount, 0)
	atomic.StoreUint32(&sl.signs, 0)
}

// partyBit returns the bit of a counterparty in a bucket.
func partyBit(party uint64) uint64 {
	if party == 0 {
		return 0
	}
	return 1 << (mixBits(party) % 64)
}

// addPayment adds a payment to a slot that the caller has locked. It returns the change flags to
// store in the payment's [paymentTable] entry.
func (sl *slot) addPayment(s *subjectPayment) (changed uint64) {
	if sl.signs != 0 {
		atomic.StoreUint32(&sl.signs, uint32(stolenCardSigns(sl.signs).shiftDays(sl.last, s.now)))
	}
	atomic.StoreInt64(&sl.last, s.now)
	if s.hasUnusualAmount && !s.isUsual {
		sl.addOrRemoveSign(s.now, true)
	}
	party := partyBit(s.counterparty)
	for w := range sl.windows {
		number := s.now / bucketWidths[w]
		at, old := &sl.windows[w][number%bucketsPerWindow], bucket{number: number}
		if at.number == number {
			old = *at
		} else {
			atomic.StoreInt64(&at.number, number)
		}
		// Atomic stores are slow, so skip those that would not change the value.
		atomic.StoreInt64(&at.count, old.count+1)
		if amount := addCapped(old.amount, s.amount); at.amount != amount {
			atomic.StoreInt64(&at.amount, amount)
		}
		if parties := old.parties | party; at.parties != parties {
			atomic.StoreUint64(&at.parties, parties)
		}
		if old.parties&party != party {
			changed |= 2 << w
		}
	}
	if s.isUsual && s.amount > 0 {
		sl.addUsual(s)
		changed |= habitChangedBit
	}
	return changed
}

// addUsual adds the amount to the usual amounts.
func (sl *slot) addUsual(s *subjectPayment) {
	if sl.currency != s.currency { // start over: usual amounts are tracked in only one currency
		atomic.StoreUint32(&sl.currency, s.currency)
		atomic.StoreUint64(&sl.usualCount, 0)
	}
	sl.setHabit(sl.habit().add(s.amount))
}

// habit returns the usual amounts. The caller must have locked the slot.
func (sl *slot) habit() amountHabit {
	if sl.usualCount == 0 {
		return amountHabit{}
	}
	return amountHabit{sl.usualCount, math.Float64frombits(sl.mean), math.Float64frombits(sl.squaredDeviations)}
}

func (sl *slot) setHabit(h amountHabit) {
	atomic.StoreUint64(&sl.mean, math.Float64bits(h.mean))
	atomic.StoreUint64(&sl.squaredDeviations, math.Float64bits(h.squaredDeviations))
	atomic.StoreUint64(&sl.usualCount, h.count)
}

// estimateParties estimates the number of counterparties from their bits (linear counting). The
// error is about 10% for up to a hundred counterparties.
func estimateParties(set uint64) int64 { return partyEstimates[bits.OnesCount64(set)] }

// partyEstimates maps the number of set bits to -64·ln(zeros/64). If all 64 bits are set, the true
// count may be arbitrarily high.
var partyEstimates = [65]int64{
	0, 1, 2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 13, 15, 16, 17,
	18, 20, 21, 23, 24, 25, 27, 28, 30, 32, 33, 35, 37, 39, 40, 42,
	44, 46, 48, 51, 53, 55, 58, 60, 63, 65, 68, 71, 74, 78, 81, 85,
	89, 93, 97, 102, 107, 113, 119, 126, 133, 142, 151, 163, 177, 196, 222, 266,
	300,
}

// encodeCurrency encodes a currency as a number.
func encodeCurrency(currency string) uint32 {
	var n uint32
	for i := range min(len(currency), 4) {
		n = n<<8 | uint32(currency[i])
	}
	return n
}

// hashID returns the hash of a transaction id, or 0 if there is none.
func hashID(id string) uint64 {
	if id == "" {
		return 0
	}
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return max(1, h)
}

// oppositeRole returns the role of a subject's counterparties: payee for a payer, and payer for all
// other subjects. These include subjects that are on neither side, such as a device or an address.
func oppositeRole(r risk.Role) risk.Role {
	if r == risk.RolePayer {
		return risk.RolePayee
	}
	return risk.RolePayer
}
