package links

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// A merchant's credit code is its company registration number. If that code appears in a reported
// fraud case, the acquirer's staff get a question: does this merchant belong to the case? A "yes"
// goes to the hub, where it becomes a request to blacklist the merchant. In the API, a "link" is
// either a question or a request.

const maxMerchantsPerCall = 20_000

var errNoLink = rpcerror.Errorf(problem.NotFound, "id: question or request not found (its case may have ended); see risknet link list")

// WatchMerchants saves merchants with their credit codes, and returns the open questions about them.
func (k *Keeper) WatchMerchants(ctx context.Context, req *apiv1.WatchMerchantsRequest) (*apiv1.LinkList, error) {
	if len(req.Merchants) > maxMerchantsPerCall {
		return nil, rpcerror.Errorf(problem.Invalid, "merchants: the request has %d merchants; at most %d are allowed in one call", len(req.Merchants), maxMerchantsPerCall)
	}
	merchants, isRequestedMerchant := make([]merchant, len(req.Merchants)), map[risk.Token]bool{}
	for i, pair := range req.Merchants {
		if len(pair.Merchant) != len(risk.Token{}) || len(pair.Company) != len(risk.Token{}) {
			return nil, rpcerror.Errorf(problem.Invalid, "merchants[%d]: the merchant number and the credit code must each be a 16-byte token", i)
		}
		merchants[i] = merchant{epoch: risk.Epoch(pair.Epoch), number: risk.Token(pair.Merchant), company: risk.Token(pair.Company)}
		merchants[i].setAcquirer(normaliseAcquirer(pair.Acquirer))
		isRequestedMerchant[merchants[i].number] = true
	}
	k.merchants.Refresh(ctx)
	if err := k.saveWatched(merchants, req.Anew); err != nil || len(merchants) == 0 { // Anew means "replace the old list"
		return &apiv1.LinkList{}, err
	}
	k.links.Refresh(ctx)
	questions, err := k.findQuestions(slices.Values(merchants))
	if err != nil {
		k.mustSearch.Store(true)
		return nil, env.InternalError(err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.saveQuestions(questions); err != nil {
		return nil, err
	}
	return &apiv1.LinkList{Links: k.selectLinks(func(link *apiv1.MerchantLink) bool {
		return link.State == stateAsked && isRequestedMerchant[risk.Token(link.Merchant.Token)]
	})}, nil
}

// ListLinks returns questions and requests. It first creates any questions that result from recent
// onboarding checks.
func (k *Keeper) ListLinks(ctx context.Context, req *apiv1.ListLinksRequest) (*apiv1.LinkList, error) {
	for _, state := range req.States {
		if entryKinds[state] == "" {
			return nil, rpcerror.Errorf(problem.Invalid, "states: %q must be asked, no, yes, entered, refused or ended", state)
		}
	}
	k.links.Refresh(ctx)
	if err := k.update(); err != nil {
		return nil, env.InternalError(err)
	}
	if req.Id != "" && k.get(req.Id) == nil {
		return nil, errNoLink
	}
	return &apiv1.LinkList{Links: k.selectLinks(func(link *apiv1.MerchantLink) bool {
		return (len(req.States) == 0 || slices.Contains(req.States, link.State)) && (req.Id == "" || link.Id == strings.TrimPrefix(req.Id, entryPrefix))
	})}, nil
}

// AnswerLink saves the institution's answer to a question. The answer can be changed until the hub
// has entered the link into the ledger.
func (k *Keeper) AnswerLink(ctx context.Context, req *apiv1.AnswerLinkRequest) (*apiv1.MerchantLink, error) {
	if req.Answer != stateYes && req.Answer != stateNo {
		return nil, rpcerror.Errorf(problem.Invalid, "answer: %q must be yes or no", req.Answer)
	}
	net, err := k.state.Network()
	if err != nil {
		return nil, env.InternalError(err)
	}
	defer signal(k.deliverySignal)
	return k.editLink(ctx, req.Id, func(link *apiv1.MerchantLink) (bool, error) {
		switch {
		case link.Institution != "":
			return false, refuse(problem.Errorf("id: this is a request from an acquirer; use risknet link enter or risknet link refuse"))
		case link.State == req.Answer, link.State == stateInLedger && req.Answer == stateYes:
			return false, nil
		case link.State == stateInLedger:
			return false, refuse(problem.Errorf("id: the hub has already recorded this link as listing %s; to dispute it, use risknet complaint open", link.Listing))
		case req.Answer == stateYes && net != nil && net.Protocol < risk.LinkProtocol:
			return false, refuse(problem.Errorf("protocol: a link needs protocol %d, and the network uses protocol %d; answer again after the hub upgrades the protocol", risk.LinkProtocol, net.Protocol))
		}
		link.IsDelivered = req.Answer == stateNo && link.State != stateYes
		link.State, link.Reason, link.AnsweredMs = req.Answer, "", max(k.Now().UnixMilli(), link.AnsweredMs+1)
		return true, nil
	})
}

// RefuseLink saves the hub's refusal of a request. The acquirer's node learns of it on its next call.
func (k *Keeper) RefuseLink(ctx context.Context, req *apiv1.RefuseLinkRequest) (*apiv1.MerchantLink, error) {
	if !slices.Contains([]string{"other_merchant", "evidence_missing", "not_your_merchant"}, req.Reason) {
		return nil, rpcerror.Errorf(problem.Invalid, "reason: %q must be other_merchant, evidence_missing or not_your_merchant", req.Reason)
	}
	return k.editLink(ctx, req.Id, func(link *apiv1.MerchantLink) (bool, error) {
		if link.Institution == "" || link.State != stateYes && link.State != stateRefused {
			return false, refuse(problem.Errorf("id: this is not a request awaiting the hub's decision (its state is %s); see risknet link list", link.State))
		}
		link.State, link.Reason = stateRefused, req.Reason
		return true, nil
	})
}

func refuse(err error) error { return rpcerror.From(err, problem.WrongState) }

// editLink updates a link to match the current listings, then applies a person's edit and saves the
// result.
func (k *Keeper) editLink(ctx context.Context, id string, edit func(*apiv1.MerchantLink) (hasChanged bool, err error)) (*apiv1.MerchantLink, error) {
	k.links.Refresh(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	if link := k.get(id); link != nil {
		if err := k.updateLink(link); err != nil {
			return nil, env.InternalError(err)
		}
	}
	link := k.get(id)
	if link == nil {
		return nil, errNoLink
	}
	hasChanged, err := edit(link)
	if err == nil && hasChanged {
		err = k.save(link, madeAtThisNode)
	}
	if err != nil {
		return nil, err
	}
	return link, nil
}
