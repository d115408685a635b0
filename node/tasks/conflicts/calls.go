package conflicts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Each type in this file is a service whose calls also write to the log.

// set returns the change of a call that gives one matter a new state.
func set(matter string, state ...string) []change {
	return []change{{key: matter, label: matter, value: strings.TrimSpace(strings.Join(state, " "))}}
}

// changeList returns the change of a call that adds items to a list, or replaces the list. If a list
// is replaced in several calls, the later calls are additions.
func changeList(matter string, isReplaced bool, size uint64) []change {
	c := change{key: matter, label: matter}
	switch {
	case isReplaced && size == 0:
		c.value = "emptied"
	case isReplaced:
		c.value, c.class = fmt.Sprintf("replaced by %d", size), setsWhole
	case size > 0:
		c.value, c.class = "added", addsItems
	default:
		return nil
	}
	return []change{c}
}

// InboxServer records how entries are handled, and changes to the watched subjects.
type InboxServer struct {
	apiv1.InboxServer
	Log *Log
}

func (s InboxServer) HandleEntry(ctx context.Context, req *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	var changes []change
	if !req.DryRun {
		by, detail := mask.Text(req.By), req.Result
		if result, err := risk.ParseFindingResult(req.Result); err == nil && req.Result != "" {
			detail = result.String()
		}
		if req.State == inbox.StateClaimed { // two colleagues cannot both take an entry
			detail = by
		}
		changes = set("entry "+req.Id, req.State, detail)
		changes[0].by = by
	}
	return record(ctx, s.Log, changes, s.InboxServer.HandleEntry, req)
}

func (s InboxServer) WatchSubjects(
	ctx context.Context, req *apiv1.WatchSubjectsRequest,
) (*apiv1.WatchSubjectsResponse, error) {
	size := max(req.Total, uint64(len(req.Tokens)))
	var changes []change
	if kind, err := risk.ParseKind(req.Kind); err == nil {
		changes = changeList("watched "+kind.String(), req.Anew, size)
	} else if req.Anew { // without a kind, the call empties all lists
		for kind := risk.Kind(1); kind.Valid(); kind++ {
			changes = append(changes, changeList("watched "+kind.String(), true, 0)...)
		}
	}
	return record(ctx, s.Log, changes, s.InboxServer.WatchSubjects, req)
}

// OverridesServer records changes to exceptions. An exception that was made by hand is a matter of its
// own. An import makes millions of exceptions, so its matter is all exceptions of a kind.
type OverridesServer struct {
	apiv1.OverridesServer
	Log *Log
}

// changeOfKind returns what an exception changes about all exceptions of its kind.
func changeOfKind(o *apiv1.Override) change {
	matter := o.Kind + " exceptions"
	if o.Reporter == "" {
		return change{key: matter, label: matter, value: "changed by hand", class: addsItems}
	}
	return change{key: matter, label: matter, value: "changed by an import", class: setsWhole, isIgnoredWhenConnected: true}
}

func exceptionChanges(isRemoval bool, overrides ...*apiv1.Override) (changes []change) {
	for _, o := range overrides {
		if len(o.GetTokens()) == 0 {
			continue
		}
		if c := changeOfKind(o); !slices.Contains(changes, c) {
			changes = append(changes, c)
		}
		if o.Reporter != "" {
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

// LinksServer records decisions about links, and changes to the list of credit codes.
type LinksServer struct {
	apiv1.LinksServer
	Log *Log
}

func (s LinksServer) WatchMerchants(ctx context.Context, req *apiv1.WatchMerchantsRequest) (*apiv1.LinkList, error) {
	changes := changeList("credit codes", req.Anew, uint64(len(req.Merchants)))
	if req.Anew && len(req.Merchants) > 0 {
		changes[0].value = "replaced" // the first call does not have the size of the whole list
	}
	return record(ctx, s.Log, changes, s.LinksServer.WatchMerchants, req)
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

// DraftsServer records the saving of a draft, which each signer does, and its removal.
type DraftsServer struct {
	apiv1.DraftsServer
	Log *Log
}

func (s DraftsServer) KeepDrafts(ctx context.Context, req *apiv1.KeepDraftsRequest) (*apiv1.KeepDraftsResponse, error) {
	call := &apiv1.DraftsCall{}
	_ = call.UnmarshalVT(req.Call) // the service refuses a malformed call, so nothing is recorded
	var changes []change
	if _, err := risk.ParseHash(call.Remove); err == nil {
		changes = set(fmt.Sprintf("draft %.12s", call.Remove), "removed")
	}
	if call.Put != nil {
		matter, state := fmt.Sprintf("draft %.12s", call.Put.Id), fmt.Sprintf("signed by key %.12s", req.Key)
		changes = append(changes, change{key: matter, label: matter, value: state, class: setsWhole})
	}
	return record(ctx, s.Log, changes, s.DraftsServer.KeepDrafts, req)
}

// FiguresServer records the closing of days.
type FiguresServer struct {
	apiv1.FiguresServer
	Log *Log
}

func (s FiguresServer) KeepDays(ctx context.Context, req *apiv1.KeepDaysRequest) (*apiv1.KeepDaysResponse, error) {
	isCopy := s.Log.env.Caller(ctx).Role == identity.RoleNode
	var changes []change
	for _, day := range req.Days {
		if !isCopy && !day.Again { // Again marks the same totals, encrypted for other readers
			matter, state := "day "+day.Date, fmt.Sprintf("closed as version %d", day.Version)
			changes = append(changes, change{key: matter, label: matter, value: state, class: setsWhole})
		}
	}
	return record(ctx, s.Log, changes, s.FiguresServer.KeepDays, req)
}
