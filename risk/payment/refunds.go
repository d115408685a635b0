package payment

import (
	"cmp"
	"math"
	"slices"

	"github.com/risknet/risknet/risk/outcome"
)

// nextRefundTimes returns, for each refund, the time of the next refund with its transaction id, or zero.
func nextRefundTimes[S any](checks []*Check[S]) (next map[*Check[S]]int64) {
	byID := map[string]int64{}
	for _, c := range slices.Backward(checks) {
		if !c.IsRefund {
			continue
		}
		if next == nil { // most calls have no refund, and must not allocate for one
			next = map[*Check[S]]int64{}
		}
		next[c], byID[c.TransactionID] = byID[c.TransactionID], c.eventMs()
	}
	return next
}

// addRefund adds a refund, unless it has failed or is a repeat. Nodes up to v0.9.0 stored its decline with the
// payment. So a decline between this refund and the next is not about the payment.
func (p *Payment[S]) addRefund(c *Check[S], nextRefundMs int64) {
	isItsDecline := func(o Outcome) bool {
		return o.Result == outcome.Declined && !c.Follows(o) && o.AtMs < cmp.Or(nextRefundMs, math.MaxInt64)
	}
	switch {
	case c.hasAuthorization(), slices.ContainsFunc(p.Outcomes, isItsDecline): // a refund can only be declined
		p.Outcomes = slices.DeleteFunc(p.Outcomes, isItsDecline)
		p.Refunds = slices.DeleteFunc(p.Refunds, c.repeatsRefund)
	case c.IsRefused() && !c.IsUnenforced:
	case !p.hasRefund(c):
		p.Refunds = append(p.Refunds, c)
	}
}

func (p *Payment[S]) hasRefund(c *Check[S]) bool {
	return slices.ContainsFunc(p.Refunds, c.repeatsRefund)
}

func (c *Check[S]) repeatsRefund(earlier *Check[S]) bool {
	return earlier.Amount == c.Amount && earlier.isWithin(RepeatWindowMillis, c) && !c.isOtherRefund(earlier)
}

// isOtherRefund reports whether two refunds have different times. An export's time need not be that of the live check.
func (c *Check[S]) isOtherRefund(earlier *Check[S]) bool {
	return c.IsRefund && c.IsPast == earlier.IsPast && min(c.TimeMs, earlier.TimeMs) != 0 && c.TimeMs/secondMillis != earlier.TimeMs/secondMillis
}

// Refunded returns the sum of the refunds.
func (p *Payment[S]) Refunded() (sum int64) {
	for _, refund := range p.Refunds {
		sum += refund.Amount
	}
	return sum
}
