package counters

import "github.com/risknet/risknet/rules"

// A later check can change when a payment counts, and with which counterparty. Nodes derive both changes from a
// sibling's events as they do from their own checks.

// moveToAnswer counts a payment at the time of its later check p, so that it uses up the day and the windows in which
// it passes. The payment stays where it is if p refuses it, or only confirms that it has passed. The result is then false.
func (s *Store) moveToAnswer(sh *shard, p *Payment, earlier *countedPayment) bool {
	m, from := earlier.marks(), earlier.countedAt(p)
	passesAgain := m.isPaid() && (m.has(markUsual) || p.Amount == 0) && p.IsUsual
	if passesAgain || m.isApproved() || p.IsDenied || p.IsPast || p.At < from {
		return false
	}
	earlier.moveTo(p.Key, p.At)
	if m.has(markSign) && from/day != p.At/day {
		s.setSign(sh, p, from, false)
		s.setSign(sh, p, p.At, true)
	}
	moved := p.asRecent(m)
	if b := s.touchBusy(sh, p.Subject); b != nil {
		b.remove(p, from, m.isPaid())
		b.add(&moved, p)
	} else if e := s.touchOwnRecent(sh, p, earlier); e != nil {
		e.setTime(max(e.at(), p.At))
	} else { // it was evicted
		s.list(sh, &moved, p)
	}
	return true
}

// remove takes back a payment that was counted in the tick that begins at a time.
func (b *busySubject) remove(p *Payment, at int64, isPaid bool) {
	for w := range rules.Windows {
		if index, number := bucketAt(w, at); b.numbers[index] == number && b.counts[index] > 0 {
			b.counts[index]--
		}
	}
	b.addDifference(p, at, -p.Amount, false)
	if isPaid {
		b.setPaid(p, at, false)
	}
	if known := b.parties.find(p.Party); known != nil && toSeconds(at) <= known.last && known.last <= toSeconds(at+tickMillis) {
		known.last, known.before = known.before, 0
	}
}

// findMoved returns the entry that a saved or copied payment has at another time, or nil.
func (t *subjectTable) findMoved(saved *recentPayment) (*block, *listEntry) {
	for b, e := range t.payments(saved.subject) {
		hadPassed := e.at() < saved.at && e.isApproved() || saved.at < e.at() && saved.isApproved
		if e.id == saved.id && max(e.at()-saved.at, saved.at-e.at()) < day && !hadPassed {
			return b, e
		}
	}
	return nil, nil
}

// updateParty records a counterparty that the payment's earlier checks lacked, and reports whether there was one.
// Buckets cannot replace a counterparty, so they keep a device that has stood for the payer.
func (s *Store) updateParty(sh *shard, p *Payment, earlier *countedPayment) bool {
	if p.Party == 0 || !p.IsFirstParty && !p.IsBetterParty {
		return false
	}
	if b := s.touchBusy(sh, p.Subject); b != nil {
		at := earlier.countedAt(p)
		if known := b.parties.find(p.Party); p.IsFirstParty && (known == nil || known.last < toSeconds(at)) {
			b.parties.add(p.Party, min(at+tickMillis-1, p.Now), p.Now) // a window may be too long, but never too short
		}
	} else if e := s.touchOwnRecent(sh, p, earlier); e != nil && (e.party == 0 || p.IsBetterParty) {
		e.party = p.Party
	}
	return true
}
