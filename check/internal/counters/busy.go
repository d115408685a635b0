package counters

import (
	"math"

	"github.com/risknet/risknet/rules"
)

const (
	// A window advances in steps of an eighth. It has one more bucket, which is partly outside.
	bucketsPerWindow = 8
	bucketSlots      = bucketsPerWindow + 1
	allBuckets       = rules.Windows * bucketSlots

	// maxCurrencies is the number of currencies whose sums a busy subject has.
	maxCurrencies = 8
)

// busySubject holds the counters of a subject with too many payments to list.
type busySubject struct {
	totals
	parties partyCounter
}

// totals holds counts and sums in buckets. A bucket's number is its start divided by its width.
type totals struct {
	last       int64 // time of the newest payment
	numbers    [allBuckets]uint32
	counts     [allBuckets]uint32
	currencies [maxCurrencies]currencyTotals
	paidDay    int64 // noon of the day that paidCount and paidAmount are about; see isToday
	paidCount  int64
}

type currencyTotals struct {
	last       int64 // time of the newest payment; 0 if the entry is free
	currency   Currency
	amounts    [allBuckets]int64
	paidAmount int64
}

// bucketAt returns the index and the number of a window's bucket for a time.
func bucketAt(window int, at int64) (index int, number uint32) {
	number = uint32(max(0, at) / (windowLengths[window] / bucketsPerWindow))
	return window*bucketSlots + int(number%bucketSlots), number
}

func (t *totals) find(currency Currency) *currencyTotals {
	for i := range t.currencies {
		if c := &t.currencies[i]; c.currency == currency && c.last != 0 {
			return c
		}
	}
	return nil
}

// use returns the sums of a currency. A new currency replaces the one that was idle longest.
func (t *totals) use(currency Currency, at int64) *currencyTotals {
	c := t.find(currency)
	if c == nil {
		c = &t.currencies[0]
		for i := range t.currencies {
			if t.currencies[i].last < c.last {
				c = &t.currencies[i]
			}
		}
		*c = currencyTotals{currency: currency}
	}
	c.last = max(c.last, at, 1)
	return c
}

func (t *totals) resetBucket(index int, number uint32) {
	t.numbers[index], t.counts[index] = number, 0
	for i := range t.currencies {
		t.currencies[i].amounts[index] = 0
	}
}

// add counts e. p supplies the node's time and the start of a day.
func (b *busySubject) add(e *recentPayment, p *Payment) {
	b.addSum(e, 1, p.Now)
	if e.isPaid {
		b.addPaid(b.find(e.currency), e.at, 1, e.amount, p)
	}
	b.parties.add(e.party, e.at, p.Now)
}

// addSum counts several payments at the time of e, whose amount is their total.
func (t *totals) addSum(e *recentPayment, count uint32, now int64) {
	t.last = max(e.at, min(t.last, now+maxLead))
	sums := t.use(e.currency, e.at)
	for w := range windowLengths {
		index, number := bucketAt(w, e.at)
		if t.numbers[index] != number {
			if _, latest := bucketAt(w, now+maxLead); number < t.numbers[index] && t.numbers[index] <= latest {
				continue // the payment has left this window
			}
			t.resetBucket(index, number)
		}
		t.counts[index] += min(count, math.MaxUint32-t.counts[index])
		sums.amounts[index] = addCapped(sums.amounts[index], e.amount)
	}
}

// addPaid changes the paid payments of the day of at, unless a later day has begun. sums may be nil.
func (t *totals) addPaid(sums *currencyTotals, at, count, amount int64, p *Payment) {
	midnight := p.midnightBefore(at)
	if !t.isToday(midnight) {
		if midnight < t.paidDay && t.paidDay < p.Now+day {
			return
		}
		t.resetPaid(midnight + day/2)
	}
	t.paidCount = max(0, t.paidCount+count)
	if sums != nil {
		sums.paidAmount = max(0, addCapped(sums.paidAmount, amount))
	}
}

// isToday reports whether the paid payments are those of the day that begins at midnight. A day is
// known by its noon, so that a rule set with another utc_offset keeps the day's sums.
func (t *totals) isToday(midnight int64) bool {
	return midnight <= t.paidDay && t.paidDay < midnight+day
}

func (t *totals) resetPaid(noon int64) {
	t.paidDay, t.paidCount = noon, 0
	for i := range t.currencies {
		t.currencies[i].paidAmount = 0
	}
}

// setPaid adds a counted payment to the paid ones, or removes it.
func (t *totals) setPaid(p *Payment, at int64, isPaid bool) {
	if isPaid {
		t.addPaid(t.find(p.Currency), at, 1, p.Amount, p)
	} else {
		t.addPaid(t.find(p.Currency), at, -1, -p.Amount, p)
	}
}

// noSums is read for a currency in which a subject has not paid.
var noSums currencyTotals

// read sets the facts about windows and about today.
func (b *busySubject) read(p *Payment, earlier *countedPayment, into *rules.Velocity) {
	sums := b.find(p.Currency)
	if sums == nil {
		sums = &noSums
	}
	ownParty, ownAt, ownAmount := Party(0), int64(0), p.countedAmount(earlier)
	if earlier.isCounted {
		ownParty, ownAt = p.Party, earlier.countedAt(p)
	}
	for w, length := range windowLengths {
		if p.Windows>>w&1 == 0 {
			continue
		}
		_, first := bucketAt(w, p.At-length)
		_, last := bucketAt(w, p.latest())
		_, own := bucketAt(w, ownAt)
		for i := w * bucketSlots; i < (w+1)*bucketSlots; i++ {
			if b.numbers[i] < first || b.numbers[i] > last {
				continue
			}
			count, amount := int64(b.counts[i]), sums.amounts[i]
			if earlier.isCounted && b.numbers[i] == own {
				count, amount = max(0, count-1), max(0, amount-ownAmount)
			}
			into.Count[w] += count
			into.Amount[w] = addCapped(into.Amount[w], amount)
		}
		into.Parties[w] = b.parties.count(w, p.At-length, p.latest(), ownParty, ownAt)
	}
	midnight := p.midnightBefore(p.At)
	if !p.ReadsToday || !b.isToday(midnight) {
		return
	}
	into.PaidCountToday, into.PaidAmountToday = b.paidCount, sums.paidAmount
	if earlier.isCounted && earlier.marks().isPaid() && ownAt >= midnight {
		into.PaidCountToday, into.PaidAmountToday = max(0, b.paidCount-1), max(0, sums.paidAmount-ownAmount)
	}
}

// merge takes each bucket of other that is newer or has more payments. Both have mostly counted the
// same payments, so adding them would count these twice.
func (t *totals) merge(other *totals) {
	t.last = max(t.last, other.last)
	var sums [maxCurrencies]*currencyTotals
	for i := range other.currencies {
		if c := &other.currencies[i]; c.last != 0 {
			sums[i] = t.use(c.currency, c.last)
		}
	}
	for index, number := range other.numbers {
		if number < t.numbers[index] || number == t.numbers[index] && other.counts[index] <= t.counts[index] {
			continue
		}
		t.resetBucket(index, number)
		t.counts[index] = other.counts[index]
		for i, c := range sums {
			if c != nil && c.currency == other.currencies[i].currency {
				c.amounts[index] = other.currencies[i].amounts[index]
			}
		}
	}
}

// hasDayOf reports whether t has every payment of other's paid day, as far as buckets can tell.
func (t *totals) hasDayOf(other *totals) bool {
	first := dayWindow * bucketSlots
	for i := first; i < first+bucketSlots; i++ {
		if other.numbers[i] > t.numbers[i] || other.numbers[i] == t.numbers[i] && other.counts[i] > t.counts[i] {
			return false
		}
	}
	return other.paidDay == t.paidDay
}

// mergePaid takes the paid payments of a later day. Within a day it never lowers a sum, because other may be
// out of date although it has more payments.
func (t *totals) mergePaid(other *totals) {
	switch lead := other.paidDay - t.paidDay; { // the noons of one day differ if utc_offset has changed
	case lead >= day/2:
		t.resetPaid(other.paidDay)
	case lead <= -day/2 || other.paidCount < t.paidCount:
		return
	}
	t.paidCount = other.paidCount
	for i := range other.currencies {
		theirs := &other.currencies[i]
		if ours := t.find(theirs.currency); ours != nil && theirs.last != 0 {
			ours.paidAmount = max(ours.paidAmount, theirs.paidAmount)
		}
	}
}

// utcOffsetMinutes returns an offset at which days begin when the paid day does.
func (t *totals) utcOffsetMinutes() int16 { return int16(-(t.paidDay - day/2) % day / minute) }

// alignDay returns the clock with which to sum up a list that will be merged with t. If the paid day is not over, both
// must agree on its start, even if this node has not received the institution's rules yet.
func (t *totals) alignDay(clock Payment) Payment {
	if t.isToday(clock.Now - day/2) {
		clock.UTCOffsetMinutes = t.utcOffsetMinutes()
	}
	return clock
}
