package console

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/wallclock"
)

const (
	// maxDraftRows is how many drafts get their own row on the start page. The rest share one row.
	// A draft is a command that is still collecting signatures.
	maxDraftRows = 2
	// maxBarRows limits the rows of a bar chart.
	maxBarRows = 8
	// maxEventRows limits the ledger events on the start page.
	maxEventRows = 20
	// dayTotalsMaxAge is how long yesterday's payment totals are cached. They rarely change,
	// because each institution reports them once.
	dayTotalsMaxAge = 5 * time.Minute
)

// dayTotals holds one day's payment count, summed over the institutions that have submitted their
// final figures. Submitting these figures is called "closing the day".
type dayTotals struct {
	payments     uint64
	institutions []string // names of those institutions
	readFailed   bool
}

// startReadingYesterday starts reading yesterday's totals in the background.
func (c *Console) startReadingYesterday(now time.Time) func(time.Duration) (*dayTotals, int64) {
	return c.yesterdayCache.refresh(dayTotalsMaxAge, c.tasks.running.Go, func() (*dayTotals, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		date := now.AddDate(0, 0, -1).Format(time.DateOnly)
		storedDays, err := c.node.KeptDays(ctx, date, date, false)
		var days []figures.Day
		if err == nil {
			c.keysMu.RLock()
			days, _, err = client.DecryptDays(c.node.Profile(), storedDays)
			c.keysMu.RUnlock()
		}
		if err != nil {
			return &dayTotals{readFailed: true}, nil //nolint:nilerr // the page leaves the figure out
		}
		sum := &dayTotals{}
		for _, day := range days {
			sum.institutions = append(sum.institutions, day.Institution)
			for _, f := range day.Figures {
				sum.payments += uint64(f.Count)
			}
		}
		return sum, nil
	})
}

// hubTodos holds the hub's tasks that do not come from the inbox.
type hubTodos struct {
	downNodes  []nodeView // nodes that do not answer
	drafts     []draftRow // the first few drafts awaiting a signature
	draftCount int        // total number of drafts awaiting a signature
}

func (t *hubTodos) count() int { return len(t.downNodes) + t.draftCount }

func downNodes(nodes []nodeView) []nodeView {
	return slices.DeleteFunc(slices.Clone(nodes), func(n nodeView) bool { return !n.IsDown })
}

// startReadingNodes starts fetching the status of all nodes in the background, unless the cached
// status is younger than maxAge. The returned function waits for the result.
func (c *Console) startReadingNodes(maxAge time.Duration) func(time.Duration) (*apiv1.StatusResponse, int64) {
	return c.nodeStatus.refresh(maxAge, c.tasks.running.Go, func() (*apiv1.StatusResponse, error) {
		status, err := c.node.NetworkStatus(c.tasks.context)
		c.outages.record(status.GetRows(), wallclock.Now())
		return status, err
	})
}

// addPendingDrafts adds the drafts awaiting a signature to todos. It adds nothing if the user's
// profile has no signing key.
func (c *Console) addPendingDrafts(pc *pageContext, todos *hubTodos) {
	if drafts, page, err := c.readDrafts(pc, maxDraftRows); err == nil {
		todos.drafts, todos.draftCount = drafts, page.totalRows
	}
}

// restartPeriod is the time allowed for a restart. For a shorter outage, the page says that the
// node may be restarting.
const restartPeriod = 2 * time.Minute

// hubTodoRows returns the start page rows for todos.
func (pc *pageContext) hubTodoRows(todos *hubTodos) (rows []todoRow) {
	if down := todos.downNodes; len(down) > 0 {
		row := todo{Kind: pc.translate("Node"), DueText: pc.translate("now"), Link: pc.absoluteURL("network"), ButtonText: pc.withCount(viewButton, 0), Details: []string{down[0].Name, pc.translate("Contact the node's operator")}}
		if since := down[0].DownSinceMS; since == 0 || pc.now().Sub(time.UnixMilli(since)) < restartPeriod { // 0 means that the outage was only just noticed
			row.Details[1] = pc.translate("The node may be restarting")
		}
		if since := pc.downSinceText(&down[0]); since != "" {
			row.Details = slices.Insert(row.Details, 1, since)
		}
		if row.Text = pc.translate("The node of %s does not answer", down[0].Institution); len(down) > 1 {
			row.Text = pc.translate("%s nodes are not answering, including a node of %s", explain.FormatNumber(len(down)), down[0].Institution)
		}
		rows = append(rows, todoRow{todo: row})
	}
	draftTodo := todo{Kind: pc.translate("Second signature"), Link: pc.absoluteURL("drafts"), ButtonText: pc.translate("Review")}
	for _, d := range todos.drafts {
		row := draftTodo
		row.Text, row.DueMS, row.Link = cmp.Or(capitalize(d.Summary), pc.translate("Unreadable command")), d.ExpiresMS, pc.absoluteURL("drafts/"+d.ID)
		if d.Author != "" {
			row.Details = []string{pc.translate("on behalf of %s", d.Author)}
		}
		rows = append(rows, todoRow{row, d.ExpiresMS, 0})
	}
	if otherDrafts := todos.draftCount - len(todos.drafts); otherDrafts > 0 {
		draftTodo.Text, draftTodo.DueMS, draftTodo.ButtonText = pc.withCount(phrase("%d more commands awaiting a signature"), otherDrafts), todos.drafts[len(todos.drafts)-1].ExpiresMS, pc.translate("All")
		rows = append(rows, todoRow{draftTodo, draftTodo.DueMS, 1})
	}
	return rows
}

// capitalize upper-cases the first letter of text.
func capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// hubFigures returns the key figures of the hub's start page. The payment count includes only
// institutions that have closed the day.
func (pc *pageContext) hubFigures(page *todayView, yesterday *dayTotals) []stat {
	payments := stat{Label: pc.translate("Settled payments, yesterday"), Number: "–", Note: pc.translate("no institution has submitted figures yet")}
	if yesterday == nil {
		payments.Note, page.isLoading = pc.translate("loading"), true
	} else if len(yesterday.institutions) > 0 {
		payments.Number, payments.Note = explain.FormatNumber(yesterday.payments), pc.reportingSummary(yesterday.institutions, page.nodes)
		payments.Link = pc.absoluteURL(yesterdaysMonthURL(pc.now()))
	}
	since := pc.translate("{hubstart}since %s", pc.formatDay(time.UnixMilli(page.SinceMS), pc.now()))
	stats := []stat{payments, {Label: pc.translate("{hubstart}New listings"), Number: explain.FormatNumber(page.Created), Note: since},
		{Label: pc.translate("Listings that ended"), Number: explain.FormatNumber(page.Lifted), Note: since},
		{Label: pc.translate("Refused commands"), Number: explain.FormatNumber(page.RefusedCount), Note: since}}
	if page.isPartial() {
		for i := range stats[1:] {
			stats[i+1].Number, stats[i+1].Note = "–", pc.translate("the ledger is being read")
		}
	}
	if yesterday != nil && yesterday.readFailed {
		return stats[1:]
	}
	return stats
}

// yesterdaysMonthURL returns the URL of the monthly report that includes yesterday.
func yesterdaysMonthURL(now time.Time) string {
	return pageURL("month", url.Values{"month": {now.AddDate(0, 0, -1).Format("2006-01")}})
}

// maxNamedInstitutions limits how many institutions a note lists by name.
const maxNamedInstitutions = 2

// institutionsWithoutFigures returns the institutions that run a node but are not in reported. It
// omits the user's own institution.
func (pc *pageContext) institutionsWithoutFigures(reported []string, nodes []nodeView) (missing []string) {
	for _, n := range nodes {
		if n.Institution != pc.console.node.Profile().Institution && !slices.Contains(reported, n.Institution) && !slices.Contains(missing, n.Institution) {
			missing = append(missing, n.Institution)
		}
	}
	slices.Sort(missing)
	return missing
}

// reportingSummary states how many institutions have closed the day, and names some that have not.
func (pc *pageContext) reportingSummary(reported []string, nodes []nodeView) string {
	missing := pc.institutionsWithoutFigures(reported, nodes)
	note := pc.translate("%d of %d institutions have submitted figures", len(reported), len(reported)+len(missing))
	if len(missing) > 0 {
		note += pc.translate("; missing: ") + strings.Join(missing[:min(len(missing), maxNamedInstitutions)], pc.translate("{cases}, "))
	}
	if unnamedCount := len(missing) - maxNamedInstitutions; unnamedCount > 0 {
		note += pc.withCount(phrase(" and %d others"), unnamedCount)
	}
	return note
}

// addMissedDeadlines fills in the deadline of inbox entries about overdue complaints. The inbox
// omits past deadlines, so they are fetched from the complaints.
func (c *Console) addMissedDeadlines(ctx context.Context, entries []*apiv1.InboxEntry) {
	requestCount := 0
	for i, e := range entries {
		if e.What != "complaint_late" || e.DueMs != 0 || requestCount == maxRowsPerKind {
			continue
		}
		requestCount++
		if complaint, err := c.node.Complaint(ctx, e.Complaint, 0); err == nil && complaint != nil { // without the deadline, the entry is still useful
			entries[i] = proto.CloneOf(e)
			entries[i].DueMs = complaint.DueMs
		}
	}
}

// newListingBarCharts returns bar charts of new listings, by institution and by risk type.
func (pc *pageContext) newListingBarCharts(rows []listingCountRow) (reporters, types []bar) {
	byName, byType, ids := map[string]uint64{}, map[string]uint64{}, map[string]string{}
	for _, row := range rows {
		byName[row.Name] += row.Created
		byType[cmp.Or(row.RiskType, row.Code)] += row.Created
		ids[row.Name] = row.Reporter
	}
	reporters, types = topBars(byName, "main"), topBars(byType, "all")
	for i := range reporters {
		reporters[i].Link = pc.absoluteURL("institutions/" + ids[reporters[i].Text])
	}
	return reporters, types
}

// topBars returns bars for the highest counts.
func topBars(counts map[string]uint64, class string) (bars []bar) {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for _, name := range names[:min(len(names), maxBarRows)] {
		if n := counts[name]; n > 0 {
			bars = append(bars, bar{Text: name, Number: explain.FormatNumber(n), Width: formatPercent(100 * float64(n) / float64(counts[names[0]])), Class: class})
		}
	}
	return bars
}

// timeline merges the page's ledger events into one list, newest first.
func (t *todayView) timeline() (events []timelineEvent) {
	for _, rows := range [][]eventRow{t.Refused, t.Undone, t.ComplaintDecisions, t.Rules, t.Products, t.StageChanges} {
		for _, r := range rows {
			event := timelineEvent{AtMS: r.AtMS, Text: r.Text, Actor: r.Actor}
			if r.RefusalReason != "" {
				event.Tone, event.Text = "bad", r.Text+" – "+r.RefusalReason
			}
			events = append(events, event)
		}
	}
	slices.SortStableFunc(events, func(a, b timelineEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	return events[:min(len(events), maxEventRows)]
}

// ShownNodeProblems returns the node problems that fit on the page.
func (t *todayView) ShownNodeProblems() []string {
	return t.NodeProblems[:min(len(t.NodeProblems), maxBarRows)]
}

// OmittedNodeProblems returns the number of node problems that do not fit on the page.
func (t *todayView) OmittedNodeProblems() int {
	return len(t.NodeProblems) - len(t.ShownNodeProblems())
}
