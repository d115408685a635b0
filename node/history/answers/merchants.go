package answers

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// AnswersAbout returns the institution's stored answers to payment checks, for each transaction id.
// It searches this node and the given siblings (other nodes of the institution). Unreachable nodes
// are skipped.
func (s *Service) AnswersAbout(ctx context.Context, siblings []*risk.NodeRecord, transactions []string) (found [][]*apiv1.Decision, err error) {
	for batch := range slices.Chunk(transactions, maxBatchSize) {
		payments := make([]*apiv1.PaymentOutcome, len(batch))
		for i, id := range batch {
			payments[i] = &apiv1.PaymentOutcome{TransactionId: id}
		}
		peerAnswers, _, err := s.findPayments(ctx, siblings, payments, s.Institution())
		if err != nil {
			return nil, err
		}
		answers := make([][]*apiv1.Decision, len(batch))
		copy(answers, peerAnswers.Answers)
		if s.Archive != nil {
			local, err := s.Archive.FindPayments(ctx, batch, s.Institution())
			if err != nil {
				return nil, err
			}
			for i := range local {
				answers[i] = append(answers[i], local[i].Answers...)
			}
		}
		for _, ofOrder := range answers {
			found = append(found, slices.DeleteFunc(ofOrder, (*apiv1.Decision).GetOnlyFinding))
		}
	}
	return found, nil
}

// NewestDecisionsAbout returns one page of the institution's newest stored answers that mention a
// subject. It searches this node and siblings. The subject must be identified by its tokens (keyed
// hashes).
func (s *Service) NewestDecisionsAbout(ctx context.Context, siblings []*risk.NodeRecord, subject *apiv1.Subject) (found []*apiv1.Decision, err error) {
	req := &apiv1.ListDecisionsRequest{Subject: subject, ThisNode: true, Institution: s.Institution()}
	pages, _, err := callNodes(ctx, s, siblings, func(ctx context.Context, c apiv1.DecisionsClient) (*apiv1.ListDecisionsResponse, error) {
		return c.ListDecisions(ctx, req)
	})
	if err != nil {
		return nil, err
	}
	if s.Archive != nil {
		filter, err := decisions.ParseFilter(req, s.Institution())
		if err != nil {
			return nil, err
		}
		page, err := s.Archive.List(ctx, filter)
		if err != nil {
			return nil, err
		}
		pages = append(pages, page)
	}
	for _, page := range pages {
		found = append(found, page.Decisions...)
	}
	return found, nil
}
