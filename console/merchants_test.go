package console_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
)

// rankedNode has a token index, and merchants whose tokens repeat their number.
type rankedNode struct{ *dayNode }

func (n rankedNode) Activity(_ context.Context, request *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	isOfOther := func(d *apiv1.Decision) bool { return !activity.AreSame(d.Subjects[1], request.Subject) }
	return activity.Sum(request.Subject, slices.DeleteFunc(slices.Clone(n.checks), isOfOther), activity.MaxAnswers).SubjectActivity, nil
}

// newRankedNode gives the merchants 1 to 7 three chargebacks each, and as many good payments as their number.
// Merchant 8 has two flagged payments.
func newRankedNode() rankedNode {
	n := rankedNode{newDayNode()}
	pay := func(merchant byte, count int, steps string) {
		for range count {
			n.pay(fmt.Sprint(hostileText, n.cards), 100, steps)[0].Subjects[1] = daySubject("payee", "merchant", merchant)
		}
	}
	for merchant := byte(7); merchant > 0; merchant-- {
		pay(merchant, 3, "allow charged_back")
		pay(merchant, int(merchant), "allow")
	}
	pay(8, 2, "observe")
	for _, d := range n.checks[len(n.checks)-2:] {
		d.Answer.Reasons = []*apiv1.Reason{{Rule: "cash-out", Advice: "observe", Text: hostileText}}
	}
	return n
}

func merchantLink(number byte) string {
	return "about?subject=merchant~3." + strings.Repeat(fmt.Sprintf("%02x", number), 16)
}

func TestTodayShowsTheTopFiveMerchants(t *testing.T) {
	web := openConsole(t, newRankedNode(), "")
	page := web.getWhenLoaded("inbox")
	wantInOrder(t, page, "Disputed merchants", "#010101", "75.00%", "300.00 CNY", "#020202", "#050505", "37.50%", "Flagged merchants", "#080808")
	wantTexts(t, page, merchantLink(1), merchantLink(8))
	if strings.Contains(page, merchantLink(6)) {
		t.Error("Today shows a sixth merchant")
	}
	wantInOrder(t, web.waitForPage("merchants"), "#010101", "#060606", "#070707", "30.00%")
	web.get(400, "merchants?view=other")
	web.get(400, "merchants?page=2")
}

func TestTodayHasNoRankingWithoutDisputedOrFlaggedPayments(t *testing.T) {
	node := rankedNode{newDayNode()}
	node.pay("T-1", 100, "allow approved")
	if page := openConsole(t, node, "").getWhenLoaded("inbox"); strings.Contains(page, `id="disputed"`) || strings.Contains(page, `id="flagged"`) {
		t.Error("Today shows an empty ranking")
	}
}

func TestRankingKeepsHostileTextAsText(t *testing.T) {
	web := openConsole(t, newRankedNode(), "")
	page := web.waitForPage("merchants?view=flagged")
	wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;")
	wantNoControlChars(t, page)
}

func TestHubThatChecksPaymentsSeesItsMerchantsOnToday(t *testing.T) {
	node := newRankedNode()
	withRole(t, node.fakeNode, "hub")
	c := startConsole(t, node)
	c.UseLeaves()
	web := openLink(t, c, "today")
	await.Condition(t, "the ranking on the hub's Today", func() bool { return strings.Contains(web.get(200, "today"), `id="disputed"`) })
	wantTexts(t, web.get(200, "today"), merchantLink(1), merchantLink(8))
}
