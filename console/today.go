package console

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// todayTableRows limits the rows in each table on the hub's start page.
	todayTableRows = 20
	// todayPageMaxWait is how long the page waits for the ledger and the nodes. If they take
	// longer, the page shows partial data and reloads.
	todayPageMaxWait = 150 * time.Millisecond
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
	Timeline           []timelineEvent
	NodeProblems       []string
	DisabledRules      []string // rules that the hub has turned off
	StatusAtMS         int64    // when the node status was fetched; 0 if still loading
	nodes              []nodeView
	isLoading          bool // some background data is still loading

	IsHub                bool // show the hub's buttons
	Tasks, Notices       []todo
	InboxLinkText        string
	Subtitle             string // the date and period
	Figures              []stat
	Reporters, RiskTypes []bar
	Error                *errorView
	ExportURL            string
}

// isPartial reports whether some of the requested entries have not been counted yet.
func (t *todayView) isPartial() bool { return t.CountedFromMS+t.CountedUntilMS != 0 }

// IsReading reports whether the ledger is still being read.
func (t *todayView) IsReading() bool { return t.isPartial() && t.Error == nil }

// ReloadSeconds returns the page's reload interval in seconds.
func (t *todayView) ReloadSeconds() int {
	if t.isLoading || t.IsReading() {
		return 1
	}
	return 60
}

type listingCountRow struct {
	Name, Reporter, RiskType, Code string
	listingCount
}

type eventRow struct {
	AtMS          int64
	Actor, Text   string
	RefusalReason string
}

// openLog opens the ledger on the node configured in the user's profile.
func (c *Console) openLog() (leafReader, error) {
	profile := c.node.Profile()
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return audit.OpenLog(profile.HTTP, profile.LogKey, config)
}

// parseSince returns the start of the day in the "since" parameter, which defaults to yesterday.
func (pc *pageContext) parseSince() (time.Time, error) {
	now := pc.now()
	if text := pc.URL.Query().Get("since"); text != "" {
		day, err := time.ParseInLocation(time.DateOnly, text, time.Local)
		if err != nil || day.After(now) {
			return day, newPageError("since: must be today or an earlier day; write it as 2026-12-31")
		}
		return day, nil
	}
	year, month, day := now.Date()
	return time.Date(year, month, day-1, 0, 0, 0, 0, time.Local), nil
}

func (pc *pageContext) now() time.Time { return wallclock.Now() }

func (c *Console) readToday(pc *pageContext, maxRows int, timeout time.Duration) (*todayView, error) {
	since, err := pc.parseSince()
	if err != nil {
		return nil, err
	}
	start := time.Now()
	c.todayEventCounter.startReading(c.tasks.context, c.tasks.running.Go, since.UnixMilli(), c.openLedgerReader)
	waitForStatus := c.startReadingNodes(0) // runs in parallel with reading the ledger
	names, err := c.loadNames(pc)
	if err != nil {
		return nil, err
	}
	counts := c.todayEventCounter.waitForCounts(since.UnixMilli(), timeout-time.Since(start))
	page := &todayView{SinceMS: since.UnixMilli(), SinceDate: since.Format(time.DateOnly), EntryCount: counts.leafCount, DroppedEvents: counts.droppedEvents, Error: pc.explainError(counts.err), ExportURL: pageURL("today.csv", pc.URL.Query())}
	switch {
	case !counts.reachedOldest:
		page.CountedFromMS = cmp.Or(counts.oldestMs, pc.now().UnixMilli())
	case !counts.reachedNewest:
		page.CountedUntilMS = cmp.Or(counts.newestMs, since.UnixMilli())
	}
	page.Listings = pc.listingCountRows(counts.listings, names)
	for _, row := range page.Listings {
		page.Created, page.Lifted = page.Created+row.Created, page.Lifted+row.Lifted
	}
	page.StageChanges, page.Rules, page.Refused = pc.eventRows(counts.stageChanges, names), pc.eventRows(counts.rules, names), pc.eventRows(counts.refused, names)
	page.Products, page.Undone = pc.eventRows(counts.products, names), pc.eventRows(counts.undone, names)
	page.ComplaintDecisions = pc.eventRows(counts.decisions, names)
	page.RefusedCount, page.Timeline = len(page.Refused), page.timeline()
	page.Reporters, page.RiskTypes = pc.newListingBarCharts(page.Listings)
	page.Listings = page.Listings[:min(maxRows, len(page.Listings))]
	for _, list := range []*[]eventRow{&page.StageChanges, &page.Rules, &page.Products, &page.Refused, &page.Undone, &page.ComplaintDecisions} {
		*list = (*list)[:min(maxRows, len(*list))]
	}
	status, statusAtMs := waitForStatus(todayPageMaxWait - time.Since(start))
	page.StatusAtMS = statusAtMs
	page.nodes = newNodeViews(status.GetRows(), pc.now())
	c.outages.annotate(page.nodes)
	page.DisabledRules = pc.describeRulesOff(page.nodes)
	for _, n := range page.nodes {
		page.NodeProblems = append(page.NodeProblems, pc.nodeNotices(&n)...)
		if n.Lag > maxLag {
			page.NodeProblems = append(page.NodeProblems, pc.translate("%s (%s) is %d entries behind.", n.Name, n.Institution, n.Lag))
		}
	}
	return page, nil
}

// maxLag is how many ledger entries a node may be behind before the page mentions it.
const maxLag = 64

func (l locale) listingCountRows(counts map[listingKey]*listingCount, names namesByReporter) (rows []listingCountRow) {
	for key, count := range counts {
		row := listingCountRow{Name: names.displayName(key.reporter.String()), Reporter: key.reporter.String(), RiskType: l.riskTypeName(uint32(key.code)), listingCount: *count}
		if key.code != 0 {
			row.Code = strconv.Itoa(int(key.code))
		}
		if count.Created+count.Lifted+count.Refused > 0 {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b listingCountRow) int {
		return cmp.Or(cmp.Compare(b.Created, a.Created), cmp.Compare(b.Lifted+b.Refused, a.Lifted+a.Refused), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Code, b.Code))
	})
	return rows
}

func (l locale) eventRows(events []ledgerEvent, names namesByReporter) (rows []eventRow) {
	for _, e := range events {
		row := eventRow{AtMS: e.atMs, Actor: names.displayName(e.author.String()), Text: l.eventText(e.params, names)}
		if e.refusal != risk.Accepted {
			row.Text, row.RefusalReason = l.format(explain.Kind(e.params.Kind())), l.refusalText(e.refusal.String())
		}
		rows = append(rows, row)
	}
	return rows
}

// eventText describes what a command did.
func (l locale) eventText(params risk.Params, names namesByReporter) string {
	switch p := params.(type) {
	case *risk.RecordApplication:
		return l.translate("%s has applied.", names.displayName(p.Reporter.String()))
	case *risk.Admit:
		return l.translate("%s was taken in.", names.displayName(p.Reporter.String()))
	case *risk.ChangeStage:
		return l.translate("%s has reached the stage: %s.", names.displayName(p.Reporter.String()), l.stageTitle(p.To))
	case *risk.SetPurposes:
		return l.translate("%s may use the data for: %s.", names.displayName(p.Reporter.String()), l.purposesText(p.To))
	case *risk.AnswerComplaints:
		return l.decisionsText(p)
	case *risk.ActivateRules:
		return l.translate("Rule set %d was put in force.", p.Version)
	case *risk.SetRulesStage:
		switch p.Stage {
		case risk.RulesInShadow:
			return l.translate("Rule set %d runs in shadow.", p.Version)
		case risk.RulesAtSomeInstitutions:
			return l.translate("Rule set %d was put in force at %s.", p.Version, strings.Join(p.Institutions, l.translate("{cases}, ")))
		case risk.RulesNotStaged:
			return l.translate("Rule set %d does not run any more.", p.Version)
		}
		return l.translate("Rule set %d was put in force.", p.Version)
	case *risk.RollbackRules:
		return l.translate("Rule set %d was taken back.", p.From)
	case *risk.RestoreRules:
		return l.translate("Rule set %d was brought back in place of %d.", p.To, p.From)
	case *risk.SwitchRule:
		if p.Millis == 0 {
			return l.translate("Rule %s was turned on again.", p.Rule)
		}
		return l.translate("Rule %s was turned off for up to %g hours.", p.Rule, (time.Duration(p.Millis) * time.Millisecond).Hours())
	case *risk.Undo:
		return l.translate("An import by %s was undone.", l.padForChinese(names.displayName(p.Reporter.String())))
	case *risk.Permits:
		var texts []string
		for i := range p.Changes {
			texts = append(texts, l.format(explain.PermitChange(&p.Changes[i])))
		}
		return strings.Join(texts, l.translate("; "))
	case *risk.SetProducts:
		var names []string
		for _, product := range p.Products {
			names = append(names, l.localize(product.Name, product.Chinese))
		}
		return l.translate("Products that can be opened now: %s", strings.Join(names, l.translate("{cases}, ")))
	}
	return l.translate("A rule set was published.")
}

// todayPage shows the hub's start page. Users with other roles are redirected to their own start
// page, unless the URL has query parameters.
func (c *Console) todayPage(pc *pageContext) error {
	role := c.node.Profile().Role()
	isHub := role == roleHub || role == "" // a profile without a certificate has no role
	if !isHub && pc.URL.RawQuery == "" {
		return pc.redirect(c.menu[0].Path())
	}
	now := pc.now()
	var entries []*apiv1.InboxEntry
	var todos hubTodos
	waitForPaymentTotals, waitForRecentEntries := c.startReadingYesterday(now), c.startReadingLastDay() // these run in parallel with reading the ledger
	group, ctx := errgroup.WithContext(pc.Context())
	group.Go(func() (err error) {
		if entries, err = c.inboxEntries(ctx, false); role != roleHub { // for other roles, ignore inbox errors
			return nil
		}
		c.addMissedDeadlines(ctx, entries)
		return err
	})
	group.Go(func() error {
		c.addPendingDrafts(pc, &todos)
		return nil
	})
	page, err := c.readToday(pc, todayTableRows, todayPageMaxWait)
	if groupErr := group.Wait(); err == nil {
		err = groupErr
	}
	if err != nil {
		return err
	}
	page.IsHub = isHub
	todos.downNodes = downNodes(page.nodes)
	inbox, notices := c.splitNotices(entries)
	page.Tasks, page.InboxLinkText = mostUrgentRows(append(c.todoRows(pc, inbox, now), pc.hubTodoRows(&todos)...)), pc.allEntriesText(len(inbox)+todos.count())
	page.Notices = mostUrgentRows(c.todoRows(pc, notices, now))
	if role == roleHub {
		c.countTasks(entries, todos.count())
	}
	page.Subtitle = pc.formatDayAndTime(now) + " · " + pc.translate("Since %s", pc.formatDay(time.UnixMilli(page.SinceMS), now))
	yesterday, _ := waitForPaymentTotals(0)
	page.Figures = pc.hubFigures(page, yesterday)
	lastDay, _ := waitForRecentEntries(0)
	pc.headline = pc.hubHeadline(page, yesterday, lastDay)
	return pc.render(http.StatusOK, "today.html", "Today", pageURL("today", pc.URL.Query()), page)
}

func (c *Console) todayCSV(pc *pageContext) error {
	page, err := c.readToday(pc, maxCSVRows, csvWait)
	if err != nil {
		return err
	}
	if page.isPartial() {
		return newPageError("today: the ledger is still being read, so the file would be incomplete; try again in a moment")
	}
	table := [][]string{{pc.translate("What"), pc.translate("Time"), pc.translate("Institution"), pc.translate("What has happened"), pc.translate("Risk type"), pc.translate("New listings"), pc.translate("Lifted"), pc.translate("Refused")}}
	for _, r := range page.Listings {
		formatUint := func(n uint64) string { return strconv.FormatUint(n, 10) }
		table = append(table, []string{pc.translate("Listings"), "", r.Name, "", r.Code + " " + r.RiskType, formatUint(r.Created), formatUint(r.Lifted), formatUint(r.Refused)})
	}
	for _, part := range []struct {
		title string
		rows  []eventRow
	}{{pc.translate("Institutions"), page.StageChanges}, {pc.translate("Rules"), page.Rules}, {pc.translate("Products"), page.Products}, {pc.translate("Complaints"), page.ComplaintDecisions}, {pc.translate("Refused commands"), page.Refused}, {pc.translate("Imports undone"), page.Undone}} {
		for _, r := range part.rows {
			table = append(table, []string{part.title, time.UnixMilli(r.AtMS).Format(time.RFC3339), r.Actor, r.Text, "", "", "", r.RefusalReason})
		}
	}
	return pc.sendCSV("today", table)
}

// nodeStatusCache caches the status of all nodes. Fetching it can be slow when a node is down.
type nodeStatusCache = backgroundValue[*apiv1.StatusResponse]
