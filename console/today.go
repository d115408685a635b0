package console

import (
	"cmp"
	"errors"
	"fmt"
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

// todayTableRows is the number of rows in each table of this page. todayWait is the time for which
// the page waits for the ledger and for the nodes. If they are not read by then, the page says so
// and is soon loaded again.
const (
	todayTableRows = 20
	todayWait      = 150 * time.Millisecond
	// sheetWait is the time for which the CSV file waits for the ledger. It is long, because the
	// file must be complete.
	sheetWait = 20 * time.Second
)

// todayView shows the events since yesterday, or since another day.
type todayView struct {
	Since          int64
	Day            string // Since as a date, for the form
	CountedFromMS  int64  // events before this time are not counted yet; 0 if all are
	CountedUntilMS int64  // events after this time are not counted yet; 0 if all are
	Leaves         uint64
	More           uint64 // number of events for which a list had no space
	Listings       []countRow
	Created        uint64
	Lifted         uint64
	Refusals       int // number of refused commands
	Moves          []eventRow
	Rules          []eventRow
	Products       []eventRow
	Decided        []eventRow // decisions on complaints
	Refused        []eventRow
	Undone         []eventRow // imports that were taken back
	Timeline       []timelineEvent
	Nodes          []string // problems of nodes
	RulesOff       []string // rules that the hub has turned off
	NodesAt        int64    // time of their status; 0 while it is not known
	nodes          []nodeView
	reading        bool // closed days or nodes are still being read

	Hub              bool // the page has the buttons for the hub
	Waiting, Notices []todo
	Entries          string // text of the link to the inbox
	Line             string // day and period, under the title
	Figures          []stat
	Reporters, Types []bar
	Problem          *fault
	Sheet            string
}

// isPartial reports whether some of the requested entries have not been counted yet.
func (t *todayView) isPartial() bool { return t.CountedFromMS+t.CountedUntilMS != 0 }

// IsReading reports whether the ledger is still being read, so that the page will soon have more.
func (t *todayView) IsReading() bool { return t.isPartial() && t.Problem == nil }

// Every returns the number of seconds after which the page is loaded again.
func (t *todayView) Every() int {
	if t.reading || t.IsReading() { // the page will soon have more
		return 1
	}
	return 60
}

type countRow struct {
	Name, Reporter, Type, Code string
	listingCount
}

type eventRow struct {
	At        int64
	Who, Text string
	Why       string
}

// openLog opens the ledger of the profile's node.
func (c *Console) openLog() (leafReader, error) {
	profile := c.node.Profile()
	config, err := profile.TLS()
	if err != nil {
		return nil, err
	}
	return audit.OpenLog(profile.HTTP, profile.LogKey, config)
}

// parseSince returns the beginning of the day that the address names. Without one, it returns the
// beginning of yesterday.
func (v *visit) parseSince() (time.Time, error) {
	now := v.now()
	if text := v.URL.Query().Get("since"); text != "" {
		day, err := time.ParseInLocation(time.DateOnly, text, time.Local)
		if err != nil || day.After(now) {
			return day, errors.New(v.translate("since: must be today or an earlier day; write it as 2026-12-31"))
		}
		return day, nil
	}
	year, month, day := now.Date()
	return time.Date(year, month, day-1, 0, 0, 0, 0, time.Local), nil
}

func (v *visit) now() time.Time { return wallclock.Now() }

func (c *Console) readToday(v *visit, rows int, wait time.Duration) (*todayView, error) {
	since, err := v.parseSince()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	c.today.startReading(c.tasks.context, c.tasks.running.Go, since.UnixMilli(), c.ledger)
	nodes := c.startReadingNodes(0) // in parallel with the ledger
	names, err := c.namesOf(v)
	if err != nil {
		return nil, err
	}
	counts := c.today.waitForCounts(since.UnixMilli(), wait-time.Since(began))
	page := &todayView{Since: since.UnixMilli(), Day: since.Format(time.DateOnly), Leaves: counts.leaves, More: counts.leftOut, Problem: v.faultOf(counts.err), Sheet: address("today.csv", v.URL.Query())}
	switch {
	case !counts.hasOldest:
		page.CountedFromMS = cmp.Or(counts.oldest, v.now().UnixMilli())
	case !counts.hasNewest:
		page.CountedUntilMS = cmp.Or(counts.newest, since.UnixMilli())
	}
	page.Listings = v.listingRows(counts.listings, names)
	for _, row := range page.Listings {
		page.Created, page.Lifted = page.Created+row.Created, page.Lifted+row.Lifted
	}
	page.Moves, page.Rules, page.Refused = v.eventRows(counts.moves, names), v.eventRows(counts.rules, names), v.eventRows(counts.refused, names)
	page.Products, page.Undone = v.eventRows(counts.products, names), v.eventRows(counts.undone, names)
	page.Decided = v.eventRows(counts.decided, names)
	page.Refusals, page.Timeline = len(page.Refused), page.timeline()
	page.Reporters, page.Types = v.reportBars(page.Listings)
	page.Listings = page.Listings[:min(rows, len(page.Listings))]
	for _, list := range []*[]eventRow{&page.Moves, &page.Rules, &page.Products, &page.Refused, &page.Undone, &page.Decided} {
		*list = (*list)[:min(rows, len(*list))]
	}
	status, at := nodes(todayWait - time.Since(began))
	page.NodesAt = at
	page.nodes = newNodeViews(status.GetRows(), v.now())
	c.silences.addTo(page.nodes)
	page.RulesOff = v.describeRulesOff(page.nodes)
	for _, n := range page.nodes {
		page.Nodes = append(page.Nodes, v.nodeNotices(&n)...)
		if n.Lag > maxLag {
			page.Nodes = append(page.Nodes, v.translate("%s (%s) is %d entries behind.", n.Name, n.Institution, n.Lag))
		}
	}
	return page, nil
}

// maxLag is the largest number of leaves that a node can lack before the page mentions it.
const maxLag = 64

func (l locale) listingRows(counts map[listingKey]*listingCount, names names) (rows []countRow) {
	for key, count := range counts {
		row := countRow{Name: names.nameOf(key.reporter.String()), Reporter: key.reporter.String(), Type: l.riskType(uint32(key.code)), listingCount: *count}
		if key.code != 0 {
			row.Code = strconv.Itoa(int(key.code))
		}
		if count.Created+count.Lifted+count.Refused > 0 {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b countRow) int {
		return cmp.Or(cmp.Compare(b.Created, a.Created), cmp.Compare(b.Lifted+b.Refused, a.Lifted+a.Refused), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Code, b.Code))
	})
	return rows
}

func (l locale) eventRows(events []ledgerEvent, names names) (rows []eventRow) {
	for _, e := range events {
		row := eventRow{At: e.at, Who: names.nameOf(e.author.String()), Text: l.eventText(e.params, names)}
		if e.refusal != risk.Accepted {
			row.Text, row.Why = l.format(explain.Kind(e.params.Kind())), l.refusal(e.refusal.String())
		}
		rows = append(rows, row)
	}
	return rows
}

// eventText describes what a command has done.
func (l locale) eventText(params risk.Params, names names) string {
	switch p := params.(type) {
	case *risk.Apply:
		return l.translate("%s has applied.", names.nameOf(p.Reporter.String()))
	case *risk.Admit:
		return l.translate("%s was taken in.", names.nameOf(p.Reporter.String()))
	case *risk.Advance:
		return l.translate("%s has reached the stage: %s.", names.nameOf(p.Reporter.String()), l.stageTitle(p.To))
	case *risk.SetPurposes:
		return l.translate("%s may use the data for: %s.", names.nameOf(p.Reporter.String()), l.purposesText(p.To))
	case *risk.AnswerComplaints:
		return l.decisionsText(p)
	case *risk.ActivateRules:
		return l.translate("Rule set %d was put in force.", p.Version)
	case *risk.StageRules:
		switch p.Stage {
		case risk.RulesInShadow:
			return l.translate("Rule set %d runs in shadow.", p.Version)
		case risk.RulesAtSomeInstitutions:
			return l.translate("Rule set %d was put in force at %s.", p.Version, strings.Join(p.Institutions, l.either(", ", "、")))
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
		return fmt.Sprintf(l.either("An import of %s was taken back.", "%s的一次导入已撤回。"), l.spaceBeforeChinese(names.nameOf(p.Reporter.String())))
	case *risk.Permits:
		var texts []string
		for i := range p.Changes {
			texts = append(texts, l.format(explain.PermitChange(&p.Changes[i])))
		}
		return strings.Join(texts, l.either("; ", "；"))
	case *risk.SetProducts:
		var names []string
		for _, product := range p.Products {
			names = append(names, l.either(product.Name, product.Chinese))
		}
		return l.translate("Products that can be opened now: %s", strings.Join(names, l.either(", ", "、")))
	}
	return l.translate("A rule set was published.")
}

// todayPage shows the hub's start page. It redirects other roles to their own start page, unless
// the address has parameters, such as a day.
func (c *Console) todayPage(v *visit) error {
	role := c.node.Profile().Role()
	isHub := role == roleHub || role == "" // a profile without a certificate has no role
	if !isHub && v.URL.RawQuery == "" {
		return v.redirect(c.menu[0].Path())
	}
	now := v.now()
	var entries []*apiv1.InboxEntry
	var tasks hubTasks
	yesterdayFigures, lastDayEntries := c.startReadingYesterday(now), c.startReadingLastDay() // these and the group run in parallel with the ledger
	group, ctx := errgroup.WithContext(v.Context())
	group.Go(func() (err error) {
		if entries, err = c.inboxEntries(ctx, false); role != roleHub { // others have no such inbox
			return nil
		}
		c.addMissedDeadlines(ctx, entries)
		return err
	})
	group.Go(func() error {
		c.readToSign(v, &tasks)
		return nil
	})
	page, err := c.readToday(v, todayTableRows, todayWait)
	if groupErr := group.Wait(); err == nil {
		err = groupErr
	}
	if err != nil {
		return err
	}
	page.Hub = isHub
	tasks.silent = silentNodes(page.nodes)
	inbox, notices := c.splitNotices(entries)
	page.Waiting, page.Entries = firstRows(append(c.waitingRows(v, inbox, now), v.hubRows(&tasks)...)), v.allEntriesText(len(inbox)+tasks.count())
	page.Notices = firstRows(c.waitingRows(v, notices, now))
	if role == roleHub {
		c.countTasks(entries, tasks.count())
	}
	page.Line = v.dayText(now) + " · " + fmt.Sprintf(v.either("Since %s", "自 %s起"), v.day(time.UnixMilli(page.Since), now))
	yesterday, _ := yesterdayFigures(0)
	page.Figures = v.hubFigures(page, yesterday)
	lastDay, _ := lastDayEntries(0)
	v.news = v.hubNews(page, yesterday, lastDay)
	return v.show(http.StatusOK, "today.html", "Today", address("today", v.URL.Query()), page)
}

func (c *Console) todaySheet(v *visit) error {
	page, err := c.readToday(v, sheetRows, sheetWait)
	if err != nil {
		return err
	}
	if page.isPartial() {
		return errors.New(v.translate("today: the ledger is still being read, so the file would be incomplete; try again in a moment"))
	}
	sheet := [][]string{{v.translate("What"), v.translate("Time"), v.translate("Institution"), v.translate("What has happened"), v.translate("Risk type"), v.translate("New listings"), v.translate("Lifted"), v.translate("Refused")}}
	for _, r := range page.Listings {
		number := func(n uint64) string { return strconv.FormatUint(n, 10) }
		sheet = append(sheet, []string{v.translate("Listings"), "", r.Name, "", r.Code + " " + r.Type, number(r.Created), number(r.Lifted), number(r.Refused)})
	}
	for _, part := range []struct {
		what string
		rows []eventRow
	}{{v.translate("Institutions"), page.Moves}, {v.translate("Rules"), page.Rules}, {v.translate("Products"), page.Products}, {v.translate("Complaints"), page.Decided}, {v.translate("Refused commands"), page.Refused}, {v.either("Imports taken back", "撤回的导入"), page.Undone}} {
		for _, r := range part.rows {
			sheet = append(sheet, []string{part.what, time.UnixMilli(r.At).Format(time.RFC3339), r.Who, r.Text, "", "", "", r.Why})
		}
	}
	return v.sendSheet("today", sheet)
}

// health remembers the last status of all nodes. If a node is down, reading the status can take
// longer than a page can wait.
type health = backgroundValue[*apiv1.StatusResponse]
