package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/alarmtext"
)

// printAlarms prints each distinct alarm once, along with the nodes that raised it.
func printAlarms(cmd *cobra.Command, nodes []*apiv1.StatusRow) {
	if leaders := claimedLeaders(nodes); len(leaders) > 1 && !hasTwoNetworksAlarm(nodes) {
		cli.Note(cmd, "warning: %s", severalLeadersText(leaders))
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
		cli.Note(cmd, "warning: %s: %s", strings.Join(nodesByAlarm[alarm], ", "), alarmtext.Of(cli.OneLine(alarm)))
	}
}
