package usecase

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// The kinds of warning about a new node.
const (
	WarnFewVoters      WarningKind = "few_voters"
	WarnLoopbackVoters WarningKind = "loopback_voters"
)

// NewNodeWarnings returns the reasons why a network is not ready for a new node. The new node takes the
// place of any node with the same name.
func NewNodeWarnings(nodes []*apiv1.Node, added *apiv1.Node) (warnings Warnings) {
	var voters []*apiv1.Node
	for _, n := range nodes {
		if isVoter(n) && n.Name != added.Name {
			voters = append(voters, n)
		}
	}
	if len(voters) == 0 {
		return nil
	}
	if isReachable(added) && !slices.ContainsFunc(voters, isReachable) {
		warnings.add(WarnLoopbackVoters, i18n.Textf("warning: all voters have loopback addresses, so the node at %s cannot reach them from another machine. Move them first; see risknet node move --help", added.Raft))
	}
	// A hub that adds its own voters passes through two on the way to three.
	isPartner := slices.ContainsFunc(voters, func(n *apiv1.Node) bool { return n.Institution != added.Institution })
	if isVoter(added) {
		voters = append(voters, added)
	}
	switch {
	case isPartner && len(voters) == 1:
		warnings.add(WarnFewVoters, i18n.Textf("warning: the network has only one voter. While it is down or unreachable, nobody can report, and after 24 hours the other nodes advise at least step_up for every payment (default settings). The hub should run three voters"))
	case isPartner && len(voters) == 2:
		warnings.add(WarnFewVoters, i18n.Textf("warning: the network will have only two voters. While either is down or unreachable, nobody can report, and after 24 hours all nodes advise at least step_up for every payment (default settings). The hub should add a third voter"))
	}
	return warnings
}

func isVoter(n *apiv1.Node) bool { return n.Suffrage == risk.Voter.String() }

// isReachable reports whether nodes on other machines can dial a node.
func isReachable(n *apiv1.Node) bool {
	return !identity.IsLoopbackAddress(n.Raft) && !identity.IsLoopbackAddress(n.Api)
}
