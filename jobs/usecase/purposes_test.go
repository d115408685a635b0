package usecase_test

import (
	"context"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// hubWithUnawareNode says that a node of member-1 lacks the setting reporter.
type hubWithUnawareNode struct{ *client.Client }

func (hubWithUnawareNode) Status(context.Context) ([]*apiv1.StatusRow, error) {
	return []*apiv1.StatusRow{{Name: "n2", Institution: "member-1", ReporterMissing: true}}, nil
}

func TestPurposesAreSet(t *testing.T) {
	n := startNetwork(t, 2)
	hub := n.connect("hub")
	member, err := risk.ParseID(n.connect("member-1").Profile().Reporter)
	must(t, err)
	aml, err := risk.ParsePurpose("aml")
	must(t, err)

	_, err = usecase.SetPurposes{Reporter: member, Add: aml}.Plan(t.Context(), hub)
	if problem.KindOf(err) != problem.Exists || problem.FieldOf(err) != "purposes" || problem.Chinese(err) == "" {
		t.Errorf("no change: got %v", err)
	}
	_, err = usecase.SetPurposes{Reporter: member, Remove: risk.AllPurposes}.Plan(t.Context(), hub)
	if err == nil || !strings.Contains(err.Error(), "at least one must remain") {
		t.Errorf("no purpose left: got %v", err)
	}
	for _, c := range []struct { // each case begins where the one before has ended
		request usecase.SetPurposes
		want    risk.Purpose
		isGrave bool
	}{
		{usecase.SetPurposes{Reporter: member, Name: "member-1", Remove: aml}, risk.AllPurposes &^ aml, true},
		{usecase.SetPurposes{Reporter: member, Name: "member-1", Add: aml}, risk.AllPurposes, false},
	} {
		plan, err := c.request.Plan(t.Context(), hubWithUnawareNode{hub})
		must(t, err)
		if plan.NeedsConfirmation != c.isGrave || plan.Warnings.Has(usecase.WarnPurposesNotEnforced) != c.isGrave {
			t.Errorf("to %s: got %+v, want a confirmation and a warning only for a removal", c.want, plan.Caveats)
		}
		_, err = plan.Apply(t.Context(), n.author(hub))
		must(t, err)
		institution, err := hub.FindInstitution(t.Context(), member.String())
		must(t, err)
		if institution.Purposes != c.want.String() {
			t.Errorf("got the purposes %s, want %s", institution.Purposes, c.want)
		}
	}
}
