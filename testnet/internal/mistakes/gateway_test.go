//go:build guides

package mistakes

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/frauds"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

const dailyLimit = 30_000

const dailyLimitRules = `name: gateway
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: daily-limit
    phase: [pre, in]
    when: payer.paid_amount_today + payment.amount > 30000
    advice: limit
    limit: 30000 - payer.paid_amount_today
    brake: off
    reason: {en: Above the daily limit., zh: 超过日限额。}
    mode: on
`

// gatewayOrder is a row of the gateway's database.
type gatewayOrder struct {
	id, merchant, payer, status string
	amount                      int64
	createdAt                   time.Time
	isPayerLate                 bool // only the wallet's notification names the payer
	isPaid, isFraud             bool
}

// gateway follows "The life of an order" in docs/integrate/china.md. Its orders and spent are the model.
type gateway struct {
	*party
	t      *testing.T
	ctx    context.Context
	random *rand.Rand
	orders []*gatewayOrder
	spent  map[string]int64 // today, by payer
	seen   map[string]int   // how often each event happened
}

// The hub has reported the merchants named W. Nobody complains about them, and some are never paid.
var (
	gatewayMerchants  = []string{"0102/SHOP1", "0102/SHOP2", "0102/SHOP3", "0102/SCAM1", "0102/SCAM2"}
	reportedMerchants = []string{"0102/W1", "0102/W2", "0102/W3", "0102/WUNPAID1", "0102/WUNPAID2"}
)

func TestGatewaysWeekEqualsTheModel(t *testing.T) {
	for seed := range uint64(3) {
		dir := quicktests.Dir(t)
		synctest.Test(t, func(t *testing.T) {
			t.Logf("seed %d", seed)
			time.Sleep(10_000 * 24 * time.Hour) // simulated time starts in 2000, which is too early for an outcome
			ctx, stop := context.WithCancel(context.Background())
			n := &network{wires: sim.NewSwitch(1)}
			defer n.close()
			defer stop()
			n.plan = must(testnet.NewPlan(testnet.Options{Dir: dir, Nodes: 2, Voters: 1, Now: time.Now(), Tune: tuneNode}))
			for _, planned := range n.plan.Nodes {
				n.nodes = append(n.nodes, n.startNode(ctx, planned))
			}
			n.waitUntilReady()
			g := &gateway{party: n.dial(ctx, "member-1", 1), t: t, ctx: ctx, random: rand.New(rand.NewPCG(seed, 0)), seen: map[string]int{}}
			must(g.ChangeOwnRules(ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(dailyLimitRules)}}))
			reportWeakly(ctx, n.dial(ctx, "hub", 0), reportedMerchants)
			for range 7 {
				g.playDay()
				n.advanceClocks(25 * time.Hour)
				n.waitUntilReady()
				g.compareHourlyRun()
			}
			for _, event := range []string{"limited", "late payer", "repeated notification", "recorded expiry", "unrecorded expiry", "refund", "complaint", "witness"} {
				if g.seen[event] == 0 {
					t.Errorf("the week had no %s", event)
				}
			}
		})
	}
}

func reportWeakly(ctx context.Context, reporter *party, merchants []string) {
	now := wallclock.Now()
	template := client.NewReport(risk.KindMerchant, now)
	template.Item.Code, template.Body.Tier, template.Body.Action = 12, 1, risk.StepUp
	importer := &client.Importer{Template: template, To: reporter.author}
	mustSucceed(reporter.PrepareImport(ctx, importer, reporter.author.Reporter))
	options := client.RowOptions{Format: client.FormatValues, Identity: "merchant"}
	must(importer.Run(ctx, must(template.OpenRows(strings.NewReader(strings.Join(merchants, "\n")), now, options))))
}

func (g *gateway) oneIn(n int) bool { return g.random.IntN(n) == 0 }

func (g *gateway) playDay() {
	g.spent = map[string]int64{}
	merchants := slices.Concat(gatewayMerchants, gatewayMerchants, reportedMerchants)
	for range 60 {
		o := &gatewayOrder{
			id: fmt.Sprint("P", len(g.orders)), merchant: merchants[g.random.IntN(len(merchants))], createdAt: wallclock.Now(),
			payer: fmt.Sprint("alipay:20884029157361", 10+g.random.IntN(14)), amount: 2000 + g.random.Int64N(12_000), isPayerLate: g.oneIn(2),
		}
		g.orders = append(g.orders, o)
		switch isLimited := g.check(o, "pre"); {
		case isLimited:
			g.seen["limited"]++
			o.status = "PAYERROR"
			g.record(o, "declined")
		case g.oneIn(3) || strings.Contains(o.merchant, "UNPAID"):
			g.expire(o)
		default:
			g.notify(o)
			if g.oneIn(4) {
				g.notify(o)
			}
		}
	}
	for _, o := range g.orders {
		if o.isPaid && !o.isFraud && slices.Contains(gatewayMerchants, o.merchant) && g.oneIn(map[bool]int{true: 3, false: 40}[strings.Contains(o.merchant, "SCAM")]) {
			g.seen["complaint"]++
			o.isFraud = true
			g.record(o, "confirmed_fraud")
		}
		if o.status == "SUCCESS" && (o.isFraud || g.oneIn(30)) {
			g.seen["refund"]++
			o.status = "TRADE_CLOSED"
			g.ask(o, [2]string{"phase", "post"}, [2]string{"is_refund", "true"}, [2]string{"payer.wallet", o.payer})
		}
	}
}

func (g *gateway) ask(o *gatewayOrder, fields ...[2]string) *apiv1.CheckResponse {
	time.Sleep(time.Second) // of simulated time
	var q client.Question
	for _, f := range append(fields, [][2]string{{"transaction_id", o.id}, {"payee.merchant", o.merchant}, {"amount", fmt.Sprint(o.amount)}, {"currency", "CNY"}}...) {
		mustSucceed(q.Set(f[0], f[1]))
	}
	return must(g.Check(g.ctx, &q))
}

// check compares the limit with the model's, and reports whether the order is above it.
func (g *gateway) check(o *gatewayOrder, phase string) (isLimited bool) {
	if o.isPayerLate && phase == "pre" {
		g.ask(o, [2]string{"phase", phase})
		return false
	}
	got, want := int64(-1), int64(-1)
	for _, reason := range g.ask(o, [2]string{"phase", phase}, [2]string{"payer.wallet", o.payer}).Reasons {
		if strings.HasSuffix(reason.Rule, "daily-limit") {
			got = reason.GetLimitAmount()
		}
	}
	if isLimited = g.spent[o.payer]+o.amount > dailyLimit; isLimited {
		want = max(0, dailyLimit-g.spent[o.payer])
	}
	if got != want {
		g.t.Fatalf("%+v in phase %s: got the limit %d, want %d", *o, phase, got, want)
	}
	return isLimited
}

// record sends each outcome twice, like a job that has missed the first response.
func (g *gateway) record(o *gatewayOrder, result string) {
	time.Sleep(time.Second)
	outcome := &apiv1.PaymentOutcome{TransactionId: o.id, Result: result, AtMs: wallclock.Now().UnixMilli()}
	for range 2 {
		if recorded := must(g.ReportOutcomes(g.ctx, []*apiv1.PaymentOutcome{outcome}))[0]; recorded.Error != "" {
			g.t.Fatalf("%s: %s", o.id, recorded.Error)
		}
	}
}

func (g *gateway) notify(o *gatewayOrder) {
	if o.isPaid {
		g.seen["repeated notification"]++
		return
	}
	if o.isPayerLate {
		g.seen["late payer"]++
		g.check(o, "in") // too late to stop the payment
	}
	o.isPaid, o.status = true, "SUCCESS"
	g.spent[o.payer] += o.amount
	g.record(o, "approved")
}

func (g *gateway) expire(o *gatewayOrder) {
	o.status = []string{"CLOSED", "NOTPAY", "已关闭"}[g.random.IntN(3)]
	if slices.ContainsFunc(g.orders, func(other *gatewayOrder) bool { return other.isPaid && other.merchant == o.merchant }) && g.oneIn(2) {
		o.status = "TRADE_CLOSED"
	}
	if g.oneIn(2) {
		g.seen["recorded expiry"]++
		g.record(o, "declined")
		return
	}
	g.seen["unrecorded expiry"]++
	if !o.isPayerLate {
		g.spent[o.payer] += o.amount // it counts as paid until its decline is recorded
	}
}

var payerCounts = regexp.MustCompile(`in 28 days: (\d+ of \d+)`)

// compareHourlyRun sends nothing, so that each day's run shows all counts and all statements.
func (g *gateway) compareHourlyRun() {
	lines, merchantOf := []string{"transaction_id,time,payee.merchant,payer.wallet,amount,result"}, map[string]string{}
	for _, o := range g.orders {
		payer := o.payer
		if o.isPayerLate && !o.isPaid {
			payer = ""
		}
		merchantOf[o.id] = o.merchant
		lines = append(lines, fmt.Sprintf("%s,%s,%s,%s,%d,%s", o.id, o.createdAt.Format(time.RFC3339), o.merchant, payer, o.amount, o.status))
	}
	finder := &frauds.FraudFinder{Client: g.Client, Subjects: []string{"payee.merchant"}, Reporter: g.author.Reporter}
	_, _, err := finder.Find(g.ctx, wallclock.Now().AddDate(0, 0, -180), wallclock.Now())
	mustSucceed(err)
	options := client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV})
	options.Fields = append(options.Fields, "result")
	counts := map[string]string{}
	mustSucceed(finder.Choose(g.ctx, must(client.NewRowReader(strings.NewReader(strings.Join(lines, "\n")), options)), func(f frauds.Fraud) {
		if match := payerCounts.FindStringSubmatch(f.Blame); match != nil {
			counts[merchantOf[f.Transaction]] = match[1]
		}
	}))
	mustSucceed(finder.Err(true))
	var witnessed []string
	for _, merchant := range reportedMerchants {
		listing := must(g.Listings(g.ctx, risk.KindMerchant, merchant, 0))[0]
		if slices.ContainsFunc(must(finder.WitnessStatements()), func(s risk.WitnessStatement) bool { return s.Target.String() == listing.Id }) {
			witnessed = append(witnessed, merchant)
		}
	}
	g.seen["witness"] += len(witnessed)
	if wantCounts, wantWitnessed := g.model(); !maps.Equal(counts, wantCounts) || !slices.Equal(witnessed, wantWitnessed) {
		g.t.Fatalf("after %d orders: got the victims %v and witnessed %v, want %v and %v", len(g.orders), counts, witnessed, wantCounts, wantWitnessed)
	}
}

// model knows only who has paid, and who has complained.
func (g *gateway) model() (counts map[string]string, witnessed []string) {
	counts = map[string]string{}
	for _, merchant := range slices.Concat(gatewayMerchants, reportedMerchants) {
		payers, victims, hasOldPayer := map[string]bool{}, map[string]bool{}, false
		for _, o := range g.orders {
			if o.merchant == merchant && o.isPaid {
				payers[o.payer] = true
				hasOldPayer = hasOldPayer || wallclock.Now().Sub(o.createdAt).Milliseconds() > blame.WitnessDelay
			}
			if o.merchant == merchant && o.isFraud {
				victims[o.payer] = true
			}
		}
		if len(victims) > 0 {
			counts[merchant] = fmt.Sprint(len(victims), " of ", len(payers))
		}
		if hasOldPayer && slices.Contains(reportedMerchants, merchant) {
			witnessed = append(witnessed, merchant)
		}
	}
	return counts, witnessed
}
