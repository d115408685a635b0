package network

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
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
	Nodes         []NodeView
	PastOutages   []string
	DisabledRules []string // rules that the hub has turned off
	Expiries      []expiry // earliest first
}

type NodeView struct {
	*apiv1.StatusRow
	IsDown, IsStale bool
	CertExpiresSoon bool
	Root, Age       string // the ledger's root hash in hex; the age of the data
	ListingsInForce string // a number, or an upper bound such as "≤ 41"
	DownSinceMS     int64  // 0 if unknown
	WasAlreadyDown  bool   // the node was down at the first poll, so the outage may predate DownSinceMS
	ShowsLastStatus bool   // the node is down, and the row shows its last known status
}

func NewNodeViews(rows []*apiv1.StatusRow, now time.Time) (nodes []NodeView) {
	for _, r := range rows {
		nodes = append(nodes, newNodeView(r, now))
	}
	return nodes
}

func newNodeView(r *apiv1.StatusRow, now time.Time) NodeView {
	age := time.Duration(min(r.AgeMs, int64(1<<62/time.Millisecond))) * time.Millisecond
	n := NodeView{StatusRow: r, IsDown: r.Role == "down", Root: hex.EncodeToString(r.Root), Age: formatAge(age)}
	n.IsStale = !n.IsDown && age > staleAfter
	n.ListingsInForce = "≤ " + strconv.FormatUint(r.Listings, 10)
	if r.InForce != nil {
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

func (h *Handlers) networkPage(pc *web.Page) error {
	status, err := h.Node.NetworkStatus(pc.Context())
	if err != nil {
		return err
	}
	h.Outages.record(status.Rows, wallclock.Now())
	page := &networkView{Nodes: NewNodeViews(status.Rows, wallclock.Now())}
	h.Outages.Annotate(page.Nodes)
	page.PastOutages = h.Outages.describePastOutages(pc.Locale, page.Nodes)
	page.DisabledRules = DescribeRulesOff(pc.Locale, page.Nodes)
	if page.Expiries, err = h.findExpiries(pc, page.Nodes); err != nil {
		return err
	}
	reporterNames, _ := h.LoadNames(pc) // on error, the ids are shown
	for _, warning := range status.Warnings {
		page.HubProblems = append(page.HubProblems, alarmText(pc.Locale, reporterNames.ReplaceIDs(warning)))
	}
	if reporter := h.Node.Profile().Reporter; reporter != "" {
		institution, err := h.Node.FindInstitution(pc.Context(), reporter)
		if err != nil {
			return err
		}
		if institution.Stage != risk.StageLive.String() {
			page.Notices = append(page.Notices,
				pc.Translate("Your institution is not live (%s), so its nodes' decisions must not be used to stop payments.", pc.TermLabel(institution.Stage)))
		}
	}
	for _, n := range page.Nodes {
		for _, notice := range NodeNotices(pc.Locale, &n) {
			page.Notices = append(page.Notices, reporterNames.ReplaceIDs(notice))
		}
	}
	return pc.Render(http.StatusOK, "network.html", "Network", "network", page)
}

// NodeNotices describes the problems of a node.
func NodeNotices(l web.Locale, n *NodeView) (notices []string) {
	if n.IsDown {
		text := l.Translate("%s (%s) is not responding.", n.Name, n.Institution)
		if since := DownSinceText(l, n); since != "" {
			text = l.Translate("%s (%s) has not responded %s.", n.Name, n.Institution, since)
		}
		return []string{text}
	}
	if n.IsStale {
		notices = append(notices,
			l.Translate("%s (%s) has lost contact with the other nodes, so its decisions may be out of date.", n.Name, n.Institution))
	}
	if n.CertExpiresSoon {
		notices = append(notices,
			l.Translate("The certificate of %s (%s) expires at %s. Ask the node's operator to renew it before then.", n.Name,
				n.Institution, web.FormatTime(n.CertificateExpiresAtMs)))
	}
	for _, alarm := range n.Alarms {
		if _, _, isRuleOff := explain.RuleOffAlarm(alarm); !isRuleOff {
			notices = append(notices, l.Translate("%s (%s): %s", n.Name, n.Institution, alarmText(l, alarm)))
		}
	}
	return notices
}

func (h *Handlers) networkCSV(pc *web.Page) error {
	status, err := h.Node.NetworkStatus(pc.Context())
	if err != nil {
		return err
	}
	ifUp := func(cell func(NodeView) string) func(NodeView) string {
		return func(n NodeView) string {
			if n.IsDown {
				return ""
			}
			return cell(n)
		}
	}
	table := web.NewTable(pc, "network", NewNodeViews(status.Rows, wallclock.Now()))
	table.AddColumn("Node", func(n NodeView) string { return n.Name })
	table.AddColumn("Institution", func(n NodeView) string { return n.Institution })
	table.AddColumn("Role", func(n NodeView) string { return n.Role })
	table.AddColumn("Ledger size", ifUp(func(n NodeView) string { return web.NumberCell(n.Size) }))
	table.AddColumn("Root", ifUp(func(n NodeView) string { return n.Root }))
	table.AddColumn("Lag", ifUp(func(n NodeView) string { return web.NumberCell(n.Lag) }))
	table.AddColumn("Age", ifUp(func(n NodeView) string { return n.Age }))
	table.AddColumn("Listings in force", ifUp(func(n NodeView) string { return n.ListingsInForce }))
	table.AddColumn("Rule set", ifUp(func(n NodeView) string { return web.NumberCell(n.RulesVersion) }))
	table.AddColumn("Certificate ends", ifUp(func(n NodeView) string {
		return apiv1.FormatMillis(n.CertificateExpiresAtMs)
	}))
	return table.SendCSV("network")
}

// alarmText returns an alarm in the page's language.
func alarmText(l web.Locale, alarm string) string { return explain.Alarm(alarm).In(l.Chinese, nil) }

// DescribeRulesOff returns one sentence for each rule that the nodes' alarms report as turned off.
func DescribeRulesOff(l web.Locale, nodes []NodeView) (sentences []string) {
	isDescribed := map[string]bool{}
	for _, n := range nodes {
		for _, alarm := range n.Alarms {
			rule, until, isRuleOff := explain.RuleOffAlarm(alarm)
			if !isRuleOff || isDescribed[rule] {
				continue
			}
			if untilTime, err := time.Parse(time.RFC3339, until); err == nil {
				until = l.FormatDayTimeMillis(untilTime.UnixMilli())
			}
			isDescribed[rule] = true
			sentences = append(sentences, l.Translate("The hub has turned off rule %s until %s.", rule, until))
		}
	}
	return sentences
}

func DownNodes(nodes []NodeView) []NodeView {
	return slices.DeleteFunc(slices.Clone(nodes), func(n NodeView) bool { return !n.IsDown })
}

// StartReadingNodes starts fetching the status of all nodes in the background, unless the cached
// status is younger than maxAge. The returned function waits for the result.
func (h *Handlers) StartReadingNodes(maxAge time.Duration) func(time.Duration) (*apiv1.StatusResponse, int64) {
	return h.NodeStatus.Refresh(maxAge, h.Tasks.Running.Go, func() (*apiv1.StatusResponse, error) {
		status, err := h.Node.NetworkStatus(h.Tasks.Context)
		h.Outages.record(status.GetRows(), wallclock.Now())
		return status, err
	})
}

// nodeStatusCache caches the status of all nodes. Fetching it can be slow when a node is down.
type nodeStatusCache = memo.BackgroundValue[*apiv1.StatusResponse]

// maxExpiries limits how many certificates and keys the network page lists.
const maxExpiries = 8

// expiry is the expiration of a certificate or a key. IsSoon is true if less than renewalPeriod
// remains.
type expiry struct {
	Text   string
	AtMS   int64
	IsSoon bool
}

// findExpiries returns the upcoming expirations of node certificates and institution signing keys,
// earliest first.
func (h *Handlers) findExpiries(pc *web.Page, nodes []NodeView) (expiries []expiry, err error) {
	for _, n := range nodes {
		if n.CertificateExpiresAtMs != 0 {
			expiries = append(expiries, expiry{
				pc.Translate("Certificate of %s (%s)", n.Name, n.Institution),
				n.CertificateExpiresAtMs,
				n.CertExpiresSoon,
			})
		}
	}
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return nil, err
	}
	now := pc.Now()
	for _, institution := range institutions {
		for _, key := range institution.AuthorKeys {
			if key.RetiredAtMs > now.UnixMilli() {
				expiries = append(expiries, expiry{
					pc.Translate("Signing key %.8s… of %s", key.Id, reporterNames.DisplayName(institution.Reporter)),
					key.RetiredAtMs,
					time.UnixMilli(key.RetiredAtMs).Sub(now) < renewalPeriod,
				})
			}
		}
	}
	slices.SortStableFunc(expiries, func(a, b expiry) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return expiries[:min(len(expiries), maxExpiries)], nil
}
