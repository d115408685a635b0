package answers

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
)

// echoingSibling answers each search with its institution, transaction id and time.
type echoingSibling struct {
	grpc.ClientConnInterface
	answers chan struct{} // closed once it may answer
}

func (s *echoingSibling) Invoke(ctx context.Context, _ string, in, out any, _ ...grpc.CallOption) error {
	<-s.answers
	request, response := in.(*apiv1.FindPaymentsRequest), out.(*apiv1.FindPaymentsResponse)
	if len(request.TransactionIds) > decisions.PaymentsThatAlwaysFit {
		return status.Error(codes.InvalidArgument, "too many")
	}
	for i, id := range request.TransactionIds {
		response.Found = append(response.Found, &apiv1.FoundPayments{Error: fmt.Sprint(request.Institution, id, request.FromMs[i])})
	}
	return ctx.Err()
}

func TestEachSharedSearchGetsItsOwnAnswer(t *testing.T) {
	var searches sharedSearches
	var callers sync.WaitGroup
	sibling := &echoingSibling{answers: make(chan struct{})}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	for i := range int64(200) {
		request := &apiv1.FindPaymentsRequest{Institution: []string{"acme", "guest"}[i%2], TransactionIds: []string{fmt.Sprint("T-", i)}, FromMs: []int64{i}}
		if i%7 == 0 { // a caller that has given up neither waits, nor ends the call of others
			if _, err := searches.find(gone, sibling, request); status.Code(err) != codes.Canceled {
				t.Errorf("a canceled search: %v", err)
			}
			continue
		}
		callers.Go(func() {
			response, err := searches.find(t.Context(), sibling, request)
			if want := fmt.Sprint(request.Institution, "T-", i, "", i); err != nil || len(response.Found) != 1 || response.Found[0].Error != want {
				t.Errorf("got %v (%v), want %s", response, err, want)
			}
		})
	}
	close(sibling.answers)
	callers.Wait()
}
