package answers

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// peerSearch collects the other nodes' answers for a list of outcomes.
type peerSearch struct {
	service     *Service
	siblings    []*risk.NodeRecord // those that have answered every call
	institution string
	outcomes    []*apiv1.PaymentOutcome

	found       decisions.PeerAnswers
	unreachable []string
}

// soughtPayment is the index of an outcome, and the time from which to search for its payment.
type soughtPayment struct {
	index  int
	fromMs int64
	isOld  bool // the search may have to read thousands of files
}

func (s *Service) newPeerSearch(siblings []*risk.NodeRecord, outcomes []*apiv1.PaymentOutcome, institution string) (*peerSearch, []soughtPayment) {
	search := &peerSearch{service: s, siblings: siblings, institution: institution, outcomes: outcomes}
	if len(siblings) == 0 {
		return search, nil
	}
	search.found = decisions.PeerAnswers{Answers: make([][]*apiv1.Decision, len(outcomes)), Refunds: map[int][]*apiv1.Decision{}, Faults: map[int]string{}}
	var sought []soughtPayment
	now := s.Now().UnixMilli()
	for i, o := range outcomes {
		if o.TransactionId != "" {
			from := checklog.FirstSearchFrom(o, now)
			sought = append(sought, soughtPayment{i, from, from <= 0})
		}
	}
	return search, sought
}

// findPayments asks the other nodes for the answers with the outcomes' transaction ids.
func (s *Service) findPayments(ctx context.Context, siblings []*risk.NodeRecord, outcomes []*apiv1.PaymentOutcome, institution string) (peerAnswers decisions.PeerAnswers, unreachable []string, err error) {
	search, sought := s.newPeerSearch(siblings, outcomes, institution)
	err = search.fetch(ctx, sought)
	return search.found, search.unreachable, err
}

// findPaymentsOfOutcomes is like findPayments, but searches further back for an authorization whose payment is not
// among the newest of any node.
func (s *Service) findPaymentsOfOutcomes(ctx context.Context, siblings []*risk.NodeRecord, outcomes []*apiv1.PaymentOutcome, institution string) (peerAnswers decisions.PeerAnswers, unreachable []string, err error) {
	search, sought := s.newPeerSearch(siblings, outcomes, institution)
	var recent, old []soughtPayment
	for _, p := range sought {
		if p.isOld {
			old = append(old, p)
		} else {
			recent = append(recent, p)
		}
	}
	if err := search.fetch(ctx, recent); err != nil {
		return peerAnswers, nil, err
	}
	for _, p := range recent {
		from, isNeeded := int64(0), len(search.found.Of(p.index)) == 0
		if s.Archive != nil {
			from, isNeeded = s.Archive.SearchRecent(ctx, outcomes[p.index], institution, &search.found, p.index)
		}
		if isNeeded {
			old = append(old, soughtPayment{p.index, from, true})
		}
	}
	err = search.fetch(ctx, old)
	return search.found, search.unreachable, err
}

func (s *peerSearch) fetch(ctx context.Context, sought []soughtPayment) error {
	isOld := func(p soughtPayment) bool { return p.isOld }
	for batch := range loop.TimedChunks(sought, maxBatchSize, SiblingTimeout, isOld) {
		request := s.requestFor(batch)
		responses, unreachable, err := callConns(ctx, s.service, s.siblings, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.FindPaymentsResponse, error) {
			if len(batch) == 1 && !batch[0].isOld {
				return s.service.searches.find(ctx, conn, request)
			}
			return apiv1.NewDecisionsClient(conn).FindPayments(ctx, request)
		})
		s.unreachable = append(s.unreachable, unreachable...)
		s.found.IsIncomplete = len(s.unreachable) > 0
		s.siblings = withoutNodes(s.siblings, unreachable)
		for _, p := range batch {
			s.found.Answers[p.index] = nil // a second search finds them again
		}
		for _, response := range responses {
			for i, payment := range response.Found[:min(len(response.Found), len(batch))] {
				index := batch[i].index
				s.found.Answers[index] = append(s.found.Answers[index], payment.Answers...)
				if len(payment.Refunds) > 0 {
					s.found.Refunds[index] = append(s.found.Refunds[index], payment.Refunds...)
				}
				if payment.Error != "" {
					s.found.Faults[index] = payment.Error
				}
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func withoutNodes(nodes []*risk.NodeRecord, names []string) []*risk.NodeRecord {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *risk.NodeRecord) bool { return slices.Contains(names, n.Name) })
}

func (s *peerSearch) requestFor(batch []soughtPayment) *apiv1.FindPaymentsRequest {
	request := &apiv1.FindPaymentsRequest{Institution: s.institution}
	for _, p := range batch {
		request.TransactionIds = append(request.TransactionIds, s.outcomes[p.index].TransactionId)
		request.FromMs = append(request.FromMs, p.fromMs)
	}
	if slices.Max(request.FromMs) <= 0 {
		request.FromMs = nil
	}
	return request
}
