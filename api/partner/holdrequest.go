package partner

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// NewHoldRequest returns the message that asks another institution to withhold the money for a
// purchase. If req has no Hours, UntilMs or Reference, the hold lasts MaxHoldHours. Reference is the
// number of a police or court document.
func NewHoldRequest(req *apiv1.AskHoldRequest) *apiv1.PartnerMessage {
	currency, _ := risk.Currencies.Canonical(req.Currency)
	m := &apiv1.PartnerMessage{To: req.Partner, What: Ask, Orders: []string{req.Order}, Amount: req.Amount, Currency: cmp.Or(currency, req.Currency),
		Code: req.Code, Words: req.Words, Hours: req.Hours, Reference: req.Reference, UntilMs: req.UntilMs} // Words is a free-text note
	if m.Hours == 0 && m.Reference == "" && m.UntilMs == 0 {
		m.Hours = MaxHoldHours
	}
	return m
}
