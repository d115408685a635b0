package node

import (
	"context"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/brake"
	"github.com/risknet/risknet/node/links"
	"github.com/risknet/risknet/node/lookback"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// newChecks returns the service that answers checks, with the parts of this node that it uses.
func (n *Node) newChecks() *serving.Service {
	return serving.New(serving.Config{
		Institution: n.creds.Identity.Institution, Words: n.cfg.Words,
		CheckWait: n.cfg.Limits.CheckWait, SizeWait: n.cfg.Limits.SizeWait, Now: n.now,
		Checker: n.checker, Keys: n.keys, Stage: &n.institution.stage, Metrics: n.metrics.checks,
		CallerOf:   callerOf,
		IsServed:   n.access.isServed,
		MaySendRaw: func(caller Identity) error { return n.access.mayUse(caller, doorRaw) },
		Record:     recorder(n.features.lookback, n.rules.brake, n.features.links),
		Prefetch:   n.rules.brake.PrefetchPayer,
		Unrecorded: n.features.lookback.CountDropped,
		Payments:   n.features.paymentCounts,

		Decisions: n.features.answers.Recorder, ResponseCodes: serving.NewResponseCodes(&n.cfg.ResponseCodes),
	})
}

// recorder passes answers to the parts of the node that remember payments. It reports whether the journal has dropped one.
func recorder(journal *lookback.Keeper, payers *brake.Keeper, merchants *links.Keeper) func(*Identity, *check.Query, *risk.Verdict) (dropped bool) {
	return func(caller *Identity, q *check.Query, v *risk.Verdict) (dropped bool) {
		if v.Advice == risk.Allow {
			payers.RecordPayer(q)
		}
		if q.Payment.Purpose == risk.PurposeOnboarding {
			merchants.RecordOnboarding(caller, q)
		}
		return journal.Record(caller, q, v)
	}
}

// Past answers checks as of an earlier time; see package serving.
type Past = serving.Historical

// NewPastListings returns the view of a state. keys are the token keys that may be needed; the state says which
// ones are.
func NewPast(ctx context.Context, st *store.Store, keys []TokenKey, at time.Time) (*Past, error) {
	return serving.NewHistorical(ctx, st, keys, at)
}
