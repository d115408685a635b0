package decisions

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/internal/checklog"
	"github.com/risknet/risknet/node/internal/recordlog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// A node stores its answer to each payment check as a decision. Later, the institution reports
// outcomes, which say how the payment ended. The first outcome is usually "approved" or "declined".
// A finding is a later outcome, such as "confirmed_fraud".
//
// Some answers cannot be stored, for example under high load. Records called gaps count these
// missing answers.

// validResults lists the results that an institution can report as the outcome of a payment.
var validResults = []string{"approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good"}

func validateResult(field, result string) error {
	if !slices.Contains(validResults, result) {
		return problem.Errorf("%s: %q is not known; use %s", field, result, strings.Join(validResults, ", "))
	}
	return nil
}

const (
	// dayMillis is one day. A search for a decision's outcomes starts one day before the time of
	// the decision, in case the clock was set back in between.
	dayMillis = int64(24 * 60 * 60 * 1000)
	// maxPaymentAgeMillis is how far back to search for the payment that an outcome refers to. Card
	// schemes accept chargebacks for up to 180 days.
	maxPaymentAgeMillis = 180 * dayMillis
	// minTimeMillis is the earliest time that is accepted, in September 2001. A smaller number is
	// probably a time in seconds.
	minTimeMillis = int64(1e12)
)

// resultKey returns the index key for all outcomes with this result. An outcome is also indexed
// under its decision's key.
func resultKey(result string) uint64 { return hashKey('r', result) }

func readOutcome(record []byte) *apiv1.PaymentOutcome {
	o, _ := checklog.ReadOutcome(record)
	return o
}

// addOutcomes fills in d.Outcomes in chronological order.
func (a *Archive) addOutcomes(ctx context.Context, d *apiv1.Decision) error {
	id, err := ParseID(d.Id)
	if err != nil {
		return err
	}
	d.Outcomes = nil
	err = a.logs.Outcomes.FindBetween(ctx, id.Key(), id.Time()-dayMillis, math.MaxInt64, func(_ recordlog.Position, _ int64, record []byte) bool {
		if o := readOutcome(record); o != nil && o.DecisionId == d.Id {
			d.Outcomes = append(d.Outcomes, o)
		}
		return true
	})
	slices.Reverse(d.Outcomes)
	slices.SortStableFunc(d.Outcomes, func(a, b *apiv1.PaymentOutcome) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return err
}

// OutcomeResult is the result of recording an outcome. Decisions is the number of stored answers to
// which the outcome was attached. Err is set if recording failed for any answer.
type OutcomeResult struct {
	Decisions uint32
	Err       error // a [NotFoundError] if there is no matching answer
}

// OutcomeResultWithPeers is the result of recording an outcome at one of several nodes. PeerAnswers holds
// the other nodes' answers for the same payment. The caller must forward the outcome to those
// nodes.
type OutcomeResultWithPeers struct {
	OutcomeResult
	PeerAnswers []*apiv1.Decision
	// LastCheckAt is the time of the payment's last check. The caller forwards it as PaidFromMs.
	LastCheckAt int64
}

// Report records the outcomes of an institution's payments. It returns a result for each outcome.
func (a *Archive) Report(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string) ([]OutcomeResult, error) {
	results, err := a.ReportWithPeers(ctx, outcomes, institution, PeerAnswers{})
	localResults := make([]OutcomeResult, len(results))
	for i, result := range results {
		localResults[i] = result.OutcomeResult
	}
	return localResults, err
}

// PeerAnswers holds the answers that the institution's other nodes stored for the payments in a
// list of outcomes.
type PeerAnswers struct {
	Answers      [][]*apiv1.Decision // by index of the outcome; nil if there are no other nodes
	Faults       map[int]string      // error messages from other nodes, by index of the outcome
	IsIncomplete bool                // at least one node has not sent its answers
}

// Of returns the answers for outcome i.
func (p *PeerAnswers) Of(i int) []*apiv1.Decision {
	if i < len(p.Answers) {
		return p.Answers[i]
	}
	return nil
}

// ReportWithPeers is like Report, but also considers the other nodes' answers. They are needed to
// pick the right payment, because payments at different nodes can share a transaction id.
func (a *Archive) ReportWithPeers(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string, peerAnswers PeerAnswers) ([]OutcomeResultWithPeers, error) {
	a.reportLock.Lock()
	defer a.reportLock.Unlock()
	results, gaps := make([]OutcomeResultWithPeers, len(outcomes)), newGapReader(0)
	for i, o := range outcomes {
		if results[i].Err = a.validateOutcome(o); results[i].Err == nil && peerAnswers.Faults[i] != "" {
			results[i].Err = errors.New(peerAnswers.Faults[i])
		}
		if results[i].Err != nil || peerAnswers.IsIncomplete && !identifiesPayment(o) {
			continue
		}
		var localAnswers []*apiv1.Decision
		if localAnswers, results[i].PeerAnswers, results[i].Err = a.findAnswers(ctx, gaps, o, institution, peerAnswers.Of(i)); results[i].Err == nil {
			results[i].Decisions, results[i].Err = a.recordForAnswers(ctx, localAnswers, o)
		}
		if results[i].Err == nil {
			results[i].LastCheckAt = lastCheck(localAnswers, results[i].PeerAnswers).GetAtMs()
			a.reportDecline(localAnswers, results[i].PeerAnswers, o)
			a.reportPaymentFinding(ctx, localAnswers, peerAnswers.Of(i), o)
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return results, a.logs.Outcomes.Flush()
}

func (a *Archive) recordForAnswers(ctx context.Context, answers []*apiv1.Decision, o *apiv1.PaymentOutcome) (count uint32, err error) {
	for _, d := range answers {
		if err := a.addOutcomes(ctx, d); err != nil {
			return count, err
		}
	}
	isOld := isFromBeforeRetry(answers, o)
	for _, d := range answers {
		if !a.recordOutcome(d, o) {
			return count, problem.Errorf("result: this node cannot store the result right now; check that its disk has free space, and report the result again")
		}
		count++
		if a.OnAuthorization == nil || isOld || !apiv1.IsAuthorizationResult(o.Result) {
			continue
		}
		if latest := d.Authorization(); latest == nil || o.AtMs == 0 || o.AtMs >= latest.AtMs {
			a.OnAuthorization(d, o.Result)
		}
	}
	if count == 0 || a.OnFinding == nil || apiv1.IsAuthorizationResult(o.Result) {
		return count, nil
	}
	// A payment can be checked several times, but its finding must be counted only once. Attribute
	// it to the last answer given before the payment was authorized.
	last := slices.MaxFunc(answers, func(a, b *apiv1.Decision) int {
		return cmp.Compare(answerTimeIfBeforePayment(a), answerTimeIfBeforePayment(b))
	})
	if latest := last.LastFinding(); latest == nil || o.AtMs == 0 || o.AtMs >= latest.AtMs {
		a.OnFinding(last, o.Result)
	}
	return count, nil
}

// answerTimeIfBeforePayment returns the time of an answer, or zero if the check was made after the
// payment.
func answerTimeIfBeforePayment(d *apiv1.Decision) int64 {
	if d.Payment.GetPhase() == risk.PhasePost.String() {
		return 0
	}
	return d.AtMs
}

// validateOutcome returns an error if an outcome has an invalid field.
func (a *Archive) validateOutcome(o *apiv1.PaymentOutcome) error {
	if err := validateResult("result", o.Result); err != nil {
		return err
	}
	switch {
	case (o.DecisionId == "") == (o.TransactionId == ""):
		return problem.Errorf("decision_id: specify either the decision id or the transaction id, but not both")
	case o.AtMs != 0 && (o.AtMs < minTimeMillis || o.AtMs > a.now()+dayMillis):
		return problem.Errorf("at_ms: %d is not a time in the past (in milliseconds since 1970); correct it, or omit it to use the current time", o.AtMs)
	case len(o.Note) > risk.MaxNameBytes:
		return problem.Errorf("note: the text has %d bytes; at most %d are allowed", len(o.Note), risk.MaxNameBytes)
	case a.containsPersonalData(o.Note):
		return problem.Errorf("note: the text contains personal data, such as a card or phone number; remove that data")
	case o.PaidToMs != 0 && o.PaidToMs <= o.PaidFromMs:
		return problem.Errorf("paid_to_ms: must be later than paid_from_ms")
	}
	for _, subject := range o.Subjects {
		if err := validateSubject(subject); err != nil {
			return err
		}
	}
	return nil
}

// findAnswers returns the answers that an outcome refers to, split into this node's and the other
// nodes'. peerAnswers holds all answers of other nodes with the outcome's transaction id.
func (a *Archive) findAnswers(ctx context.Context, gaps gapReader, o *apiv1.PaymentOutcome, institution string, peerAnswers []*apiv1.Decision) (local, peers []*apiv1.Decision, err error) {
	if o.TransactionId != "" {
		if local, err = a.findByTransaction(ctx, o.TransactionId, institution); err != nil {
			return nil, nil, err
		}
		if len(local)+len(peerAnswers) == 0 {
			return nil, nil, a.noPaymentError(ctx, gaps, o.TransactionId)
		}
		selected, err := FindAnswersOf(o, slices.Concat(local, peerAnswers))
		isLocal := func(d *apiv1.Decision) bool { return slices.Contains(local, d) }
		return slices.DeleteFunc(slices.Clone(selected), func(d *apiv1.Decision) bool { return !isLocal(d) }), slices.DeleteFunc(selected, isLocal), err
	}
	id, err := ParseID(o.DecisionId)
	if err != nil {
		return nil, nil, err
	}
	d, err := a.findByID(ctx, id, institution)
	if d == nil && err == nil {
		err = a.notFoundError(ctx, gaps, id.Time(), i18n.Textf("decision_id: no stored answer has this id"))
	}
	if d.GetLookUp() {
		err = problem.Errorf("decision_id: this answer is that of a look-up, which is no payment; specify the payment's own answer or its transaction id")
	}
	if d.GetPayment().GetRefund() {
		err = problem.Errorf("decision_id: this answer is that of a refund, which takes no outcome; specify the payment's own answer or its transaction id")
	}
	return []*apiv1.Decision{d}, nil, err
}

// findByTransaction returns the answers with a transaction id from the last maxPaymentAgeMillis.
func (a *Archive) findByTransaction(ctx context.Context, transactionID, institution string) ([]*apiv1.Decision, error) {
	if token.IsMissingNumber(transactionID) {
		return nil, problem.Errorf("transaction_id: %q is a placeholder, so it does not identify a payment; specify the decision_id of the answer instead", transactionID)
	}
	f, err := ParseFilter(&apiv1.ListDecisionsRequest{TransactionId: transactionID, FromMs: a.now() - maxPaymentAgeMillis}, institution)
	if err != nil {
		return nil, err
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised, a.logs.Allowed}}
	isComplete, err := s.findByKey(ctx, TransactionKey(f.transactionID), f.from, f.to)
	if err == nil && !isComplete {
		err = problem.Errorf("transaction_id: at least %d answers have the transaction id %q, so it does not identify a payment; specify the decision_id of the answer instead", maxRecordsPerKey, transactionID)
	}
	return s.found, err
}

// noPaymentError returns the error for a transaction id without answers, with possible reasons.
func (a *Archive) noPaymentError(ctx context.Context, gaps gapReader, transactionID string) error {
	since := a.now() - maxPaymentAgeMillis
	clauses := []i18n.Text{i18n.Textf("transaction_id: no answer about %q is kept", transactionID)}
	if from := max(since, a.CompleteSince()); from > 0 {
		clauses = append(clauses, i18n.Textf("stored answers go back to %s", apiv1.FormatMillis(from)))
	}
	skipped, err := gaps.countMissing(ctx, a.logs.Allowed, since, a.now()+1)
	if skipped > 0 {
		clauses = append(clauses, i18n.Textf("%d \"allow\" answers were not stored, because this node was too busy", skipped))
	}
	return cmp.Or(err, newNotFoundError(clauses...))
}

// hasOutcome reports whether a reported outcome repeats one of the decision.
func hasOutcome(d *apiv1.Decision, reported *apiv1.PaymentOutcome) bool {
	authorization, finding := d.Authorization(), d.LastFinding()
	identifiesPaymentExactly := reported.DecisionId != "" || len(reported.Subjects) > 0 || hasPaymentTime(reported)
	for _, existing := range d.Outcomes {
		isLatest := existing == authorization || existing == finding
		// Earlier releases may have attached an outcome to the wrong payment, so their outcomes do
		// not count as duplicates. Those outcomes have no payment time (PaidFromMs is zero).
		if identifiesPaymentExactly && existing.PaidFromMs == 0 {
			continue
		}
		if existing.Result == reported.Result && existing.Note == reported.Note && (existing.AtMs == reported.AtMs || reported.AtMs == 0 && isLatest) {
			return true
		}
	}
	return false
}

// recordOutcome adds an outcome to a decision, unless the decision has this outcome already. It
// returns false if the outcome cannot be stored.
func (a *Archive) recordOutcome(d *apiv1.Decision, reported *apiv1.PaymentOutcome) bool {
	if hasOutcome(d, reported) {
		return true
	}
	id, err := ParseID(d.Id)
	if err != nil {
		return false
	}
	now := a.now()
	o := &apiv1.PaymentOutcome{DecisionId: d.Id, TransactionId: d.Payment.GetTransactionId(), Result: reported.Result, AtMs: cmp.Or(reported.AtMs, now), Note: reported.Note,
		PaidFromMs: cmp.Or(d.Payment.GetTimeMs(), d.AtMs)}
	record, err := checklog.EncodeOutcome(o, d.Institution)
	return err == nil && a.logs.Outcomes.Append(now, [2]uint64{id.Key(), resultKey(o.Result)}, record)
}
