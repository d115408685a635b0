package partner

import apiv1 "github.com/risknet/risknet/api/v1"

// AcceptanceID returns the id of the advance approval for a partner institution and a currency; see
// [AllowInAdvance]. Ids of holds and warnings never have this form, so a partner's message cannot
// replace an approval.
func AcceptanceID(partner, currency string) string { return partner + " " + currency }

// Accepts reports whether an advance approval covers the hold. approval is an [AllowInAdvance]
// message, which applies to requests made at or after its timestamp. The caller must limit the hold
// to approval.Hours.
func Accepts(approval *apiv1.PartnerMessage, h *HoldState) bool {
	return approval != nil && approval.AtMs <= h.AskedAtMs && h.State == Asked && h.Reference == "" && approval.Currency == h.Currency && h.Amount <= approval.Amount
}

// IsAskerError reports whether a hold was refused because the requesting institution made a mistake: the payer is not
// its customer, or the order does not exist.
func IsAskerError(reason string) bool {
	return reason == "unknown_order" || reason == "not_your_customer"
}

// CountHold adds a hold to the statistics about a partner. A hold counts as Right if the payer got
// the money back, and as Wrong if it was released to the merchant.
func CountHold(r *apiv1.PartnerRecord, h *apiv1.Hold) {
	r.Holds++
	if h.Withdrawn && h.State != Refused {
		r.Withdrawn++
		return
	}
	switch h.State {
	case Asked, Held, PartlyHeld:
		r.Open++
	case Returned:
		r.Right++
	case Released:
		if h.Reason == "refunded" {
			r.Right++
		} else {
			r.Wrong++
		}
	case Refused:
		if IsAskerError(h.Reason) {
			r.NotTheirs++ // not the asker's order or customer
		} else {
			r.TooLate++
		}
	case Lapsed:
		r.Unanswered++
	case Expired:
		r.Expired++
	}
}

// CountWarning adds a warning to the statistics about a partner.
func CountWarning(r *apiv1.PartnerRecord, w *apiv1.OrderWarning) {
	r.Warnings++
	switch w.State {
	case Confirmed:
		r.Confirmed++
	case NotConfirmed:
		r.NotConfirmed++
	}
}
