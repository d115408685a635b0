package decisions

import (
	"bytes"
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// OrderHistory is the part of the history with one transaction id.
type OrderHistory struct {
	Checks  []*apiv1.Decision // and refunds, with all their outcomes
	Records []OrderRecord     // for a [Replay], oldest first
}

// OrderRecord is a check, or an outcome of that check.
type OrderRecord struct {
	*apiv1.HistoryRecord
	DecisionID string
}

func (h *OrderHistory) add(d *apiv1.Decision, at int64, record []byte) {
	h.Records = append(h.Records, OrderRecord{&apiv1.HistoryRecord{AtMs: max(at, d.AtMs), Data: bytes.Clone(record)}, d.Id})
}

// maxOtherChecks bounds the checks of other subjects in an order, because many shops may use one transaction id.
const maxOtherChecks = 64

// ReadOrder returns the history of a check's order, as it was stored before another decision. f has found the check. The
// history is empty if one of f's previous pages had a check of the order.
func (a *Archive) ReadOrder(ctx context.Context, f *Filter, found, before *apiv1.Decision) (h OrderHistory, err error) {
	id, err := ParseID(found.Id)
	if err != nil {
		return h, err
	}
	key, transactionID := id.Key(), stored.TransactionID(found)
	if transactionID != "" {
		key = TransactionKey(transactionID)
	}
	add := func(_ string, at int64, record []byte) bool {
		if len(h.Checks) >= maxOtherChecks && !f.mayHaveSubject(record) {
			return true
		}
		d := a.decodeAnyCheck(record)
		if d != nil && !d.LookUp && d.Id < before.Id && d.Institution == f.institution && stored.TransactionID(d) == transactionID {
			h.Checks = append(h.Checks, d)
			h.add(d, at, record)
		}
		return len(h.Checks) < maxRecordsPerKey
	}
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		if err := log.FindBetween(ctx, key, found.AtMs-maxPaymentAgeMillis, before.AtMs+1, add); err != nil {
			return h, err
		}
	}
	wasFound := func(d *apiv1.Decision) bool {
		return d.Id >= f.belowID && f.matchesAtAnyTime(d) && (f.req.WithRefunds || !isRefund(d))
	}
	if slices.ContainsFunc(h.Checks, wasFound) {
		return OrderHistory{}, nil
	}
	for _, d := range h.Checks {
		if err := a.addOutcomeRecords(ctx, &h, d, before.AtMs); err != nil {
			return h, err
		}
	}
	slices.SortStableFunc(h.Records, func(a, b OrderRecord) int { return checklog.CompareRecords(a.HistoryRecord, b.HistoryRecord) })
	return h, nil
}

func (a *Archive) addOutcomeRecords(ctx context.Context, h *OrderHistory, d *apiv1.Decision, until int64) error {
	add := func(_ string, at int64, record []byte) bool {
		if at <= until {
			h.add(d, at, record)
		}
		return true
	}
	id, _ := ParseID(d.Id) // it was parsed when d was decoded
	outcomes, err := a.logs.readRecords(ctx, id)
	if err != nil {
		return err
	}
	d.Outcomes = outcomes.outcomes()
	for _, r := range outcomes.records {
		add(r.origin, r.at, r.data)
	}
	return a.logs.Outcomes.FindBetween(ctx, unverifiedKey(d), d.AtMs, until+1, add)
}
