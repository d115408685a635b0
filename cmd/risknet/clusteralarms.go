package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// printAlarms prints the alarms of all nodes. If several nodes have the same alarm, it prints the
// alarm once, with the names of the nodes.
func printAlarms(cmd *cobra.Command, list []*apiv1.StatusRow) {
	if warning := severalLeadersWarning(list); warning != "" && !hasTwoNetworksAlarm(list) {
		note(cmd, "warning: %s", warning)
	}
	var alarms []string // each alarm once, in the order of the nodes
	nodesByAlarm := map[string][]string{}
	for _, r := range list {
		for _, alarm := range r.Alarms {
			if nodesByAlarm[alarm] == nil {
				alarms = append(alarms, alarm)
			}
			nodesByAlarm[alarm] = append(nodesByAlarm[alarm], fmt.Sprintf("%s (%s)", r.Name, r.Institution))
		}
	}
	for _, alarm := range alarms {
		note(cmd, "warning: %s: %s", strings.Join(nodesByAlarm[alarm], ", "), oneLine(alarm))
	}
}
