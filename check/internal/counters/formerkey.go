package counters

// maxFollowed is more payments than a subject without buckets usually has in a day.
const maxFollowed = 4 * busyPayments

// followFormer updates the payments of the last day that a subject has inherited. A stored answer has only the tokens
// of its time, so its outcome reaches the former hash alone. Only a check knows both hashes.
func (s *Store) followFormer(p *Payment) {
	originals := make([]listEntry, 0, maxFollowed)
	from := s.lock(p.Former)
	for _, e := range from.counts.payments(p.Former) {
		if p.Now-e.at() <= day && len(originals) < maxFollowed {
			originals = append(originals, *e)
		}
	}
	from.mu.Unlock()

	to := s.lock(p.Subject)
	defer to.mu.Unlock()
	for _, original := range originals {
		b, e := to.counts.findEntry(p.Subject, original.id, original.at())
		if e == nil || e.isApproved() {
			continue
		}
		if original.isApproved() || original.isPaid() != e.isPaid() {
			e.setState(original.isPaid(), original.isApproved())
			e.amount = original.amount
			s.touchEntry(to, b, e)
		}
	}
}
