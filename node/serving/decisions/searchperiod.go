package decisions

import (
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/payment"
)

// Every payment has an authorization, so its cost must not grow with the stored history. Its payment is sought in
// the two days before it. If no node has the payment there, the search goes on in the recent files, which cover
// the default disk space. An older payment is found by its date or its decision id.

// findAnswersFor returns this node's answers with the transaction id of o, and the time from which it has searched.
func (b *outcomeBatch) findAnswersFor(ctx context.Context, o *apiv1.PaymentOutcome, peers []*apiv1.Decision) (local []*apiv1.Decision, from int64, err error) {
	a, institution := b.archive, b.institution
	from = checklog.FirstSearchFrom(o, a.now())
	local, isKnown := b.recent[o]
	if !isKnown {
		local, err = a.findByTransaction(ctx, o.TransactionId, institution, from)
	}
	if err == nil && from > 0 && !hasWholePayment(o, slices.Concat(local, peers), from) {
		var older []*apiv1.Decision
		searchedFrom := from
		from = a.secondSearchFrom(from)
		older, _, err = a.searchTransaction(ctx, o.TransactionId, institution, from, searchedFrom)
		local = append(local, older...)
	}
	if err != nil {
		return nil, from, err
	}
	local, err = a.withOutcomes(ctx, local, o.Subjects)
	return local, from, err
}

func (a *Archive) secondSearchFrom(first int64) int64 {
	return min(first-payment.RepeatWindowMillis, max(a.logs.Allowed.RecentSince(), a.logs.Advised.RecentSince()))
}

// hasWholePayment reports whether the answers since from have a live check that fits o, and cannot be the rest of
// an earlier payment.
func hasWholePayment(o *apiv1.PaymentOutcome, answers []*apiv1.Decision, from int64) (isFound bool) {
	for _, d := range answers {
		if contradicts(o, d) {
			continue
		}
		if d.AtMs < from+payment.RepeatWindowMillis {
			return false
		}
		if !isFound {
			c := stored.WithoutParties(d, d)
			isFound = c.IsPayment() && !c.IsPast
		}
	}
	return isFound
}

// maxKeptAnswers bounds the memory of a batch whose transaction ids many terminals share.
const maxKeptAnswers = 8

// SearchRecent reports whether the payment of an authorization is missing from the last two days, both here and
// in peers, where the outcome has index i. The other nodes must then be searched again from the returned time.
// It keeps this node's answers in peers, so that [Archive.ReportWithPeers] does not search for them again.
func (a *Archive) SearchRecent(ctx context.Context, o *apiv1.PaymentOutcome, institution string, peers *PeerAnswers, i int) (from int64, needsOlder bool) {
	from = checklog.FirstSearchFrom(o, a.now())
	if from <= 0 || o.TransactionId == "" {
		return 0, false
	}
	local, err := a.findByTransaction(ctx, o.TransactionId, institution, from) // recording the outcome reports the error
	needsOlder = err == nil && !hasWholePayment(o, slices.Concat(local, peers.Of(i)), from)
	if err == nil && (!needsOlder || len(local) > 0) && len(local) <= maxKeptAnswers {
		if peers.recent == nil {
			peers.recent = map[*apiv1.PaymentOutcome][]*apiv1.Decision{}
		}
		peers.recent[o] = local
	}
	return a.secondSearchFrom(from), needsOlder
}
