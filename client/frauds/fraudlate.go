package frauds

import (
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// A node keeps a finding even if its payment has no stored decision. It then knows only the parties and the date.

func isOnlyFinding(p *stored.Payment) bool { return p.First().Source.OnlyFinding }

// completeFindings takes the time, amount, channel and further parties of such payments from their rows.
func (e *fraudEvidence) completeFindings(cells *paymentCells, rowsByID map[string][]*fraudRow) {
	for _, p := range e.payments {
		if !isOnlyFinding(p) {
			continue
		}
		middayMs, isDated := e.middays[p] // from an earlier file
		if !isDated {
			middayMs = p.First().AtMs
		}
		rows := rowsByID[p.First().TransactionID]
		found := slices.IndexFunc(rows, func(row *fraudRow) bool { return row.isPaymentOf(p, middayMs, cells) })
		if found < 0 && isDated {
			continue
		}
		e.middays[p] = middayMs
		decisions := stored.Decisions(p.Others)
		// Without a row, the start of the day applies. A later time could look like a new fraud once
		// the row has left the file.
		earliestMs := middayMs - payment.RepeatWindowMillis/2
		for _, d := range decisions {
			d.Payment.TimeMs = earliestMs
			if found >= 0 {
				rows[found].complete(d, cells, e.search.Now())
			}
			d.AtMs = d.Payment.TimeMs
		}
		*p = *stored.GroupAll(decisions)[0]
	}
	e.index()
}

// isOnDay allows a day beyond the finding's date, because that may be in another time zone.
func isOnDay(atMs, middayMs int64) bool {
	return max(atMs-middayMs, middayMs-atMs) <= payment.RepeatWindowMillis*3/2
}

func isOnAnyDay(atMs int64, middays []int64) bool {
	return slices.ContainsFunc(middays, func(middayMs int64) bool { return isOnDay(atMs, middayMs) })
}

func (r *fraudRow) isPaymentOf(p *stored.Payment, middayMs int64, cells *paymentCells) bool {
	atMs := cells.timeOf(&r.Row)
	isNear := atMs == 0 || isOnDay(atMs, middayMs)
	return isNear && r.matches(p) && cells.isPaid(&r.Row)
}

func (r *fraudRow) complete(d *apiv1.Decision, cells *paymentCells, nowMs int64) {
	if atMs := cells.timeOf(&r.Row); atMs != 0 && atMs <= nowMs {
		d.Payment.TimeMs = atMs
	}
	if amount, currency, isKnown := cells.amountOf(&r.Row, cells.hasMajorUnits); isKnown {
		d.Payment.Amount, d.Payment.Currency = amount, currency
	}
	d.Payment.Channel, _ = risk.Channels.Canonical(cells.text(&r.Row, "channel"))
	d.Subjects = append(d.Subjects, r.subjects...)
}
