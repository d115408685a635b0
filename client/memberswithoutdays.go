package client

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/identity"
)

// AddMembersWithoutFigures completes an auditor's monthly report with the institutions that run nodes
// but submitted no daily figures. It does nothing unless the profile is an auditor's.
//
// The hub (the network operator) submits no figures and is left out. Each element of openings
// reveals the name behind one reporter ID. They are used to find the hub's name.
func AddMembersWithoutFigures(ctx context.Context, node interface {
	Profile() *Profile
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}, report *figures.Month, openings []NamedCommitmentOpening, now time.Time) error {
	// A day counts as closed once its figures have been submitted.
	if node.Profile().Role() != identity.RoleAuditor || report.Closed == 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err != nil {
		return err
	}
	hubIndex := slices.IndexFunc(openings, func(o NamedCommitmentOpening) bool { return o.Reporter.String() == network.Hub })
	if hubIndex < 0 {
		return nil
	}
	var members []string
	for _, n := range network.Nodes {
		if n.Institution != openings[hubIndex].Name && n.Institution != node.Profile().Institution {
			members = append(members, n.Institution)
		}
	}
	report.AddMissingInstitutions(members, now)
	return nil
}
