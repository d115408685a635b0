package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
)

// A whole payment is two checks, in the phases pre and in, and then its outcome.

const (
	// storedIdentityChecks is a day's worth for an institution with 100 million payments a month.
	storedIdentityChecks = 30_000
	declinedShare        = 0.04
	// outcomeLag is the number of payments that a node checks between a payment and its outcome.
	outcomeLag = 640
)

// reportOutcomes sends one message and waits for the response.
type reportOutcomes func(ctx context.Context, s *pairedSide, caller int, request *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error)

var (
	singlePayments  = pairedLoad{callers: 50, batchSize: 1, open: openSingleJSON, report: reportOverJSON}
	batchedPayments = pairedLoad{callers: 4, batchSize: 64, open: openBatchedGRPC, report: reportOverGRPC}
)

func reportOverGRPC(ctx context.Context, s *pairedSide, caller int, request *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	return apiv1.NewDecisionsClient(s.conns[caller]).ReportOutcomes(ctx, request)
}

func reportOverJSON(ctx context.Context, s *pairedSide, caller int, request *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	response := &apiv1.ReportOutcomesResponse{}
	return response, s.postJSON(ctx, caller, apiv1.Decisions_ReportOutcomes_FullMethodName, request, response)
}

var phases = []string{"pre", "in"}

func sendBothPhases(ctx context.Context, send sendChecks, batch []*apiv1.CheckRequest, refusals *atomic.Int64) error {
	for _, phase := range phases {
		for _, check := range batch {
			check.Payment.Phase = phase
		}
		if err := sendUntilAnswered(ctx, send, batch, refusals); err != nil {
			return err
		}
	}
	return nil
}

// lateOutcomes holds the outcomes that a node has not got yet, oldest first.
type lateOutcomes struct {
	mu      sync.Mutex
	waiting []*apiv1.PaymentOutcome
}

func (l *lateOutcomes) add(batch []*apiv1.CheckRequest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, check := range batch {
		l.waiting = append(l.waiting, outcomeOf(check))
	}
}

// take returns up to count outcomes, and leaves the newest ones.
func (l *lateOutcomes) take(count, leaves int) (taken []*apiv1.PaymentOutcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	count = max(0, min(count, len(l.waiting)-leaves))
	taken, l.waiting = l.waiting[:count], l.waiting[count:]
	return taken
}

// sendOutcomes sends all outcomes but the newest. It fails unless each is stored with both checks.
func (s *pairedSide) sendOutcomes(ctx context.Context, load pairedLoad, caller int, late *lateOutcomes, leaves int) error {
	for {
		outcomes := late.take(load.batchSize, leaves)
		if len(outcomes) == 0 {
			return nil
		}
		response, err := load.report(ctx, s, caller, &apiv1.ReportOutcomesRequest{Outcomes: outcomes})
		if err != nil {
			return err
		}
		if len(response.Results) != len(outcomes) {
			return fmt.Errorf("%d results for %d outcomes", len(response.Results), len(outcomes))
		}
		for i, result := range response.Results {
			if result.Error != "" || int(result.Decisions) != len(phases) {
				return fmt.Errorf("the outcome of %s was stored with %d decisions: %s", outcomes[i].TransactionId, result.Decisions, result.Error)
			}
		}
	}
}

// outcomeOf names the payees, because terminals reuse transaction ids.
func outcomeOf(check *apiv1.CheckRequest) *apiv1.PaymentOutcome {
	o := &apiv1.PaymentOutcome{TransactionId: check.Payment.TransactionId, Result: "approved"}
	if rand.Float64() < declinedShare {
		o.Result = "declined"
	}
	for _, subject := range check.Subjects {
		if subject.Role == "payee" {
			o.Subjects = append(o.Subjects, &apiv1.Subject{Kind: subject.Kind, Role: subject.Role, Value: subject.Value})
		}
	}
	return o
}

// storeIdentityChecks verifies some of the customers, each for one payment.
func (s *pairedSide) storeIdentityChecks(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, conn := range s.conns {
		group.Go(func() error {
			attestations, payments := apiv1.NewAttestationsClient(conn), benchload.New(s.customers, 0)
			for range storedIdentityChecks / len(s.conns) {
				check := payments.Next()
				_, err := attestations.AddIdentityCheck(ctx, &apiv1.IdentityCheck{
					Result: "passed", Subjects: check.Subjects,
					TransactionId: check.Payment.TransactionId, Amount: check.Payment.Amount, Currency: check.Payment.Currency,
				})
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}
