package today

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

const (
	// todayTableRows limits the rows in each table on the hub's start page.
	todayTableRows = 20
	// csvWait is how long the CSV export waits for the ledger. It is generous because the file
	// must be complete.
	csvWait = 20 * time.Second
)

// todayView is the hub's start page. It shows the network's events since yesterday or since a
// chosen day.
type todayView struct {
	SinceMS            int64
	SinceDate          string // SinceMS as a date, for the form
	CountedFromMS      int64  // events before this are not counted yet; 0 if all are
	CountedUntilMS     int64  // events after this are not counted yet; 0 if all are
	EntryCount         uint64
	DroppedEvents      uint64 // events omitted because a list was full
	Listings           []listingCountRow
	Created            uint64
	Lifted             uint64
	RefusedCount       int // refused commands
	StageChanges       []eventRow
	Rules              []eventRow
	Products           []eventRow
	ComplaintDecisions []eventRow
	Refused            []eventRow
	Undone             []eventRow // imports that were undone
	Timeline           []web.TimelineEvent
	NodeProblems       []string
	DisabledRules      []string // rules that the hub has turned off
	StatusAtMS         int64    // when the node status was fetched; 0 if still loading
	nodes              []network.NodeView
	isLoading          bool // some background data is still loading

	IsHub                bool          // show the hub's buttons
	IsAlone              bool          // hide what concerns other institutions
	Payments             *paymentsView // nil unless the hub checks payments
	Tasks, Notices       []web.Todo
	InboxLinkText        string
	Subtitle             string // the date and period
	Figures              []web.Stat
	Merchants            merchantsPanel
	Reporters, RiskTypes []web.Bar
	Error                *web.ErrorView
	ExportURL            string
}

// isPartial reports whether some of the requested entries have not been counted yet.
func (t *todayView) isPartial() bool { return t.CountedFromMS+t.CountedUntilMS != 0 }

// IsReading reports whether the ledger is still being read.
func (t *todayView) IsReading() bool { return t.isPartial() && t.Error == nil }

// ReloadSeconds returns the page's reload interval in seconds.
func (t *todayView) ReloadSeconds() int {
	if t.isLoading || t.IsReading() || t.Merchants.IsLoading || t.Payments != nil && t.Payments.IsLoading {
		return 1
	}
	return 60
}

type listingCountRow struct {
	Name, Reporter, RiskType, Code string
	ledgercount.ListingCount
}

type eventRow struct {
	AtMS          int64
	Actor, Text   string
	RefusalReason string
}

// parseSince returns the start of the day in the "since" parameter, which defaults to yesterday.
func parseSince(pc *web.Page) (time.Time, error) {
	now := pc.Now()
	if text := pc.URL.Query().Get("since"); text != "" {
		day, err := time.ParseInLocation(time.DateOnly, text, time.Local)
		if err != nil || day.After(now) {
			return day, web.Errorf("since: must be today or earlier; use the format 2026-12-31")
		}
		return day, nil
	}
	year, month, day := now.Date()
	return time.Date(year, month, day-1, 0, 0, 0, 0, time.Local), nil
}

func (h *Handlers) readToday(pc *web.Page, maxRows int, timeout time.Duration) (*todayView, error) {
	since, err := parseSince(pc)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	h.todayEventCounter.StartReading(h.Tasks.Context, h.Tasks.Running.Go, since.UnixMilli(), h.OpenLedgerReader)
	waitForStatus := h.network.StartReadingNodes(0) // runs in parallel with reading the ledger
	names, err := h.LoadNames(pc)
	if err != nil {
		return nil, err
	}
	counts := h.todayEventCounter.WaitForCounts(since.UnixMilli(), timeout-time.Since(start))
	page := &todayView{
		SinceMS:       since.UnixMilli(),
		SinceDate:     since.Format(time.DateOnly),
		EntryCount:    counts.LeafCount,
		DroppedEvents: counts.DroppedEvents,
		Error:         pc.ExplainError(counts.Err),
		ExportURL:     web.URL("today.csv", pc.URL.Query()),
	}
	switch {
	case !counts.ReachedOldest:
		page.CountedFromMS = cmp.Or(counts.OldestMs, pc.Now().UnixMilli())
	case !counts.ReachedNewest:
		page.CountedUntilMS = cmp.Or(counts.NewestMs, since.UnixMilli())
	}
	page.Listings = listingCountRows(pc.Locale, counts.Listings, names)
	for _, row := range page.Listings {
		page.Created += row.Created
		page.Lifted += row.Lifted
	}
	page.StageChanges = eventRows(pc.Locale, counts.StageChanges, names)
	page.Rules = eventRows(pc.Locale, counts.Rules, names)
	page.Refused = eventRows(pc.Locale, counts.Refused, names)
	page.Products = eventRows(pc.Locale, counts.Products, names)
	page.Undone = eventRows(pc.Locale, counts.Undone, names)
	page.ComplaintDecisions = eventRows(pc.Locale, counts.Decisions, names)
	page.RefusedCount, page.Timeline = len(page.Refused), page.timeline()
	page.Reporters, page.RiskTypes = newListingBarCharts(pc, page.Listings)
	page.Listings = page.Listings[:min(maxRows, len(page.Listings))]
	for _, list := range []*[]eventRow{
		&page.StageChanges, &page.Rules, &page.Products, &page.Refused, &page.Undone, &page.ComplaintDecisions,
	} {
		*list = (*list)[:min(maxRows, len(*list))]
	}
	status, statusAtMs := waitForStatus(inbox.StartPageMaxWait - time.Since(start))
	page.StatusAtMS = statusAtMs
	page.nodes = network.NewNodeViews(status.GetRows(), pc.Now())
	h.network.Outages.Annotate(page.nodes)
	page.DisabledRules = network.DescribeRulesOff(pc.Locale, page.nodes)
	for _, n := range page.nodes {
		page.NodeProblems = append(page.NodeProblems, network.NodeNotices(pc.Locale, &n)...)
		if n.Lag > maxLag {
			page.NodeProblems = append(page.NodeProblems, pc.Translate("%s (%s) is %d entries behind.", n.Name, n.Institution, n.Lag))
		}
	}
	return page, nil
}

// maxLag is how many ledger entries a node may be behind before the page mentions it.
const maxLag = 64

func listingCountRows(
	l web.Locale, counts map[ledgercount.ListingKey]*ledgercount.ListingCount, names web.NamesByReporter,
) (rows []listingCountRow) {
	for key, count := range counts {
		row := listingCountRow{
			Name:         names.DisplayName(key.Reporter.String()),
			Reporter:     key.Reporter.String(),
			RiskType:     l.RiskTypeName(uint32(key.Code)),
			ListingCount: *count,
		}
		if key.Code != 0 {
			row.Code = strconv.Itoa(int(key.Code))
		}
		if count.Created+count.Lifted+count.Refused > 0 {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b listingCountRow) int {
		return cmp.Or(cmp.Compare(b.Created, a.Created), cmp.Compare(b.Lifted+b.Refused, a.Lifted+a.Refused),
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Code, b.Code))
	})
	return rows
}

func eventRows(l web.Locale, events []ledgercount.Event, names web.NamesByReporter) (rows []eventRow) {
	for _, e := range events {
		row := eventRow{AtMS: e.AtMs, Actor: names.DisplayName(e.Author.String()), Text: eventText(l, e.Params, names)}
		if e.Refusal != risk.Accepted {
			row.Text = l.Format(explain.Kind(e.Params.Kind()))
			row.RefusalReason = l.RefusalText(e.Refusal.String())
		}
		rows = append(rows, row)
	}
	return rows
}

// eventText describes what a command did.
func eventText(l web.Locale, params risk.Params, names web.NamesByReporter) string {
	switch p := params.(type) {
	case *risk.RecordApplication:
		return l.Translate("%s has applied.", names.DisplayName(p.Reporter.String()))
	case *risk.Admit:
		return l.Translate("%s was onboarded.", names.DisplayName(p.Reporter.String()))
	case *risk.ChangeStage:
		return l.Translate("%s has reached the “%s” stage.", names.DisplayName(p.Reporter.String()), l.StageTitle(p.To))
	case *risk.SetPurposes:
		return l.Translate("%s may use the data for: %s.", names.DisplayName(p.Reporter.String()), l.PurposesText(p.To))
	case *risk.AnswerComplaints:
		return complaints.DecisionsText(l, p)
	case *risk.ActivateRules:
		return l.Translate("Rule set %d was activated.", p.Version)
	case *risk.SetRulesStage:
		switch p.Stage {
		case risk.RulesInShadow:
			return l.Translate("Rule set %d is running in shadow mode.", p.Version)
		case risk.RulesAtSomeInstitutions:
			return l.Translate("Rule set %d was activated at %s.", p.Version,
				strings.Join(p.Institutions, l.Translate("{cases}, ")))
		case risk.RulesNotStaged:
			return l.Translate("Rule set %d is no longer running.", p.Version)
		}
		return l.Translate("Rule set %d was activated.", p.Version)
	case *risk.RollbackRules:
		return l.Translate("Rule set %d was withdrawn.", p.From)
	case *risk.RestoreRules:
		return l.Translate("Rolled back to rule set %d from %d.", p.To, p.From)
	case *risk.SwitchRule:
		if p.Millis == 0 {
			return l.Translate("Rule %s was turned back on.", p.Rule)
		}
		return l.Translate("Rule %s was turned off for up to %g hours.", p.Rule,
			(time.Duration(p.Millis) * time.Millisecond).Hours())
	case *risk.Undo:
		return l.Translate("An import by %s was undone.", l.PadForChinese(names.DisplayName(p.Reporter.String())))
	case *risk.Permits:
		var texts []string
		for i := range p.Changes {
			texts = append(texts, l.Format(explain.PermitChange(&p.Changes[i])))
		}
		return strings.Join(texts, l.Translate("; "))
	case *risk.SetProducts:
		var names []string
		for _, product := range p.Products {
			names = append(names, l.Localize(product.Name, product.Chinese))
		}
		return l.Translate("Products that can now be enabled: %s", strings.Join(names, l.Translate("{cases}, ")))
	}
	return l.Translate("A rule set was published.")
}

// todayPage shows the hub's start page. Users with other roles are redirected to their own start
// page, unless the URL has query parameters.
func (h *Handlers) todayPage(pc *web.Page) error {
	role := h.Node.Profile().Role()
	isHub := role == web.RoleHub || role == "" // a profile without a certificate has no role
	if !isHub && pc.URL.RawQuery == "" {
		return pc.Redirect(h.Menu[0].Path())
	}
	now := pc.Now()
	var entries []*apiv1.InboxEntry
	var todos inbox.HubTodos
	// These two run in parallel with reading the ledger.
	waitForPaymentTotals := h.startReadingYesterday(now)
	waitForRecentEntries := h.startReadingLastDay()
	group, ctx := errgroup.WithContext(pc.Context())
	group.Go(func() (err error) {
		entries, err = h.InboxEntries(ctx, false)
		if role != web.RoleHub { // for other roles, ignore inbox errors
			return nil
		}
		h.inbox.AddMissedDeadlines(ctx, entries)
		return err
	})
	group.Go(func() error {
		h.inbox.AddPendingDrafts(pc, &todos)
		return nil
	})
	var counts checkCounts
	group.Go(func() error {
		counts = h.readCheckCounts(ctx, now)
		return nil
	})
	page, err := h.readToday(pc, todayTableRows, inbox.StartPageMaxWait)
	if groupErr := group.Wait(); err == nil {
		err = groupErr
	}
	if err != nil {
		return err
	}
	page.IsHub, page.IsAlone = isHub, h.IsAlone(pc.Context())
	if isHub && (page.IsAlone || len(counts.GetHours()) > 0) {
		page.Payments = h.newPaymentsView(pc, counts, entries)
	}
	todos.DownNodes = network.DownNodes(page.nodes)
	tasks, notices := h.inbox.SplitNotices(entries)
	page.Tasks = inbox.MostUrgentRows(append(h.inbox.TodoRows(pc, tasks, now), inbox.HubTodoRows(pc, &todos)...))
	page.InboxLinkText = inbox.AllEntriesText(pc.Locale, len(tasks)+todos.Count())
	page.Notices = inbox.MostUrgentRows(h.inbox.TodoRows(pc, notices, now))
	if role == web.RoleHub {
		h.inbox.CountTasks(entries, todos.Count())
		page.Merchants = h.loadMerchantsPanel(pc)
	}
	page.Subtitle = pc.FormatDayAndTime(now) + " · " + pc.Translate("Since %s", pc.FormatDay(time.UnixMilli(page.SinceMS), now))
	yesterday, _ := waitForPaymentTotals(0)
	page.Figures = hubFigures(pc, page, yesterday)
	lastDay, _ := waitForRecentEntries(0)
	pc.Headline = h.hubHeadline(pc, page, yesterday, lastDay)
	return pc.Render(http.StatusOK, "today.html", "Today", web.URL("today", pc.URL.Query()), page)
}

func (h *Handlers) todayCSV(pc *web.Page) error {
	page, err := h.readToday(pc, web.MaxCSVRows, csvWait)
	if err != nil {
		return err
	}
	if page.isPartial() {
		return web.Errorf("today: the ledger is still being read, so the file would be incomplete; try again in a moment")
	}
	type csvRow struct{ what, time, institution, event, riskType, created, lifted, refused string }
	var rows []csvRow
	for _, r := range page.Listings {
		rows = append(rows, csvRow{
			what:        pc.Translate("Listings"),
			institution: r.Name,
			riskType:    r.Code + " " + r.RiskType,
			created:     web.NumberCell(r.Created),
			lifted:      web.NumberCell(r.Lifted),
			refused:     web.NumberCell(r.Refused),
		})
	}
	addEvents := func(what string, events []eventRow) {
		for _, e := range events {
			rows = append(rows, csvRow{
				what:        what,
				time:        web.TimeCell(e.AtMS),
				institution: e.Actor,
				event:       e.Text,
				refused:     e.RefusalReason,
			})
		}
	}
	addEvents(pc.Translate("Institutions"), page.StageChanges)
	addEvents(pc.Translate("Rules"), page.Rules)
	addEvents(pc.Translate("Products"), page.Products)
	addEvents(pc.Translate("Complaints"), page.ComplaintDecisions)
	addEvents(pc.Translate("Refused commands"), page.Refused)
	addEvents(pc.Translate("Imports undone"), page.Undone)
	table := web.NewTable(pc, "today", rows)
	table.AddColumn("What", func(r csvRow) string { return r.what })
	table.AddColumn("Time", func(r csvRow) string { return r.time })
	table.AddColumn("Institution", func(r csvRow) string { return r.institution })
	table.AddColumn("What has happened", func(r csvRow) string { return r.event })
	table.AddColumn("Risk type", func(r csvRow) string { return r.riskType })
	table.AddColumn("New listings", func(r csvRow) string { return r.created })
	table.AddColumn("Lifted", func(r csvRow) string { return r.lifted })
	table.AddColumn("Refused", func(r csvRow) string { return r.refused })
	return table.SendCSV("today")
}

const (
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
func (h *Handlers) startReadingYesterday(now time.Time) func(time.Duration) (*dayTotals, int64) {
	return h.yesterdayCache.Refresh(dayTotalsMaxAge, h.Tasks.Running.Go, func() (*dayTotals, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		date := now.AddDate(0, 0, -1).Format(time.DateOnly)
		storedDays, err := h.Node.KeptDays(ctx, date, date, false)
		var totals []figures.Day
		if err == nil {
			h.KeysMu.RLock()
			totals, _, err = days.DecryptDays(h.Node.Profile(), storedDays)
			h.KeysMu.RUnlock()
		}
		if err != nil {
			return &dayTotals{readFailed: true}, nil //nolint:nilerr // the page leaves the figure out
		}
		sum := &dayTotals{}
		for _, day := range totals {
			sum.institutions = append(sum.institutions, day.Institution)
			for _, f := range day.Figures {
				sum.payments += uint64(f.Count)
			}
		}
		return sum, nil
	})
}

// hubFigures returns the key figures of the hub's start page. The payment count includes only
// institutions that have closed the day.
func hubFigures(pc *web.Page, page *todayView, yesterday *dayTotals) []web.Stat {
	payments := web.Stat{
		Label:  pc.Translate("Settled payments, yesterday"),
		Number: "–",
		Note:   pc.Translate("no institution has submitted figures yet"),
	}
	if yesterday == nil {
		payments.Note = pc.Translate("loading")
		page.isLoading = true
	} else if len(yesterday.institutions) > 0 {
		payments.Number = explain.FormatNumber(yesterday.payments)
		payments.Note = reportingSummary(pc, yesterday.institutions, page.nodes)
		payments.Link = pc.AbsoluteURL(yesterdaysMonthURL(pc.Now()))
	}
	since := pc.Translate("{hubstart}since %s", pc.FormatDay(time.UnixMilli(page.SinceMS), pc.Now()))
	stats := []web.Stat{
		payments,
		{Label: pc.Translate("{hubstart}New listings"), Number: explain.FormatNumber(page.Created), Note: since},
		{Label: pc.Translate("Listings lifted"), Number: explain.FormatNumber(page.Lifted), Note: since},
		{Label: pc.Translate("Rejected commands"), Number: explain.FormatNumber(page.RefusedCount), Note: since},
	}
	if page.isPartial() {
		for i := range stats[1:] {
			stats[i+1].Number = "–"
			stats[i+1].Note = pc.Translate("reading the ledger")
		}
	}
	if page.IsAlone || yesterday != nil && yesterday.readFailed {
		return stats[1:]
	}
	return stats
}

// yesterdaysMonthURL returns the URL of the monthly report that includes yesterday.
func yesterdaysMonthURL(now time.Time) string {
	return web.URL("month", url.Values{"month": {now.AddDate(0, 0, -1).Format("2006-01")}})
}

// institutionsWithoutFigures returns the institutions that run a node but are not in reported. It
// omits the user's own institution.
func institutionsWithoutFigures(pc *web.Page, reported []string, nodes []network.NodeView) (missing []string) {
	for _, n := range nodes {
		if n.Institution != pc.Session.Node.Profile().Institution && !slices.Contains(reported, n.Institution) &&
			!slices.Contains(missing, n.Institution) {
			missing = append(missing, n.Institution)
		}
	}
	slices.Sort(missing)
	return missing
}

// reportingSummary states how many institutions have closed the day, and names some that have not.
func reportingSummary(pc *web.Page, reported []string, nodes []network.NodeView) string {
	missing := institutionsWithoutFigures(pc, reported, nodes)
	note := pc.Translate("%d of %d institutions have submitted figures", len(reported), len(reported)+len(missing))
	if len(missing) > 0 {
		names := strings.Join(missing[:min(len(missing), web.MaxNamedInstitutions)], pc.Translate("{cases}, "))
		note = pc.Translate("{figures}%s; missing: %s", note, names)
	}
	if unnamedCount := len(missing) - web.MaxNamedInstitutions; unnamedCount > 0 {
		note = pc.Translate("{figures}%s and %s", note, pc.WithCount(web.Phrase("{institutions}%d others"), unnamedCount))
	}
	return note
}

// newListingBarCharts returns bar charts of new listings, by institution and by risk type.
func newListingBarCharts(pc *web.Page, rows []listingCountRow) (reporters, types []web.Bar) {
	byName := map[string]uint64{}
	byType := map[string]uint64{}
	ids := map[string]string{}
	for _, row := range rows {
		byName[row.Name] += row.Created
		byType[cmp.Or(row.RiskType, row.Code)] += row.Created
		ids[row.Name] = row.Reporter
	}
	reporters = topBars(byName, "main")
	types = topBars(byType, "all")
	for i := range reporters {
		reporters[i].Link = pc.AbsoluteURL("institutions/" + ids[reporters[i].Text])
	}
	return reporters, types
}

// topBars returns bars for the highest counts.
func topBars(counts map[string]uint64, class string) (bars []web.Bar) {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for _, name := range names[:min(len(names), maxBarRows)] {
		if n := counts[name]; n > 0 {
			bars = append(bars, web.Bar{
				Text:   name,
				Number: explain.FormatNumber(n),
				Width:  columnchart.FormatPercent(100 * float64(n) / float64(counts[names[0]])),
				Class:  class,
			})
		}
	}
	return bars
}

// timeline merges the page's ledger events into one list, newest first.
func (t *todayView) timeline() (events []web.TimelineEvent) {
	for _, rows := range [][]eventRow{t.Refused, t.Undone, t.ComplaintDecisions, t.Rules, t.Products, t.StageChanges} {
		for _, r := range rows {
			event := web.TimelineEvent{AtMS: r.AtMS, Text: r.Text, Actor: r.Actor}
			if r.RefusalReason != "" {
				event.Tone = "bad"
				event.Text = r.Text + " – " + r.RefusalReason
			}
			events = append(events, event)
		}
	}
	slices.SortStableFunc(events, func(a, b web.TimelineEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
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
