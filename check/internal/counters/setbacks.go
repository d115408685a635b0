package counters

import "github.com/risknet/risknet/rules"

// A subject's setbacks of one kind are counted like the payments of another subject, whose hash derives from its
// own. So they are saved and shared like payments, and a node that knows no setbacks never reads them.
//
// A fraud has the amount 1 and its withdrawal -1, so their sum is the number of frauds.

// asSetback returns p as the subject of its setbacks sees it.
func (p *Payment) asSetback(kind rules.Setback) Payment {
	derive := func(subject uint64) uint64 {
		if subject == 0 {
			return 0
		}
		return max(1, MixHashes(subject, uint64(kind)))
	}
	setback := Payment{
		Subject: derive(p.Subject), Former: derive(p.Former), Now: p.Now, At: p.At,
		Windows: p.Windows, UTCOffsetMinutes: p.UTCOffsetMinutes, IsPast: p.IsPast,
		IsDenied: true, // so it is in no habit, and is not paid
	}
	if p.Key != 0 {
		setback.Key = max(1, p.Key^mixBits(uint64(kind)<<8)&^timeMask)
	}
	if kind == rules.Refund {
		setback.Amount, setback.Currency = p.Amount, p.Currency
	}
	return setback
}

// ReadSetbacks sets the facts about one kind of setback. p.Key is that of a refund which is not to be included, or 0.
// The result is that of [Store.Read].
func (s *Store) ReadSetbacks(p *Payment, kind rules.Setback, into *rules.Setbacks) (mayLackPayments bool) {
	setback := p.asSetback(kind)
	var counts rules.Velocity
	mayLackPayments = s.Read(&setback, &counts)
	switch kind {
	case rules.Decline:
		into.DeclinedCount = counts.Count
	case rules.Fraud:
		for w, sum := range counts.Amount {
			into.FraudCount[w] = max(0, sum)
		}
	default:
		into.RefundCount, into.RefundAmount = counts.Count, counts.Amount
	}
	return mayLackPayments
}

// AddSetback counts a setback at p.At, once for each p.Key.
func (s *Store) AddSetback(p *Payment, kind rules.Setback) {
	setback := p.asSetback(kind)
	if kind == rules.Fraud {
		setback.Amount = 1
	}
	s.inherit(&setback)
	s.Add(&setback)
}

// WithdrawFraud takes back a fraud that was counted at p.At, once for each p.Key.
func (s *Store) WithdrawFraud(p *Payment) {
	setback := p.asSetback(rules.Fraud)
	setback.Amount = -1
	s.inherit(&setback)
	if s.mayHaveFraudAt(&setback) { // or the withdrawal would hide another fraud
		s.Add(&setback)
	}
}

func (s *Store) mayHaveFraudAt(p *Payment) bool {
	sh := s.lock(p.Subject)
	defer sh.mu.Unlock()
	if b := sh.counts.find(p.Subject).buckets(); b != nil {
		index, number := bucketAt(rules.Windows-1, p.At)
		sums := b.find(p.Currency)
		return sums != nil && b.numbers[index] == number && sums.amounts[index] > 0
	}
	sum := int64(0)
	for _, e := range sh.counts.payments(p.Subject) {
		if e.isNear(p.At) {
			sum += e.amount
		}
	}
	return sum > 0
}

// WasCountedAsPast reports whether the payment was counted at its own time, as a row of a file.
func (s *Store) WasCountedAsPast(p *Payment) bool {
	earlier := s.findPayment(p)
	return earlier.isCounted && earlier.marks().has(markPast)
}
