package decisions

import (
	"cmp"
	"context"
	"slices"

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
	history     completeness
	receivedAt  int64  // of an outcome that has waited, or zero
	receivedBy  string // the node at which it has waited
}

// now returns the time at which the outcome was reported.
func (b *outcomeBatch) now() int64 { return cmp.Or(b.receivedAt, b.archive.now()) }

// record records one valid outcome. Its error is errInDoubt if a sibling's newest checks could change the result.
func (b *outcomeBatch) record(ctx context.Context, o *apiv1.PaymentOutcome) (result OutcomeResult) {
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
	if refund := b.findDeclinedRefund(ctx, o); refund != nil {
		return b.recordForRefund(ctx, o, refund)
	}
	assignments, err := b.findPayment(ctx, o, named)
	if err == nil && b.doubts(o, assignments[0].Payment) {
		err = errInDoubt
	}
	if err != nil {
		return OutcomeResult{Err: err}
	}
	for _, to := range assignments {
		result.IsOnlyFinding = to.Payment.First().IsOnlyFinding
		r := &outcomeReport{assignment: to, reported: o, result: outcome.Parse(o.Result), hasWaited: b.receivedAt != 0}
		if !r.isRepeat() {
			if err := b.apply(ctx, r); err != nil {
				return OutcomeResult{Err: err}
			}
		}
		result.Decisions += uint32(len(to.Checks))
	}
	return result
}

// findPayment returns at least one assignment. named is the decision that o names by its id, or nil.
func (b *outcomeBatch) findPayment(ctx context.Context, o *apiv1.PaymentOutcome, named *apiv1.Decision) ([]assignment, error) {
	a := b.archive
	if named != nil {
		if err := a.addOutcomes(ctx, named); err != nil {
			return nil, err
		}
		only := assignToDecision(o, named, a.findOtherAnswers(ctx, o, named))
		if err := refuseAmbiguousRepeat(o, only.Payment, only.Payment); err != nil {
			return nil, err
		}
		return []assignment{only}, ctx.Err()
	}
	answers, from, err := b.findAnswersFor(ctx, o)
	switch {
	case err != nil:
		return nil, err
	case a.lacksDecision(o, answers):
		return b.assignWithoutDecision(o)
	case len(answers) == 0 && b.history != complete:
		return nil, errInDoubt // saves the search for the reasons
	case len(answers) == 0:
		return nil, a.noPaymentError(ctx, b.gaps, o, from)
	case b.receivedAt != 0:
		return b.assignAsReceived(o, answers)
	}
	return assign(o, answers)
}

// apply stores an outcome with its answers, and updates the counters.
func (b *outcomeBatch) apply(ctx context.Context, r *outcomeReport) error {
	now := b.archive.now()
	o := payment.Outcome{Result: r.result, AtMs: r.timeToStore(cmp.Or(b.receivedAt, now))}
	r.noteBefore()
	r.added = filter(r.Checks, r.isNewTo)
	last := r.lastCheck()
	for _, c := range r.added {
		record := &apiv1.PaymentOutcome{
			DecisionId: c.Source.Id, TransactionId: c.Source.Payment.GetTransactionId(),
			Result: r.reported.Result, AtMs: o.AtMs, Note: r.reported.Note, PaidFromMs: c.PaidAtMs(),
			DayEndMs: r.reported.DayEndMs,
		}
		if isCopy := r.result == outcome.Declined && c != last; !b.store(record, now, isCopy) {
			return errNotStored
		}
		r.Payment.AddOutcome(c, o)
	}
	b.added.add(r)
	b.archive.updateCounters(r)
	// The outcome is stored, so its copy must not depend on whether the caller still waits.
	return b.archive.keepPayment(context.WithoutCancel(ctx), r, now)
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
	// isCopy marks a replayed decline that counts with a later check; see [checklog.IsCopy].
	isCopy bool
	// hasWaited means that the payment may have checks and outcomes from after the report.
	hasWaited bool

	added           []*stored.Check // the checks that lacked the outcome
	oldFinding      payment.Outcome
	oldFraudSinceMs int64
	oldCounted      payment.Counted
	wasChargedBack  bool
}

func (r *outcomeReport) isRepeat() bool {
	return r.IsStale || r.reported.MayBeRepeat && r.reported.AtMs == 0 && r.Payment.RepeatsDisputeStep(r.result)
}

// noteBefore must be called before the payment gets the outcome.
func (r *outcomeReport) noteBefore() {
	r.oldFinding, r.oldFraudSinceMs, r.oldCounted = r.Payment.Finding(), r.Payment.FraudSinceMs(), r.Payment.Counted()
	r.wasChargedBack = r.Payment.ChargedBackAtMs() != 0
}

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
// Otherwise an approval would split its payment. An outcome that has waited stays before the retries that followed it.
func (r *outcomeReport) timeToStore(now int64) int64 {
	for _, c := range r.Payment.Checks {
		if isAssigned := slices.Contains(r.Checks, c); isAssigned && c.AtMs > now || !isAssigned && !r.hasWaited {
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
	if r.hasWaited && c.Source.Authorization().GetResult() == r.reported.Result {
		return true // the result of a retry may have followed the report
	}
	return c.Source.HasOutcome(r.reported.Result) && (r.isCurrent() || r.current() == outcome.None || r.result == outcome.ChargedBack)
}
