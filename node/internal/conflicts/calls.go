package conflicts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/node/inbox"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// Each type in this file is a service whose calls also write to the log.

// set returns the change of a call that gives one matter a new state.
func set(matter string, state ...string) []change {
	return []change{{key: matter, label: matter, value: strings.TrimSpace(strings.Join(state, " "))}}
}

// InboxServer records how entries are handled, and changes to the watched subjects.
type InboxServer struct {
	apiv1.InboxServer
	Log *Log
}

func (s InboxServer) HandleEntry(ctx context.Context, req *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	var changes []change
	if !req.DryRun {
		detail := req.Result
		if result, err := risk.ParseFindingResult(req.Result); err == nil && req.Result != "" {
			detail = result.String()
		}
		if req.State == inbox.StateClaimed { // two colleagues cannot both take an entry
			detail = req.By
		}
		changes = set("entry "+req.Id, req.State, detail)
		changes[0].by = req.By
	}
	return record(ctx, s.Log, changes, s.InboxServer.HandleEntry, req)
}

func (s InboxServer) WatchSubjects(
	ctx context.Context, req *apiv1.WatchSubjectsRequest,
) (*apiv1.WatchSubjectsResponse, error) {
	var changes []change
	switch matter := "watched " + cmp.Or(req.Kind, "subjects"); {
	case req.Anew:
		changes = set(matter, fmt.Sprintf("replaced by %d", max(req.Total, uint64(len(req.Tokens)))))
	case len(req.Tokens) > 0:
		changes = set(matter, "added") // additions of two nodes both count
	}
	return record(ctx, s.Log, changes, s.InboxServer.WatchSubjects, req)
}

// OverridesServer records changes to exceptions that were made by hand. It leaves out exceptions
// that are tied to a listing, because an import makes millions of them.
type OverridesServer struct {
	apiv1.OverridesServer
	Log *Log
}

func exceptionChanges(isRemoval bool, overrides ...*apiv1.Override) (changes []change) {
	for _, o := range overrides {
		if o.GetReporter() != "" || len(o.GetTokens()) == 0 {
			continue
		}
		newest := slices.MaxFunc(o.Tokens, func(a, b *apiv1.AskedListing) int {
			return cmp.Compare(a.GetEpoch(), b.GetEpoch())
		})
		token := &apiv1.AskedToken{Epoch: newest.GetEpoch(), Token: newest.GetToken()}
		c := change{key: fmt.Sprintf("exception %s %x", o.Kind, token.Token), label: "exception", value: "removed"}
		c.subject = &apiv1.InboxEntry{Kind: o.Kind, Token: token}
		if !isRemoval {
			c.value = o.Advice + " until " + apiv1.FormatMillis(o.ExpiresAtMs)
		}
		changes = append(changes, c)
	}
	return changes
}

func (s OverridesServer) PutOverride(ctx context.Context, req *apiv1.Override) (*apiv1.OverridesResponse, error) {
	return record(ctx, s.Log, exceptionChanges(false, req), s.OverridesServer.PutOverride, req)
}

func (s OverridesServer) RemoveOverride(ctx context.Context, req *apiv1.Override) (*apiv1.OverridesResponse, error) {
	return record(ctx, s.Log, exceptionChanges(true, req), s.OverridesServer.RemoveOverride, req)
}

func (s OverridesServer) PutOverrides(
	ctx context.Context, req *apiv1.OverrideBatch,
) (*apiv1.OverrideBatchResponse, error) {
	return record(ctx, s.Log, exceptionChanges(false, req.Overrides...), s.OverridesServer.PutOverrides, req)
}

func (s OverridesServer) RemoveOverrides(
	ctx context.Context, req *apiv1.OverrideBatch,
) (*apiv1.OverrideBatchResponse, error) {
	return record(ctx, s.Log, exceptionChanges(true, req.Overrides...), s.OverridesServer.RemoveOverrides, req)
}

// HoldsServer records the answers that may correct each other, so that a replay finds no conflict.
type HoldsServer struct {
	apiv1.HoldsServer
	Log *Log
}

func (s HoldsServer) AnswerHold(ctx context.Context, req *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	var changes []change
	switch req.Answer {
	case partner.Allow, partner.Refused:
		changes = set("hold "+req.Id, req.Answer)
	case partner.Held:
		changes = set("amount of hold "+req.Id, fmt.Sprintf("%d minor units", req.Amount))
	}
	return record(ctx, s.Log, changes, s.HoldsServer.AnswerHold, req)
}

func (s HoldsServer) AnswerHoldGroup(
	ctx context.Context, req *apiv1.AnswerHoldGroupRequest,
) (*apiv1.AnswerHoldGroupResponse, error) {
	var changes []change
	if req.Answer == partner.Allow || req.Answer == partner.Refused {
		changes = set("holds of group "+req.Group, req.Answer)
	}
	return record(ctx, s.Log, changes, s.HoldsServer.AnswerHoldGroup, req)
}

// PartnersServer records the limits up to which a partner's holds are allowed in advance.
type PartnersServer struct {
	apiv1.PartnersServer
	Log *Log
}

func (s PartnersServer) SetAcceptance(ctx context.Context, req *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	currency, _ := risk.Currencies.Canonical(req.Currency)
	hours := cmp.Or(req.Hours, partner.MaxHoldHours)
	limit := fmt.Sprintf("accept %s for %d hours", partner.Amount(req.Amount, currency), hours)
	changes := set("holds of "+req.Partner+" in "+currency, limit)
	return record(ctx, s.Log, changes, s.PartnersServer.SetAcceptance, req)
}

// EscrowsServer records postponed decisions, and ends by a person.
type EscrowsServer struct {
	apiv1.EscrowsServer
	Log *Log
}

func (s EscrowsServer) ChangeEscrow(ctx context.Context, req *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error) {
	var changes []change
	switch req.Change {
	case escrow.Postpone:
		changes = set("escrow "+req.Id, "keep until", apiv1.FormatMillis(req.UntilMs))
	case escrow.End:
		changes = set("escrow "+req.Id, req.Change)
	}
	return record(ctx, s.Log, changes, s.EscrowsServer.ChangeEscrow, req)
}

// LinksServer records decisions about links.
type LinksServer struct {
	apiv1.LinksServer
	Log *Log
}

func (s LinksServer) AnswerLink(ctx context.Context, req *apiv1.AnswerLinkRequest) (*apiv1.MerchantLink, error) {
	return record(ctx, s.Log, set("link "+req.Id, req.Answer), s.LinksServer.AnswerLink, req)
}

func (s LinksServer) RefuseLink(ctx context.Context, req *apiv1.RefuseLinkRequest) (*apiv1.MerchantLink, error) {
	return record(ctx, s.Log, set("link "+req.Id, "refused", req.Reason), s.LinksServer.RefuseLink, req)
}

// BrakesServer records switching the brake.
type BrakesServer struct {
	apiv1.BrakesServer
	Log *Log
}

func (s BrakesServer) SwitchBrake(ctx context.Context, req *apiv1.SwitchBrakeRequest) (*apiv1.BrakeStatus, error) {
	state := "on"
	if req.Off {
		state = "off"
	}
	changes := set(fmt.Sprintf("brake of rule set %d", req.RulesVersion), state)
	return record(ctx, s.Log, changes, s.BrakesServer.SwitchBrake, req)
}
