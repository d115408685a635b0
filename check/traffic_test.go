package check

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/risknet/risknet/risk"
)

// traffic makes checks. Subjects with low numbers are busy, and most others pay rarely.
type traffic struct {
	rng    *rand.Rand
	now    int64
	count  int
	recent []*Query // the last check of each of the newest payments
}

// The positions of the subjects in a query of the traffic.
const (
	ipAt = iota
	deviceAt
	accountAt
	merchantAt
	nameAt
)

// skewed returns a number from 1 to most.
func (tr *traffic) skewed(most float64) int { return int(math.Pow(most, tr.rng.Float64())) }

func (tr *traffic) next() *Query {
	rng := tr.rng
	if rng.IntN(5000) == 0 {
		tr.now += rng.Int64N(5 * dayMillis)
		tr.recent = nil // an id is recognised for a day
	}
	tr.now += int64(tr.skewed(1_500_000))
	var q *Query
	if len(tr.recent) > 0 && rng.IntN(4) == 0 {
		q = tr.reuseID()
	} else {
		q = tr.newPayment()
	}
	if !q.Payment.IsRefund { // a retry may get another answer
		q.Payment.MCC = []string{deniedMCC, largeMCC, "5411", "5411", "5411", "5411", "5411", "5411"}[rng.IntN(8)]
	}
	return q
}

// reuseID returns a check with the id of a recent one. It may or may not be about the same payment.
func (tr *traffic) reuseID() *Query {
	rng := tr.rng
	i := rng.IntN(len(tr.recent))
	q := &Query{Payment: tr.recent[i].Payment, Subjects: slices.Clone(tr.recent[i].Subjects), Institution: tr.recent[i].Institution}
	tr.recent[i] = q
	q.Payment.Phase = []risk.Phase{risk.PhasePre, risk.PhaseIn, risk.PhaseIn}[rng.IntN(3)]
	if rng.IntN(3) == 0 {
		q.Payment.Amount = max(1, q.Payment.Amount+rng.Int64N(200)-100)
	}
	if numberOf(&q.Subjects[accountAt]) != placeholder && rng.IntN(8) == 0 { // another card
		q.Subjects[accountAt] = numberedSubject(risk.KindAccount, risk.RolePayer, tr.skewed(20_000))
	}
	if numberOf(&q.Subjects[accountAt]) == placeholder && rng.IntN(2) == 0 { // a late payer
		q.Subjects[accountAt] = numberedSubject(risk.KindAccount, risk.RolePayer, tr.skewed(20_000))
	}
	if numberOf(&q.Subjects[merchantAt]) == placeholder { // one more identifier
		q.Subjects[merchantAt] = numberedSubject(risk.KindMerchant, risk.RolePayee, tr.skewed(2000))
	}
	return q
}

func (tr *traffic) newPayment() *Query {
	rng := tr.rng
	tr.count++
	payer := tr.skewed(20_000)
	q := &Query{Payment: risk.Payment{
		TransactionID: fmt.Sprint(tr.count), Amount: int64(tr.skewed(1e6)),
		Phase:    []risk.Phase{risk.PhasePre, risk.PhaseIn}[rng.IntN(2)],
		Currency: []string{"CNY", "CNY", "CNY", "CNY", "HKD", "IDR"}[rng.IntN(6)],
	}}
	switch rng.IntN(20) {
	case 0: // a false time
		q.Payment.Time = tr.now + 3_600_000 - rng.Int64N(40*dayMillis)
	case 1: // a row of a file
		q.Payment.Time, q.IsPast = tr.now+3_600_000-rng.Int64N(40*dayMillis), true
	case 2:
		q.Institution = "guest"
	case 3:
		q.Payment.Phase, q.Payment.IsRefund = risk.PhasePost, true
	case 4:
		q.Payment.TransactionID, q.DecisionID = "", fmt.Sprint("decision-", tr.count)
	}
	orPlaceholder := func(number int) int { return number * min(1, rng.IntN(15)) }
	q.Subjects = []Subject{
		numberedSubject(risk.KindIP, risk.RolePayer, orPlaceholder(1+payer%200)),
		numberedSubject(risk.KindDevice, risk.RolePayer, orPlaceholder(1+payer/3)),
		numberedSubject(risk.KindAccount, risk.RolePayer, orPlaceholder(payer)),
		numberedSubject(risk.KindMerchant, risk.RolePayee, orPlaceholder(tr.skewed(2000))),
		numberedSubject(risk.KindPerson, risk.RolePayer, 1+payer%5),
	}
	q.Subjects[nameAt].IsName = true
	if !q.IsPast && !q.Payment.IsRefund && q.Payment.TransactionID != "" {
		tr.recent = append(tr.recent[max(0, len(tr.recent)-5):], q)
	}
	return q
}
