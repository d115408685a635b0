package console

import (
	"cmp"
	"context"
	"fmt"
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
	// maxDraftRows is the number of commands waiting for a signature that have their own row on the
	// start page. One more row has all others.
	maxDraftRows = 2
	// maxBarRows is the largest number of rows in a list with bars.
	maxBarRows = 8
	// maxEventRows is the largest number of ledger events on the start page.
	maxEventRows = 20
	// closedDaysMaxAge is the time for which the console shows the same payments of yesterday
	// before it reads them again. They seldom change, because an institution closes a day once.
	closedDaysMaxAge = 5 * time.Minute
)

// An institution closes a day when it reports the final figures of its payments. closedDay has the
// payments of one day, summed over the institutions that have closed it.
type closedDay struct {
	payments uint64
	closed   []string // names of the institutions
	unread   bool     // the closed days could not be read
}

// startReadingYesterday reads the closed days of yesterday in the background.
func (c *Console) startReadingYesterday(now time.Time) func(time.Duration) (*closedDay, int64) {
	return c.yesterday.refresh(closedDaysMaxAge, c.tasks.running.Go, func() (*closedDay, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		date := now.AddDate(0, 0, -1).Format(time.DateOnly)
		storedDays, err := c.node.KeptDays(ctx, date, date, false)
		var days []figures.Day
		if err == nil {
			c.keys.RLock()
			days, _, err = client.Days(c.node.Profile(), storedDays)
			c.keys.RUnlock()
		}
		if err != nil {
			return &closedDay{unread: true}, nil //nolint:nilerr // the page leaves the figure out
		}
		sum := &closedDay{}
		for _, day := range days {
			sum.closed = append(sum.closed, day.Institution)
			for _, f := range day.Figures {
				sum.payments += uint64(f.Count)
			}
		}
		return sum, nil
	})
}

// hubTasks has the tasks of the hub for which the inbox has no entries.
type hubTasks struct {
	silent []nodeView // nodes that do not answer
	drafts []draftRow // the first commands that wait for a signature
	toSign int        // number of all commands that wait for a signature
}

func (t *hubTasks) count() int { return len(t.silent) + t.toSign }

func silentNodes(nodes []nodeView) []nodeView {
	return slices.DeleteFunc(slices.Clone(nodes), func(n nodeView) bool { return !n.Down })
}

// startReadingNodes asks all nodes for their status in the background, unless the last answer is
// younger than maxAge. The returned function waits for the answer; see [backgroundValue.refresh].
func (c *Console) startReadingNodes(maxAge time.Duration) func(time.Duration) (*apiv1.StatusResponse, int64) {
	return c.health.refresh(maxAge, c.tasks.running.Go, func() (*apiv1.StatusResponse, error) {
		status, err := c.node.NetworkStatus(c.tasks.context)
		c.silences.record(status.GetRows(), wallclock.Now())
		return status, err
	})
}

// readToSign reads the commands that wait for a signature. There are none for a profile without a
// key.
func (c *Console) readToSign(v *visit, tasks *hubTasks) {
	if drafts, page, err := c.readDrafts(v, maxDraftRows); err == nil {
		tasks.drafts, tasks.toSign = drafts, page.all
	}
}

// restartPeriod is the time for which a silent node is probably restarting.
const restartPeriod = 2 * time.Minute

// hubRows makes the rows of these tasks.
func (v *visit) hubRows(tasks *hubTasks) (rows []waitingRow) {
	if silent := tasks.silent; len(silent) > 0 {
		row := todo{Kind: v.either("Node", "节点"), Due: v.either("now", "立即"), Link: v.link("network"), Do: v.withCount(lookButton, 0), Details: []string{silent[0].Name, v.either("Call its operator", "请联系其运维")}}
		if since := silent[0].SilentMS; since == 0 || v.now().Sub(time.UnixMilli(since)) < restartPeriod { // 0 if it was noticed just now
			row.Details[1] = v.either("It may be restarting", "可能正在重启")
		}
		if since := v.silentText(&silent[0]); since != "" {
			row.Details = slices.Insert(row.Details, 1, since)
		}
		if row.Text = fmt.Sprintf(v.either("The node of %s does not answer", "%s的节点无应答"), silent[0].Institution); len(silent) > 1 {
			row.Text = fmt.Sprintf(v.either("%s nodes do not answer, the first one of %s", "%s 个节点无应答，首个属于%s"), explain.Many(len(silent)), silent[0].Institution)
		}
		rows = append(rows, waitingRow{todo: row})
	}
	signature := todo{Kind: v.either("Second signature", "待授权"), Link: v.link("drafts"), Do: v.either("Read it", "审阅")}
	for _, d := range tasks.drafts {
		row := signature
		row.Text, row.DueMS, row.Link = cmp.Or(capitalize(d.Head), v.either("A command that cannot be read", "无法读取的指令")), d.Ends, v.link("drafts/"+d.ID)
		if d.Author != "" {
			row.Details = []string{fmt.Sprintf(v.either("in the name of %s", "以%s名义"), d.Author)}
		}
		rows = append(rows, waitingRow{row, d.Ends, 0})
	}
	if otherDrafts := tasks.toSign - len(tasks.drafts); otherDrafts > 0 {
		signature.Text, signature.DueMS, signature.Do = v.withCount(phrase{"Others: %d commands wait for a signature", "其他：%d 条指令待授权"}, otherDrafts), tasks.drafts[len(tasks.drafts)-1].Ends, v.either("All", "全部")
		rows = append(rows, waitingRow{signature, signature.DueMS, 1})
	}
	return rows
}

// capitalize returns a text that begins with a capital letter.
func capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// hubFigures returns the numbers of the hub's start page. The number of payments comes only from
// closed days.
func (v *visit) hubFigures(page *todayView, yesterday *closedDay) []stat {
	payments := stat{Label: v.either("Settled payments, yesterday", "昨日结算交易"), Number: "–", Note: v.either("no institution has closed the day yet", "尚无机构报送")}
	if yesterday == nil {
		payments.Note, page.reading = v.either("being read", "正在读取"), true
	} else if len(yesterday.closed) > 0 {
		payments.Number, payments.Note = explain.Many(yesterday.payments), v.closedBy(yesterday.closed, page.nodes)
		payments.Link = v.link(closedMonth(v.now()))
	}
	since := fmt.Sprintf(v.either("since %s", "%s以来"), v.day(time.UnixMilli(page.Since), v.now()))
	list := []stat{payments, {Label: v.either("New listings", "新增名单"), Number: explain.Many(page.Created), Note: since},
		{Label: v.either("Listings that ended", "解除名单"), Number: explain.Many(page.Lifted), Note: since},
		{Label: v.either("Refused commands", "被拒指令"), Number: explain.Many(page.Refusals), Note: since}}
	if page.isPartial() {
		for i := range list[1:] {
			list[i+1].Number, list[i+1].Note = "–", v.either("the ledger is being read", "正在读取账本")
		}
	}
	if yesterday != nil && yesterday.unread {
		return list[1:]
	}
	return list
}

// closedMonth is the page with the closed days of yesterday's month.
func closedMonth(now time.Time) string {
	return address("month", url.Values{"month": {now.AddDate(0, 0, -1).Format("2006-01")}})
}

// maxNamedInstitutions is the largest number of institutions that a note names.
const maxNamedInstitutions = 2

// notClosed returns the institutions that have a node and have not closed the day yet. It leaves
// out the institution of this console.
func (v *visit) notClosed(closed []string, nodes []nodeView) (missing []string) {
	for _, n := range nodes {
		if n.Institution != v.console.node.Profile().Institution && !slices.Contains(closed, n.Institution) && !slices.Contains(missing, n.Institution) {
			missing = append(missing, n.Institution)
		}
	}
	slices.Sort(missing)
	return missing
}

// closedBy returns a text with the number of institutions that have closed the day, and with the
// names of some that have not.
func (v *visit) closedBy(closed []string, nodes []nodeView) string {
	missing := v.notClosed(closed, nodes)
	note := fmt.Sprintf(v.either("%d of %d institutions have closed the day", "已报送机构 %d 家，共 %d 家"), len(closed), len(closed)+len(missing))
	if len(missing) > 0 {
		note += v.either("; missing: ", "；未报送：") + strings.Join(missing[:min(len(missing), maxNamedInstitutions)], v.either(", ", "、"))
	}
	if unnamedCount := len(missing) - maxNamedInstitutions; unnamedCount > 0 {
		note += v.withCount(phrase{" and %d others", "，另有 %d 家"}, unnamedCount)
	}
	return note
}

// addMissedDeadlines adds deadlines to the entries about complaints that the hub has not decided in
// time. The inbox leaves out deadlines that have passed, so they come from the complaints
// themselves.
func (c *Console) addMissedDeadlines(ctx context.Context, entries []*apiv1.InboxEntry) {
	requestCount := 0
	for i, e := range entries {
		if e.What != "complaint_late" || e.DueMs != 0 || requestCount == maxRowsPerKind {
			continue
		}
		requestCount++
		if found, err := c.node.Complaint(ctx, e.Complaint, 0); err == nil && found != nil { // without the deadline, the entry is still useful
			entries[i] = proto.CloneOf(e)
			entries[i].DueMs = found.DueMs
		}
	}
}

// reportBars returns bars with the numbers of new listings, by institution and by risk type.
func (v *visit) reportBars(rows []countRow) (reporters, types []bar) {
	byName, byType, ids := map[string]uint64{}, map[string]uint64{}, map[string]string{}
	for _, row := range rows {
		byName[row.Name] += row.Created
		byType[cmp.Or(row.Type, row.Code)] += row.Created
		ids[row.Name] = row.Reporter
	}
	reporters, types = barsOf(byName, "main"), barsOf(byType, "all")
	for i := range reporters {
		reporters[i].Link = v.link("institutions/" + ids[reporters[i].Text])
	}
	return reporters, types
}

// barsOf returns bars for the highest numbers.
func barsOf(counts map[string]uint64, class string) (bars []bar) {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for _, name := range names[:min(len(names), maxBarRows)] {
		if n := counts[name]; n > 0 {
			bars = append(bars, bar{Text: name, Number: explain.Many(n), Width: percentOf(100 * float64(n) / float64(counts[names[0]])), Class: class})
		}
	}
	return bars
}

// timeline puts the events of the ledger into one list, the newest first.
func (t *todayView) timeline() (list []timelineEvent) {
	for _, rows := range [][]eventRow{t.Refused, t.Undone, t.Decided, t.Rules, t.Products, t.Moves} {
		for _, r := range rows {
			event := timelineEvent{AtMS: r.At, Text: r.Text, By: r.Who}
			if r.Why != "" {
				event.Tone, event.Text = "bad", r.Text+" – "+r.Why
			}
			list = append(list, event)
		}
	}
	slices.SortStableFunc(list, func(a, b timelineEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	return list[:min(len(list), maxEventRows)]
}

// FirstNodes returns the first notices about nodes, as many as the page shows. MoreNodes returns
// the number of all others.
func (t *todayView) FirstNodes() []string { return t.Nodes[:min(len(t.Nodes), maxBarRows)] }
func (t *todayView) MoreNodes() int       { return len(t.Nodes) - len(t.FirstNodes()) }
