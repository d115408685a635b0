package answers

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Before a payment, an institution asks a node for advice. The node stores its answer as a
// "decision". Later, the institution reports the "outcome", which is how the payment ended.

// maxBatchSize is the maximum number of outcomes or subjects in one request.
const maxBatchSize = 1_000

// ReportOutcomes records the outcomes of payments, such as charged_back, whichever node has checked them.
func (s *Service) ReportOutcomes(ctx context.Context, req *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	institution, err := s.Authorize(ctx, req.Institution)
	if err != nil {
		return nil, err
	}
	if err := validateOutcomes(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	for _, o := range req.Outcomes { // earlier releases stored placeholders such as "null" as ids
		o.TransactionId = serving.UsableTransactionID(o.TransactionId)
		if o.DecisionId != "" {
			o.PaidFromMs = 0
		}
		if len(o.Note) <= risk.MaxNameBytes { // a longer note is refused
			o.Note = mask.Text(o.Note)
		}
	}
	if err := s.tokenizeOutcomes(ctx, req.Outcomes); err != nil {
		return nil, err
	}
	response := &apiv1.ReportOutcomesResponse{Results: make([]*apiv1.PaymentOutcomeResult, len(req.Outcomes))}
	if s.Archive == nil {
		for i := range response.Results {
			response.Results[i] = &apiv1.PaymentOutcomeResult{Error: status.Convert(ErrDecisionsOff).Message()}
		}
		return response, nil
	}
	if s.RequireCaller != nil {
		if err := s.RequireCaller(ctx); err != nil {
			return nil, err
		}
	}
	results, err := s.Archive.Report(ctx, req.Outcomes, institution)
	if err != nil {
		return nil, LookupError(err)
	}
	for i, result := range results {
		response.Results[i] = &apiv1.PaymentOutcomeResult{Decisions: result.Decisions, OnlyFinding: result.IsOnlyFinding, Waiting: result.IsWaiting}
		if result.Err != nil {
			response.Results[i].Error = rpcerror.Redact(s.addLostPeriod(result.Err, req.Outcomes[i]).Error())
		}
	}
	return response, nil
}

// addLostPeriod names the last loss of history in the error of an outcome whose payment was not found.
func (s *Service) addLostPeriod(err error, o *apiv1.PaymentOutcome) error {
	notFound, ok := errors.AsType[*decisions.NotFoundError](err)
	if !ok {
		return err
	}
	from, to := o.PaidFromMs, cmp.Or(o.PaidToMs, math.MaxInt64)
	if id, err := decisions.ParseID(o.DecisionId); err == nil {
		from, to = id.Time(), id.Time()+clockSkew
	}
	if lost := s.Coverage(from, to).Lost(); len(lost) > 0 {
		return notFound.With(stored.DescribeMissing(lost[len(lost)-1], apiv1.FormatMillis))
	}
	return err
}

func validateOutcomes(req *apiv1.ReportOutcomesRequest) error {
	if len(req.Outcomes) > maxBatchSize {
		return problem.Errorf("outcomes: the request has %d items; the limit is %d", len(req.Outcomes), maxBatchSize)
	}
	err := wire.KnownFieldsOnly(req)
	for _, o := range req.Outcomes {
		err = cmp.Or(err, wire.KnownFieldsOnly(o))
	}
	return err
}

// tokenizeOutcomes replaces identifiers with their keyed hashes (tokens), because identifiers are
// never stored.
func (s *Service) tokenizeOutcomes(ctx context.Context, outcomes []*apiv1.PaymentOutcome) error {
	for _, o := range outcomes {
		for _, subject := range o.Subjects {
			if err := s.replaceWithTokens(ctx, subject); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyOutcomes applies the waiting outcomes until ctx is done.
func (s *Service) applyOutcomes(ctx context.Context) error {
	const retryPause = 10 * time.Second
	schedule := loop.Schedule{Pause: time.Second, Wake: s.Copies.Copied}
	for range schedule.Rounds(ctx) {
		if s.AwaitCounters != nil && s.AwaitCounters(ctx) != nil {
			break
		}
		waiting := decisions.Waiting{CompleteUntil: s.Copies.CompleteUntil(), IsLeftTo: s.Copies.IsAnswering, OnUnmatched: s.noteUnmatched}
		err := s.Archive.ApplyWaiting(ctx, waiting)
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("failed to apply the outcomes that have waited; will retry", "error", err)
			env.Pause(ctx, retryPause)
		}
	}
	return nil
}

func (s *Service) noteUnmatched(o *apiv1.PaymentOutcome, institution string, cause error) error {
	s.Log.Warn("an outcome has waited for another node, and fits no payment", "institution", institution, "error", rpcerror.Redact(cause.Error()))
	if s.OnUnmatched == nil {
		return nil
	}
	if institution != s.Institution() {
		return s.OnUnmatched("")
	}
	return s.OnUnmatched(mask.Text(cmp.Or(o.TransactionId, o.DecisionId)))
}
