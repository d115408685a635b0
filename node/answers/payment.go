package answers

import (
	"context"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// AnswersWithID returns summaries of the answers with a transaction id, from all of the institution's nodes that can
// be reached.
func (s *Service) AnswersWithID(ctx context.Context, institution, transactionID string) (answers []*apiv1.Decision, err error) {
	answers, _, err = s.SearchTransaction(ctx, institution, transactionID)
	return answers, err
}

// SearchTransaction is like AnswersWithID, but also reports whether every node has returned all its answers.
// The context limits only the wait for other nodes, so a busy node still finds its own answers.
func (s *Service) SearchTransaction(ctx context.Context, institution, transactionID string) (answers []*apiv1.Decision, isComplete bool, err error) {
	isComplete = true
	if s.Archive != nil {
		found, err := s.Archive.FindPayments(context.WithoutCancel(ctx), []string{transactionID}, institution)
		if err != nil {
			return nil, false, LookupError(err)
		}
		answers, isComplete = found[0].Answers, found[0].Error == ""
	}
	siblings, err := s.Siblings()
	if err != nil {
		return nil, false, err
	}
	others, _, err := s.findPayments(ctx, siblings, []*apiv1.PaymentOutcome{{TransactionId: transactionID}}, institution)
	isComplete = isComplete && !others.IsIncomplete && len(others.Faults) == 0
	return append(answers, others.Of(0)...), isComplete, err
}

// maxParallelLookups limits the calls with which a node makes up for the API of an older sibling.
const maxParallelLookups = 8

// completeSummaries replaces the summaries of a node up to v0.5.0 with the full decisions. Those summaries omit
// the authorization results, which separate the attempts of an order. They have no decision id in the answer.
func completeSummaries(ctx context.Context, c apiv1.DecisionsClient, reply *apiv1.FindPaymentsResponse, institution string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallelLookups)
	for _, found := range reply.Found {
		for i, summary := range found.Answers {
			if summary.Answer.GetDecisionId() != "" {
				continue
			}
			group.Go(func() error {
				d, err := c.GetDecision(ctx, &apiv1.GetDecisionRequest{Id: summary.Id, ThisNode: true, Institution: institution})
				if status.Code(err) == codes.NotFound { // it has just aged out
					return nil
				}
				found.Answers[i] = d
				return err
			})
		}
	}
	return group.Wait()
}
