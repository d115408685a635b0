package blame

import (
	"slices"
	"time"
)

// Outcome is the outcome of a payment, as far as the institution knows.
type Outcome uint8

const (
	OutcomeUnknown Outcome = iota
	OutcomeGood
	OutcomeFraud
)

// StoppedPayment is a payment that was stopped because its shop or terminal had been reported for
// fraud.
type StoppedPayment struct {
	At    int64  // time of the payment, in Unix milliseconds
	Payer string // identifies the payer
	// HasUsualAmount is set if the amount is typical of the payer; see [IsUsualAmount].
	HasUsualAmount bool
	Outcome        Outcome
}

// IsUsualAmount reports whether an amount is large enough to be typical of the cardholder. payments
// is the number of the cardholder's earlier payments, and mean is their average amount.
//
// [IsClean] counts only typical amounts as evidence. Otherwise a thief could make a place look
// clean with tiny payments on stolen cards.
func IsUsualAmount(payments, mean, amount int64) bool { return payments >= 10 && 2*amount >= mean }

// IsClean reports whether a reported place appears to be free of fraud again, judging by the
// payments of one institution's customers. lastFraudAt is the time of the latest fraud that any
// institution reported there.
//
// The place is clean once enough different payers have made good payments since lastFraudAt. If one
// in n payments up to that time was a fraud, n payers are needed.
func IsClean(payments []StoppedPayment, lastFraudAt int64) bool {
	earlierPayments, frauds, goodPayers := 1, 1, map[string]bool{}
	for _, p := range payments {
		switch {
		case p.At <= lastFraudAt:
			earlierPayments++
			if p.Outcome == OutcomeFraud {
				frauds++
			}
		case p.Outcome == OutcomeFraud:
			return false // a new fraud that is not reported yet
		case p.Outcome == OutcomeGood && p.HasUsualAmount:
			goodPayers[p.Payer] = true
		}
	}
	return len(goodPayers)*frauds >= earlierPayments
}

// minFrauds is the minimum number of frauds for a reliable percentile in [DiscoveryDelay].
const minFrauds = 10

// DiscoveryDelay estimates how long cardholders take to dispute a fraud. It returns the 90th percentile of
// delays. Each delay is the time from a fraud until the institution learned of it. ok is false if there
// are too few delays.
func DiscoveryDelay(delays []time.Duration) (percentile time.Duration, ok bool) {
	if len(delays) < minFrauds {
		return 0, false
	}
	sorted := slices.Sorted(slices.Values(delays))
	return sorted[(9*len(sorted)+9)/10-1], true
}
