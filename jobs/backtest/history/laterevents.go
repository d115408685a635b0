package history

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

// Bills and ledgers have rows for what happens to a payment later, under the payment's transaction id. These
// rows may have another amount than the payment, so they are matched by their parties.

type parties struct{ payer, payee ID }

// attachLaterEvents gives each booked fraud to its payment, and moves each row that refunds an earlier one to
// h.Refunds. The rows have one transaction id, and are in the order of time. It returns the remaining rows.
func (h *History) attachLaterEvents(checks []*rowCheck) []*rowCheck {
	isLaterEvent := func(c *rowCheck) bool { return c.Source.steps&(listfile.StepBooking|listfile.StepRefunded) != 0 }
	if !slices.ContainsFunc(checks, isLaterEvent) {
		return checks
	}
	paidBy := map[parties]*Payment{}
	var last *rowCheck
	remaining := checks[:0]
	for _, c := range checks {
		row := c.Source
		paid := paidBy[parties{row.Payer, row.Payee}]
		if paid == nil && last != nil && !last.Parties.Differ(c.Parties) {
			paid = last.Source
		}
		switch {
		case row.steps == listfile.StepBooking:
			if paid != nil && c.TransactionID != "" {
				paid.markAsFraud(row)
				row.At = removed
			}
		case row.steps == listfile.StepRefunded && paid != nil && paid.steps != listfile.StepRefunded && paid.At < row.At && row.Amount <= paid.Amount:
			h.Refunds = append(h.Refunds, h.asRefund(*row))
			row.At = removed
		default:
			if !row.isDeclined() {
				paidBy[parties{row.Payer, row.Payee}], last = row, c
			}
			remaining = append(remaining, c)
		}
	}
	return remaining
}

// markAsFraud applies a booking, whose time is when the fraud became known.
func (p *Payment) markAsFraud(booking *Payment) {
	if p.WasChargedBack = true; !p.IsFraud() {
		p.Label, p.ReportedAt = booking.Label, cmp.Or(booking.ReportedAt, booking.At)
	}
}

// asRefund turns a row that was read as a payment into a refund.
func (h *History) asRefund(row Payment) Payment {
	index, isKnown := h.refundDetails[row.details]
	if !isKnown {
		details := h.details[row.details]
		details.Phase, details.IsRefund = risk.PhasePost, true
		index = uint32(len(h.details))
		h.details = append(h.details, details)
		h.refundDetails[row.details] = index
	}
	row.details, row.Label, row.ReportedAt = index, 0, 0
	return row
}
