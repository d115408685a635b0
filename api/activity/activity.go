// Package activity adds up an institution's stored answers about one subject. A node does that from its index of
// tokens. The console does it from a search if the nodes have no index. [Complete] turns the results of
// a filtered search into whole payments.
package activity

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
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
	var addresses partySet
	var sales []payers.Sale
	var payments []*stored.Payment
	for _, p := range NewestFirst(stored.GroupAll(answers)) {
		if id := p.First().Source.Payment.GetTransactionId(); id != "" {
			s.TransactionIds = append(s.TransactionIds, id) // a hold can also follow a lone check in phase post
		}
		if !p.IsCounted() {
			continue
		}
		payments = append(payments, p)
		row := Row(p)
		if len(s.Newest) < maxNewest {
			s.Newest = append(s.Newest, row)
		}
		if payer := payerOf(p); payer != nil && !AreSame(payer, subject) {
			count(s.payers.findOrAdd(payer), p)
			sales = append(sales, payers.SaleOf(p))
		}
		s.payees.addUnless(subject, payeeOf(p), p)
		s.devices.addUnless(subject, DeviceOf(row), p)
		addresses.addUnless(subject, addressOf(row), p)
	}
	slices.Sort(s.TransactionIds)
	s.Tallies = tally(payments)
	s.Payees, s.Payers = s.payees.busiest(), s.payers.busiest()
	s.Payers.Count = uint32(payers.Tally(sales).All) // the list shows each card of a payer, because each has its own page
	s.Devices, s.Addresses = s.devices.busiest(), addresses.busiest()
	return s
}

type tallyKey struct {
	fromMs                    int64
	advice, outcome, currency string
}

func tally(payments []*stored.Payment) []*apiv1.PaymentTally {
	tallies := map[tallyKey]*apiv1.PaymentTally{}
	for _, p := range payments {
		key := tallyKey{
			fromMs:   p.First().PaidAtMs() / tallyMillis * tallyMillis,
			advice:   p.StrictestAdvice().String(),
			outcome:  cmp.Or(p.Finding().Result, p.Authorization()).String(),
			currency: p.First().Currency,
		}
		if tallies[key] == nil {
			tallies[key] = &apiv1.PaymentTally{FromMs: key.fromMs, Advice: key.advice, Outcome: key.outcome, Currency: key.currency, Paid: new(uint32)}
		}
		tallies[key].Payments++
		tallies[key].Amount += p.Amount
		if p.IsPaid() {
			*tallies[key].Paid++
		}
	}
	return slices.SortedFunc(maps.Values(tallies), func(a, b *apiv1.PaymentTally) int { return cmp.Compare(a.FromMs, b.FromMs) })
}
