package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// printAlarms prints each distinct alarm once, along with the nodes that raised it.
func printAlarms(cmd *cobra.Command, nodes []*apiv1.StatusRow) {
	if warning := severalLeadersWarning(nodes); warning != "" && !hasTwoNetworksAlarm(nodes) {
		note(cmd, "warning: %s", warning)
	}
	var alarms []string // in order of first appearance
	nodesByAlarm := map[string][]string{}
	for _, row := range nodes {
		for _, alarm := range row.Alarms {
			if nodesByAlarm[alarm] == nil {
				alarms = append(alarms, alarm)
			}
			nodesByAlarm[alarm] = append(nodesByAlarm[alarm], fmt.Sprintf("%s (%s)", row.Name, row.Institution))
		}
	}
	for _, alarm := range alarms {
		note(cmd, "warning: %s: %s", strings.Join(nodesByAlarm[alarm], ", "), oneLine(alarm))
	}
}
