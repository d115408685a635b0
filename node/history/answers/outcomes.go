package answers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Before a payment, an institution asks a node for advice. The node stores its answer as a
// "decision". Later, the institution reports the "outcome", which is how the payment ended.

// maxBatchSize is the maximum number of outcomes or transaction ids in one message.
const maxBatchSize = 1_000

// ReportOutcomes records the outcomes of payments, such as charged_back, at all nodes of the
// institution. Transaction ids are not unique, so this node first finds the stored answers for each
// outcome's payment. It then forwards each outcome by answer id.
func (s *Service) ReportOutcomes(ctx context.Context, req *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	caller, err := s.IdentifyRequester(ctx, req.Institution, req.ThisNode) // identifies and authorizes the caller
	if err != nil {
		return nil, err
	}
	if err := validateOutcomes(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	for _, o := range req.Outcomes { // earlier releases stored placeholders such as "null" as ids
		o.TransactionId = serving.UsableTransactionID(o.TransactionId)
		if o.DecisionId != "" && !caller.IsNode { // between nodes, it is the time of the payment's last check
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
	var siblings []*risk.NodeRecord
	if !caller.OnlyThisNode {
		if siblings, err = s.Siblings(); err != nil {
			return nil, err
		}
	}
	otherAnswers, unreachable, err := s.findPaymentsOfOutcomes(ctx, siblings, req.Outcomes, caller.Institution)
	if err != nil {
		return nil, err
	}
	if err := s.addAnswersOfFindings(ctx, req.Outcomes, caller.Institution, &otherAnswers); err != nil {
		return nil, err
	}
	localResults, err := s.recordLocally(ctx, req.Outcomes, caller.Institution, otherAnswers)
	if err != nil {
		return nil, err
	}
	notFoundMessages := make([]string, len(req.Outcomes)) // why this node has no answer, per outcome
	for i, local := range localResults {
		response.Results[i] = &apiv1.PaymentOutcomeResult{Decisions: local.Decisions, OnlyFinding: local.IsOnlyFinding}
		if s.Archive == nil {
			notFoundMessages[i] = status.Convert(ErrDecisionsOff).Message()
		}
		if _, isNotFound := errors.AsType[*decisions.NotFoundError](local.Err); isNotFound {
			notFoundMessages[i] = local.Err.Error()
		} else if local.Err != nil {
			response.Results[i].Error = local.Err.Error()
		}
	}
	if caller.IsNode {
		return response, nil // the calling node reports unmatched outcomes itself
	}
	if err := s.reportToSiblings(ctx, siblings, req.Outcomes, caller.Institution, localResults, unreachable, response.Results); err != nil {
		return nil, err
	}
	for i, result := range response.Results {
		if result.Decisions == 0 && result.Error == "" {
			result.Error = notFoundMessages[i]
		}
		result.Error = rpcerror.Redact(result.Error)
	}
	return response, nil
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

// tokenizeOutcomes replaces identifiers with their keyed hashes (tokens), because identifiers must
// not leave this node.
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

// recordLocally records outcomes for this node's answers. otherAnswers holds the other nodes'
// answers with the same transaction ids. If this node stores no decisions, recordLocally only
// matches the outcomes to otherAnswers.
func (s *Service) recordLocally(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string, otherAnswers decisions.PeerAnswers) ([]decisions.OutcomeResultWithPeers, error) {
	if s.Archive != nil {
		localResults, err := s.Archive.ReportWithPeers(ctx, outcomes, institution, otherAnswers)
		return localResults, LookupError(err)
	}
	localResults := make([]decisions.OutcomeResultWithPeers, len(outcomes))
	for i, o := range outcomes {
		if answers := otherAnswers.Of(i); len(answers) > 0 {
			localResults[i].PeerAnswers, localResults[i].Err = decisions.FindAnswersOf(o, answers)
		}
	}
	return localResults, nil
}

// addAnswersOfFindings adds the other nodes' answers for each finding or decline that names an answer of this
// node by its id. They show whether the payment was retried, or already has a finding. A node that cannot be
// reached is left out, because the outcome can be recorded without it.
func (s *Service) addAnswersOfFindings(ctx context.Context, outcomes []*apiv1.PaymentOutcome, institution string, otherAnswers *decisions.PeerAnswers) error {
	if s.Archive == nil {
		return nil
	}
	hasFinding := false
	byTransaction := make([]*apiv1.PaymentOutcome, len(outcomes))
	for i, o := range outcomes {
		byTransaction[i] = &apiv1.PaymentOutcome{TransactionId: s.Archive.TransactionOfFinding(ctx, o, institution)}
		if byTransaction[i].TransactionId != "" {
			id, _ := decisions.ParseID(o.DecisionId) // it has just been parsed
			byTransaction[i].Result, byTransaction[i].PaidFromMs, hasFinding = o.Result, id.Time(), true
		}
	}
	if !hasFinding {
		return nil
	}
	siblings, err := s.Siblings()
	if err != nil || len(siblings) == 0 {
		return err
	}
	found, _, err := s.findPayments(ctx, siblings, byTransaction, institution)
	if err != nil {
		return err
	}
	for i := range found.Answers {
		found.Answers[i] = append(found.Answers[i], otherAnswers.Of(i)...)
	}
	if found.Answers != nil {
		otherAnswers.Answers = found.Answers
	}
	return nil
}

// reportToSiblings forwards the outcomes to the institution's other nodes, and adds their replies
// to results.
func (s *Service) reportToSiblings(ctx context.Context, siblings []*risk.NodeRecord, outcomes []*apiv1.PaymentOutcome, institution string, localResults []decisions.OutcomeResultWithPeers, unreachable []string, results []*apiv1.PaymentOutcomeResult) error {
	var forwarded []*apiv1.PaymentOutcome
	var outcomeIndexes []int // index of the result for each forwarded outcome
	for i, o := range outcomes {
		if o.DecisionId != "" && localResults[i].Decisions == 0 {
			forwarded, outcomeIndexes = append(forwarded, o), append(outcomeIndexes, i)
		}
		for _, d := range localResults[i].PeerAnswers {
			forwarded, outcomeIndexes = append(forwarded, localResults[i].Forwarded(o, d)), append(outcomeIndexes, i)
		}
	}
	isFinding := func(o *apiv1.PaymentOutcome) bool { return !apiv1.IsAuthorizationResult(o.Result) }
	for batch := range loop.TimedChunks(forwarded, maxBatchSize, SiblingTimeout, isFinding) {
		request := &apiv1.ReportOutcomesRequest{Outcomes: batch, ThisNode: true, Institution: institution}
		responses, failedNodes, err := callNodes(ctx, s, siblings, func(ctx context.Context, c apiv1.DecisionsClient) (*apiv1.ReportOutcomesResponse, error) {
			return c.ReportOutcomes(ctx, request)
		})
		if err != nil {
			return err
		}
		for _, response := range responses {
			for i, r := range response.Results[:min(len(response.Results), len(batch))] {
				results[outcomeIndexes[i]].Decisions += r.Decisions
				results[outcomeIndexes[i]].Error = cmp.Or(results[outcomeIndexes[i]].Error, r.Error)
			}
		}
		unreachable = append(unreachable, failedNodes...)
		siblings, outcomeIndexes = withoutNodes(siblings, failedNodes), outcomeIndexes[len(batch):]
	}
	s.addUnreachableErrors(outcomes, unreachable, results)
	return nil
}

// addUnreachableErrors adds an error to each result that an unreachable node might have affected.
func (s *Service) addUnreachableErrors(outcomes []*apiv1.PaymentOutcome, unreachable []string, results []*apiv1.PaymentOutcomeResult) {
	if len(unreachable) == 0 {
		return
	}
	slices.Sort(unreachable)
	names := strings.Join(slices.Compact(unreachable), ", ")
	for i, result := range results {
		if id, err := decisions.ParseID(outcomes[i].DecisionId); err == nil && (result.Decisions > 0 || id.Node() == decisions.NodeIDPrefixOf(s.ID)) {
			continue // no other node has this answer
		}
		prefix := ""
		if result.Decisions > 0 {
			prefix = fmt.Sprintf("the outcome was recorded for %d answers; ", result.Decisions)
		}
		result.Error = cmp.Or(result.Error, prefix+names+" cannot be reached now and may have another answer about this payment; report the outcome again later")
	}
}

// FindPayments returns this node's answers for the given transaction ids. Only other nodes of the
// institution call it.
func (s *Service) FindPayments(ctx context.Context, req *apiv1.FindPaymentsRequest) (*apiv1.FindPaymentsResponse, error) {
	caller, err := s.IdentifyRequester(ctx, req.Institution, true)
	if err != nil {
		return nil, err
	}
	if err = wire.KnownFieldsOnly(req); err == nil && len(req.TransactionIds) > maxBatchSize {
		err = problem.Errorf("transaction_ids: the request has %d items; the limit is %d", len(req.TransactionIds), maxBatchSize)
	}
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.Archive == nil {
		return nil, ErrDecisionsOff
	}
	found, err := s.Archive.FindPaymentsSince(ctx, req.TransactionIds, req.FromMs, caller.Institution)
	if err != nil {
		return nil, LookupError(err)
	}
	return &apiv1.FindPaymentsResponse{Found: found}, nil
}
