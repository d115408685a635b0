package answers

import (
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// EachStricterAnswer calls visit for each answer stricter than "allow" that the institution has
// stored. It also visits answers that were "allow" only because the payer had proven their
// identity. It covers the interval [from, to) in Unix milliseconds, newest first, and stops when
// visit returns false.
func (s *Service) EachStricterAnswer(ctx context.Context, from, to int64, visit func(*apiv1.Decision) bool) error {
	if s.Archive == nil {
		return nil
	}
	return s.Archive.VisitAdvised(ctx, s.Institution(), from, to, visit)
}

// HaveLaterAnswers reports, for each answer, whether another node of the institution answered a
// later check of the same payment. It accepts up to 1,000 answers, and ignores unreachable nodes.
func (s *Service) HaveLaterAnswers(ctx context.Context, answers []*apiv1.Decision) []bool {
	hasLater := make([]bool, len(answers))
	siblings, err := s.Siblings()
	if err != nil {
		return hasLater
	}
	payments := make([]*apiv1.PaymentOutcome, len(answers))
	for i, d := range answers {
		payments[i] = &apiv1.PaymentOutcome{TransactionId: d.Payment.GetTransactionId()}
	}
	otherAnswers, _, err := s.findPayments(ctx, siblings, payments, s.Institution())
	if err != nil {
		s.Log.Warn("cannot fetch the answers of the institution's other nodes", "error", err)
	}
	for i, d := range answers {
		p := stored.PaymentOf(d, otherAnswers.Of(i))
		hasLater[i] = p != nil && slices.ContainsFunc(p.AllChecks(), func(c *stored.Check) bool { return c.Source.Id > d.Id })
	}
	return hasLater
}
