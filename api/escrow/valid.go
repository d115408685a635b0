package escrow

import (
	"unicode/utf8"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ValidateText checks the length and encoding of a free-text field.
func ValidateText(field, text string) error {
	if len(text) > partner.MaxNoteBytes || !utf8.ValidString(text) {
		return problem.Errorf("%s: has %d bytes; at most %d are allowed, in UTF-8", field, len(text), partner.MaxNoteBytes)
	}
	return nil
}

// ValidateNewOrder checks that an order to be added is well formed.
func ValidateNewOrder(o *apiv1.NewEscrowOrder) error {
	if err := partner.ValidateOrderNumber(o.GetOrder()); err != nil {
		return err
	}
	switch {
	case o.PaidBy == "":
		return problem.Errorf("paid_by: is missing for order %s; specify the buyer's institution, or \"other\" if that institution has no node", o.Order)
	case !risk.Currencies.Has(o.Currency):
		return problem.Errorf("currency: order %s has the invalid currency %.20q; use an ISO 4217 code, such as CNY", o.Order, o.Currency)
	case o.Amount <= 0 || o.Amount > MaxAmount:
		return problem.Errorf("amount: order %s is for %s; the amount must be more than 0 and at most %s",
			o.Order, partner.Amount(o.Amount, o.Currency), partner.Amount(MaxAmount, o.Currency))
	}
	return nil
}

// ValidateChange checks that a request to change orders is well formed. It does not check the order
// numbers.
func ValidateChange(req *apiv1.ChangeEscrowOrdersRequest) error {
	isPayment := req.Change == PaidOut || req.Change == Returned
	switch {
	case !isPayment && req.Change != Delivered && req.Change != Refunded && req.Change != Remove:
		return problem.Errorf("change: %.40q must be delivered, refunded, paid_out, returned or remove", req.Change)
	case req.Amount < 0 || req.Amount > 0 && (len(req.Orders) != 1 || !isPayment && req.Change != Refunded):
		return problem.Errorf("amount: must be more than 0, and applies only to a refund, payout or return of a single order")
	case req.Change == Delivered && req.Reference == "":
		return problem.Errorf("reference: is missing; specify the carrier's delivery reference, because the merchant's own claim is not proof of delivery")
	case req.Change == Refunded && req.Amount != 0 && req.Reference == "":
		return problem.Errorf("reference: is missing; a partial refund needs a refund number so that it is not counted twice")
	case req.Change == Remove && req.Reference == "":
		return problem.Errorf("reason: is missing; explain why you are removing the order")
	case isPayment && req.Reference != "":
		return problem.Errorf("reference: a reference is not allowed with %s; omit it", req.Change)
	}
	return ValidateText("reference", req.Reference)
}
