package client

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// IdentityCheck is the result of re-verifying a payer after a check advised step_up
// (verify the person again).
type IdentityCheck struct {
	Passed bool
	Valid  time.Duration // validity period of the result; zero means 24 hours
	// Size is the ledger size, copied from the answer that advised step_up.
	// A listing added or revised later requires a new verification. Zero means the current size
	// of the node's ledger.
	Size uint64
}

// AddIdentityCheck reports an identity check to our nodes. question is the payment that got the
// advice step_up. The result covers that payment; see docs/integrate/identity.md. A passed
// check without a transaction ID is refused.
//
// If the subjects include a terminal or store but no device, the result is valid for only one
// payment. question must then also contain the transaction ID, amount and currency. A failed check
// with a transaction ID takes that payment out of the payer's spending.
func (c *Client) AddIdentityCheck(
	ctx context.Context, question *Question, check IdentityCheck,
) (*apiv1.IdentityCheckResponse, error) {
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	checkRequest, _ := question.Request(keys, nil)
	return c.addIdentityCheck(ctx, checkRequest.Subjects, checkRequest.Payment, check)
}

// AddIdentityCheckOf reports an identity check for the recorded decision d, which supplies the
// subjects, the payment and the ledger size. See [Client.AddIdentityCheck].
func (c *Client) AddIdentityCheckOf(
	ctx context.Context, d *apiv1.Decision, check IdentityCheck,
) (*apiv1.IdentityCheckResponse, error) {
	if d.LookUp {
		return nil, errLookUp
	}
	if d.Payment.GetRefund() {
		return nil, errRefund
	}
	check.Size = d.Answer.GetSize()
	return c.addIdentityCheck(ctx, d.Subjects, d.Payment, check)
}

func (c *Client) addIdentityCheck(
	ctx context.Context, subjects []*apiv1.Subject, payment *apiv1.Payment, check IdentityCheck,
) (*apiv1.IdentityCheckResponse, error) {
	in := &apiv1.IdentityCheck{Result: "failed", Subjects: subjects, ValidMs: check.Valid.Milliseconds(), Size: check.Size}
	if check.Passed {
		in.Result = "passed"
	}
	if !hasPayerDevice(subjects) || payment.GetTransactionId() != "" {
		in.TransactionId, in.Amount, in.Currency = payment.GetTransactionId(), payment.GetAmount(), payment.GetCurrency()
		if amount, err := risk.ParseAmount(payment.GetAmountDecimal(), strings.ToUpper(in.Currency)); err == nil && in.Amount == 0 {
			in.Amount = amount
		}
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.IdentityCheckResponse, error) {
		return apiv1.NewAttestationsClient(conn).AddIdentityCheck(ctx, in)
	})
}

func hasPayerDevice(subjects []*apiv1.Subject) bool {
	return slices.ContainsFunc(subjects, func(s *apiv1.Subject) bool {
		return s.Kind == risk.KindDevice.String() && s.Role != risk.RolePayee.String()
	})
}
