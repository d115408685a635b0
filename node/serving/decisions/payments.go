package decisions

import (
	"cmp"
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// This file reads the answers that an outcome may be about.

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

// findOtherAnswers returns the other answers with the transaction id of d.
// It returns nil if the id identifies no payment, or if the answers cannot be read.
func (a *Archive) findOtherAnswers(ctx context.Context, o *apiv1.PaymentOutcome, d *apiv1.Decision) []*apiv1.Decision {
	transactionID := stored.TransactionID(d)
	if transactionID == "" {
		return nil
	}
	from := checklog.FirstSearchFrom(o, min(d.AtMs, cmp.Or(d.Payment.GetTimeMs(), d.AtMs)))
	answers, err := a.findWithOutcomes(ctx, soughtOrder{transactionID: transactionID, institution: d.Institution, subjects: d.Subjects}, from)
	if err != nil {
		return nil
	}
	return filter(answers, func(other *apiv1.Decision) bool { return other.Id != d.Id })
}

// FindOrder returns the answers with a transaction id, with their outcomes. They may lack their facts.
func (a *Archive) FindOrder(ctx context.Context, transactionID, institution string) ([]*apiv1.Decision, error) {
	return a.findWithOutcomes(ctx, soughtOrder{transactionID: transactionID, institution: institution}, 0)
}

// soughtOrder selects the answers with a transaction id. Those at other payees than the one in subjects may be left out.
type soughtOrder struct {
	transactionID, institution string
	subjects                   []*apiv1.Subject
	mayLag                     bool // the batch searches again if the payee has no answer
}

func (b *outcomeBatch) orderOf(o *apiv1.PaymentOutcome) soughtOrder {
	return soughtOrder{o.TransactionId, b.institution, o.Subjects, b.history == mayLag}
}

// findWithOutcomes is like findWithRefunds, but returns only the answers, with their outcomes.
func (a *Archive) findWithOutcomes(ctx context.Context, sought soughtOrder, from int64) ([]*apiv1.Decision, error) {
	answers, _, err := a.findWithRefunds(ctx, sought, from)
	if err != nil {
		return nil, err
	}
	return a.withOutcomes(ctx, answers, sought.subjects)
}

// withOutcomes skips the outcomes at other payees than the one in subjects.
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

// findWithRefunds returns the answers and the refunds since from, within the last maxPaymentAgeMillis. They may lack
// their facts.
func (a *Archive) findWithRefunds(ctx context.Context, sought soughtOrder, from int64) (answers, refunds []*apiv1.Decision, err error) {
	if token.IsMissingNumber(sought.transactionID) {
		return nil, nil, problem.Errorf("transaction_id: %q is a placeholder, so it does not identify a payment; specify the decision_id instead", sought.transactionID)
	}
	from = max(from, a.now()-maxPaymentAgeMillis)
	answers, listed, ok := a.findUnfinished(ctx, truncate(sought.transactionID), sought.institution, from)
	if ok {
		return answers, nil, nil
	}
	var payees []risk.Token
	if listed > maxUnfinishedChecks {
		payees = payeeTokens(sought.subjects)
	}
	return a.searchTransaction(ctx, sought, payees, from)
}

// searchTransaction is like findWithRefunds, but always reads the logs. It first tries the payees, if there are any.
func (a *Archive) searchTransaction(ctx context.Context, sought soughtOrder, payees []risk.Token, from int64) (answers, refunds []*apiv1.Decision, err error) {
	f, err := ParseFilter(&apiv1.ListDecisionsRequest{TransactionId: sought.transactionID, FromMs: from, WithRefunds: true}, sought.institution)
	if err != nil {
		return nil, nil, err
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised, a.logs.Allowed}, skipsFacts: true}
	isComplete := false
	if len(payees) > 0 {
		isComplete, err = s.findAtPayees(ctx, payees)
	}
	// A check may name its payee in another way. Only a search of all answers finds it, if they are not too many.
	if isSettled := isComplete && (sought.mayLag || hasPayee(s.found, payees)); err == nil && !isSettled {
		all, hasAll := &search{Filter: f, archive: a, logs: s.logs, skipsFacts: true}, false
		if hasAll, err = all.findByTransactionID(ctx); hasAll {
			s, isComplete = all, true
		}
	}
	if err == nil && !isComplete {
		err = problem.Errorf("transaction_id: at least %d decisions have the transaction id %q, so it does not identify a payment; specify the decision_id instead", maxRecordsPerKey, sought.transactionID)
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
		clauses = append(clauses, i18n.Textf("%d \"allow\" decisions were not stored, because a node was too busy or reached its decisions.allowed", skipped))
	}
	if !apiv1.IsAuthorizationResult(o.Result) {
		clauses = append(clauses, i18n.Textf("to record the finding anyway, specify the payer, the payee and a payment date in the last 180 days (column transaction_date)"))
	}
	return cmp.Or(err, newNotFoundError(clauses...))
}
