package console

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// staleAfter is how old a node's data may be before the console flags the node as stale. It is
	// independent of the node's own stale.max_age setting.
	staleAfter = 30 * time.Second
	// renewalPeriod is how long before expiry a certificate should be replaced.
	renewalPeriod = 30 * 24 * time.Hour
)

// networkView is the page that shows the health of the nodes.
type networkView struct {
	Notices       []string // warnings that some nodes' answers may be unreliable
	HubProblems   []string // problems that the hub has to solve
	Nodes         []nodeView
	PastOutages   []string
	DisabledRules []string // rules that the hub has turned off
	Expiries      []expiry // earliest first
}

type nodeView struct {
	*apiv1.StatusRow
	IsDown, IsStale bool
	CertExpiresSoon bool
	Root, Age       string // the ledger's root hash in hex; the age of the data
	ListingsInForce string // a number, or an upper bound such as "≤ 41"
	DownSinceMS     int64  // 0 if unknown
	WasAlreadyDown  bool   // the node was down at the first poll, so the outage may predate DownSinceMS
	ShowsLastStatus bool   // the node is down, and the row shows its last known status
}

func newNodeViews(rows []*apiv1.StatusRow, now time.Time) (nodes []nodeView) {
	for _, r := range rows {
		nodes = append(nodes, newNodeView(r, now))
	}
	return nodes
}

func newNodeView(r *apiv1.StatusRow, now time.Time) nodeView {
	age := time.Duration(min(r.AgeMs, int64(1<<62/time.Millisecond))) * time.Millisecond
	n := nodeView{StatusRow: r, IsDown: r.Role == "down", Root: hex.EncodeToString(r.Root), Age: formatAge(age)}
	n.IsStale = !n.IsDown && age > staleAfter
	if n.ListingsInForce = "≤ " + strconv.FormatUint(r.Listings, 10); r.InForce != nil {
		n.ListingsInForce = strconv.FormatUint(*r.InForce, 10)
	}
	n.CertExpiresSoon = r.CertificateExpiresAtMs != 0 && time.UnixMilli(r.CertificateExpiresAtMs).Sub(now) < renewalPeriod
	return n
}

// formatAge formats the age of a node's data. A huge age means that the node has never been up to
// date, and yields "".
func formatAge(age time.Duration) string {
	switch {
	case age > 100*365*24*time.Hour:
		return ""
	case age >= 10*time.Second:
		return age.Round(time.Second).String()
	}
	return fmt.Sprint(age.Milliseconds(), " ms")
}

func (c *Console) networkPage(pc *pageContext) error {
	status, err := c.node.NetworkStatus(pc.Context())
	if err != nil {
		return err
	}
	c.outages.record(status.Rows, wallclock.Now())
	page := &networkView{Nodes: newNodeViews(status.Rows, wallclock.Now())}
	c.outages.annotate(page.Nodes)
	page.PastOutages, page.DisabledRules = c.outages.describePastOutages(pc.locale, page.Nodes), pc.describeRulesOff(page.Nodes)
	if page.Expiries, err = c.findExpiries(pc, page.Nodes); err != nil {
		return err
	}
	reporterNames, _ := c.loadNames(pc) // on error, the ids are shown
	for _, warning := range status.Warnings {
		page.HubProblems = append(page.HubProblems, pc.alarmText(reporterNames.replaceIDs(warning)))
	}
	if reporter := c.node.Profile().Reporter; reporter != "" {
		institution, err := c.node.FindInstitution(pc.Context(), reporter)
		if err != nil {
			return err
		}
		if institution.Stage != risk.StageLive.String() {
			page.Notices = append(page.Notices, pc.translate("Your institution is not live (%s): answers of its nodes must not stop a payment.", pc.termLabel(institution.Stage)))
		}
	}
	for _, n := range page.Nodes {
		for _, notice := range pc.nodeNotices(&n) {
			page.Notices = append(page.Notices, reporterNames.replaceIDs(notice))
		}
	}
	return pc.render(http.StatusOK, "network.html", "Network", "network", page)
}

// nodeNotices describes the problems of a node.
func (l locale) nodeNotices(n *nodeView) (notices []string) {
	if n.IsDown {
		text := l.translate("%s (%s) does not answer.", n.Name, n.Institution)
		if since := l.downSinceText(n); since != "" {
			text = l.translate("%s (%s) does not answer, %s.", n.Name, n.Institution, since)
		}
		return []string{text}
	}
	if n.IsStale {
		notices = append(notices, l.translate("%s (%s) has lost contact with the other nodes, so its answers may be out of date.", n.Name, n.Institution))
	}
	if n.CertExpiresSoon {
		notices = append(notices, l.translate("The certificate of %s (%s) ends at %s. Ask the node's operator to renew it before then.", n.Name, n.Institution, formatTime(n.CertificateExpiresAtMs)))
	}
	for _, alarm := range n.Alarms {
		if !ruleOffAlarmPattern.MatchString(alarm) {
			notices = append(notices, l.translate("%s (%s): %s", n.Name, n.Institution, l.alarmText(alarm)))
		}
	}
	return notices
}

func (c *Console) networkCSV(pc *pageContext) error {
	status, err := c.node.NetworkStatus(pc.Context())
	if err != nil {
		return err
	}
	formatUint := func(n uint64) string { return strconv.FormatUint(n, 10) }
	table := [][]string{{pc.translate("Node"), pc.translate("Institution"), pc.translate("Role"), pc.translate("Ledger size"), pc.translate("Root"), pc.translate("Lag"), pc.translate("Age"), pc.translate("Listings in force"), pc.translate("Rule set"), pc.translate("Certificate ends")}}
	for _, n := range newNodeViews(status.Rows, wallclock.Now()) {
		row := []string{n.Name, n.Institution, n.Role}
		if !n.IsDown {
			row = append(row, formatUint(n.Size), n.Root, formatUint(n.Lag), n.Age, n.ListingsInForce, formatUint(uint64(n.RulesVersion)), apiv1.FormatMillis(n.CertificateExpiresAtMs))
		}
		table = append(table, append(row, make([]string, len(table[0])-len(row))...))
	}
	return pc.sendCSV("network", table)
}
