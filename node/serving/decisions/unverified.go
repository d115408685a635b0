package decisions

import (
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/payment"
)

// A failed identity check is no outcome, but it changes the counters, so it is part of the history. The outcomes log
// gets a record for each check of the payment: kindUnverified, and the decision without its facts and counters.
// Only a [Replay] reads these records.
const kindUnverified = 'i'

// Unverified is the result with which a [Replay] calls [Archive.OnAuthorization] for a failed identity check.
const Unverified = "unverified"

// StoreUnverified records that the payer of a payment has failed the identity check. If the log cannot take that, it
// raises its own alarm, and a later fill counts the payment as paid.
func (a *Archive) StoreUnverified(p *stored.Payment) {
	at := max(a.now()-1, p.Last().AtMs) // a retry in this millisecond must come after it
	for _, c := range filter(p.Checks, isCounted) {
		d := shallowCopy(c.Source)
		d.Facts, d.Evidence, d.Counters, d.Outcomes = nil, nil, nil, nil
		if data, err := d.MarshalVT(); err == nil {
			a.logs.Outcomes.Append(at, [2]uint64{unverifiedKey(d)}, slices.Insert(data, 0, kindUnverified))
		}
	}
	_ = a.logs.Outcomes.Flush() // Flush logs its errors
}

func unverifiedKey(d *apiv1.Decision) uint64 { return hashKey(kindUnverified, d.Id) }

func isUnverified(record []byte) bool { return len(record) > 0 && record[0] == kindUnverified }

func isOutcomeOrUnverified(record []byte) bool {
	return checklog.IsOutcome(record) || isUnverified(record)
}

func (r *Replay) addUnverified(record []byte) {
	d := &apiv1.Decision{}
	if d.UnmarshalVT(record[1:]) != nil || d.Payment == nil || d.AtMs < r.from || r.callbacks.OnAuthorization == nil {
		return
	}
	if r.WithGuests || d.Institution == r.institution {
		r.callbacks.OnAuthorization(d, Unverified, payment.Counted{})
	}
}
