package answers

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
)

// EachStricterAnswer calls visit for each of the institution's answers that is stricter than "allow", or was "allow"
// only because the payer had proven their identity. It covers the interval [from, to) in Unix milliseconds, newest
// first, and stops when visit returns false.
func (s *Service) EachStricterAnswer(ctx context.Context, from, to int64, visit func(*apiv1.Decision) bool) error {
	if s.Archive == nil {
		return nil
	}
	if err := s.Copies.Await(ctx, from); err != nil {
		return err
	}
	return s.Archive.VisitAdvised(ctx, s.Institution(), from, to, visit)
}

// AnswersAbout returns the institution's stored answers for each transaction id. An id that identifies no payment
// has none.
func (s *Service) AnswersAbout(ctx context.Context, transactions []string) ([][]*apiv1.Decision, error) {
	found := make([][]*apiv1.Decision, len(transactions))
	if s.Archive == nil {
		return found, nil
	}
	s.Copies.CatchUp(ctx)
	for i, id := range transactions {
		answers, _ := s.Archive.FindOrder(ctx, id, s.Institution())
		found[i] = slices.DeleteFunc(answers, (*apiv1.Decision).GetOnlyFinding)
	}
	return found, ctx.Err()
}

// NewestDecisionsAbout returns one page of the institution's newest stored answers that mention a subject, which must
// be identified by its tokens.
func (s *Service) NewestDecisionsAbout(ctx context.Context, subject *apiv1.Subject) ([]*apiv1.Decision, error) {
	if s.Archive == nil {
		return nil, nil
	}
	filter, err := decisions.ParseFilter(&apiv1.ListDecisionsRequest{Subject: subject}, s.Institution())
	if err != nil {
		return nil, err
	}
	s.Copies.CatchUp(ctx)
	page, err := s.Archive.List(ctx, filter)
	return page.GetDecisions(), err
}

// SearchTransaction returns the answers with a transaction id, and reports whether no node can have others. The context
// limits only the wait for the newest records of other nodes, so a busy node still finds the rest.
func (s *Service) SearchTransaction(ctx context.Context, institution, transactionID string) (answers []*apiv1.Decision, isComplete bool) {
	if s.Archive == nil {
		return nil, true
	}
	isComplete = s.Copies.FetchNewest(ctx)
	answers, err := s.Archive.FindOrder(context.WithoutCancel(ctx), transactionID, institution)
	return answers, isComplete && err == nil
}
