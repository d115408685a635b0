package simulation

import "fmt"

// firstRowTime returns the time of the first payment or refund.
func (p *plan) firstRowTime() int64 {
	first := p.history.Payments[0].At
	if len(p.history.Refunds) == 0 {
		return first
	}
	return min(first, p.history.Refunds[0].At)
}

// replayRefundsBefore checks the refunds before a time, so that the counters include them. Their answers
// are dropped. A refund at the very time of a payment comes after it.
func (s *pass) replayRefundsBefore(n *network, at int64) error {
	refunds := s.history.Refunds
	for ; s.nextRefund < len(refunds) && refunds[s.nextRefund].At < at; s.nextRefund++ {
		refund := &refunds[s.nextRefund]
		m := n.members[s.institutionOf(refund)]
		if m == nil {
			continue
		}
		// The check moves the clock, so earlier reports must be made first.
		if err := s.actOnOutcomesUntil(n, refund.At); err != nil {
			return err
		}
		if _, err := n.checkPayment(m, refund); err != nil {
			return fmt.Errorf("line %d: %w", refund.Line, err)
		}
	}
	return nil
}
