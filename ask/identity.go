package ask

import "context"

// identityCheck is the JSON form of an IdentityCheck.
type identityCheck struct {
	Result        string        `json:"result"`
	Subjects      []wireSubject `json:"subjects"`
	LedgerSize    uint64        `json:"size,string"`
	TransactionID string        `json:"transactionId,omitempty"`
	Amount        int64         `json:"amount,omitempty"`
	Currency      string        `json:"currency,omitempty"`
}

// RecordIdentityCheck records whether the payer passed the verification that asked advised. Then check the payment
// again. Like [Client.Call], it waits for the node in both modes.
//
// If p has AmountDecimal, the node takes the amount from its stored decision. A payment at a terminal needs Amount.
func (c *Client) RecordIdentityCheck(ctx context.Context, p Payment, asked Result, hasPassed bool) error {
	request := identityCheck{
		Result: "failed", Subjects: p.wireSubjects(), LedgerSize: asked.Answer.LedgerSize,
		TransactionID: p.TransactionID, Amount: p.Amount, Currency: p.Currency,
	}
	if hasPassed {
		request.Result = "passed"
	}
	err := c.Call(ctx, "Attestations/AddIdentityCheck", &request, &struct{}{})
	if statusOf(err) == Refused {
		return p.withoutIdentifiers(err)
	}
	return err
}
