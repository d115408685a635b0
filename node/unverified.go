package node

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/payment/counted"
	"github.com/risknet/risknet/node/answers"
	"github.com/risknet/risknet/node/internal/checklog"
	"github.com/risknet/risknet/risk"
)

// unverifiedTimeout keeps a node that is down from delaying a failed identity check for long.
const unverifiedTimeout = time.Second

// unverifiedPayments takes a payment out of paid_count_today and paid_amount_today if its payer has failed the
// identity check.
type unverifiedPayments struct {
	checker *check.Checker
	stored  *answers.Service
}

// RecordFailure gets only the payer's subjects, so the stored answers supply the others.
func (u unverifiedPayments) RecordFailure(ctx context.Context, named *check.Query) error {
	ctx, cancel := context.WithTimeout(ctx, unverifiedTimeout)
	defer cancel()
	found, err := u.stored.AnswersWithID(ctx, named.Institution, named.Payment.TransactionID)
	if err != nil {
		return err
	}
	for _, d := range answersAwaitingIdentity(found, named) {
		correctCounters(u.checker, d, check.Unverified)
	}
	return nil
}

// answersAwaitingIdentity returns the answers about the named payment, if the last of them was step_up.
func answersAwaitingIdentity(found []*apiv1.Decision, named *check.Query) []*apiv1.Decision {
	parties := &apiv1.Decision{Subjects: checklog.SubjectsOf(named)}
	found = slices.DeleteFunc(found, func(d *apiv1.Decision) bool {
		isPayment := counted.IsPaymentByName(d.Payment.GetPhase(), d.Payment.GetPurpose(), true)
		return !isPayment || d.IsDifferentPayment(parties) || !hasNamedAmount(d.Payment, &named.Payment)
	})
	if len(found) == 0 {
		return nil
	}
	last := slices.MaxFunc(found, func(a, b *apiv1.Decision) int { return cmp.Compare(a.AtMs, b.AtMs) })
	if last.Answer != nil && last.Answer.Advice != risk.StepUp.String() { // v0.4.0 does not send its advice
		return nil
	}
	// An id can return after a day, as another payment.
	return slices.DeleteFunc(found, func(d *apiv1.Decision) bool { return last.AtMs-d.AtMs > (24 * time.Hour).Milliseconds() })
}

// hasNamedAmount reports whether a payment has the amount and the currency, as far as they were named.
func hasNamedAmount(p *apiv1.Payment, named *risk.Payment) bool {
	code := func(name string) string {
		canonical, _ := risk.Currencies.Canonical(strings.ToUpper(name))
		return cmp.Or(canonical, strings.ToUpper(name))
	}
	hasAmount := named.Amount == 0 || named.Amount == p.GetAmount()
	return hasAmount && (named.Currency == "" || code(named.Currency) == code(p.GetCurrency()))
}
