package decisions

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// outcomeBatch records the outcomes of one request.
type outcomeBatch struct {
	archive     *Archive
	institution string
	gaps        gapReader
	added       newOutcomes
	lacksPeer   bool // another node of the institution is unreachable
	// forwarded holds, by decision id, the outcomes that other nodes will store after this batch.
	forwarded map[string][]*apiv1.PaymentOutcome
	recent    map[*apiv1.PaymentOutcome][]*apiv1.Decision // see [Archive.SearchRecent]
}

// record records one valid outcome. peers and peerRefunds hold the other nodes' answers with its transaction id.
func (b *outcomeBatch) record(ctx context.Context, o *apiv1.PaymentOutcome, peers, peerRefunds []*apiv1.Decision) (result OutcomeResultWithPeers) {
	if b.lacksPeer && !identifiesPayment(o) {
		return result
	}
	var named *apiv1.Decision
	order := truncate(o.TransactionId)
	if o.DecisionId != "" {
		if named, result.Err = b.archive.findNamedAnswer(ctx, b.gaps, o.DecisionId, b.institution); result.Err != nil {
			return result
		}
		order = cmp.Or(stored.TransactionID(named), named.Id)
	}
	unlock := b.archive.orderLocks.lock(order)
	defer unlock()
	if isRefund(named) {
		return b.recordForRefund(ctx, o, named)
	}
	switch refund := b.findDeclinedRefund(ctx, o, peers, peerRefunds); {
	case slices.Contains(peerRefunds, refund):
		return OutcomeResultWithPeers{PeerAnswers: []*apiv1.Decision{refund}}
	case refund != nil:
		return b.recordForRefund(ctx, o, refund)
	}
	local, assignments, err := b.findPayment(ctx, o, named, b.withForwarded(peers))
	if _, isMismatch := errors.AsType[mismatchError](err); isMismatch && b.lacksPeer {
		return result // the unreachable node may have the payment, so the caller must try again
	}
	if err != nil {
		result.Err = err
		return result
	}
	for _, to := range assignments {
		result.IsOnlyFinding = to.Payment.First().IsOnlyFinding
		switch {
		case b.lacksPeer && suggestsOtherAttempt(o, to.Payment):
		case to.IsStale, o.MayBeRepeat && o.AtMs == 0 && to.Payment.RepeatsDisputeStep(outcome.Parse(o.Result)):
			result.Decisions += uint32(len(to.Checks))
		default:
			r := &outcomeReport{assignment: to, reported: o, result: outcome.Parse(o.Result), local: local}
			result.Err = cmp.Or(result.Err, b.apply(ctx, r, &result))
		}
	}
	return result
}

// withForwarded lets an outcome see the earlier outcomes of its batch.
func (b *outcomeBatch) withForwarded(peers []*apiv1.Decision) []*apiv1.Decision {
	peers = slices.Clone(peers)
	for i, d := range peers {
		if pending := b.forwarded[d.Id]; pending != nil {
			peers[i] = proto.CloneOf(d)
			peers[i].Outcomes = append(peers[i].Outcomes, pending...)
			sortOutcomes(peers[i].Outcomes)
		}
	}
	return peers
}

// findPayment also returns this node's answers with the payment's transaction id. named is the decision that o
// names by its id, or nil.
func (b *outcomeBatch) findPayment(ctx context.Context, o *apiv1.PaymentOutcome, named *apiv1.Decision, peers []*apiv1.Decision) (local []*apiv1.Decision, to []assignment, err error) {
	a := b.archive
	if named != nil {
		if err := a.addOutcomes(ctx, named); err != nil {
			return nil, nil, err
		}
		local = append(a.findOtherAnswers(ctx, o, named), named)
		only := assignToDecision(o, named, slices.Concat(local, peers))
		if err := refuseAmbiguousRepeat(o, only.Payment, only.Payment); err != nil {
			return nil, nil, err
		}
		return local, []assignment{only}, ctx.Err()
	}
	local, from, err := b.findAnswersFor(ctx, o, peers)
	if err != nil {
		return nil, nil, err
	}
	answers := slices.Concat(local, peers)
	if a.lacksDecision(o, answers) {
		return b.assignWithoutDecision(o)
	}
	if len(answers) == 0 {
		return nil, nil, a.noPaymentError(ctx, b.gaps, o, from)
	}
	to, err = assign(o, answers)
	return local, to, err
}

// apply stores an outcome with this node's answers, lists the other answers in result, and updates the
// counters.
func (b *outcomeBatch) apply(ctx context.Context, r *outcomeReport, result *OutcomeResultWithPeers) error {
	now := b.archive.now()
	o := payment.Outcome{Result: r.result, AtMs: r.timeToStore(now)}
	r.noteBefore()
	r.added = filter(r.Checks, r.isNewTo)
	last := r.lastCheck()
	for _, c := range r.added {
		record := &apiv1.PaymentOutcome{
			DecisionId: c.Source.Id, TransactionId: c.Source.Payment.GetTransactionId(),
			Result: r.reported.Result, AtMs: o.AtMs, Note: r.reported.Note, PaidFromMs: c.PaidAtMs(),
			DayEndMs: r.reported.DayEndMs,
		}
		isCopy := r.result == outcome.Declined && (c != last || r.isForLaterCheck(c))
		if !r.isLocal(c) {
			b.forwarded[c.Source.Id] = append(b.forwarded[c.Source.Id], record)
		} else if !b.store(record, now, isCopy) {
			return errNotStored
		}
		r.Payment.AddOutcome(c, o)
	}
	for _, c := range r.Checks {
		// A repeated outcome that a later one has superseded is not sent to the sibling again.
		if !r.isLocal(c) && (r.isCurrent() || slices.Contains(r.added, c)) {
			result.PeerAnswers = append(result.PeerAnswers, c.Source)
		} else {
			result.Decisions++
		}
	}
	b.added.add(r)
	if last != nil {
		result.lastCheck = last.Source
	}
	b.archive.updateCounters(r)
	// The outcome is stored, so its copy must not depend on whether the caller still waits.
	err := b.archive.keepPayment(context.WithoutCancel(ctx), r, now)
	if err != nil {
		result.Decisions = 0
	}
	return err
}

// store returns false if the outcome cannot be stored. For isCopy, see [checklog.IsCopy].
func (b *outcomeBatch) store(o *apiv1.PaymentOutcome, now int64, isCopy bool) bool {
	id, err := ParseID(o.DecisionId)
	if err != nil {
		return false
	}
	b.archive.logs.unfinished.finish(TransactionKey(o.TransactionId))
	record, err := checklog.EncodeOutcome(o, b.institution, isCopy)
	return err == nil && b.archive.logs.Outcomes.Append(now, [2]uint64{id.Key(), resultKey(o.Result)}, record)
}

// outcomeReport is a reported outcome with its payment. Storing it updates the payment and its checks.
// Their decisions keep the earlier outcomes.
type outcomeReport struct {
	assignment
	reported *apiv1.PaymentOutcome
	result   outcome.Result
	local    []*apiv1.Decision

	added           []*stored.Check // the checks that lacked the outcome
	oldFinding      payment.Outcome
	oldFraudSinceMs int64
	oldCounted      payment.Counted
}

// noteBefore must be called before the payment gets the outcome.
func (r *outcomeReport) noteBefore() {
	r.oldFinding, r.oldFraudSinceMs, r.oldCounted = r.Payment.Finding(), r.Payment.FraudSinceMs(), r.Payment.Counted()
}

func (r *outcomeReport) isLocal(c *stored.Check) bool { return slices.Contains(r.local, c.Source) }

// lastCheck returns the last counted check that gets the outcome, or nil. Rows of a file that was checked again
// are no retries.
func (r *outcomeReport) lastCheck() (last *stored.Check) {
	for _, c := range r.Payment.Checks {
		if isCounted(c) && slices.Contains(r.Checks, c) {
			last = c
		}
		if c == r.Payment.Last() {
			break
		}
	}
	return last
}

// current returns the payment's authorization result, dispute or finding, whichever the report is about.
func (r *outcomeReport) current() outcome.Result {
	switch {
	case r.result.IsAuthorization():
		return r.Payment.Authorization()
	case r.result == outcome.DisputeWon:
		return r.Payment.Dispute()
	}
	return r.Payment.Finding().Result
}

func (r *outcomeReport) isCurrent() bool { return r.current() == r.result }

// timeToStore places an outcome without a time after all its checks, even if another node's clock is ahead.
// Otherwise an approval would split its payment.
func (r *outcomeReport) timeToStore(now int64) int64 {
	for _, c := range r.Payment.Checks {
		if !r.isLocal(c) || !slices.Contains(r.Checks, c) {
			now = max(now, c.AtMs+1)
		}
	}
	if r.reported.DayEndMs != 0 {
		return cmp.Or(storedTimeOfDay(r.reported, r.Payment), min(r.reported.DayEndMs, now))
	}
	return cmp.Or(r.reported.AtMs, now)
}

// isNewTo reports whether a check lacks the reported outcome.
func (r *outcomeReport) isNewTo(c *stored.Check) bool {
	o := r.reported
	identifiesPaymentExactly := o.DecisionId != "" || len(o.Subjects) > 0 || hasPaymentTime(o)
	for _, existing := range c.Source.Outcomes {
		// Earlier releases may have attached an outcome to the wrong payment, so their outcomes do
		// not count as duplicates. Those outcomes have no payment time (PaidFromMs is zero).
		if identifiesPaymentExactly && existing.PaidFromMs == 0 || existing.Result != o.Result || !isSameNote(existing.Note, o.Note) {
			continue
		}
		if hasSameTime(existing, o) || o.AtMs == 0 && r.stillHolds(c) {
			return false
		}
	}
	return true
}

// isSameNote allows for a note that an older node has stored unmasked.
func isSameNote(kept, reported string) bool { return kept == reported || mask.Text(kept) == reported }

// stillHolds reports whether the check has the reported result, and no other check has superseded it.
func (r *outcomeReport) stillHolds(c *stored.Check) bool {
	return c.Source.HasOutcome(r.reported.Result) && (r.isCurrent() || r.current() == outcome.None || r.result == outcome.ChargedBack)
}
