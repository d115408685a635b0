//go:build guides

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk/figures"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/desktest"
)

var booksSeed = flag.Uint64("books-seed", 1, "seed of TestEveryFigureMatchesTheBooks")

const bookRules = `name: own
utc_offset: "%+03d:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: [pre, in], when: payment.amount > 100000, advice: deny, brake: "off", reason: {en: A., zh: 甲。}}
  - {id: verify, phase: [pre, in], when: payment.amount == 20000, advice: step_up, brake: "off", reason: {en: A., zh: 甲。}}
  - id: reads
    phase: [pre, in]
    when: payee.count_24h + payee.paid_amount_today + payee.declined_count_24h + payee.fraud_count_24h + payee.refund_count_24h < 0
    advice: observe
    reason: {en: A., zh: 甲。}
`

const quietHubRules = `name: hub
utc_offset: "%+03d:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: listed, phase: [pre, in], when: payee.black, advice: deny, reason: {en: A., zh: 甲。}}
`

// bookedAcquirer is member-1 with two nodes.
type bookedAcquirer struct {
	*desktest.Site
	nodes   [2]*client.Client
	markers int64
}

// The test is not parallel, because the start page and the monthly report limit the time of their searches.
func TestEveryFigureMatchesTheBooks(t *testing.T) {
	t.Log("seed", *booksSeed)
	random := rand.New(rand.NewPCG(*booksSeed, 0))
	a, firstMonth := startBookedAcquirer(t), time.Now().Format("2006-01")
	orders, all := generateOrders(random, 10_000)
	a.play(random, orders)

	isStopped := func(p bookedPayment) bool { return p.advice != "" }
	denied := all.where(func(p bookedPayment) bool { return p.advice == "deny" })
	frauds := all.where(bookedPayment.isFraud)

	var compared scorecard.Card
	var replayed struct{ Scorecard scorecard.Card }
	a.runJSON(&compared, "", "", "decision", "compare")
	a.runJSON(&replayed, "history.csv", all.export(), "replay", "--institutions", "1")
	count := func(s scorecard.Split) int { return s.Frauds.Payments + s.Good.Payments + s.Neither.Payments }
	for name, card := range map[string]scorecard.Card{"decision compare": compared, "replay": replayed.Scorecard} {
		a.expect(name+", payments", count(card.All), len(all))
		a.expect(name+", frauds", card.All.Frauds.Payments, len(frauds))
		a.expect(name+", fraud amount", card.All.Frauds.Amounts["CNY"], 100*frauds.total().yuan)
	}
	a.expect("decision compare, stopped", count(compared.Stopped), len(all.where(isStopped)))
	a.expect("decision compare, verified", count(compared.Passed), len(all.where(isStopped))-len(denied))

	browser, root := startConsole(a.Site, "member-1")
	start := browser.Await(root, "Amount denied")
	a.expectOnPage(start, "Amount denied", denied.total().yuan)
	a.expectOnPage(start, "Stopped payments", len(all.where(isStopped)))
	a.expectOnPage(start, "False positives", len(denied.where(func(p bookedPayment) bool { return p.finding == "confirmed_good" })))

	for i, order := range orders[:bookedMerchants] {
		own := all.where(func(p bookedPayment) bool { return p.order.merchant() == order.merchant() })
		page := browser.Await(browser.Post(root+"search", "q", order.merchant()).URL.String(), "Fraud or chargebacks")
		a.expectOnPage(page, "Payments at your institution", len(own))
		a.expectOnPage(page, "Payment amount", own.total().yuan)
		a.expectOnPage(page, "Stopped", len(own.where(isStopped)))
		a.expectOnPage(page, "Fraud or chargebacks", len(own.where(bookedPayment.isFraud)))
		a.expectOnPage(page, "Payers:", (len(orders)-i+bookedMerchants-1)/bookedMerchants)
		a.expectCounters(order.merchant(), own)
	}

	month := map[string]int64{}
	for _, name := range slices.Compact([]string{firstMonth, time.Now().Format("2006-01")}) {
		statistics, err := days.RiskStatistics(t.Context(), a.nodes[0], name)
		a.Must(err)
		for _, s := range statistics {
			month[s.What] += s.Count
		}
	}
	a.expect("month, payments", month[figures.Checked], len(all))
	a.expect("month, refused", month[figures.Stopped], len(denied))
	a.expect("month, frauds", month[figures.Frauds], len(all.where(func(p bookedPayment) bool { return p.finding == "confirmed_fraud" })))
}

func startBookedAcquirer(t *testing.T) *bookedAcquirer {
	noon := 12 - time.Now().UTC().Hour() // so that the rules' day does not end during the test
	a := &bookedAcquirer{Site: &desktest.Site{T: t}}
	var err error
	a.Network, err = testnet.NewLocal(t.Context(), testnet.Options{
		Dir: t.TempDir(), Nodes: 3, Voters: 1, Institutions: []string{"hub", "member-1", "member-1"},
		Rules: fmt.Appendf(nil, quietHubRules, noon), Now: time.Now(),
		Tune: func(c *config.Config) { c.Dynamics.Subjects = config.Default().Dynamics.Subjects },
	}, slog.New(slog.DiscardHandler))
	a.Must(err)
	t.Cleanup(func() { a.Must(a.Network.Stop()) })
	if output, err := runAsMember(a.Site, "own.yaml", fmt.Sprintf(bookRules, noon), "rules", "publish", "--no-trial", "--yes", "--here"); err != nil {
		t.Fatal(output)
	}
	for i, name := range []string{"n2", "n3"} {
		a.nodes[i], err = a.Network.Client("member-1", name)
		a.Must(err)
		t.Cleanup(a.nodes[i].Close)
		await.Condition(t, name+" has the own rules", func() bool {
			answer := a.lookUp(a.nodes[i], "0102/1")
			return answer.Advice == "deny" && len(answer.Reasons) == 1
		})
	}
	return a
}

// play sends the first step of all orders, then the second, and so on. Each goes to a random node.
func (a *bookedAcquirer) play(random *rand.Rand, orders []*bookedOrder) {
	var times []int64
	for round := 0; len(orders) > 0; round++ {
		var now int64
		began := time.Now().UnixMilli()
		await.Condition(a.T, "the round has its own time, which does not look truncated", func() bool {
			now = time.Now().UnixMilli()
			return now > began && now%1000 != 0
		})
		times = append(times, now)
		var atNode [2][]*bookedOrder
		var unfinished []*bookedOrder
		for _, order := range orders {
			i := random.IntN(2)
			atNode[i] = append(atNode[i], order)
			if round+1 < len(order.steps) {
				unfinished = append(unfinished, order)
			}
		}
		for i, node := range a.nodes {
			for batch := range slices.Chunk(atNode[i], 100) {
				a.send(node, batch, times)
			}
		}
		a.awaitCounters()
		orders = unfinished
	}
}

func (a *bookedAcquirer) send(node *client.Client, orders []*bookedOrder, times []int64) {
	ctx := a.T.Context()
	conn, err := node.Conn(node.Profile().Endpoint)
	a.Must(err)
	checks, outcomes := &apiv1.CheckBatchRequest{}, &apiv1.ReportOutcomesRequest{}
	for _, order := range orders {
		step := order.steps[len(times)-1]
		switch request := order.request(step); {
		case step == "wait":
		case request == nil:
			result, round, _ := strings.Cut(step, "@")
			o := &apiv1.PaymentOutcome{TransactionId: order.id(), Result: result, Subjects: []*apiv1.Subject{order.payee()}}
			if i, err := strconv.Atoi(round); err == nil {
				o.AtMs = times[i]
			}
			outcomes.Outcomes = append(outcomes.Outcomes, o)
		case request.Payment.Phase == "verify":
			for _, node := range a.nodes { // otherwise the sibling may learn of it after the retry
				conn, err := node.Conn(node.Profile().Endpoint)
				a.Must(err)
				_, err = apiv1.NewAttestationsClient(conn).AddIdentityCheck(ctx, &apiv1.IdentityCheck{
					Result: "passed", Subjects: request.Subjects,
					TransactionId: order.id(), Amount: request.Payment.Amount, Currency: request.Payment.Currency,
				})
				a.Must(err)
			}
		default:
			checks.Checks = append(checks.Checks, request)
		}
	}
	if len(checks.Checks) > 0 {
		_, err = apiv1.NewChecksClient(conn).CheckBatch(ctx, checks)
		a.Must(err)
	}
	await.Condition(a.T, "the outcomes are accepted", func() bool { // a slow sibling counts as unreachable
		response, err := apiv1.NewDecisionsClient(conn).ReportOutcomes(ctx, outcomes)
		a.Must(err)
		i := slices.IndexFunc(response.Results, func(r *apiv1.PaymentOutcomeResult) bool { return r.Error != "" })
		if i >= 0 {
			a.T.Log(outcomes.Outcomes[i], response.Results[i])
		}
		return i < 0
	})
}

func (a *bookedAcquirer) lookUp(node *client.Client, merchant string) *apiv1.CheckResponse {
	q := &client.Question{IsLookUp: true, Payment: &apiv1.Payment{Amount: 200_000, Currency: "CNY"}}
	a.Must(q.Set("payee.merchant", merchant))
	answer, err := node.Check(a.T.Context(), q)
	a.Must(err)
	return answer
}

func (a *bookedAcquirer) counters(node *client.Client, merchant string) *apiv1.Facts {
	d, err := node.Decision(a.T.Context(), a.lookUp(node, merchant).DecisionId)
	a.Must(err)
	if i := slices.IndexFunc(d.Facts, func(f *apiv1.Facts) bool { return f.About == "payee" }); i >= 0 {
		return d.Facts[i]
	}
	return &apiv1.Facts{}
}

func lastDay(windows []int64) int64 { return append(windows, 0, 0, 0, 0)[3] }

// awaitCounters waits until each node has all that the other has counted. Its markers are refunds, so that
// they are in no figure.
func (a *bookedAcquirer) awaitCounters() {
	const merchant = "0102/9"
	for _, node := range a.nodes {
		a.markers++
		q := &client.Question{Payment: &apiv1.Payment{TransactionId: fmt.Sprint("M-", a.markers), Amount: 1, Currency: "CNY", Phase: "post", Refund: true}}
		a.Must(q.Set("payee.merchant", merchant))
		_, err := node.Check(a.T.Context(), q)
		a.Must(err)
	}
	for _, node := range a.nodes {
		await.Condition(a.T, "the node has both markers", func() bool { return lastDay(a.counters(node, merchant).RefundCount) == a.markers })
	}
}

func (a *bookedAcquirer) expectCounters(merchant string, own books) {
	paid := own.where(func(p bookedPayment) bool { return p.result != "declined" })
	for _, node := range a.nodes {
		facts := a.counters(node, merchant)
		a.expect("count_24h", lastDay(facts.Count), len(own))
		a.expect("amount_24h", lastDay(facts.Amount), 100*own.total().largestYuan)
		a.expect("paid_count_today", facts.PaidCountToday, len(paid))
		a.expect("paid_amount_today", facts.PaidAmountToday, 100*paid.total().largestYuan)
		a.expect("declined_count_24h", lastDay(facts.DeclinedCount), own.total().declines)
		a.expect("fraud_count_24h", lastDay(facts.FraudCount), len(own.where(bookedPayment.isFraud)))
	}
}

func (a *bookedAcquirer) runJSON(result any, name, content string, args ...string) {
	output, err := runAsMember(a.Site, name, content, append(args, "-o", "json")...)
	if err != nil {
		a.T.Fatal(output)
	}
	a.Must(json.NewDecoder(strings.NewReader(output[strings.Index(output, "{"):])).Decode(result))
}

func (a *bookedAcquirer) expect(figure string, got, want any) {
	a.T.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		a.T.Errorf("%s: got %v, but the books have %v", figure, got, want)
	}
}

func (a *bookedAcquirer) expectOnPage(page desktest.Page, label string, want any) {
	a.T.Helper()
	number := page.Find(regexp.QuoteMeta(label) + `(?:\s|<[^>]*>)+([\d,]+)`)
	a.expect(label, strings.ReplaceAll(number, ",", ""), want)
}
