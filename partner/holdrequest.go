package partner

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// NewHoldRequest returns the message that requests a hold from a partner. If in specifies no
// duration, no end time and no police or court order, the duration is MaxHours.
func NewHoldRequest(in *apiv1.AskHoldRequest) *apiv1.PartnerMessage {
	currency, _ := risk.Currencies.Canonical(in.Currency)
	m := &apiv1.PartnerMessage{To: in.Partner, What: Ask, Orders: []string{in.Order}, Amount: in.Amount, Currency: cmp.Or(currency, in.Currency),
		Code: in.Code, Words: in.Words, Hours: in.Hours, Reference: in.Reference, UntilMs: in.UntilMs}
	if m.Hours == 0 && m.Reference == "" && m.UntilMs == 0 {
		m.Hours = MaxHours
	}
	return m
}
