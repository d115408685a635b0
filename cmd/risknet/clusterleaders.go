package main

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/i18n"
)

// claimedLeaders returns the nodes that claim to be the leader. There can briefly be several during an
// election. If that persists, the network has split.
func claimedLeaders(nodes []*apiv1.StatusRow) (leaders []string) {
	for _, r := range nodes {
		if r.Role == "leader" {
			leaders = append(leaders, r.Name)
		}
	}
	return leaders
}

func severalLeadersText(leaders []string) i18n.Text {
	names := i18n.Textf("%s", leaders[0])
	for _, name := range leaders[1:] {
		names = i18n.Textf("{leaders}%s and %s", names, name)
	}
	return i18n.Textf("%s each claim to be the leader. If this lasts more than a few seconds, the network has split in two, and each part is missing the other's commands. Choose which part to keep. Stop all nodes of the other part, run `risknet node rejoin --config node.yaml --yes` on each, and restart them",
		names)
}

// hasTwoNetworksAlarm reports whether some node has already raised the alarm about a split network.
func hasTwoNetworksAlarm(nodes []*apiv1.StatusRow) bool {
	return slices.ContainsFunc(nodes, func(r *apiv1.StatusRow) bool {
		return slices.ContainsFunc(r.Alarms, func(alarm string) bool { return strings.Contains(alarm, "two networks run under one name") })
	})
}
