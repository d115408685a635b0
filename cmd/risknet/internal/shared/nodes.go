package shared

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
)

// certificateWarningPeriod is how far in advance "cluster status" warns of a certificate's expiry.
const certificateWarningPeriod = identity.ExpiryWarningPeriod

// CertificateWarnings returns a warning for each node whose certificate expires soon or has
// expired.
func CertificateWarnings(rows []*apiv1.StatusRow, now time.Time) (warnings []string) {
	for _, r := range rows {
		remaining := time.UnixMilli(r.CertificateExpiresAtMs).Sub(now)
		if r.CertificateExpiresAtMs == 0 || remaining >= certificateWarningPeriod {
			continue
		}
		expiry := cli.TimeText(r.CertificateExpiresAtMs)
		warning := cli.Tr("warning: the certificate of %s (%s) expires at %s, in %s",
			r.Name, r.Institution, expiry, i18n.Count(int(remaining/(24*time.Hour)), "day"))
		if remaining <= 0 {
			warning = cli.Tr("warning: the certificate of %s (%s) expired at %s", r.Name, r.Institution, expiry)
		}
		warning = cli.Tr("%s; issue a new one with risknet ca issue and replace the old one; you do not need to restart the node", warning)
		warnings = append(warnings, warning)
	}
	return warnings
}

var statusRolesInChinese = map[string]string{
	"leader": "主节点", "voter": "投票节点", "follower": "跟随节点", "candidate": "候选节点", "down": "离线",
}

func NodeRoleInStatus(role string) string {
	return cli.TermBeside(cli.Colourize(role), statusRolesInChinese[role])
}

// PrintAlarms prints each distinct alarm once, along with the nodes that raised it.
func PrintAlarms(cmd *cobra.Command, nodes []*apiv1.StatusRow) {
	if leaders := ClaimedLeaders(nodes); len(leaders) > 1 && !hasTwoNetworksAlarm(nodes) {
		cli.Note(cmd, "warning: %s", SeveralLeadersText(leaders))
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
		cli.Note(cmd, "warning: %s: %s", strings.Join(nodesByAlarm[alarm], ", "), explain.Alarm(textform.OneLine(alarm)))
	}
}

// ClaimedLeaders returns the nodes that claim to be the leader. There can briefly be several during an
// election. If that persists, the network has split.
func ClaimedLeaders(nodes []*apiv1.StatusRow) (leaders []string) {
	for _, r := range nodes {
		if r.Role == "leader" {
			leaders = append(leaders, r.Name)
		}
	}
	return leaders
}

func SeveralLeadersText(leaders []string) i18n.Text {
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
		return slices.ContainsFunc(r.Alarms, explain.IsTwoNetworksAlarm)
	})
}
