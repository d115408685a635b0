package links

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// An acquirer is asked whether one of its merchants belongs to a reported fraud case. It sends its
// answer to the hub. The hub stores a "yes" as a request to link the merchant to the case. The
// request stays in stateYes until the hub accepts or refuses it.

// For each institution, the hub stores at most maxRequests requests, of which maxWaitingRequests
// may be undecided. The hub ignores a "yes" that would exceed a limit. The institution's nodes send
// it again later.
const maxWaitingRequests, maxRequests = 200, 2_000

var errNotHub = rpcerror.Errorf(problem.WrongState, "this node does not belong to the hub")

// PassLinks receives the answers of another institution. Only a node of the hub accepts this call.
func (k *Keeper) PassLinks(ctx context.Context, answers *apiv1.LinkList) (*apiv1.LinkList, error) {
	if !k.isHubNode() {
		return nil, errNotHub
	}
	return k.receive(ctx, k.Caller(ctx).Institution, answers)
}

func (k *Keeper) receive(ctx context.Context, sender string, answers *apiv1.LinkList) (*apiv1.LinkList, error) {
	results := &apiv1.LinkList{}
	if err := validateAnswers(answers.Links); err != nil || len(answers.Links) == 0 {
		return results, err
	}
	k.links.Refresh(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	requests := k.selectLinks(func(link *apiv1.MerchantLink) bool { return link.Institution == sender })
	totalCount := len(requests)
	waitingCount := len(slices.DeleteFunc(requests, func(link *apiv1.MerchantLink) bool { return link.State != stateYes }))
	for _, answer := range answers.Links {
		previous := k.get(linkID(sender, answer.Merchant.Token, answer.CaseListing))
		isStored, wasWaiting := previous != nil, previous.GetState() == stateYes
		request, mustSave, err := k.requestFromAnswer(sender, answer)
		if err != nil {
			return nil, env.InternalError(err)
		}
		if mustSave && request.State == stateYes && !wasWaiting {
			if waitingCount >= maxWaitingRequests || !isStored && totalCount >= maxRequests {
				continue
			}
			waitingCount++
			if !isStored {
				totalCount++
			}
		}
		if mustSave {
			if err := k.save(request, madeAtThisNode); err != nil {
				return nil, err
			}
		}
		if request != nil {
			results.Links = append(results.Links, &apiv1.MerchantLink{Id: answer.Id, State: request.State, Reason: request.Reason, AnsweredMs: answer.AnsweredMs})
		}
	}
	return results, nil
}

func validateAnswers(answers []*apiv1.MerchantLink) error {
	if len(answers) > maxLinksPerCall {
		return status.Errorf(codes.InvalidArgument, "links: the request has %d links; at most %d are allowed", len(answers), maxLinksPerCall)
	}
	for i, answer := range answers {
		_, err := risk.ParseItemID(answer.CaseListing)
		if err != nil || len(answer.Merchant.GetToken()) != len(risk.Token{}) || answer.State != stateYes && answer.State != stateNo ||
			answer.Acquirer != normaliseAcquirer(answer.Acquirer) {
			return status.Errorf(codes.InvalidArgument, "links[%d]: each link requires a yes or no answer, a listing id, a 16-byte token and a normalized acquirer code", i)
		}
	}
	return nil
}

// requestFromAnswer converts an acquirer's answer into a request to the hub. mustSave is true if
// the request is new or changed. Automatically refused requests are not saved. The request is nil
// if this node does not have the case yet.
func (k *Keeper) requestFromAnswer(sender string, answer *apiv1.MerchantLink) (request *apiv1.MerchantLink, mustSave bool, err error) {
	id := linkID(sender, answer.Merchant.Token, answer.CaseListing)
	previous := k.get(id)
	switch {
	case previous != nil && (previous.AnsweredMs >= answer.AnsweredMs || previous.State == stateInLedger):
		return previous, false, nil
	case answer.State == stateNo && previous == nil:
		return answer, false, nil
	case answer.State == stateNo:
		previous.State, previous.Reason, previous.AnsweredMs = stateNo, previousEndReason(previous), answer.AnsweredMs
		return previous, true, nil
	}
	snapshot := k.currentListings()
	caseListing, isKnown, err := snapshot.findCase(answer)
	if err != nil || !isKnown {
		return nil, false, err
	}
	if !snapshot.isCurrent(caseListing) || !isSuspectCreditCode(caseListing) {
		return &apiv1.MerchantLink{State: stateRefused, Reason: "no_case"}, false, nil
	}
	if _, isReported, err := snapshot.findMerchantListing(answer.Merchant.Token, caseListing); err != nil || isReported {
		return &apiv1.MerchantLink{State: stateRefused, Reason: "already_listed"}, false, err
	}
	owner, err := k.findOwner(answer.Acquirer, sender)
	if err != nil || owner == ownerOtherInstitution {
		return &apiv1.MerchantLink{State: stateRefused, Reason: "not_your_merchant"}, false, err
	}
	request = newLink(id, &apiv1.AskedToken{Epoch: answer.Merchant.Epoch, Token: slices.Clone(answer.Merchant.Token)}, answer.Acquirer, caseListing)
	request.State, request.AnsweredMs, request.Version = stateYes, answer.AnsweredMs, previous.GetVersion()
	request.Institution, request.IsOwnCode, request.Reason = sender, owner == ownerThisInstitution, previousEndReason(previous)
	return request, true, nil
}

// previousEndReason returns "link_ended" if an earlier request led to a listing that has since
// ended, and "" otherwise. A new request for the same link inherits this reason. The link
// may have ended because of a complaint, and the hub must not restore it unknowingly.
func previousEndReason(previous *apiv1.MerchantLink) string {
	if previous.GetReason() == "link_ended" {
		return previous.Reason
	}
	return ""
}

// codeOwner indicates whether an acquirer's code belongs to an institution.
type codeOwner uint8

const (
	ownerUnknown          codeOwner = iota
	ownerThisInstitution            // the directory assigns the code to the institution passed to findOwner
	ownerOtherInstitution           // the code belongs to another institution that runs a node
)

func (k *Keeper) findOwner(acquirer, institution string) (codeOwner, error) {
	directory, err := k.state.InstitutionCodes()
	if err != nil {
		return ownerUnknown, err
	}
	entryOf := func(name string) int { return directory.Find(1<<risk.KindMerchant, normaliseAcquirer(name)) }
	entry := entryOf(acquirer)
	switch {
	case entry < 0:
		return ownerUnknown, nil
	case entry == entryOf(institution):
		return ownerThisInstitution, nil
	}
	nodes, err := k.Nodes()
	if slices.ContainsFunc(nodes, func(n *risk.NodeRecord) bool { return entryOf(n.Institution) == entry }) {
		return ownerOtherInstitution, err
	}
	return ownerUnknown, err
}
