package node

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/fills"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// unverifiedPayments takes a payment out of paid_count_today and paid_amount_today if its payer has failed the
// identity check.
type unverifiedPayments struct {
	checker  *check.Checker
	stored   *answers.Service
	counters *fills.Keeper
}

// RecordFailure gets only the payer's subjects, so the stored answers supply the others.
func (u unverifiedPayments) RecordFailure(ctx context.Context, named *check.Query) error {
	return correcting(ctx, u.counters, func() error { return u.recordFailure(ctx, named) })
}

func (u unverifiedPayments) recordFailure(ctx context.Context, named *check.Query) error {
	found, isComplete := u.stored.SearchTransaction(ctx, named.Institution, named.Payment.TransactionID)
	if p := paymentAwaitingIdentity(found, named); p != nil {
		for _, c := range p.Checks {
			correctCounters(u.checker, c.Source, check.Declined)
		}
		if u.stored.Archive != nil {
			u.stored.Archive.StoreUnverified(p)
		}
		return nil
	}
	if !isComplete {
		return rpcerror.Errorf(problem.NotNow, "transaction_id: the failure was recorded, but the amount may still count towards the payer's limit, because one of your nodes did not return its decisions; report the failure again later")
	}
	return nil
}

// paymentAwaitingIdentity returns the newest of the named payments whose last advice was step_up, or nil.
func paymentAwaitingIdentity(found []*apiv1.Decision, named *check.Query) *stored.Payment {
	parties := stored.PartiesOf(checklog.SubjectsOf(named))
	for _, p := range slices.Backward(stored.Group(found)) {
		if p.Last().Advice == risk.StepUp && !p.Parties.Differ(parties) && hasNamedAmount(p, &named.Payment) {
			return p
		}
	}
	return nil
}

// hasNamedAmount reports whether a payment has the amount and the currency, as far as they were named.
func hasNamedAmount(p *stored.Payment, named *risk.Payment) bool {
	hasAmount := slices.ContainsFunc(p.Checks, func(c *stored.Check) bool { return named.Amount == 0 || named.Amount == c.Amount })
	currency := payment.CurrencyCode(strings.ToUpper(named.Currency))
	return hasAmount && (currency == "" || strings.EqualFold(currency, p.First().Currency))
}
