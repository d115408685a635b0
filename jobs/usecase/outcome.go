package usecase

import (
	"context"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

// maxChecksOfTransaction limits how many decisions with one transaction id are read.
const maxChecksOfTransaction = 10_000

type outcomeNode interface {
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (next string, err error)
	ReportOutcomes(ctx context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcomeResult, error)
}

// RecordOutcome records an outcome for all decisions of one payment. Other payments are not affected,
// even if they have the same transaction id.
func RecordOutcome(ctx context.Context, node outcomeNode, decision *apiv1.Decision, outcome *apiv1.PaymentOutcome) error {
	decisions, err := DecisionsWithTransactionID(ctx, node, decision.Payment.GetTransactionId())
	if err != nil {
		return err
	}
	results, err := node.ReportOutcomes(ctx, client.OutcomesForPayment(decision, decisions, outcome))
	for _, r := range results {
		if err == nil && r.Error != "" {
			err = errors.New(r.Error)
		}
	}
	return err
}

// DecisionsWithTransactionID returns the decisions with a transaction id, or none if the id is empty.
func DecisionsWithTransactionID(ctx context.Context, node outcomeNode, transactionID string) (decisions []*apiv1.Decision, err error) {
	if transactionID == "" {
		return nil, nil
	}
	filter := &apiv1.ListDecisionsRequest{TransactionId: transactionID, Limit: maxChecksOfTransaction}
	_, err = node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.GetDecisions()...)
		return nil
	})
	return decisions, err
}

// ReplacesFraud reports whether recording result would withdraw the fraud or chargeback of a decision.
func ReplacesFraud(d *apiv1.Decision, result string) bool {
	return result == confirmedGood && paymentoutcome.Parse(d.LastFinding().GetResult()).IsFraud()
}

// MayReplaceFraud is like [ReplacesFraud] for any decision with the outcome's ids.
func MayReplaceFraud(ctx context.Context, node *client.Client, outcome *apiv1.PaymentOutcome) bool {
	isReplaced := func(d *apiv1.Decision) bool { return ReplacesFraud(d, outcome.Result) }
	return outcome.Result == confirmedGood && slices.ContainsFunc(decisionsOfOutcome(ctx, node, outcome), isReplaced)
}

// decisionsOfOutcome ignores errors, because a caller that may report outcomes need not be allowed to search.
func decisionsOfOutcome(ctx context.Context, node *client.Client, outcome *apiv1.PaymentOutcome) (decisions []*apiv1.Decision) {
	if outcome.DecisionId == "" {
		decisions, _ = DecisionsWithTransactionID(ctx, node, outcome.TransactionId)
	} else if d, err := node.Decision(ctx, outcome.DecisionId); err == nil {
		decisions = append(decisions, d)
	}
	return decisions
}
