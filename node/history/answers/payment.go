package answers

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// SearchTransaction returns summaries of the answers with a transaction id, from all of the institution's nodes
// that can be reached. It also reports whether every node has returned all its answers.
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
