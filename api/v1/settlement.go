package apiv1

// AnswerSettlement is the part of an [Answer] that says when to pay the payee. All fields are left
// out if the money is settled as usual and the payer needs no warning.
type AnswerSettlement struct {
	// Settlement is delay_settlement or hold_funds.
	Settlement string `json:"settlement,omitempty"`
	// SettlementUntil is when the delay or hold ends. It is left out if there is no fixed end.
	SettlementUntil string `json:"settlement_until,omitempty"`
	// PayerWarning is a warning about the merchant. A wallet can show it to the payer.
	PayerWarning   string `json:"payer_warning,omitempty"`
	PayerWarningZH string `json:"payer_warning_zh,omitempty"`
}

// SettlementOf extracts the settlement fields from a response.
func SettlementOf(r *CheckResponse) AnswerSettlement {
	return AnswerSettlement{Settlement: r.GetSettlement(), SettlementUntil: FormatMillis(r.GetSettlementUntilMs()),
		PayerWarning: r.GetPayerWarning(), PayerWarningZH: r.GetPayerWarningZh()}
}
