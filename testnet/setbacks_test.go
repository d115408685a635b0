//go:build guides

package testnet

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

const setbackRules = habitRules + `
  - {id: denied, phase: [pre, in], when: payment.mcc == "0001", advice: deny, reason: {en: A., zh: 甲。}}
  - id: reads
    phase: in
    when: payee.paid_amount_today + payee.declined_count_1h + payee.fraud_count_1h + payee.refund_count_1h < 0
    advice: observe
    reason: {en: A., zh: 甲。}
`

// shopPayment has a merchant of its own.
type shopPayment struct{ *habitPayment }

func (p shopPayment) question(phase, mcc string, amount int64) *client.Question {
	q := p.habitPayment.question(fmt.Sprint("T-", p.number), phase, mcc)
	q.Payment.Amount = amount
	p.must(q.Set("payee.merchant", fmt.Sprint("0102/", 7000+p.number)))
	return q
}

// step runs a check such as "n1 in 900 deny", or an outcome such as "n2 declined" or "n2 declined:0".
func (p shopPayment) step(text string) {
	words := append(strings.Fields(text), "", "")
	c := p.clientAt("hub", words[0])
	amount, _ := strconv.ParseInt(words[2], 10, 64) // an outcome has none
	q := p.question(words[1], map[string]string{"deny": "0001", "step_up": "0002"}[words[3]], amount)
	switch verb, argument, _ := strings.Cut(words[1], ":"); verb {
	case "failed":
		if argument == "wallet" { // no device is known
			q = &client.Question{Payment: q.Payment}
			p.must(q.Set("payer.phone", strconv.Itoa(13912340000+p.number)))
		}
		_, err := c.AddIdentityCheck(p.ctx, q, client.IdentityCheck{})
		p.must(err)
	case "pre", "in", "post":
		q.Payment.Refund = verb == "post"
		answer, err := c.Check(p.ctx, q)
		p.must(err)
		p.awaitDecision(c, answer.DecisionId)
		p.answers = append(p.answers, answer.DecisionId)
	default:
		p.reportAt(words[0], verb, argument)
	}
	p.awaitFeeds()
}

func (p shopPayment) facts(nodeName string) *apiv1.Facts {
	q, c := p.question("in", "5411", 1), p.clientAt("hub", nodeName)
	q.IsLookUp, q.Payment.TransactionId = true, "look-up"
	answer, err := c.Check(p.ctx, q)
	p.must(err)
	facts := p.awaitDecision(c, answer.DecisionId).Facts
	if i := slices.IndexFunc(facts, func(f *apiv1.Facts) bool { return f.About == "payee" }); i >= 0 {
		return facts[i]
	}
	return &apiv1.Facts{} // the counters are still loading
}

// counts describes the merchant's last hour at a node.
func (p shopPayment) counts(nodeName string) string {
	f := p.facts(nodeName)
	hour := func(windows []int64) int64 { return append(windows, 0, 0, 0)[2] }
	return fmt.Sprintf("%d attempts, %d paid, %d declined, %d frauds, %d refunded",
		hour(f.Count), f.PaidAmountToday, hour(f.DeclinedCount), hour(f.FraudCount), hour(f.RefundAmount))
}

func TestOutcomesCountOnceAtBothNodes(t *testing.T) {
	n := startCountingNetwork(t, setbackRules)
	cases := [][2]string{
		{"n1 pre 900, n2 in 900, n1 declined, n2 declined", "1 attempts, 0 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n2 pre 900, n1 in 800, n1 declined", "1 attempts, 0 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 declined, n2 in 900, n1 declined, n1 in 900, n2 declined", "1 attempts, 0 paid, 3 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n2 in 900, n2 declined:0, n2 declined:1", "1 attempts, 0 paid, 2 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 deny, n2 declined", "1 attempts, 0 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n2 approved, n2 in 900", "2 attempts, 1800 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 approved, n2 in 900, n1 declined, n2 approved", "2 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 pre 900, n1 declined, n2 pre 400, n1 approved, n1 charged_back", "2 attempts, 400 paid, 1 declined, 1 frauds, 0 refunded"},
		{"n1 in 900, n1 declined, n2 in 900, n2 approved, n1 declined", "1 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 declined:0, n2 in 900, n2 declined:0", "1 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n2 charged_back, n1 confirmed_good, n2 charged_back", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n2 in 900, n1 approved, n2 declined", "1 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 approved, n2 post 900, n2 declined", "1 attempts, 900 paid, 0 declined, 0 frauds, 900 refunded"},
		{"n1 in 900 deny, n2 approved, n1 approved", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 pre 100, n2 in 900 deny, n1 approved, n2 approved", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 approved, n1 declined, n2 in 900, n1 declined", "2 attempts, 900 paid, 2 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 approved, n1 declined, n1 in 900, n1 approved, n1 in 900", "3 attempts, 2700 paid, 1 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 step_up", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 step_up, n2 failed 900", "1 attempts, 0 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 step_up, n1 failed:wallet 900", "1 attempts, 0 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 step_up, n1 failed 900, n2 approved", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900 step_up, n1 failed 899", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 failed 900", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 pre 900, n2 in 800, n1 charged_back, n2 confirmed_fraud", "1 attempts, 900 paid, 0 declined, 1 frauds, 0 refunded"},
		{"n1 in 900, n2 charged_back, n2 confirmed_fraud, n1 confirmed_good", "1 attempts, 900 paid, 0 declined, 0 frauds, 0 refunded"},
		{"n1 in 900, n1 confirmed_fraud, n1 confirmed_good, n2 charged_back", "1 attempts, 900 paid, 0 declined, 1 frauds, 0 refunded"},
		{"n1 in 900, n2 post 900, n1 post 900, n1 post 50", "1 attempts, 900 paid, 0 declined, 0 frauds, 950 refunded"},
	}
	paymentOf := func(i int) shopPayment {
		return shopPayment{&habitPayment{habitNetwork: n, institution: "hub", number: i}}
	}
	for i, c := range cases {
		p := paymentOf(i)
		for step := range strings.SplitSeq(c[0], ", ") {
			p.step(step)
		}
		for _, name := range habitNodes {
			if got := p.counts(name); got != c[1] {
				t.Errorf("%s\n%s has %s, want %s", c[0], name, got, c[1])
			}
		}
	}
	n.restart()
	for i, c := range cases {
		for _, name := range habitNodes {
			n.waitUntil(name+" has "+c[1], func() bool { return paymentOf(i).counts(name) == c[1] })
		}
	}
}

// The habit has the larger amount, so a fraud must remove that one.
func TestFraudLeavesTheHabitWithTheAmountThatCounted(t *testing.T) {
	n := startCountingNetwork(t, setbackRules)
	p := shopPayment{&habitPayment{habitNetwork: n, institution: "hub"}}
	for step := range strings.SplitSeq("n1 pre 900, n2 in 800, n1 confirmed_fraud", ", ") {
		p.step(step)
	}
	for _, name := range habitNodes {
		if size := p.habitSize(name); size != 0 {
			t.Errorf("the habit at %s has %d payments", name, size)
		}
	}
}

func TestDeclineThatIsSentAgainIsNotThatOfTheRetry(t *testing.T) {
	n := startCountingNetwork(t, setbackRules)
	p := shopPayment{&habitPayment{habitNetwork: n, institution: "hub"}}
	decline := []*apiv1.PaymentOutcome{{TransactionId: "T-0", Result: "declined", AtMs: time.Now().UnixMilli()}}
	for _, name := range []string{"n1", "n1", "n2"} {
		p.step(name + " in 900")
		_, err := n.clientAt("hub", "n1").ReportOutcomes(n.ctx, decline)
		n.must(err)
		p.awaitFeeds()
	}
	if got, want := p.counts("n1"), "1 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFraudOfAnOldRowCountsOnceIfBothAreSentAgain(t *testing.T) {
	n := startCountingNetwork(t, strings.ReplaceAll(setbackRules, "fraud_count_1h", "fraud_count_7d"))
	p, paidAt := shopPayment{&habitPayment{habitNetwork: n, institution: "hub"}}, time.Now().UnixMilli()
	for range 2 {
		q, c := p.question("in", "5411", 900), n.clientAt("hub", "n1")
		q.Payment.TimeMs = paidAt
		answer, err := c.Check(n.ctx, q)
		n.must(err)
		n.awaitDecision(c, answer.DecisionId)
		p.reportAt("n1", "confirmed_fraud", "")
		n.clockOffset.Add(int64(49 * time.Hour))
		n.waitUntil("n1 has fresh data", func() bool { return !n.check("n1", "device", "another", 0).Stale })
	}
	if got := p.facts("n1").FraudCount; len(got) == 0 || got[4] != 1 {
		t.Errorf("got the frauds %v, want one in 7 days", got)
	}
}

// After a restart, a node gets its sibling's last minute again, which has the decline but not the retry.
func TestRestartDoesNotFreeAnApprovedRetry(t *testing.T) {
	n := startCountingNetwork(t, setbackRules)
	p := shopPayment{&habitPayment{habitNetwork: n, institution: "hub"}}
	for step := range strings.SplitSeq("n1 in 900, n1 declined, n2 in 900, n1 approved", ", ") {
		p.step(step)
	}
	n.must(n.Kill("n2"))
	clear(n.clients)
	n.must(n.Start("n2"))
	n.must(n.AwaitReady(n.ctx, "n2"))
	n.waitUntil("n2 has loaded its counters", func() bool { return len(p.facts("n2").Count) > 0 })
	n.awaitFeeds()
	for _, name := range habitNodes {
		if got, want := p.counts(name), "1 attempts, 900 paid, 1 declined, 0 frauds, 0 refunded"; got != want {
			t.Errorf("%s has %s, want %s", name, got, want)
		}
	}
}
