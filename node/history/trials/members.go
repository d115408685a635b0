package trials

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// The hub can ask the members two kinds of question. A trial asks which payments a proposed rule
// set or policy would have stopped. A hit count asks how many payments each active rule has
// matched. Each answer states its coverage, that is, the institutions and payments that it includes.

// AskMembers sends the hub's question to every other institution and sums the answers. It tries
// each institution's nodes in turn until a node responds.
func (s *Service) AskMembers(ctx context.Context, question *apiv1.HubQuestion) (*apiv1.MembersAnswer, error) {
	call, err := s.verifyHubQuestion(question)
	if err != nil {
		return nil, err
	}
	trialRequest, hitCountRequest := call.Try, call.Hits // exactly one is set
	var timeRange timeRangeRequest = hitCountRequest
	if trialRequest != nil {
		timeRange = trialRequest
		if _, err := s.parseRulesOrPolicy(trialRequest); err != nil {
			return nil, err
		}
	}
	if err := validateTimeRange(timeRange, s.Now()); err != nil {
		return nil, err
	}
	if err := s.saveQuestion(question); err != nil {
		return nil, err
	}
	nodesByMember, err := s.nodesByMember()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, capToDeadline(ctx, requestTimeLimit(timeRange)+2*resultDeliveryTime))
	defer cancel()
	answers, errs := make([]*apiv1.MembersAnswer, len(nodesByMember)), make([]error, len(nodesByMember))
	var group sync.WaitGroup
	for i, nodes := range nodesByMember {
		group.Go(func() {
			answers[i], errs[i] = askMember(ctx, s, nodes, func(node apiv1.TrialsClient) (*apiv1.MembersAnswer, error) { return node.AnswerHub(ctx, question) })
		})
	}
	group.Wait()
	emptyCoverage := &apiv1.Reach{}
	result := &apiv1.MembersAnswer{Trial: &apiv1.TrialResult{Reach: emptyCoverage}}
	if hitCountRequest != nil {
		result = &apiv1.MembersAnswer{Hits: &apiv1.HitsResult{Reach: emptyCoverage}}
	}
	for i, answer := range answers {
		name := nodesByMember[i][0].Institution
		if errs[i] != nil {
			coverageOf(result).Missing = append(coverageOf(result).Missing, newMissing(name, missingReason(errs[i])))
			continue
		}
		addMember(result, answer, name)
	}
	if result.Trial != nil {
		markPartialCoverage(result.Trial)
	}
	return result, nil
}

// addMember adds a member's answer to result. A member with hardly any payments reports every count
// as "few" to protect its payees. Its counts are not merged. The result records only how many such
// members there are, and which of their nodes did not respond.
func addMember(result, answer *apiv1.MembersAnswer, name string) {
	coverage := coverageOf(answer)
	for _, missing := range coverage.GetMissing() {
		missing.Name += " of " + name
	}
	if coverage.GetPayments().GetPayments() == 0 {
		coverageOf(result).Quiet++ // the number of members with hardly any payments
		coverageOf(result).WithoutBrake += coverage.GetWithoutBrake()
		coverageOf(result).WithoutMemory += coverage.GetWithoutMemory()
		coverageOf(result).Missing = append(coverageOf(result).Missing, coverage.GetMissing()...)
		return
	}
	mergeAnswers(result, answer)
}

func coverageOf(a *apiv1.MembersAnswer) *apiv1.Reach {
	if a.Hits != nil {
		return a.Hits.Reach
	}
	return a.GetTrial().GetReach()
}

func mergeAnswers(dst, src *apiv1.MembersAnswer) {
	if dst.Hits != nil && src.Hits != nil {
		MergeHits(dst.Hits, src.Hits)
	}
	if dst.Trial != nil && src.Trial != nil {
		MergeTrials(dst.Trial, src.Trial)
	}
}

// nodesByMember returns the nodes of all other institutions, grouped by institution.
func (s *Service) nodesByMember() (groups [][]*risk.NodeRecord, err error) {
	allNodes, err := s.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	for _, node := range allNodes {
		if node.Institution == s.Institution() {
			continue
		}
		i := slices.IndexFunc(groups, func(nodes []*risk.NodeRecord) bool { return nodes[0].Institution == node.Institution })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], node)
	}
	return groups, nil
}

func (s *Service) addSiblingQuestions(ctx context.Context, siblings []*risk.NodeRecord, limit int, result *apiv1.ListQuestionsResponse) {
	responses, errs := env.CallEach(s.Env, siblings, func(conn grpc.ClientConnInterface) (*apiv1.ListQuestionsResponse, error) {
		return apiv1.NewTrialsClient(conn).ListQuestions(ctx, &apiv1.ListQuestionsRequest{Limit: uint32(limit), ThisNode: true})
	})
	for i, err := range errs {
		if err != nil {
			result.Unreachable = append(result.Unreachable, siblings[i].Name)
			continue
		}
		result.Questions = append(result.Questions, responses[i].Questions...)
	}
}
