package decisions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/recordlog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// results has the possible results of a payment, which an institution reports as its outcome.
var results = []string{"approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good"}

func validateResult(field, result string) error {
	if !slices.Contains(results, result) {
		return bilingual.Errorf("%[2]q 无法识别，请使用：%[3]s", "%s: %q is not known; use %s", field, result, strings.Join(results, ", "))
	}
	return nil
}

const (
	// dayMillis is a day. If a clock was set back by at most a day between an answer and its outcome,
	// the outcome is still found.
	dayMillis = int64(24 * 60 * 60 * 1000)
	// maxPaymentAgeMillis is the maximum age of an answer that can be found by the transaction id
	// of an outcome. Card schemes accept chargebacks for up to 180 days.
	maxPaymentAgeMillis = 180 * dayMillis
	// minTimeMillis is the earliest time that is accepted, in September 2001. A smaller number is
	// probably a time in seconds.
	minTimeMillis = int64(1e12)
)

// resultKey returns the key of all outcomes with this result. Each outcome also has the key of its
// decision.
func resultKey(result string) uint64 { return hashKey('r', result) }

func readOutcome(record []byte) *apiv1.PaymentOutcome {
	if len(record) == 0 || record[0] != kindOutcome {
		return nil
	}
	o := &apiv1.PaymentOutcome{}
	if o.UnmarshalVT(record[1:]) != nil {
		return nil
	}
	return o
}

// addOutcomes sets the outcomes of a decision, in the order in which they happened.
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

// Noted is the result of recording an outcome. Decisions is the number of decisions to which the outcome
// was added. If the outcome was not added to all matching decisions, Err says why.
type Noted struct {
	Decisions uint32
	Err       error // a [NotKeptError] if there is no matching answer
}

// NotedWithPeers is the result of recording an outcome at one of several nodes. PeerAnswers has the
// other nodes' answers about the same payment. These nodes must record the outcome, too.
type NotedWithPeers struct {
	Noted
	PeerAnswers []*apiv1.Decision
}

// Report records the outcomes of an institution's payments. It returns a result for each outcome.
func (a *Archive) Report(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string) ([]Noted, error) {
	results, err := a.ReportWithPeers(ctx, outcomes, institution, PeerAnswers{})
	list := make([]Noted, len(results))
	for i, result := range results {
		list[i] = result.Noted
	}
	return list, err
}

// PeerAnswers has the answers of the institution's other nodes about the payments in a list of outcomes.
type PeerAnswers struct {
	Answers      [][]*apiv1.Decision // by index of the outcome; nil if there are no other nodes
	Faults       map[int]string      // errors of other nodes, by index of the outcome
	IsIncomplete bool                // at least one node has not sent its answers
}

// Of returns the answers about the payment of the outcome with this index.
func (p *PeerAnswers) Of(i int) []*apiv1.Decision {
	if i < len(p.Answers) {
		return p.Answers[i]
	}
	return nil
}

// ReportWithPeers records outcomes like Report. Several payments can have the transaction id of an
// outcome, some of them only at other nodes. So ReportWithPeers also needs the answers of the other
// nodes to find the right payment.
func (a *Archive) ReportWithPeers(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string, peerAnswers PeerAnswers) ([]NotedWithPeers, error) {
	a.reportLock.Lock()
	defer a.reportLock.Unlock()
	list, gaps := make([]NotedWithPeers, len(outcomes)), newGapReader(0)
	for i, o := range outcomes {
		if list[i].Err = a.validateOutcome(o); list[i].Err == nil && peerAnswers.Faults[i] != "" {
			list[i].Err = errors.New(peerAnswers.Faults[i])
		}
		if list[i].Err != nil || peerAnswers.IsIncomplete && !identifiesPayment(o) {
			continue
		}
		var ownAnswers []*apiv1.Decision
		if ownAnswers, list[i].PeerAnswers, list[i].Err = a.findAnswers(ctx, gaps, o, institution, peerAnswers.Of(i)); list[i].Err == nil {
			list[i].Decisions, list[i].Err = a.recordForAnswers(ctx, ownAnswers, o)
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return list, a.logs.Outcomes.Flush()
}

func (a *Archive) recordForAnswers(ctx context.Context, answers []*apiv1.Decision, o *apiv1.PaymentOutcome) (count uint32, err error) {
	for _, d := range answers {
		if err := a.addOutcomes(ctx, d); err != nil {
			return count, err
		}
		if !a.recordOutcome(d, o) {
			return count, errors.New("result: this node cannot store it now; make sure that its disk has space, and report the result again")
		}
		count++
	}
	if count == 0 || a.OnFinding == nil || apiv1.EndsAuthorization(o.Result) {
		return count, nil
	}
	// Rules count a payment once, by the last answer before its authorization.
	last := slices.MaxFunc(answers, func(a, b *apiv1.Decision) int { return cmp.Compare(timeBeforeEnd(a), timeBeforeEnd(b)) })
	if earlier := last.Found(); earlier == nil || o.AtMs == 0 || o.AtMs >= earlier.AtMs {
		a.OnFinding(last, o.Result)
	}
	return count, nil
}

// timeBeforeEnd returns the time of an answer, or zero if it was given after the payment.
func timeBeforeEnd(d *apiv1.Decision) int64 {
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
		return errors.New("decision_id: give either the id of the decision or the transaction id")
	case o.AtMs != 0 && (o.AtMs < minTimeMillis || o.AtMs > a.now()+dayMillis):
		return fmt.Errorf("at_ms: %d is not a time of the past in milliseconds since 1970; correct it, or leave it out to use the present time", o.AtMs)
	case len(o.Note) > risk.MaxNameBytes:
		return fmt.Errorf("note: has %d bytes; at most %d are allowed", len(o.Note), risk.MaxNameBytes)
	case a.namesPerson(o.Note):
		return errors.New("note: holds a number of a person, such as a card or a phone; remove it")
	case o.PaidToMs != 0 && o.PaidToMs <= o.PaidFromMs:
		return errors.New("paid_to_ms: must be later than paid_from_ms")
	}
	for _, subject := range o.Subjects {
		if err := validateSubject(subject); err != nil {
			return err
		}
	}
	return nil
}

// findAnswers returns the answers that an outcome is about. own has the answers of this node, and peers
// has the answers of other nodes. peerAnswers has all answers of other nodes with the outcome's
// transaction id.
func (a *Archive) findAnswers(ctx context.Context, gaps gapReader, o *apiv1.PaymentOutcome, institution string, peerAnswers []*apiv1.Decision) (own, peers []*apiv1.Decision, err error) {
	if o.TransactionId != "" {
		if own, err = a.findByTransaction(ctx, o.TransactionId, institution); err != nil {
			return nil, nil, err
		}
		if len(own)+len(peerAnswers) == 0 {
			return nil, nil, a.noPaymentError(ctx, gaps, o.TransactionId)
		}
		selected, err := FindAnswersOf(o, slices.Concat(own, peerAnswers))
		isOwn := func(d *apiv1.Decision) bool { return slices.Contains(own, d) }
		return slices.DeleteFunc(slices.Clone(selected), func(d *apiv1.Decision) bool { return !isOwn(d) }), slices.DeleteFunc(selected, isOwn), err
	}
	id, err := ParseID(o.DecisionId)
	if err != nil {
		return nil, nil, err
	}
	d, err := a.findByID(ctx, id, institution)
	if d == nil && err == nil {
		err = a.notKeptError(ctx, gaps, id.Time(), "decision_id: no answer of this id is kept")
	}
	return []*apiv1.Decision{d}, nil, err
}

// findByTransaction returns the answers with a transaction id, except for answers that are too old to
// get an outcome.
func (a *Archive) findByTransaction(ctx context.Context, transaction, institution string) ([]*apiv1.Decision, error) {
	if token.IsMissingNumber(transaction) {
		return nil, fmt.Errorf("transaction_id: %q stands for a missing number, so it names no payment; give the decision_id of the answer", transaction)
	}
	f, err := ParseFilter(&apiv1.ListDecisionsRequest{TransactionId: transaction, FromMs: a.now() - maxPaymentAgeMillis}, institution)
	if err != nil {
		return nil, err
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised, a.logs.Allowed}}
	isComplete, err := s.findByKey(ctx, TransactionKey(f.transaction), f.from, f.to)
	if err == nil && !isComplete {
		err = fmt.Errorf("transaction_id: at least %d answers are about %q, so it does not identify a payment; give the decision_id of the answer", maxRecordsPerKey, transaction)
	}
	return s.found, err
}

// noPaymentError returns the error for a transaction id without answers, with possible reasons.
func (a *Archive) noPaymentError(ctx context.Context, gaps gapReader, transaction string) error {
	since, reason := a.now()-maxPaymentAgeMillis, ""
	if from := max(since, a.KeptFrom()); from > 0 {
		reason = "; answers are kept since " + apiv1.Moment(from)
	}
	leftOut, err := gaps.countMissing(ctx, a.logs.Allowed, since, a.now()+1)
	if leftOut > 0 {
		reason += fmt.Sprintf("; %d answers of allow were not stored, because this node was too busy", leftOut)
	}
	return cmp.Or(err, error(&NotKeptError{fmt.Sprintf("transaction_id: no answer about %q is kept%s", transaction, reason)}))
}

// recordOutcome adds an outcome to a decision, unless the decision has this outcome already. It
// returns false if the outcome cannot be stored.
func (a *Archive) recordOutcome(d *apiv1.Decision, reported *apiv1.PaymentOutcome) bool {
	authorization, finding := d.Authorized(), d.Found()
	namesPayment := reported.DecisionId != "" || len(reported.Subjects) > 0 || hasPaymentTime(reported)
	for _, old := range d.Outcomes {
		isLatest := old == authorization || old == finding
		// If PaidFromMs is zero, an earlier release has recorded the old outcome, perhaps for a wrong
		// payment.
		if namesPayment && old.PaidFromMs == 0 {
			continue
		}
		if old.Result == reported.Result && old.Note == reported.Note && (old.AtMs == reported.AtMs || reported.AtMs == 0 && isLatest) {
			return true
		}
	}
	id, err := ParseID(d.Id)
	if err != nil {
		return false
	}
	now := a.now()
	o := &apiv1.PaymentOutcome{DecisionId: d.Id, TransactionId: d.Payment.GetTransactionId(), Result: reported.Result, AtMs: cmp.Or(reported.AtMs, now), Note: reported.Note,
		PaidFromMs: cmp.Or(d.Payment.GetTimeMs(), d.AtMs)}
	record, err := o.MarshalVT()
	return err == nil && a.logs.Outcomes.Append(now, [2]uint64{id.Key(), resultKey(o.Result)}, append([]byte{kindOutcome}, record...))
}
