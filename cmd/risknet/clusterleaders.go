package main

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// severalLeadersWarning returns a warning if several nodes claim to be the leader, and ""
// otherwise. This can happen briefly during an election. If it persists, the network has split.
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
	return strings.Join(leaders, " and ") + " each claim to be the leader. If this lasts more than a few seconds, the network has split in two, and each part is missing the other's commands. Choose which part to keep. Stop all nodes of the other part, run `risknet node rejoin --config node.yaml --yes` on each, and restart them"
}

// hasTwoNetworksAlarm reports whether some node has already raised the alarm about a split network.
func hasTwoNetworksAlarm(nodes []*apiv1.StatusRow) bool {
	return slices.ContainsFunc(nodes, func(r *apiv1.StatusRow) bool {
		return slices.ContainsFunc(r.Alarms, func(alarm string) bool { return strings.Contains(alarm, "two networks run under one name") })
	})
}
