package main

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// severalLeadersWarning returns a warning if several nodes report that they are the leader, and
// otherwise an empty text. For a moment, that also happens when the network changes its leader.
func severalLeadersWarning(list []*apiv1.StatusRow) string {
	var leaders []string
	for _, r := range list {
		if r.Role == "leader" {
			leaders = append(leaders, r.Name)
		}
	}
	if len(leaders) < 2 {
		return ""
	}
	return strings.Join(leaders, " and ") + " lead at the same time. If that lasts longer than a few seconds, there are two networks under one name, and each lacks the commands of the other. Choose the network that goes on. Stop all nodes of the other one, run `risknet node rejoin --config node.yaml --yes` on each, and start them"
}

// hasTwoNetworksAlarm reports whether a node's alarm already says that two networks have one name.
func hasTwoNetworksAlarm(list []*apiv1.StatusRow) bool {
	return slices.ContainsFunc(list, func(r *apiv1.StatusRow) bool {
		return slices.ContainsFunc(r.Alarms, func(alarm string) bool { return strings.Contains(alarm, "two networks run under one name") })
	})
}
