//go:build guides

package testnet

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/backtest/history"
	backtest "github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/rules"
)

const pathHead = `name: paths
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  bin: {type: [a, b, c], default: unknown, meaning: {en: A., zh: 甲。}}
`

const pathIdleRule = `rules:
  - {id: idle, phase: in, when: 'facts.bin == "a" && payment.amount > 900000000', advice: observe, reason: {en: A., zh: 甲。}}
`

const pathCounters = `counters:
  tried: {by: payer, window: 24h, distinct: payee}
  pair: {by: [payer, payee], only: passed, where: 'facts.bin == "c"', window: 7d}
  spent: {by: payer, only: paid, window: month}
  large: {by: payee, only: paid, where: payment.amount >= 5000, window: 3d}
  failed: {by: facts.bin, only: declined, window: 2d}
  disputed: {by: payee, only: charged_back, window: 5d}
  frauds: {by: payer, only: fraud, window: 30d}
  refunds: {by: payee, only: refunded, window: 7d}
`

// pathValues has a total of each kind.
var pathValues = []string{
	"own/tried.count", "own/tried.amount", "own/tried.distinct", "own/pair.count", "own/pair.largest", "own/spent.count", "own/spent.amount",
	"own/large.amount", "own/failed.count", "own/disputed.amount", "own/frauds.count", "own/refunds.amount",
	"payer.count_7d", "payer.paid_amount_today", "payer.parties_7d", "payer.declined_count_7d", "payee.fraud_count_7d", "payee.refund_count_7d",
}

// pathModuli turn each value into rules, because a trial gives only the number of matches.
var pathModuli = []int64{2, 3, 7}

func pathRules(mode string) []byte {
	text := pathHead + pathCounters + pathIdleRule
	for i, name := range pathValues {
		for _, modulus := range pathModuli {
			text += fmt.Sprintf("  - {id: r%d-%d, phase: [pre, in], when: %s %% %d == 1, advice: step_up, mode: %s, brake: off, reason: {en: A., zh: 甲。}}\n",
				i, modulus, strings.Replace(name, rules.OwnPrefix, rules.CounterPrefix, 1), modulus, mode)
		}
	}
	return []byte(text)
}

// pathEvent is a payment with its result, or a later refund or chargeback.
type pathEvent struct {
	at                    time.Time
	id, payer, payee, bin string
	amount                int64
	status                string
}

func (e *pathEvent) isPayment() bool { return e.status != "refund" && e.status != "charged_back" }

func newPathStory(seed uint64, start, end time.Time) (story []pathEvent) {
	random := rand.New(rand.NewPCG(seed, 177))
	for i, at := 0, start; at.Before(end); i++ {
		at = at.Add(time.Duration(1+random.IntN(200)) * time.Minute)
		e := pathEvent{
			at: at.Add(time.Duration(i%47) * time.Second), id: fmt.Sprint("T-", i), payer: fmt.Sprint("0102/62000", random.IntN(1+random.IntN(9))), payee: fmt.Sprint("0102/7000", random.IntN(4)),
			bin: string(rune('a' + random.IntN(3))), amount: 100 + random.Int64N(9900),
			status: []string{"declined", "reversed", "approved"}[min(2, random.IntN(7))],
		}
		if e.bin == "c" { // a backtest stops payments to a merchant with frauds, so these merchants have none
			e.payee += "1"
		}
		story = append(story, e)
		if later := random.IntN(6); e.status == "approved" && (later == 0 || later == 1 && e.bin != "c") {
			e.at, e.status = at.Add(time.Duration(1+random.IntN(5000))*time.Minute+time.Duration(10+i%40)*time.Second), []string{"refund", "charged_back"}[later]
			story = append(story, e)
		}
	}
	slices.SortStableFunc(story, func(a, b pathEvent) int { return a.at.Compare(b.at) })
	return slices.DeleteFunc(story, func(e pathEvent) bool { return e.at.After(end) })
}

func pathFile(story []pathEvent) string {
	text := "transaction_id,time,amount,currency,payer.account,payee.merchant,facts.bin,status,is_refund\n"
	for _, e := range story {
		status := e.status
		if status == "refund" {
			status = "approved"
		}
		text += fmt.Sprintf("%s,%s,%d,CNY,%s,%s,%s,%s,%t\n", e.id, e.at.Format(time.RFC3339), e.amount, e.payer, e.payee, e.bin, status, e.status == "refund")
	}
	return text
}

// pathNode is a network of one node, whose clock is behind.
type pathNode struct {
	*network
	c         *client.Client
	delay     atomic.Int64
	published string
}

func startPathNode(t *testing.T, at time.Time, own []byte) *pathNode {
	n := &pathNode{}
	n.delay.Store(int64(time.Since(at)))
	n.network = startWithOptions(t, Options{
		Nodes: 1, Rules: []byte(deniedRules), Now: at,
		Tune:        func(cfg *config.Config) { cfg.Stale.MaxAge = 168 * time.Hour },
		Environment: func(string) node.Environment { return node.Environment{Now: n.now} },
	})
	n.c = n.client("hub", "n1")
	n.publish(own)
	return n
}

func (n *pathNode) now() time.Time { return time.Now().Add(-time.Duration(n.delay.Load())) }

// setClock also waits until the node's data is fresh again.
func (n *pathNode) setClock(at time.Time) {
	n.delay.Store(int64(time.Since(at)))
	n.waitUntil("the node has noticed the time", func() bool {
		rows, err := n.c.Status(n.ctx)
		return err == nil && rows[0].AgeMs < time.Hour.Milliseconds()
	})
}

func (n *pathNode) publish(own []byte) {
	_, keys, err := n.c.Profile().Signers()
	n.must(err)
	network, err := n.c.Network(n.ctx)
	n.must(err)
	change := &apiv1.OwnRulesCall{NetworkId: network.NetworkId, TimeMs: n.now().UnixMilli(), After: n.published, Change: &apiv1.OwnRulesCall_Source{Source: own}}
	call, err := change.MarshalVT()
	n.must(err)
	request := &apiv1.ChangeOwnRulesRequest{
		Call: call, Key: client.PublicKeyOf(keys[0].Public().(ed25519.PublicKey)).ID().String(),
		Signature: ed25519.Sign(keys[0], append([]byte(apiv1.OwnRulesDomain), call...)),
	}
	n.must(n.c.Ask(n.ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error { // the client would sign with the real time
		status, err := apiv1.NewOwnRulesClient(conn).ChangeOwnRules(ctx, request)
		if err == nil {
			n.published = status.History[0].Id
		}
		return err
	}))
	n.waitUntil("the counters are filled", func() bool {
		rows, err := n.c.Status(n.ctx)
		return err == nil && !rows[0].Counters.GetFills().IsFilling()
	})
}

func (n *pathNode) check(e pathEvent, isLookUp bool) (decisionID string) {
	q := &client.Question{Payment: &apiv1.Payment{TransactionId: e.id, Amount: e.amount, Currency: "CNY", Phase: "in"}, IsLookUp: isLookUp}
	if e.status == "refund" {
		q.Payment.Phase, q.Payment.Refund = "post", true
	}
	n.must(cmp.Or(q.Set("payer.account", e.payer), q.Set("payee.merchant", e.payee), q.Set("facts.bin", e.bin)))
	answer, err := n.c.Check(n.ctx, q)
	if n.must(err); answer.Advice != "allow" {
		n.t.Fatalf("%s got %v", e.id, answer)
	}
	return answer.DecisionId
}

// live returns the ids of the payments' decisions.
func (n *pathNode) live(story []pathEvent) map[string]string {
	ids := map[string]string{}
	for i, e := range story {
		if i%80 == 0 { // about five days
			n.setClock(e.at.Add(-time.Minute))
		}
		n.delay.Store(int64(time.Since(e.at)))
		if e.status != "charged_back" {
			id := n.check(e, false)
			ids[e.id] = cmp.Or(ids[e.id], id)
		}
		if e.status != "refund" {
			results, err := n.c.ReportOutcomes(n.ctx, []*apiv1.PaymentOutcome{{DecisionId: ids[e.id], Result: e.status}})
			if err != nil || results[0].Error != "" {
				n.t.Fatalf("the outcome of %s: %v, %v", e.id, results, err)
			}
		}
	}
	return ids
}

func (n *pathNode) load(story []pathEvent) map[string]string {
	open := func() *client.RowReader {
		rows, err := client.NewRowReader(strings.NewReader(pathFile(story)), client.WithResultFields(client.PaymentRowOptions(client.RowOptions{Format: listfile.FormatCSV})))
		n.must(err)
		return rows
	}
	ids, load := map[string]string{}, &client.Load{}
	load.Survey(open())
	checker := client.Checker{Client: n.c, Load: load, Template: client.Question{IsPast: true}, Answer: func(a client.Answer) error {
		if e := story[a.Line-2]; a.Error != "" {
			return fmt.Errorf("%s: %s", e.id, a.Error)
		} else if e.isPayment() {
			ids[e.id] = a.Response.DecisionId
		}
		return nil
	}}
	_, err := checker.Run(n.ctx, open())
	n.must(err)
	return ids
}

func (n *pathNode) values(decisionID string) (values []int64) {
	var d *apiv1.Decision
	n.waitUntil("the decision is stored", func() bool {
		d, _ = n.c.Decision(n.ctx, decisionID) // not found until then
		return d != nil
	})
	for _, name := range pathValues {
		values = append(values, d.CounterValue(name))
	}
	return values
}

// openTotals verifies that the payments behind each value add up to it, on pages of three.
func (n *pathNode) openTotals(decisionID string) {
	for _, name := range pathValues {
		req, isListed, sum := &apiv1.OpenTotalRequest{DecisionId: decisionID, Name: name, Limit: 3}, map[string]bool{}, int64(0)
		for {
			page, err := n.c.OpenTotal(n.ctx, req)
			n.must(err)
			for _, p := range page.Payments {
				if isListed[p.DecisionId] || p.Share != 1 && p.Share != p.Amount {
					n.t.Errorf("%s lists %v twice, or with a wrong share", name, p)
				}
				isListed[p.DecisionId], sum = true, sum+p.Share
			}
			if req.After = page.Next; page.Next == "" {
				if page.Total != nil && (sum != *page.Total || page.Unstored == nil || *page.Unstored != 0) {
					n.t.Errorf("the payments of %s add up to %d; the last page is %v", name, sum, page)
				}
				break
			}
		}
	}
}

func (n *pathNode) wantTrial(path string, want map[string]uint64) {
	result, err := n.c.TryRules(n.ctx, &apiv1.TryRulesRequest{Own: true, Source: pathRules("on")})
	n.must(err)
	got := map[string]uint64{}
	for _, rule := range result.Stopped.ByRule {
		got[rule.Name] = rule.All.Payments
	}
	if maps.DeleteFunc(got, func(_ string, n uint64) bool { return n == 0 }); !maps.Equal(got, want) {
		n.t.Errorf("a trial on %s matches\n%v, want\n%v", path, got, want)
	}
}

func backtestValues(t *testing.T, story []pathEvent) map[string][]int64 {
	program, err := rules.CompileOwn(pathRules("shadow"))
	if err != nil {
		t.Fatal(err)
	}
	reader := history.NewReader(history.Options{Amounts: "fen"})
	rows, err := reader.OpenPayments(strings.NewReader(pathFile(story)), listfile.RowOptions{Format: listfile.FormatCSV})
	if err == nil {
		err = reader.ReadPayments("story.csv", rows, func(int) {})
	}
	h, _, finishErr := reader.Finish()
	if err = cmp.Or(err, finishErr); err != nil {
		t.Fatal(err)
	}
	values := map[string][]int64{}
	options := backtest.Options{Institutions: 1, Life: time.Hour, Delay: time.Hour, Rules: []byte(deniedRules), NoAmountRule: true, OwnRules: pathRules("shadow")}
	options.Answer = func(a *backtest.Answer) error {
		id := h.TransactionID(a.Payment)
		if values[id] != nil {
			return fmt.Errorf("%s is replayed twice", id)
		}
		for _, name := range pathValues {
			value, _ := program.FindValue(name)
			values[id] = append(values[id], value.In(a.Facts))
		}
		return nil
	}
	if _, err := backtest.Run(t.Context(), h, options); err != nil {
		t.Fatal(err)
	}
	return values
}

func TestOneStoryGivesEqualValuesOnAllFivePaths(t *testing.T) {
	t.Parallel()
	const seed, day = 1, 24 * time.Hour
	end := time.Now().Add(-2 * day).Truncate(time.Minute).Add(5 * time.Second) // so no check crosses midnight
	start := end.Add(-20 * day)
	story := newPathStory(seed, start, end)

	counted, uncounted := startPathNode(t, start, pathRules("shadow")), startPathNode(t, start, []byte(pathHead+pathIdleRule))
	loaded, loadedFirst := startPathNode(t, time.Now(), pathRules("shadow")), startPathNode(t, time.Now(), []byte(pathHead+pathIdleRule))
	liveIDs, loadedIDs, replayed := counted.live(story), loaded.load(story), backtestValues(t, story)
	uncounted.live(story)
	newestFirst := slices.Clone(story)
	slices.Reverse(newestFirst)
	loadedFirst.load(newestFirst)

	matches, isTested := map[string]uint64{}, make([]bool, len(pathValues))
	for i, e := range slices.DeleteFunc(slices.Clone(story), func(e pathEvent) bool { return !e.isPayment() }) {
		want := counted.values(liveIDs[e.id])
		for path, got := range map[string][]int64{"a loaded file": loaded.values(loadedIDs[e.id]), "a backtest": replayed[e.id]} {
			if !slices.Equal(got, want) {
				t.Errorf("seed %d, %v: %s gives\n%v, and a live check\n%v", seed, e, path, got, want)
			}
		}
		for j, value := range want {
			isTested[j] = isTested[j] || value > 1
			for _, modulus := range pathModuli {
				if value%modulus == 1 {
					matches[fmt.Sprintf("own/r%d-%d", j, modulus)]++
				}
			}
		}
		if i%25 == 0 {
			counted.openTotals(liveIDs[e.id])
			loaded.openTotals(loadedIDs[e.id])
		}
	}
	if i := slices.Index(isTested, false); i >= 0 {
		t.Errorf("%s is never above 1, which tests too little", pathValues[i])
	}
	uncounted.wantTrial("live checks", matches)
	loadedFirst.wantTrial("a loaded file", matches)

	now := time.Now().Add(time.Hour).Truncate(time.Minute).Add(3 * time.Second)
	for _, n := range []*pathNode{counted, uncounted, loaded, loadedFirst} {
		n.setClock(now.Add(-30 * time.Minute))
	}
	uncounted.publish(pathRules("shadow"))
	loadedFirst.publish(pathRules("shadow"))
	for i, e := range story[:20] {
		e.id, e.status = "", "approved"
		valuesAt := func(n *pathNode) []int64 {
			n.delay.Store(int64(time.Since(now.Add(time.Duration(i) * time.Minute))))
			return n.values(n.check(e, true))
		}
		want := valuesAt(counted)
		for path, n := range map[string]*pathNode{"a fill from live checks": uncounted, "a loaded file": loaded, "a fill from a loaded file": loadedFirst} {
			if got := valuesAt(n); !slices.Equal(got, want) {
				t.Errorf("seed %d, %v: after %s, the values are\n%v, and after live checks\n%v", seed, e, path, got, want)
			}
		}
	}
}
