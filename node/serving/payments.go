package serving

import (
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// PaymentCounter counts checks, so that the node can notice an unusually high share of stopped
// ones; see [github.com/risknet/risknet/node/history/usual]. Retries and all phases count, so the result is
// not a number of payments. Its methods run during checks, so they must not take locks.
type PaymentCounter interface {
	// Count records the answers to one request. Each array holds the number of answers, indexed by
	// advice. An answer is uncertain if it was caused by stale or damaged data, or by an unreadable
	// field. Uncertain answers are counted separately, because they say nothing about listings and
	// rules.
	Count(institution string, certain, uncertain *[risk.Deny + 1]uint32)
	// CountChanged takes the place of Count for an answer whose final advice is not the network's.
	CountChanged(institution string, network, final risk.Advice, isUncertain bool)
	// RecordStoppedPayment records a check whose advice was stricter than observe. It must not
	// retain q or v, because the next check overwrites them.
	RecordStoppedPayment(q *check.Query, v *risk.Verdict)
}

// countPayment counts an answer. flushPayments later passes the counts to the PaymentCounter.
func (s *Service) countPayment(scratch *checkScratch, final risk.Advice) {
	q, v := &scratch.query, &scratch.verdict
	if s.config.Payments == nil || !scratch.isServedCaller || q.Payment.Purpose != risk.PurposeScreening || !v.Advice.Valid() {
		return
	}
	isUncertain := v.Stale || payment.Stops(v.Advice) && !hasCertainCause(v)
	if payment.Stops(v.Advice) && !isUncertain {
		s.config.Payments.RecordStoppedPayment(q, v)
	}
	switch {
	case final != v.Advice:
		s.config.Payments.CountChanged(scratch.caller.Institution, v.Advice, final, isUncertain)
	case isUncertain:
		scratch.uncertainCounts[v.Advice]++
	default:
		scratch.certainCounts[v.Advice]++
	}
}

// hasCertainCause reports whether the advice comes from a listing, a rule or the institution's
// local override. It returns false if the only causes are stale or damaged data, an error or an
// unreadable field.
func hasCertainCause(v *risk.Verdict) bool {
	for i := range v.Reasons {
		if v.Reasons[i].Advice != v.Advice || v.Reasons[i].IsSatisfied {
			continue
		}
		switch v.Reasons[i].Rule {
		case risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput:
		default:
			return true
		}
	}
	return false
}

// flushPayments passes the counts of a request to the PaymentCounter.
func (s *Service) flushPayments(scratch *checkScratch) {
	if empty := [risk.Deny + 1]uint32{}; scratch.certainCounts != empty || scratch.uncertainCounts != empty {
		s.config.Payments.Count(scratch.caller.Institution, &scratch.certainCounts, &scratch.uncertainCounts)
		clear(scratch.certainCounts[:])
		clear(scratch.uncertainCounts[:])
	}
}
