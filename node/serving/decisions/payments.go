package decisions

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/token"
)

// This file reads the answers that an outcome may be about, for this node and for its siblings.

// findNamedAnswer returns the answer that an outcome names by its decision id.
func (a *Archive) findNamedAnswer(ctx context.Context, gaps gapReader, decisionID, institution string) (*apiv1.Decision, error) {
	id, err := ParseID(decisionID)
	if err != nil {
		return nil, err
	}
	d, err := a.findByID(ctx, id, institution)
	switch {
	case err != nil:
		return nil, err
	case d == nil:
		return nil, a.notFoundError(ctx, gaps, id.Time(), i18n.Textf("decision_id: no decision was found with this id"))
	case d.LookUp:
		return nil, problem.Errorf("decision_id: this decision is for a look-up, not a payment; specify the payment's decision id or transaction id")
	}
	return d, nil
}

// TransactionOfFinding returns the transaction id of the answer that a finding or a decline names by its
// decision id. It returns "" for other outcomes, and if this node does not have the answer.
func (a *Archive) TransactionOfFinding(ctx context.Context, o *apiv1.PaymentOutcome, institution string) string {
	if o.DecisionId == "" || outcome.Parse(o.Result) == outcome.Approved {
		return ""
	}
	id, err := ParseID(o.DecisionId)
	if err != nil {
		return ""
	}
	d, _ := a.findByID(ctx, id, institution) // recording the outcome reports the error
	return d.GetPayment().GetTransactionId()
}

// findOtherAnswers returns this node's other answers with the transaction id of d.
// It returns nil if the id identifies no payment, or if the answers cannot be read.
func (a *Archive) findOtherAnswers(ctx context.Context, o *apiv1.PaymentOutcome, d *apiv1.Decision) []*apiv1.Decision {
	transactionID := stored.TransactionID(d)
	if transactionID == "" {
		return nil
	}
	from := checklog.FirstSearchFrom(o, min(d.AtMs, cmp.Or(d.Payment.GetTimeMs(), d.AtMs)))
	answers, err := a.findWithOutcomes(ctx, transactionID, d.Institution, d.Subjects, from)
	if err != nil {
		return nil
	}
	return filter(answers, func(other *apiv1.Decision) bool { return other.Id != d.Id })
}

// findWithOutcomes is like findByTransaction, but also fills in the outcomes. Many terminals can use one id, so
// it skips the outcomes at other payees than the one in subjects.
func (a *Archive) findWithOutcomes(ctx context.Context, transactionID, institution string, subjects []*apiv1.Subject, from int64) ([]*apiv1.Decision, error) {
	answers, err := a.findByTransaction(ctx, transactionID, institution, from)
	if err != nil {
		return nil, err
	}
	return a.withOutcomes(ctx, answers, subjects)
}

func (a *Archive) withOutcomes(ctx context.Context, answers []*apiv1.Decision, subjects []*apiv1.Subject) ([]*apiv1.Decision, error) {
	named := &apiv1.PaymentOutcome{Subjects: subjects}
	for _, d := range answers {
		if contradicts(named, d) && stored.PartiesOf(subjects).PayeesDiffer(stored.PartiesOf(d.Subjects)) {
			continue
		}
		if err := a.addOutcomes(ctx, d); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// findByTransaction returns the answers with a transaction id since from, within the last maxPaymentAgeMillis.
// They may lack their facts.
func (a *Archive) findByTransaction(ctx context.Context, transactionID, institution string, from int64) ([]*apiv1.Decision, error) {
	answers, _, err := a.findWithRefunds(ctx, transactionID, institution, from)
	return answers, err
}

// findWithRefunds is like findByTransaction, and also returns the refunds.
func (a *Archive) findWithRefunds(ctx context.Context, transactionID, institution string, from int64) (answers, refunds []*apiv1.Decision, err error) {
	if token.IsMissingNumber(transactionID) {
		return nil, nil, problem.Errorf("transaction_id: %q is a placeholder, so it does not identify a payment; specify the decision_id instead", transactionID)
	}
	from = max(from, a.now()-maxPaymentAgeMillis)
	if answers, ok := a.findUnfinished(ctx, truncate(transactionID), institution, from); ok {
		return answers, nil, nil
	}
	return a.searchTransaction(ctx, transactionID, institution, from, math.MaxInt64)
}

// searchTransaction is like findWithRefunds, but always reads the logs, and leaves out the answers from to on.
func (a *Archive) searchTransaction(ctx context.Context, transactionID, institution string, from, to int64) (answers, refunds []*apiv1.Decision, err error) {
	if from = max(from, a.now()-maxPaymentAgeMillis); from >= to {
		return nil, nil, nil
	}
	f, err := ParseFilter(&apiv1.ListDecisionsRequest{TransactionId: transactionID, FromMs: from, ToMs: to, WithRefunds: true}, institution)
	if err != nil {
		return nil, nil, err
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised, a.logs.Allowed}, skipsFacts: true}
	isComplete, err := s.findByTransactionID(ctx)
	if err == nil && !isComplete {
		err = problem.Errorf("transaction_id: at least %d decisions have the transaction id %q, so it does not identify a payment; specify the decision_id instead", maxRecordsPerKey, transactionID)
	}
	if !slices.ContainsFunc(s.found, isRefund) {
		return s.found, nil, err
	}
	return slices.DeleteFunc(slices.Clone(s.found), isRefund), filter(s.found, isRefund), err
}

func noDecisionText(o *apiv1.PaymentOutcome) i18n.Text {
	return i18n.Textf("transaction_id: no decision was found for %q", o.TransactionId)
}

// noPaymentError returns the error for a transaction id without answers since searchedFrom, with possible reasons.
func (a *Archive) noPaymentError(ctx context.Context, gaps gapReader, o *apiv1.PaymentOutcome, searchedFrom int64) error {
	since := max(searchedFrom, a.now()-maxPaymentAgeMillis)
	clauses := []i18n.Text{noDecisionText(o)}
	if since == searchedFrom {
		clauses = append(clauses, i18n.Textf("for a payment before %s, specify its date or its decision id", apiv1.FormatMillis(since)))
	} else {
		clauses = append(clauses, i18n.Textf("stored decisions go back to %s", apiv1.FormatMillis(max(since, a.CompleteSince()))))
	}
	skipped, err := gaps.countMissing(ctx, a.logs.Allowed, since, a.now()+1)
	if skipped > 0 {
		clauses = append(clauses, i18n.Textf("%d \"allow\" decisions were not stored, because this node was too busy", skipped))
	}
	if !apiv1.IsAuthorizationResult(o.Result) {
		clauses = append(clauses, i18n.Textf("to record the finding anyway, specify the payer, the payee and a payment date in the last 180 days (column transaction_date)"))
	}
	return cmp.Or(err, newNotFoundError(clauses...))
}

// maxFoundAnswers is the maximum number of answers that FindPayments returns, so that they fit into
// one gRPC message. Most payments have one or two answers.
const maxFoundAnswers = 20_000

// PaymentsThatAlwaysFit is the number of transaction ids whose answers never exceed the limit of one call.
const PaymentsThatAlwaysFit = maxFoundAnswers / maxRecordsPerKey

// FindPayments returns this node's answers for the given transaction ids. Other nodes use them to
// detect payments that share an id, and to find a payment's advice and outcomes.
func (a *Archive) FindPayments(ctx context.Context, transactionIDs []string, institution string) ([]*apiv1.FoundPayments, error) {
	return a.FindPaymentsSince(ctx, transactionIDs, nil, institution)
}

// FindPaymentsSince is like FindPayments. from has the time from which to search for each id, or is empty.
func (a *Archive) FindPaymentsSince(ctx context.Context, transactionIDs []string, from []int64, institution string) ([]*apiv1.FoundPayments, error) {
	if len(from) != len(transactionIDs) {
		from = make([]int64, len(transactionIDs))
	}
	results, answerCount := make([]*apiv1.FoundPayments, len(transactionIDs)), 0
	for i, transactionID := range transactionIDs {
		results[i] = &apiv1.FoundPayments{}
		answers, refunds, err := a.findWithRefunds(ctx, transactionID, institution, from[i])
		if err == nil {
			answers, err = a.withOutcomes(ctx, answers, nil)
		}
		switch answerCount += len(answers) + len(refunds); {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err == nil && answerCount > maxFoundAnswers:
			err = problem.Errorf("transaction_id: too many decisions match these transaction ids; report fewer outcomes at once")
		}
		if err != nil {
			results[i].Error = err.Error()
			continue
		}
		for _, d := range answers {
			results[i].Answers = append(results[i].Answers, summaryForPeer(d))
		}
		for _, d := range refunds {
			results[i].Refunds = append(results[i].Refunds, summaryForPeer(d))
		}
	}
	return results, nil
}

// summaryForPeer returns the fields of an answer that another node needs to record an outcome. The decision id
// in its Answer tells that node that the summary has all outcomes.
func summaryForPeer(d *apiv1.Decision) *apiv1.Decision {
	answer := &apiv1.CheckResponse{
		DecisionId: d.Id, Advice: d.Answer.GetAdvice(), Unenforced: d.Answer.GetUnenforced(), OtherInstitution: d.Answer.GetOtherInstitution(),
	}
	for _, r := range d.Answer.GetReasons() {
		if r.LimitAmount != nil {
			answer.Reasons = append(answer.Reasons, &apiv1.Reason{LimitAmount: r.LimitAmount})
		}
	}
	summary := &apiv1.Decision{
		Id: d.Id, AtMs: d.AtMs, Institution: d.Institution, Node: d.Node,
		Payment: d.Payment, Subjects: d.Subjects, Answer: answer, Past: d.Past, OnlyFinding: d.OnlyFinding,
	}
	for _, o := range d.Outcomes {
		summary.Outcomes = append(summary.Outcomes, &apiv1.PaymentOutcome{Result: o.Result, AtMs: o.AtMs, Note: o.Note, PaidFromMs: o.PaidFromMs, DayEndMs: o.DayEndMs})
	}
	return summary
}
