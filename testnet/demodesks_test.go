//go:build guides

package testnet

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// demoFixture is a demo with simulated history and open tasks for the web console.
type demoFixture struct {
	*testing.T
	*simulation
	ctx context.Context
}

func (demo *demoFixture) must(err error) {
	demo.Helper()
	if err != nil {
		demo.Fatal(err)
	}
}

func newDemoFixture(t *testing.T) *demoFixture {
	dir, err := os.MkdirTemp("", "demo") // short, because socket paths have a length limit
	if err != nil {
		t.Fatal(err)
	}
	d := &Demo{Nodes: 3, Out: io.Discard, Log: slog.New(slog.DiscardHandler), Stay: true}
	demo := &demoFixture{T: t, ctx: t.Context()}
	t.Cleanup(func() {
		if d.net != nil {
			demo.must(d.net.Stop())
		}
		demo.must(os.RemoveAll(dir))
	})
	demo.must(d.writePlan(dir))
	for _, step := range []func(context.Context) error{d.start, d.simulatePast} {
		demo.must(step(demo.ctx))
	}
	demo.simulation, err = d.newSimulation()
	demo.must(err)
	t.Cleanup(demo.close)
	demo.must(demo.createConsoleTasks(demo.ctx))
	return demo
}

func TestDemoCreatesTasksForEachRole(t *testing.T) {
	demo := newDemoFixture(t)
	demo.wantEachPaymentCounted()
	demo.wantTwoReportsOfSuggestedMerchant()
	demo.wantHonestOutcomes()
	demo.wantNoOldTask()
	demo.wantAssignedHold()
	c, _, err := demo.connectHub(demo.ctx)
	demo.must(err)
	defer c.Close()
	demo.wantLateComplaint(c)

	institutions, err := c.Institutions(demo.ctx)
	demo.must(err)
	if !slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool { return i.Stage == risk.StageSandbox.String() }) {
		t.Error("no institution is being admitted")
	}
	if !slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool { return i.Errors > 2 && i.Reported > 100 }) {
		t.Error("no institution has many reports including some false ones")
	}
	// KeptDays returns the daily payment totals that institutions have submitted to the hub.
	yesterday := time.Now().AddDate(0, 0, -1).Format(time.DateOnly)
	await.Condition(t, "one institution to have submitted yesterday's totals", func() bool {
		days, err := c.KeptDays(demo.ctx, yesterday, yesterday, false)
		return err == nil && len(days) == 1
	})
	network, err := c.Network(demo.ctx)
	demo.must(err)
	if size := network.Head.GetSize(); size < 130 {
		t.Errorf("the ledger has %d entries, want at least 130", size)
	}
	demo.wantRulesToSign(c)
	demo.wantTrialWithNumbers(c)
	demo.wantReportOfLastMonth()
	demo.wantRuleStatsAfterOutage(c)
	demo.wantPaymentsDuringOutage()
}

// wantTrialWithNumbers verifies that no member withholds its count when the hub tries the proposed rules.
func (demo *demoFixture) wantTrialWithNumbers(hub *client.Client) {
	result, err := hub.AskTrial(demo.ctx, &apiv1.TryRulesRequest{
		Source: []byte(limitReplacer.Replace(string(industry.Complete))), FromMs: time.Now().Add(-24 * time.Hour).UnixMilli(), Seconds: 60,
	})
	demo.must(err)
	if stopped := result.GetStopped().GetAll().GetAll(); stopped.GetPayments() == 0 || stopped.GetFew() > 0 {
		demo.Errorf("the trial of the proposed rules stops %v, want a number from each member", stopped)
	}
}

// wantReportOfLastMonth verifies, as the auditor, that both members submitted each day's totals on
// time.
func (demo *demoFixture) wantReportOfLastMonth() {
	c, err := demo.net.Client("auditor", "")
	demo.must(err)
	defer c.Close()
	now := time.Now()
	lastDay := now.AddDate(0, 0, -now.Day())
	want := 2 * lastDay.Day()
	if now.Day() == 1 { // one of the two members has not submitted yesterday's totals
		want--
	}
	month := lastDay.Format("2006-01")
	await.Condition(demo.T, "the hub to have the days of last month", func() bool {
		days, err := c.KeptDays(demo.ctx, month+"-01", lastDay.Format(time.DateOnly), false)
		return err == nil && len(days) == want
	})
	report, err := days.BuildMonthReport(demo.ctx, c, month, now)
	demo.must(err)
	if report.Closed == 0 || len(report.Late)+len(report.Unread)+len(report.Uncommitted) > 0 {
		demo.Errorf("got %d submitted days (late: %v, unread: %v, not in the ledger: %v), want some days and no problems", report.Closed, report.Late, report.Unread, report.Uncommitted)
	}
}

// wantRuleStatsAfterOutage requests the rule statistics as the hub. A member may be missing from
// them only while its node is down.
func (demo *demoFixture) wantRuleStatsAfterOutage(c *client.Client) {
	countHits := func() *apiv1.HitsResult {
		hits, err := c.AskHits(demo.ctx, &apiv1.CountHitsRequest{FromMs: time.Now().AddDate(0, 0, -1).UnixMilli(), Seconds: 60})
		demo.must(err)
		return hits
	}
	demo.must(demo.toggleNode(demo.ctx))
	if missing := countHits().Reach.Missing; len(missing) != 1 {
		demo.Errorf("while a node is down, %v are missing", missing)
	}
	demo.must(demo.toggleNode(demo.ctx))
	await.Condition(demo.T, "the status to have all nodes", func() bool {
		rows, err := c.Status(demo.ctx)
		return err == nil && !slices.ContainsFunc(rows, func(n *apiv1.StatusRow) bool { return n.Role == "down" })
	})
	hits := countHits()
	if len(hits.Reach.Missing) > 0 {
		demo.Errorf("all nodes answer, but %v are missing", hits.Reach.Missing)
	}
	if !slices.ContainsFunc(hits.Rules, func(r *apiv1.RuleHits) bool {
		return r.Rule == "payee-corroborated" && r.Live.GetAll().GetPayments() > 0
	}) {
		demo.Error("got no hit count for the rule payee-corroborated")
	}
}

// wantEachPaymentCounted compares the acquirer's hourly counts with the story's past days.
func (demo *demoFixture) wantEachPaymentCounted() {
	counts, err := demo.clients[acquirer].CountPayments(demo.ctx, demo.story.start.Add(-time.Hour))
	demo.must(err)
	counted := map[int64]uint64{}
	for _, hour := range counts.Hours {
		counted[hour.AtMs] = hour.Payments()
	}
	made := map[int64]uint64{}
	for number := range checkedDays - 1 {
		for _, p := range demostory.Day(demo.story.start, number) {
			made[p.At.Truncate(time.Hour).UnixMilli()]++
		}
	}
	// The clocks run on during a check, so the last payments of an hour can slip into the next.
	agreeing := 0
	for hour, want := range made {
		if counted[hour] == want {
			agreeing++
		}
	}
	if 2*agreeing < len(made) {
		demo.Errorf("only %d of %d hours have the story's number of payments", agreeing, len(made))
	}
}

func (demo *demoFixture) wantTwoReportsOfSuggestedMerchant() {
	listings, err := demo.clients[acquirer].Listings(demo.ctx, risk.KindMerchant, demo.story.newestRefused.Merchant.Number(), 0)
	// On some days, a nightly run has also reported the merchant, with another code.
	listings = slices.DeleteFunc(listings, func(l *apiv1.Listing) bool { return l.Advice != "deny" })
	if err != nil || len(listings) != 2 || listings[0].Reporter == listings[1].Reporter {
		demo.Errorf("got the listings %v, %v", listings, err)
	}
}

// wantHonestOutcomes expects that the refused payments have their true outcomes, and that a few of them were good.
func (demo *demoFixture) wantHonestOutcomes() {
	truth := map[string]string{}
	for number := range checkedDays + 1 {
		for _, p := range demostory.Day(demo.story.start, number) {
			truth[p.Order] = map[bool]string{false: "confirmed_good", true: "confirmed_fraud"}[p.IsFraud]
		}
	}
	outcomes := map[string]int{}
	_, err := demo.clients[acquirer].Decisions(demo.ctx, &apiv1.ListDecisionsRequest{Advice: "deny"}, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			outcome := d.LastFinding().GetResult()
			if outcomes[outcome]++; outcome != "" && outcome != truth[d.Payment.TransactionId] || d.Answer.Stale {
				demo.Errorf("got the decision %v", d)
			}
		}
		return nil
	})
	if good := outcomes["confirmed_good"]; err != nil || good == 0 || outcomes["confirmed_fraud"] < 5*good {
		demo.Errorf("the refused payments have the outcomes %v, %v", outcomes, err)
	}
}

func (demo *demoFixture) wantNoOldTask() {
	for _, planned := range demo.net.Plan.Nodes {
		c, err := demo.net.Client(planned.Institution, "")
		demo.must(err)
		defer c.Close()
		demo.must(c.Inbox(demo.ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error {
			if time.Since(time.UnixMilli(cmp.Or(e.DueMs, e.AtMs))) > 3*24*time.Hour {
				demo.Errorf("%s has the old task %v", planned.Institution, e)
			}
			return nil
		}))
	}
}

func (demo *demoFixture) wantAssignedHold() {
	var holds []*apiv1.InboxEntry
	demo.must(demo.clients[acquirer].Inbox(demo.ctx, 0, nil, func(e *apiv1.InboxEntry) error {
		if e.What == "hold_asked" {
			holds = append(holds, e)
		}
		return nil
	}))
	slices.SortFunc(holds, func(a, b *apiv1.InboxEntry) int { return int(a.DueMs - b.DueMs) })
	if len(holds) == 0 || holds[0].By != demostory.Colleague.String() || time.Until(time.UnixMilli(holds[0].DueMs)) > time.Hour {
		demo.Errorf("got hold requests %v, want an assigned one that is due within an hour", holds)
	}
}

func (demo *demoFixture) wantLateComplaint(c *client.Client) {
	late, total := 0, 0
	_, err := c.Complaints(demo.ctx, &apiv1.ListComplaintsRequest{}, func(page *apiv1.ListComplaintsResponse) error {
		for _, complaint := range page.Complaints {
			if total++; complaint.Late {
				late++
			}
		}
		return nil
	})
	if err != nil || late != 1 || total != 3 {
		demo.Errorf("%d of %d complaints are late, want 1 of 3 (error: %v)", late, total, err)
	}
}

// wantRulesToSign expects a rule set that awaits a signature and that would have stopped some past
// payments.
func (demo *demoFixture) wantRulesToSign(c *client.Client) {
	drafts, err := c.Drafts(demo.ctx)
	demo.must(err)
	if len(drafts) != 1 || drafts[0].Err != nil {
		demo.Fatalf("got drafts %v, want one valid draft", drafts)
	}
	commands, _ := drafts[0].Draft.Commands()
	source, err := c.RuleSource(demo.ctx, commands[0].Params.(*risk.ActivateRules).Version)
	demo.must(err)
	trial, err := c.AskTrial(demo.ctx, &apiv1.TryRulesRequest{Source: source, FromMs: time.Now().AddDate(0, 0, -7).UnixMilli(), Seconds: 60})
	demo.must(err)
	if counts := trial.GetStopped().GetAll(); counts.GetAll().GetPayments() == 0 || counts.GetConfirmedGood().GetPayments() == 0 {
		demo.Errorf("got %v, want the rule set to stop some good payments", counts)
	}
}
