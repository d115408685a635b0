package client

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/identity"
)

// AddMembersWithoutDays completes an auditor's monthly report with the institutions that run nodes
// but submitted no daily figures. It leaves the hub's own report unchanged, since that already
// includes them.
//
// The hub submits no figures, so it must not be counted among these institutions. The network
// identifies the hub only by its reporter ID. The hub's name is therefore looked up in openings,
// the auditor's list of IDs and names.
func AddMembersWithoutDays(ctx context.Context, node interface {
	Profile() *Profile
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}, report *figures.Month, openings []NamedOpening, now time.Time) error {
	if node.Profile().Role() != identity.RoleAuditor || report.Closed == 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err != nil {
		return err
	}
	hubIndex := slices.IndexFunc(openings, func(o NamedOpening) bool { return o.Reporter.String() == network.Hub })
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
