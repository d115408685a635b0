package usecase_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// hubThatKeepsRequests cannot remove the requests that a decision answers.
type hubThatKeepsRequests struct{ *client.Client }

func (hubThatKeepsRequests) DropAnswered(context.Context, []risk.PermitChange) error {
	return errors.New("the node does not answer")
}

func TestPermitsAreDecided(t *testing.T) {
	n := startNetwork(t, 1)
	hub := n.connect("hub")
	const acquirer = "0102"
	entry := risk.InstitutionCodeEntry{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: acquirer}}}
	codes := risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{entry}}
	_, err := n.author(hub).Do(t.Context(), &risk.SetInstitutionCodes{Change: codes}, nil, nil)
	must(t, err)
	now := time.Now()
	grant := func(days int) risk.PermitChange {
		return risk.PermitChange{Act: risk.GrantPermit, Until: now.AddDate(0, 0, days).UnixMilli()}
	}
	for _, c := range []struct { // each case begins where the one before has ended
		name                string
		change              risk.PermitChange
		isRefused, shortens bool
	}{
		{name: "a past day", change: grant(-1), isRefused: true},
		{name: "four years", change: grant(4 * 365), isRefused: true},
		{name: "a grant", change: grant(90)},
		{name: "the same day", change: grant(90), isRefused: true},
		{name: "a refused extension", change: risk.PermitChange{Act: risk.RefusePermit, Reason: risk.NotInStanding}},
		{name: "the same day after that refusal", change: grant(90)},
		{name: "an earlier day", change: grant(9), shortens: true},
	} {
		c.change.Product, c.change.Acquirer = "app", acquirer
		request := usecase.DecidePermits{Changes: []risk.PermitChange{c.change}, Now: now}
		plan, err := request.Plan(t.Context(), hubThatKeepsRequests{hub})
		if c.isRefused {
			if problem.FieldOf(err) != "until" {
				t.Errorf("%s: got %v, want an error about until", c.name, err)
			}
			continue
		}
		must(t, err)
		if plan.Warnings.Has(usecase.WarnPermitShortened) != c.shortens {
			t.Errorf("%s: got the warnings %v", c.name, plan.Warnings)
		}
		_, warnings, err := plan.Apply(t.Context(), n.author(hub))
		if err != nil || !warnings.Has(usecase.WarnRequestsRemain) {
			t.Errorf("%s: got %v and %v, want only a warning about the requests", c.name, err, warnings)
		}
	}
}
