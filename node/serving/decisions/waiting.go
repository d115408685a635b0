package decisions

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/outcome"
)

// An outcome's payment may be among a sibling's checks that are not copied yet. So in doubt, a batch asks the siblings
// for their newest records. If one does not answer, the outcome waits in the Outcomes log, which is copied too.
const (
	kindWaiting = 'w' // followed by the record of the outcome as it was reported
	kindApplied = 'W' // followed by the ids of waiting outcomes, in 8 bytes each

	idsPerRecord = 256
	// maxCheckLead is how far the clock of a node that checks may be ahead of that of a node that gets the outcome.
	maxCheckLead = 60_000
)

var (
	waitingKey = hashKey(kindWaiting, "waiting")
	appliedKey = hashKey(kindApplied, "applied")
	errInDoubt = errors.New("another node may have the payment")
)

// Siblings copies the records of the institution's other nodes.
type Siblings interface {
	IsAlone() bool
	// FetchNewest waits briefly, and reports whether the logs have all that the siblings had at the call.
	FetchNewest(context.Context) bool
}

// completeness says whether the logs have all checks that a batch can be about.
type completeness int

const (
	complete completeness = iota
	mayLag                // the siblings have not been asked
	incomplete
)

func (b *outcomeBatch) recordOrPostpone(ctx context.Context, o *apiv1.PaymentOutcome) OutcomeResult {
	if b.history == mayLag && apiv1.IsAuthorizationResult(o.Result) {
		if result := b.record(ctx, o); !isUnmatched(result.Err) {
			return result
		}
	}
	if b.history == mayLag {
		if b.history = incomplete; b.archive.Siblings.FetchNewest(ctx) {
			b.history = complete
		}
	}
	if b.history == incomplete && !identifiesPayment(o) {
		b.suspect(ctx, o)
		return b.postpone(o)
	}
	result := b.record(ctx, o)
	if b.history == incomplete && isUnmatched(result.Err) {
		return b.postpone(o)
	}
	return result
}

// suspect passes a waiting fraud to [Archive.OnNewOutcomes] with the payment that fits so far. That blames no one, but
// its payer must pass a new identity check, which should not depend on a sibling's return.
func (b *outcomeBatch) suspect(ctx context.Context, o *apiv1.PaymentOutcome) {
	result := outcome.Parse(o.Result)
	if !result.IsFraud() {
		return
	}
	assignments, _ := b.findPayment(ctx, o, nil) // ApplyWaiting meets the same error
	for _, to := range assignments {
		if r := (&outcomeReport{assignment: to, reported: o, result: result}); !r.isRepeat() {
			b.added.frauds = append(b.added.frauds, stored.Decisions(filter(filter(to.Checks, r.isNewTo), isOwnAnswer))...)
		}
	}
}

// isUnmatched reports whether more checks could end an error.
func isUnmatched(err error) bool {
	_, isMismatch := errors.AsType[mismatchError](err)
	_, isNotFound := errors.AsType[*NotFoundError](err)
	return isMismatch || isNotFound || errors.Is(err, errInDoubt)
}

// doubts reports whether an outcome may be about another attempt than p. Asking is cheap, and waiting is not, so a
// batch asks about any payment that does not simply await its result.
func (b *outcomeBatch) doubts(o *apiv1.PaymentOutcome, p *stored.Payment) bool {
	if b.history == mayLag {
		return p.Authorization() != outcome.None || p.IsRefused() && outcome.Parse(o.Result) == outcome.Approved
	}
	return b.history == incomplete && suggestsOtherAttempt(o, p)
}

func (b *outcomeBatch) postpone(o *apiv1.PaymentOutcome) OutcomeResult {
	logs, now := b.archive.logs, b.archive.now()
	record, err := checklog.EncodeOutcome(o, b.institution, false)
	if err != nil || !logs.Outcomes.Append(now, [2]uint64{waitingKey}, slices.Insert(record, 0, kindWaiting)) {
		return OutcomeResult{Err: errNotStored}
	}
	logs.news.addWaiting(now, o)
	return OutcomeResult{Decisions: 1, IsWaiting: true}
}

// assignAsReceived is [assign] for an outcome that has waited. It chooses among the checks that preceded the report.
// Only if none of them fits does it allow for a sibling whose clock is ahead.
func (b *outcomeBatch) assignAsReceived(o *apiv1.PaymentOutcome, answers []*apiv1.Decision) (to []assignment, err error) {
	err = newNotFoundError(noDecisionText(o))
	for _, lead := range []int64{0, maxCheckLead} {
		earlier := filter(answers, func(d *apiv1.Decision) bool {
			return d.AtMs <= b.receivedAt || d.AtMs <= b.receivedAt+lead && d.Node != b.receivedBy
		})
		if len(earlier) > 0 {
			to, err = assign(o, earlier)
		}
		if err == nil && !suggestsOtherAttempt(o, to[0].Payment) {
			break
		}
	}
	if err == nil && outcome.Parse(o.Result) == outcome.Declined { // it must not free the amount of a later retry
		declined := stored.Decisions(to[0].Checks)
		to[0].Payment = stored.PaymentOf(declined[0], answers)
		to[0].Checks = checksOf(to[0].Payment, declined...)
	}
	return to, err
}

// Waiting is the caller's part in [Archive.ApplyWaiting].
type Waiting struct {
	// CompleteUntil is the time up to which the logs have the checks of all siblings.
	CompleteUntil int64
	// IsLeftTo reports whether another node will apply the outcomes that it has accepted.
	IsLeftTo func(origin string) bool
	// OnUnmatched receives each outcome that fits no payment.
	OnUnmatched func(o *apiv1.PaymentOutcome, institution string, cause error) error
}

// ApplyWaiting applies the waiting outcomes that are due, oldest first. After a crash, it may apply one again, which
// is like a caller's retry.
func (a *Archive) ApplyWaiting(ctx context.Context, w Waiting) (err error) {
	from, isDue := a.logs.news.takeWaitingBefore(w.CompleteUntil)
	if !isDue {
		return nil
	}
	run := &waitingRun{Waiting: w, archive: a, isApplied: map[uint64]bool{}, leftSince: map[string]int64{}}
	if err = errors.Join(run.applyFrom(ctx, from), run.markApplied()); err != nil {
		a.logs.news.addWaiting(from, nil)
	}
	return err
}

// waitingRun is one call of ApplyWaiting.
type waitingRun struct {
	Waiting
	archive   *Archive
	isApplied map[uint64]bool
	unmarked  []byte // ids
	// leftSince holds the time of an order's first outcome that is left to a sibling. The order's later outcomes wait
	// for it, because they may repeat or correct it. The log lists the siblings' segments before its own.
	leftSince map[string]int64
}

func (w *waitingRun) applyFrom(ctx context.Context, from int64) error {
	log := w.archive.logs.Outcomes
	from = max(from, log.ExpiredBefore())
	err := log.FindBetween(ctx, appliedKey, from-dayMillis, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		for ids := record[1:]; record[0] == kindApplied && len(ids) >= 8; ids = ids[8:] {
			w.isApplied[binary.LittleEndian.Uint64(ids)] = true
		}
		return true
	})
	segments, segmentsErr := log.Segments(from, math.MaxInt64)
	if err = errors.Join(err, segmentsErr); err != nil {
		return err
	}
	for _, s := range segments {
		visit := func(at int64, record []byte) error { return w.apply(ctx, s, at, record) }
		if err := s.Find([]uint64{waitingKey}, nil, visit); err != nil {
			return err
		}
	}
	return nil
}

func (w *waitingRun) apply(ctx context.Context, s recordlog.Segment, at int64, record []byte) error {
	a, id := w.archive, hashKey(kindWaiting, string(record))+uint64(at)
	o, institution := checklog.ReadOutcome(record[1:])
	if o == nil || w.isApplied[id] {
		return nil
	}
	order, isLeft := cmp.Or(o.TransactionId, o.DecisionId), w.IsLeftTo(s.Origin())
	leftSince := min(at, cmp.Or(w.leftSince[order], at))
	if isLeft {
		w.leftSince[order] = leftSince
	}
	if at >= w.CompleteUntil || isLeft || leftSince < at {
		a.logs.news.addWaiting(at, o)
		return nil
	}
	batch := &outcomeBatch{archive: a, institution: institution, gaps: gapReader{}, receivedAt: at, receivedBy: s.Origin()}
	err := batch.record(ctx, o).Err
	a.reportNewOutcomes(ctx, &batch.added)
	if err != nil && ctx.Err() == nil && !errors.Is(err, errNotStored) {
		err = w.OnUnmatched(o, institution, err)
	}
	if err != nil {
		return err
	}
	w.isApplied[id], w.unmarked = true, binary.LittleEndian.AppendUint64(w.unmarked, id)
	if len(w.unmarked) < 8*idsPerRecord {
		return nil
	}
	return w.markApplied()
}

func (w *waitingRun) markApplied() error {
	if len(w.unmarked) == 0 {
		return nil
	}
	log := w.archive.logs.Outcomes
	if err := log.Flush(); err != nil { // the outcomes are lost, so they must go on waiting
		return err
	}
	log.Append(w.archive.now(), [2]uint64{appliedKey}, slices.Insert(w.unmarked, 0, kindApplied))
	w.unmarked = nil
	return log.Flush()
}
