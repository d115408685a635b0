package main

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// severalLeadersWarning returns a warning if several nodes claim to be the leader, and ""
// otherwise. Several leaders for a moment are normal during an election. If they last, the network
// has split.
func severalLeadersWarning(nodes []*apiv1.StatusRow) string {
	var leaders []string
	for _, r := range nodes {
		if r.Role == "leader" {
			leaders = append(leaders, r.Name)
		}
	}
	if len(leaders) < 2 {
		return ""
	}
	return strings.Join(leaders, " and ") + " lead at the same time. If that lasts longer than a few seconds, there are two networks under one name, and each lacks the commands of the other. Choose which network to keep. Stop all nodes of the other one, run `risknet node rejoin --config node.yaml --yes` on each, and start them"
}

// hasTwoNetworksAlarm reports whether some node has already raised the alarm about a split network.
func hasTwoNetworksAlarm(nodes []*apiv1.StatusRow) bool {
	return slices.ContainsFunc(nodes, func(r *apiv1.StatusRow) bool {
		return slices.ContainsFunc(r.Alarms, func(alarm string) bool { return strings.Contains(alarm, "two networks run under one name") })
	})
}
