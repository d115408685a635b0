package usecase

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// DecidePermits grants, refuses or revokes acquirers' permits for products, all in one command.
type DecidePermits struct {
	Changes []risk.PermitChange
	Now     time.Time
}

// PermitsPlan is the command with the hub's decisions.
type PermitsPlan struct {
	Caveats
	Params *risk.Permits

	hub permitsHub
}

// The warnings about permits.
const (
	WarnPermitShortened WarningKind = "permit shortened"
	WarnRequestsRemain  WarningKind = "requests remain"
)

// permitsHub is the hub's node, as far as a decision on permits needs it.
type permitsHub interface {
	Permits(ctx context.Context, product, acquirer string) (*apiv1.ListPermitsResponse, error)
	DropAnswered(ctx context.Context, changes []risk.PermitChange) error
}

// Plan compares each grant with the permit in force.
func (r DecidePermits) Plan(ctx context.Context, hub permitsHub) (*PermitsPlan, error) {
	if len(r.Changes) > risk.MaxPermitChanges {
		return nil, problem.Usage.Errorf("acquirer: these products and acquirers add up to %d changes; the limit is %d per command",
			len(r.Changes), risk.MaxPermitChanges)
	}
	plan := &PermitsPlan{Params: &risk.Permits{Changes: r.Changes}, hub: hub}
	for _, change := range r.Changes {
		if change.Act != risk.GrantPermit {
			continue
		}
		if err := plan.planGrant(ctx, change, r.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	return plan, nil
}

func (p *PermitsPlan) planGrant(ctx context.Context, grant risk.PermitChange, nowMillis int64) error {
	if grant.Until <= nowMillis || grant.Until > nowMillis+risk.MaxPermitMillis {
		return problem.Errorf("until: must be in the future, within three years; choose another day")
	}
	current, err := GrantedPermit(ctx, p.hub, grant.Product, grant.Acquirer)
	switch {
	case err != nil || current == nil:
		return err
	case grant.Until == current.UntilMs && current.Reason == "": // otherwise the grant takes back a refused extension
		return problem.Errorf("until: %s is already the last day; choose another date", client.LastDay(grant.Until))
	case grant.Until < current.UntilMs: // this can stop payments to all of the acquirer's merchants
		p.Warnings.add(WarnPermitShortened, i18n.Textf("warning: this shortens the %s permit for acquirer %s, which lasts until %s; if that is a mistake, grant it until that day",
			grant.Product, grant.Acquirer, client.LastDay(current.UntilMs)))
	}
	return nil
}

// GrantedPermit returns an acquirer's permit for a product, or nil if none is in force.
func GrantedPermit(ctx context.Context, hub permitsHub, product, acquirer string) (*apiv1.Permit, error) {
	response, err := hub.Permits(ctx, product, acquirer)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(response.Permits, func(permit *apiv1.Permit) bool {
		return permit.Product == product && permit.Acquirer == acquirer && permit.State == risk.PermitGranted.String()
	})
	if index < 0 {
		return nil, nil
	}
	return response.Permits[index], nil
}

// Apply sends the command, and removes the requests that it answers. If that fails, the decisions stand,
// so there is only a warning.
func (p *PermitsPlan) Apply(ctx context.Context, author *client.Author) (receipt *apiv1.Receipt, warnings Warnings, err error) {
	receipt, err = author.Do(ctx, p.Params, nil, nil)
	if err != nil {
		return receipt, nil, err
	}
	if err := p.hub.DropAnswered(ctx, p.Params.Changes); err != nil {
		warnings.add(WarnRequestsRemain, i18n.Textf("warning: %v", CauseText(err)))
	}
	return receipt, warnings, nil
}
