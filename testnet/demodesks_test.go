package testnet

import (
	"context"
	"io"
	"log/slog"
	"os"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/await"
	"github.com/risknet/risknet/risk"
)

// demoFixture is a demo with simulated history and open tasks for the web console.
type demoFixture struct {
	*testing.T
	*simulation
	ctx context.Context
}

func (p *demoFixture) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func newDemoFixture(t *testing.T) *demoFixture {
	dir, err := os.MkdirTemp("", "demo") // short, because socket paths have a length limit
	if err != nil {
		t.Fatal(err)
	}
	d := &Demo{Nodes: 3, Out: io.Discard, Log: slog.New(slog.DiscardHandler), Stay: true}
	p := &demoFixture{T: t, ctx: t.Context()}
	t.Cleanup(func() {
		if d.net != nil {
			p.must(d.net.Stop())
		}
		p.must(os.RemoveAll(dir))
	})
	p.must(d.writePlan(dir))
	for _, step := range []func(context.Context) error{d.addPastPayments, d.start, d.simulatePast} {
		p.must(step(p.ctx))
	}
	p.simulation, err = d.newSimulation()
	p.must(err)
	t.Cleanup(p.close)
	p.must(p.createConsoleTasks(p.ctx))
	p.must(p.makeManyPayments(p.ctx))
	return p
}

func TestDemoCreatesTasksForEachRole(t *testing.T) {
	p := newDemoFixture(t)
	p.wantRefusedPayments()
	p.wantSuggestedListing()
	p.wantAssignedHold()
	c, _, err := p.connectHub(p.ctx)
	p.must(err)
	defer c.Close()
	p.wantLateComplaint(c)

	institutions, err := c.Institutions(p.ctx)
	p.must(err)
	if !slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool { return i.Stage == risk.StageSandbox.String() }) {
		t.Error("no institution is being admitted")
	}
	if !slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool { return i.Errors > 2 && i.Reported > 100 }) {
		t.Error("no institution has many reports including some false ones")
	}
	// An institution closes a day by sending that day's payment totals to the hub. KeptDays lists such
	// days.
	yesterday := time.Now().AddDate(0, 0, -1).Format(time.DateOnly)
	await.Condition(t, "one institution to have closed yesterday", func() bool {
		days, err := c.KeptDays(p.ctx, yesterday, yesterday, false)
		return err == nil && len(days) == 1
	})
	network, err := c.Network(p.ctx)
	p.must(err)
	if size := network.Head.GetSize(); size < 130 {
		t.Errorf("the ledger has %d entries, want at least 130", size)
	}
	p.wantRulesToSign(c)
	p.wantReportOfLastMonth()
	p.wantHitsAfterOutage(c)
}

// wantReportOfLastMonth verifies, as the auditor, that both members submitted each day's totals on
// time.
func (p *demoFixture) wantReportOfLastMonth() {
	c, err := p.net.Client("auditor", "")
	p.must(err)
	defer c.Close()
	now := time.Now()
	lastDay := now.AddDate(0, 0, -now.Day())
	want := 2 * lastDay.Day()
	if now.Day() == 1 { // one of the two members has not submitted yesterday's totals
		want--
	}
	month := lastDay.Format("2006-01")
	await.Condition(p.T, "the hub to have the days of last month", func() bool {
		days, err := c.KeptDays(p.ctx, month+"-01", lastDay.Format(time.DateOnly), false)
		return err == nil && len(days) == want
	})
	report, err := client.BuildMonthReport(p.ctx, c, month, now)
	p.must(err)
	if report.Closed == 0 || len(report.Late)+len(report.Unread)+len(report.Uncommitted) > 0 {
		p.Errorf("closed %d, late %v, unread %v, not in the ledger %v", report.Closed, report.Late, report.Unread, report.Uncommitted)
	}
}

// wantHitsAfterOutage requests the rule statistics as the hub. A member may be missing from them
// only while its node is down.
func (p *demoFixture) wantHitsAfterOutage(c *client.Client) {
	countHits := func() *apiv1.HitsResult {
		hits, err := c.AskHits(p.ctx, &apiv1.CountHitsRequest{FromMs: time.Now().AddDate(0, 0, -1).UnixMilli(), Seconds: 60})
		p.must(err)
		return hits
	}
	p.must(p.toggleNode(p.ctx))
	if missing := countHits().Reach.Missing; len(missing) != 1 {
		p.Errorf("while a node is down, %v are missing", missing)
	}
	p.must(p.toggleNode(p.ctx))
	await.Condition(p.T, "the status to have all nodes", func() bool {
		rows, err := c.Status(p.ctx)
		return err == nil && !slices.ContainsFunc(rows, func(n *apiv1.StatusRow) bool { return n.Role == "down" })
	})
	hits := countHits()
	if len(hits.Reach.Missing) > 0 {
		p.Errorf("all nodes answer, but %v are missing", hits.Reach.Missing)
	}
	for _, rule := range []string{"static-code-limit", "betting-category"} {
		if !slices.ContainsFunc(hits.Rules, func(r *apiv1.RuleHits) bool { return r.Rule == rule && r.Live.GetAll().GetPayments() > 0 }) {
			p.Errorf("got no hit count for rule %s", rule)
		}
	}
}

// wantRefusedPayments expects last night's refused payments, and payment counts for the preceding
// days.
func (p *demoFixture) wantRefusedPayments() {
	counts, err := p.clients[p.acquirer].CountPayments(p.ctx, time.Now().AddDate(0, 0, -9))
	if err != nil || len(counts.Hours) < 9*24 {
		p.Errorf("got payment counts for %d hours (error: %v), want at least 9 days", len(counts.GetHours()), err)
	}
	var first, last int64
	refused := 0
	_, err = p.clients[p.acquirer].Decisions(p.ctx, &apiv1.ListDecisionsRequest{FromMs: time.Now().Add(-24 * time.Hour).UnixMilli(), ToMs: time.Now().Add(-5 * time.Hour).UnixMilli(), Advice: "deny"}, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			if refused++; last == 0 {
				last = d.AtMs
			}
			first = d.AtMs
		}
		return nil
	})
	if hour := time.Hour.Milliseconds(); err != nil || refused != nightPayments || first/hour != last/hour {
		p.Errorf("%d payments were refused at night, from %s to %s, %v", refused, time.UnixMilli(first), time.UnixMilli(last), err)
	}
}

// wantSuggestedListing expects the listing that the demo suggests searching for.
func (p *demoFixture) wantSuggestedListing() {
	listings, err := p.clients[p.acquirer].Listings(p.ctx, risk.KindMerchant, p.refusedOrder.merchant, 0)
	if err != nil || !slices.ContainsFunc(listings, func(l *apiv1.Listing) bool { return l.Id == p.refusedMerchantListing.String() }) {
		p.Errorf("listing %s is not among %v, %v", p.refusedMerchantListing, listings, err)
	}
}

func (p *demoFixture) wantAssignedHold() {
	var holds []*apiv1.InboxEntry
	p.must(p.clients[p.acquirer].Inbox(p.ctx, 0, nil, func(e *apiv1.InboxEntry) error {
		if e.What == "hold_asked" {
			holds = append(holds, e)
		}
		return nil
	}))
	slices.SortFunc(holds, func(a, b *apiv1.InboxEntry) int { return int(a.DueMs - b.DueMs) })
	if len(holds) == 0 || holds[0].By != colleague || time.Until(time.UnixMilli(holds[0].DueMs)) > time.Hour {
		p.Errorf("got hold requests %v, want an assigned one that is due within an hour", holds)
	}
}

func (p *demoFixture) wantLateComplaint(c *client.Client) {
	late, total := 0, 0
	_, err := c.Complaints(p.ctx, &apiv1.ListComplaintsRequest{}, func(page *apiv1.ListComplaintsResponse) error {
		for _, complaint := range page.Complaints {
			if total++; complaint.Late {
				late++
			}
		}
		return nil
	})
	if err != nil || late != 1 || total != 3 {
		p.Errorf("%d of %d complaints are late, want 1 of 3 (error: %v)", late, total, err)
	}
}

// wantRulesToSign expects a rule set that awaits a signature and that would have stopped some past
// payments.
func (p *demoFixture) wantRulesToSign(c *client.Client) {
	drafts, err := c.Drafts(p.ctx)
	p.must(err)
	if len(drafts) != 1 || drafts[0].Err != nil {
		p.Fatalf("got drafts %v, want one valid draft", drafts)
	}
	commands, _ := drafts[0].Draft.Commands()
	source, err := c.RuleSource(p.ctx, commands[0].Params.(*risk.ActivateRules).Version)
	p.must(err)
	trial, err := c.AskTrial(p.ctx, &apiv1.TryRulesRequest{Source: source, FromMs: time.Now().AddDate(0, 0, -1).UnixMilli(), Seconds: 60})
	p.must(err)
	if counts := trial.GetStopped().GetAll(); counts.GetAll().GetPayments() == 0 || counts.GetConfirmedGood().GetPayments() == 0 {
		p.Errorf("got %v, want the rule set to stop some good payments", counts)
	}
}
