package decisions

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// Every outcome goes into the Outcomes log, where earlier releases and the feed read it. If a payment has a finding,
// its outcomes are copied unchanged into the Findings log. Its decisions are copied too, with the time of the
// finding, so they expire with it. Each further finding copies them again.

var errNotStored = problem.Errorf("result: this node cannot store the result right now; check that its disk has free space, and report the result again")

// outcomeRecord is an outcome as a log stores it.
type outcomeRecord struct {
	timedRecord
	outcome *apiv1.PaymentOutcome
	origin  string
	isKept  bool // the Findings log has it
}

// decisionRecords is the content of both logs for one decision.
type decisionRecords struct {
	records          []outcomeRecord // each outcome once, in chronological order
	decisionCopiedAt int64           // zero if Findings lacks the decision
}

func (l *Logs) readRecords(ctx context.Context, id ID) (r decisionRecords, err error) {
	idText := id.String()
	read := func(log *recordlog.Log) (records []outcomeRecord, err error) {
		err = log.FindBetween(ctx, id.Key(), id.Time()-dayMillis, math.MaxInt64, func(origin string, at int64, data []byte) bool {
			if o := readOutcome(data); o.GetDecisionId() == idText {
				records = append(records, outcomeRecord{timedRecord{at, bytes.Clone(data)}, o, origin, log == l.Findings})
			} else if isDecision(data) && bytes.Contains(data, []byte(idText)) {
				r.decisionCopiedAt = max(r.decisionCopiedAt, at)
			}
			return true
		})
		slices.Reverse(records)
		return records, err
	}
	originals, err := read(l.Outcomes)
	if err != nil {
		return r, err
	}
	all, err := read(l.Findings)
	for _, original := range originals {
		if i := slices.IndexFunc(all, original.equals); i >= 0 {
			all[i].origin = original.origin
		} else {
			all = append(all, original)
		}
	}
	slices.SortStableFunc(all, func(a, b outcomeRecord) int { return cmp.Compare(a.outcome.AtMs, b.outcome.AtMs) })
	for _, record := range all {
		if !record.repeats(r.records) {
			r.records = append(r.records, record)
		}
	}
	return r, err
}

func (r outcomeRecord) equals(other outcomeRecord) bool {
	return r.at == other.at && bytes.Equal(r.data, other.data)
}

// repeats reports whether another node has stored the same report among the earlier records. That happens if a caller
// fails over before the first record is copied. Each node has stamped a report without a time with its own.
func (r outcomeRecord) repeats(earlier []outcomeRecord) bool {
	mayBeResent := r.outcome.AtMs >= r.at // it has no time of its own
	for _, other := range slices.Backward(earlier) {
		isAlike := other.origin != r.origin && other.outcome.Result == r.outcome.Result && other.outcome.Note == r.outcome.Note
		if r.equals(other) || isAlike && (mayBeResent || hasSameTime(other.outcome, r.outcome)) {
			return true
		}
		mayBeResent = mayBeResent && !areOpposed(outcome.Parse(other.outcome.Result), outcome.Parse(r.outcome.Result))
	}
	return false
}

// areOpposed reports whether one result takes back the other.
func areOpposed(a, b outcome.Result) bool {
	if a.IsAuthorization() || b.IsAuthorization() {
		return a.IsAuthorization() && b.IsAuthorization() && a != b
	}
	return a.IsFraud() != b.IsFraud()
}

func (r *decisionRecords) outcomes() (outcomes []*apiv1.PaymentOutcome) {
	for _, record := range r.records {
		outcomes = append(outcomes, record.outcome)
	}
	return outcomes
}

func (r *decisionRecords) uncopied() []outcomeRecord {
	return filter(r.records, func(record outcomeRecord) bool { return !record.isKept })
}

// hasSpaceForRoutineFindings bounds the confirmed_good findings that correct neither a fraud nor a stop. An
// institution may send one for every payment.
func (l *Logs) hasSpaceForRoutineFindings() bool {
	return l.Findings.Stats().Bytes < l.routineFindingBytes
}

func (l *Logs) shouldKeep(p *stored.Payment) bool {
	if !p.HasFindings() {
		return false
	}
	wasFraud := slices.ContainsFunc(p.Outcomes, func(o payment.Outcome) bool { return o.Result.IsFraud() })
	return wasFraud || p.IsStopped() || l.hasSpaceForRoutineFindings()
}

// keepPayment copies a payment with a finding. A repeated report completes a failed copy.
func (a *Archive) keepPayment(ctx context.Context, r *outcomeReport, now int64) error {
	if !a.logs.shouldKeep(r.Payment) {
		return nil
	}
	for _, c := range r.Payment.AllChecks() {
		id, err := ParseID(c.Source.Id)
		if err != nil {
			return err
		}
		withFacts, err := a.findOfAnyInstitution(ctx, id) // nil if only the finding describes the payment
		if err != nil {
			return err
		}
		isNewFinding := len(r.added) > 0 && r.result.IsFinding()
		if err := a.logs.copyRecords(ctx, id, cmp.Or(withFacts, c.Source), now, isNewFinding); err != nil {
			return err
		}
	}
	return nil
}

// copyRecords copies the outcomes of a decision. Unless d is nil, it also copies the decision with the time at, if there is
// no copy yet, or if renews is set and the copy is older.
func (l *Logs) copyRecords(ctx context.Context, id ID, d *apiv1.Decision, at int64, renews bool) error {
	unlock := l.copyLocks.lock(id.String())
	defer unlock()
	records, err := l.readRecords(ctx, id)
	if err != nil {
		return err
	}
	if d != nil && (records.decisionCopiedAt == 0 || renews && records.decisionCopiedAt < at) {
		if err := l.copyDecision(id, d, at); err != nil {
			return err
		}
	}
	// If we crash here, the next start copies the outcomes.
	for _, r := range records.uncopied() {
		if err := l.writeCopy(r.at, [2]uint64{id.Key(), resultKey(r.outcome.Result)}, r.data); err != nil {
			return err
		}
	}
	return nil
}

func (l *Logs) copyDecision(id ID, d *apiv1.Decision, at int64) error {
	d = proto.CloneOf(d)
	d.Id, d.AtMs = "", 0
	d.Outcomes, d.OutcomesDeleted = nil, false
	data, err := d.MarshalVT()
	if err != nil {
		return err
	}
	keys := [2]uint64{id.Key(), IdentifyingTransactionKey(d.Payment.GetTransactionId())}
	return l.writeCopy(at, keys, append([]byte{kindDecision}, data...))
}

// writeCopy compares the numbers of lost records, because a concurrent flush may get the error.
func (l *Logs) writeCopy(at int64, keys [2]uint64, data []byte) error {
	lost := l.Findings.Stats().Lost
	if !l.Findings.Append(at, keys, data) || l.Findings.Flush() != nil || l.Findings.Stats().Lost > lost {
		return errNotStored
	}
	return nil
}
