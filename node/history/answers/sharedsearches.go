package answers

import (
	"context"
	"runtime"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
)

// sharedSearches lets simultaneous outcomes share a call to a sibling, which costs far more than its search. No outcome
// waits for others to arrive, and each call starts after all its outcomes. The zero value is ready for use.
type sharedSearches struct {
	mu     sync.Mutex
	unsent map[searchTarget]*sharedSearch
}

type searchTarget struct {
	conn        grpc.ClientConnInterface
	institution string
}

type sharedSearch struct {
	request  apiv1.FindPaymentsRequest
	done     chan struct{} // closed once the other fields are set
	response *apiv1.FindPaymentsResponse
	err      error
}

// find is FindPayments for a request with one transaction id and its time.
func (s *sharedSearches) find(ctx context.Context, conn grpc.ClientConnInterface, one *apiv1.FindPaymentsRequest) (*apiv1.FindPaymentsResponse, error) {
	search, index := s.join(ctx, searchTarget{conn, one.Institution}, one)
	select {
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	case <-search.done:
		found := search.response.GetFound()
		return &apiv1.FindPaymentsResponse{Found: found[min(index, len(found)):min(index+1, len(found))]}, search.err
	}
}

func (s *sharedSearches) join(ctx context.Context, to searchTarget, one *apiv1.FindPaymentsRequest) (search *sharedSearch, index int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if search = s.unsent[to]; search == nil || len(search.request.TransactionIds) == decisions.PaymentsThatAlwaysFit {
		search = &sharedSearch{request: apiv1.FindPaymentsRequest{Institution: to.institution}, done: make(chan struct{})}
		if s.unsent == nil {
			s.unsent = map[searchTarget]*sharedSearch{}
		}
		s.unsent[to] = search
		go s.send(context.WithoutCancel(ctx), to, search)
	}
	search.request.TransactionIds = append(search.request.TransactionIds, one.TransactionIds...)
	search.request.FromMs = append(search.request.FromMs, one.FromMs...)
	return search, len(search.request.TransactionIds) - 1
}

func (s *sharedSearches) send(ctx context.Context, to searchTarget, search *sharedSearch) {
	defer close(search.done)
	runtime.Gosched() // lets the callers that are ready to run join
	s.mu.Lock()
	if s.unsent[to] == search {
		delete(s.unsent, to)
	}
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, SiblingTimeout)
	defer cancel()
	search.response, search.err = apiv1.NewDecisionsClient(to.conn).FindPayments(ctx, &search.request)
}
