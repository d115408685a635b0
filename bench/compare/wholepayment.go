package main

import (
	"context"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
)

// A whole payment is two checks, in the phases pre and in, and then its outcome.

// storedIdentityChecks is a day's worth for an institution with 100 million payments a month.
const storedIdentityChecks = 30_000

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

// sendWholePayments fails unless each outcome is stored with both checks.
func (s *pairedSide) sendWholePayments(ctx context.Context, load pairedLoad, caller int, send sendChecks, batch []*apiv1.CheckRequest, refusals *atomic.Int64) error {
	phases := []string{"pre", "in"}
	for _, phase := range phases {
		for _, check := range batch {
			check.Payment.Phase = phase
		}
		if err := sendUntilAnswered(ctx, send, batch, refusals); err != nil {
			return err
		}
	}
	request := &apiv1.ReportOutcomesRequest{}
	for _, check := range batch {
		request.Outcomes = append(request.Outcomes, approvalOf(check))
	}
	response, err := load.report(ctx, s, caller, request)
	if err != nil {
		return err
	}
	if len(response.Results) != len(batch) {
		return fmt.Errorf("%d results for %d outcomes", len(response.Results), len(batch))
	}
	for i, result := range response.Results {
		if result.Error != "" || int(result.Decisions) != len(phases) {
			return fmt.Errorf("the outcome of %s was stored with %d decisions: %s", batch[i].Payment.TransactionId, result.Decisions, result.Error)
		}
	}
	return nil
}

// approvalOf names the payees, because terminals reuse transaction ids.
func approvalOf(check *apiv1.CheckRequest) *apiv1.PaymentOutcome {
	o := &apiv1.PaymentOutcome{TransactionId: check.Payment.TransactionId, Result: "approved"}
	for _, subject := range check.Subjects {
		if subject.Role == "payee" {
			o.Subjects = append(o.Subjects, subject)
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
