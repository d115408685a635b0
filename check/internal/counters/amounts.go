package counters

// Amounts tells the subjects of a payment that its checks had different amounts. Its zero value means that
// Payment.Amount is the only one. The mark markSecondAmount says with which of them a subject has counted it.
type Amounts struct {
	both         [2]int64
	secondCounts bool
	differ       bool
	isSettled    bool // this check changes nothing for a subject that has counted the payment
}

func (a *Amounts) at(isSecond bool) int64 { return a.both[byteOf(isSecond)] }

// counting returns the amount with which the payment counts.
func (a *Amounts) counting() int64 { return a.at(a.secondCounts) }

// Counting returns the amount with which a payment counts after a check of some amount.
func (a *Amounts) Counting(checked int64) int64 {
	if a.differ {
		return a.counting()
	}
	return checked
}

// Differ reports whether the payment has had another amount than the check.
func (a *Amounts) Differ() bool { return a.differ }

// IsSettled reports whether the check changes nothing for a subject that has counted the payment.
func (a *Amounts) IsSettled() bool { return a.isSettled }

// countedAmount returns the amount with which the subject has counted the payment.
func (p *Payment) countedAmount(earlier *countedPayment) int64 {
	switch {
	case !p.Amounts.differ:
		return p.Amount
	case earlier.isCounted && earlier.table != nil:
		return p.Amounts.at(earlier.marks().has(markSecondAmount))
	}
	return p.Amounts.counting()
}

// withAmount returns the payment with only one of its amounts.
func (p *Payment) withAmount(amount int64) Payment {
	single := *p
	single.Amount, single.Amounts = amount, Amounts{secondCounts: p.Amounts.secondCounts}
	return single
}

// changeAmount counts a payment with p.Amount in place of old, unless the subject has done that already.
func (s *Store) changeAmount(sh *shard, p *Payment, earlier *countedPayment, old int64) bool {
	m := earlier.marks()
	if m.has(markSecondAmount) == p.Amounts.secondCounts {
		return false
	}
	if m.has(markUsual) {
		before := p.withAmount(old)
		s.setUsual(sh, &before, false)
		s.setUsual(sh, p, true)
	}
	earlier.setMarks(p.Key, m.with(markSecondAmount, p.Amounts.secondCounts))
	if b := s.touchBusy(sh, p.Subject); b != nil {
		b.addDifference(p, earlier.countedAt(p), p.Amount-old, m.isPaid())
	} else if e := s.touchOwnRecent(sh, p, earlier); e != nil {
		e.amount = p.Amount
	} else if at := earlier.countedAt(p); at <= sh.lostUntil { // it was evicted with the old amount
		s.keepBound(sh, &recentPayment{subject: p.Subject, at: at, amount: p.Amount - old, currency: p.Currency, isPaid: m.isPaid()}, p)
	}
	return true
}

// addDifference changes the amount of a payment that was counted at a time.
func (t *totals) addDifference(p *Payment, at, difference int64, isPaid bool) {
	sums := t.find(p.Currency)
	if sums == nil {
		return
	}
	for w := range windowLengths {
		if index, number := bucketAt(w, at); t.numbers[index] == number {
			sums.amounts[index] = max(0, addCapped(sums.amounts[index], difference))
		}
	}
	if isPaid {
		t.addPaid(sums, at, 0, difference, p)
	}
}
