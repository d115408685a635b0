package console

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// staleAfter is the age from which the console shows a node's answers as stale. The node itself
	// can have another limit in its setting stale.max_age.
	staleAfter = 30 * time.Second
	// renewWithin is the time before its end in which a certificate should be replaced.
	renewWithin = 30 * 24 * time.Hour
)

// networkView is the page that shows whether the nodes are reliable.
type networkView struct {
	Notices  []string // reasons to doubt the answers of some nodes
	Hub      []string // problems that the hub has to solve
	Nodes    []nodeView
	Silences []string // ended periods in which nodes did not answer
	RulesOff []string // rules that the hub has turned off
	Ends     []expiry // certificates and keys, the next to end first
}

type nodeView struct {
	*apiv1.StatusRow
	Down, Stale   bool
	Ending        bool // its certificate ends soon
	Root, Age     string
	InForce       string // number of listings in force, or an upper limit: "≤ 41"
	SilentMS      int64  // since when the node does not answer; 0 if not known
	Earlier       bool   // it was perhaps silent before SilentMS, too
	HasLastAnswer bool   // it is down, and the data is from its last answer
}

// newNodeViews prepares the rows of a status.
func newNodeViews(rows []*apiv1.StatusRow, now time.Time) (nodes []nodeView) {
	for _, r := range rows {
		nodes = append(nodes, newNodeView(r, now))
	}
	return nodes
}

func newNodeView(r *apiv1.StatusRow, now time.Time) nodeView {
	age := time.Duration(min(r.AgeMs, int64(1<<62/time.Millisecond))) * time.Millisecond
	n := nodeView{StatusRow: r, Down: r.Role == "down", Root: hex.EncodeToString(r.Root), Age: ageText(age)}
	n.Stale = !n.Down && age > staleAfter
	if n.InForce = "≤ " + strconv.FormatUint(r.Listings, 10); r.InForce != nil {
		n.InForce = strconv.FormatUint(*r.InForce, 10)
	}
	n.Ending = r.CertificateExpiresAtMs != 0 && time.UnixMilli(r.CertificateExpiresAtMs).Sub(now) < renewWithin
	return n
}

// ageText formats the age of a node's data. It returns an empty text if the data was never known to
// be complete.
func ageText(age time.Duration) string {
	switch {
	case age > 100*365*24*time.Hour:
		return ""
	case age >= 10*time.Second:
		return age.Round(time.Second).String()
	}
	return fmt.Sprint(age.Milliseconds(), " ms")
}

func (c *Console) networkPage(v *visit) error {
	status, err := c.node.NetworkStatus(v.Context())
	if err != nil {
		return err
	}
	c.silences.record(status.Rows, wallclock.Now())
	page := &networkView{Nodes: newNodeViews(status.Rows, wallclock.Now())}
	c.silences.addTo(page.Nodes)
	page.Silences, page.RulesOff = c.silences.describeEnded(v.locale, page.Nodes), v.describeRulesOff(page.Nodes)
	if page.Ends, err = c.findExpiries(v, page.Nodes); err != nil {
		return err
	}
	reporterNames, _ := c.namesOf(v) // without names, the ids stay
	for _, warning := range status.Warnings {
		page.Hub = append(page.Hub, v.alarmText(reporterNames.replaceIDs(warning)))
	}
	if reporter := c.node.Profile().Reporter; reporter != "" {
		own, err := c.node.FindInstitution(v.Context(), reporter)
		if err != nil {
			return err
		}
		if own.Stage != risk.StageLive.String() {
			page.Notices = append(page.Notices, v.translate("Your institution is not live (%s): answers of its nodes must not stop a payment.", v.word(own.Stage)))
		}
	}
	for _, n := range page.Nodes {
		for _, notice := range v.nodeNotices(&n) {
			page.Notices = append(page.Notices, reporterNames.replaceIDs(notice))
		}
	}
	return v.show(http.StatusOK, "network.html", "Network", "network", page)
}

// nodeNotices describes the problems of a node.
func (l locale) nodeNotices(n *nodeView) (notices []string) {
	if n.Down {
		text := l.translate("%s (%s) does not answer.", n.Name, n.Institution)
		if since := l.silentText(n); since != "" {
			text = strings.TrimRight(text, ".。") + l.either(", "+since+".", "（"+since+"）。")
		}
		return []string{text}
	}
	if n.Stale {
		notices = append(notices, l.translate("%s (%s) has lost contact with the other nodes, so its answers may be out of date.", n.Name, n.Institution))
	}
	if n.Ending {
		notices = append(notices, l.translate("The certificate of %s (%s) ends at %s. Have it renewed before that.", n.Name, n.Institution, formatTime(n.CertificateExpiresAtMs)))
	}
	for _, alarm := range n.Alarms {
		if !ruleOffAlarm.MatchString(alarm) {
			notices = append(notices, l.translate("%s (%s): %s", n.Name, n.Institution, l.alarmText(alarm)))
		}
	}
	return notices
}

func (c *Console) networkSheet(v *visit) error {
	status, err := c.node.NetworkStatus(v.Context())
	if err != nil {
		return err
	}
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	sheet := [][]string{{v.translate("Node"), v.translate("Institution"), v.translate("Role"), v.translate("Ledger size"), v.translate("Root"), v.translate("Lag"), v.translate("Age"), v.translate("Listings in force"), v.translate("Rule set"), v.translate("Certificate ends")}}
	for _, n := range newNodeViews(status.Rows, wallclock.Now()) {
		row := []string{n.Name, n.Institution, n.Role}
		if !n.Down {
			row = append(row, number(n.Size), n.Root, number(n.Lag), n.Age, n.InForce, number(uint64(n.RulesVersion)), apiv1.Moment(n.CertificateExpiresAtMs))
		}
		sheet = append(sheet, append(row, make([]string, len(sheet[0])-len(row))...))
	}
	return v.sendSheet("network", sheet)
}
