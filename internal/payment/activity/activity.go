// Package activity adds up an institution's stored answers about one subject. A node does that from its index of
// tokens. The console does it from a search if the nodes have no index.
package activity

import (
	"cmp"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/payers"
)

const (
	// MaxAnswers is how many of a subject's answers are read.
	MaxAnswers = 5000

	maxNewest, maxBusiest = 10, 10
	tallyMillis           = int64(15 * time.Minute / time.Millisecond)
)

// Summary is a subject's activity, without the other payees.
type Summary struct {
	*apiv1.SubjectActivity
	payees, payers, devices partySet
}

// Sum adds up the newest of a subject's answers, at most limit. Give it one more to have the cut noted.
func Sum(subject *apiv1.Subject, answers []*apiv1.Decision, limit int) *Summary {
	s := &Summary{SubjectActivity: &apiv1.SubjectActivity{}}
	answers = newestFirst(answers)
	if len(answers) > limit {
		answers = answers[:limit]
		s.ReadFromMs = answers[limit-1].AtMs
	}
	payments := Payments(answers)
	s.Newest = payments[:min(len(payments), maxNewest)]
	s.Tallies = tally(payments)
	var addresses partySet
	for _, p := range payments {
		if id := p.Payment.GetTransactionId(); id != "" {
			s.TransactionIds = append(s.TransactionIds, id)
		}
		s.payees.addUnless(subject, PayeeOf(p), p)
		s.payers.addUnless(subject, PayerOf(p), p)
		s.devices.addUnless(subject, DeviceOf(p), p)
		addresses.addUnless(subject, addressOf(p), p)
	}
	slices.Sort(s.TransactionIds)
	s.Payees, s.Payers = s.payees.busiest(), s.payers.busiest()
	s.Devices, s.Addresses = s.devices.busiest(), addresses.busiest()
	return s
}

type tallyKey struct {
	fromMs                    int64
	advice, outcome, currency string
}

func tally(payments []*apiv1.Decision) []*apiv1.PaymentTally {
	tallies := map[tallyKey]*apiv1.PaymentTally{}
	for _, p := range payments {
		key := tallyKey{payers.PaidAt(p) / tallyMillis * tallyMillis, p.Answer.GetAdvice(), OutcomeOf(p), p.Payment.GetCurrency()}
		if tallies[key] == nil {
			tallies[key] = &apiv1.PaymentTally{FromMs: key.fromMs, Advice: key.advice, Outcome: key.outcome, Currency: key.currency}
		}
		tallies[key].Payments++
		tallies[key].Amount += p.Payment.GetAmount()
	}
	return slices.SortedFunc(maps.Values(tallies), func(a, b *apiv1.PaymentTally) int { return cmp.Compare(a.FromMs, b.FromMs) })
}
