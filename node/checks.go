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

// newChecks creates the service that answers payment checks.
func (n *Node) newChecks() *serving.Service {
	return serving.New(serving.Config{
		Institution: n.creds.Identity.Institution,
		Words:       n.cfg.Words, // custom values for payment fields
		CheckWait:   n.cfg.Limits.CheckWait,
		SizeWait:    n.cfg.Limits.SizeWait, // maximum wait for the ledger to reach a requested size
		Now:         n.now,
		Checker:     n.checker,
		Keys:        n.keys,
		Metrics:     n.metrics.checks,

		StageOf: func(caller Identity) (*serving.AnswerUsage, error) {
			return n.access.usageOf(caller, &n.institution.answerUsage)
		},
		CallerOf:   callerOf,
		IsServed:   n.access.isServed,
		MaySendRaw: func(caller Identity) error { return n.access.mayUse(caller, doorRaw) }, // unhashed identifiers
		Record:     newAnswerRecorder(n.features.lookback, n.rules.brake, n.features.links),
		Prefetch:   n.rules.brake.PrefetchPayer,
		Unrecorded: n.features.lookback.CountDropped, // counts the answers that Record dropped
		Payments:   n.features.paymentCounts,

		Decisions: n.features.answers.Recorder, ResponseCodes: serving.NewResponseCodes(&n.cfg.ResponseCodes),
	})
}

// newAnswerRecorder returns a callback that passes each answer to the components that record
// payments. The callback reports whether the journal of past answers dropped the record.
func newAnswerRecorder(journal *lookback.Keeper, ruleBrake *brake.Keeper, merchants *links.Keeper) func(*Identity, *check.Query, *risk.Verdict) (dropped bool) {
	return func(caller *Identity, q *check.Query, v *risk.Verdict) (dropped bool) {
		if v.Advice == risk.Allow {
			ruleBrake.RecordPayer(q)
		}
		if q.Payment.Purpose == risk.PurposeOnboarding {
			merchants.RecordOnboarding(caller, q)
		}
		return journal.Record(caller, q, v)
	}
}

// A Past is a service that answers checks as of an earlier time; see [serving.Historical].
type Past = serving.Historical

// NewPast returns a Past that answers checks from st as of the given time. keys holds the available
// token keys; st determines which of them are used.
func NewPast(ctx context.Context, st *store.Store, keys []TokenKey, at time.Time) (*Past, error) {
	return serving.NewHistorical(ctx, st, keys, at)
}
