package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// pairedLoad is a way to send checks. The callers are those of load.Run, which runs for a duration and does not
// know the right answers.
type pairedLoad struct {
	callers, batchSize int
	open               func(ctx context.Context, s *pairedSide, caller int) (sendChecks, error)
	report             reportOutcomes // nil for a load of checks alone
}

// sendChecks sends one message and waits for the response.
type sendChecks func([]*apiv1.CheckRequest) ([]pairedAnswer, error)

// pairedAnswer is the part of a CheckResponse that is verified.
type pairedAnswer struct {
	Advice    string
	Listed    bool
	Error     string
	ErrorCode uint32
}

var (
	singleGRPC  = pairedLoad{callers: 50, batchSize: 1, open: openSingleGRPC}
	batchedGRPC = pairedLoad{callers: 4, batchSize: 64, open: openBatchedGRPC}
	singleJSON  = pairedLoad{callers: 50, batchSize: 1, open: openSingleJSON}
	batchedJSON = pairedLoad{callers: 4, batchSize: 64, open: openBatchedJSON}
)

func pairedAnswers(responses ...*apiv1.CheckResponse) []pairedAnswer {
	answers := make([]pairedAnswer, len(responses))
	for i, r := range responses {
		answers[i] = pairedAnswer{r.GetAdvice(), r.GetListed(), r.GetError(), r.GetErrorCode()}
	}
	return answers
}

func openSingleGRPC(ctx context.Context, s *pairedSide, caller int) (sendChecks, error) {
	checks := apiv1.NewChecksClient(s.conns[caller%len(s.conns)])
	return func(batch []*apiv1.CheckRequest) ([]pairedAnswer, error) {
		response, err := checks.Check(ctx, batch[0])
		return pairedAnswers(response), err
	}, nil
}

func openBatchedGRPC(ctx context.Context, s *pairedSide, caller int) (sendChecks, error) {
	ctx = metadata.AppendToOutgoingContext(ctx, apiv1.ShortAnswersHeader, "1")
	stream, err := apiv1.NewChecksClient(s.conns[caller]).CheckStream(ctx)
	return func(batch []*apiv1.CheckRequest) ([]pairedAnswer, error) {
		if err := stream.Send(&apiv1.CheckBatchRequest{Checks: batch}); err != nil {
			return nil, err
		}
		response, err := stream.Recv()
		return pairedAnswers(response.GetChecks()...), err
	}, err
}

func openSingleJSON(ctx context.Context, s *pairedSide, caller int) (sendChecks, error) {
	return func(batch []*apiv1.CheckRequest) ([]pairedAnswer, error) {
		answers := make([]pairedAnswer, 1)
		return answers, s.postJSON(ctx, caller, apiv1.Checks_Check_FullMethodName, batch[0], &answers[0])
	}, nil
}

func openBatchedJSON(ctx context.Context, s *pairedSide, caller int) (sendChecks, error) {
	return func(batch []*apiv1.CheckRequest) ([]pairedAnswer, error) {
		var response struct{ Checks []pairedAnswer }
		err := s.postJSON(ctx, caller, apiv1.Checks_CheckBatch_FullMethodName, &apiv1.CheckBatchRequest{Checks: batch}, &response)
		return response.Checks, err
	}, nil
}

func (s *pairedSide) postJSON(ctx context.Context, caller int, method string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+s.targets[caller%len(s.targets)].HTTP+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := s.transports[caller].RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusTooManyRequests:
		return status.Error(codes.ResourceExhausted, response.Status)
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	return json.Unmarshal(text, out)
}
