//go:build guides

package testnet

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// habitRules stop the payments with the MCC 0002. They read the payer's habit, so that nodes keep it.
const habitRules = `name: habits
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: before, phase: pre, when: payment.mcc == "0002" || payer.habit_mean < 0, advice: step_up, reason: {en: A., zh: 甲。}}
  - {id: during, phase: in, when: payment.mcc == "0002" || payer.habit_mean < 0, advice: step_up, reason: {en: A., zh: 甲。}}
`

// habitNetwork has the hub's nodes n1 and n2. member-1 is a guest of n1.
type habitNetwork struct {
	*network
	clockOffset atomic.Int64 // of both nodes, in nanoseconds
	clients     map[[2]string]*client.Client
	markers     int // payments that awaitFeeds has made
}

var habitNodes = []string{"n1", "n2"}

func startHabitNetwork(t *testing.T) *habitNetwork { return startCountingNetwork(t, habitRules) }

func startCountingNetwork(t *testing.T, rules string) *habitNetwork {
	t.Helper()
	t.Parallel()
	return startSizedNetwork(t, rules, 64<<20) // no repeated check is forgotten
}

// startSizedNetwork takes dynamics.bytes.
func startSizedNetwork(t *testing.T, rules string, counterBytes int64) *habitNetwork {
	t.Helper()
	return startTunedNetwork(t, rules, len(habitNodes), func(cfg *config.Config) { cfg.Dynamics.Bytes = counterBytes })
}

func startTunedNetwork(t *testing.T, rules string, nodes int, tune func(*config.Config)) *habitNetwork {
	t.Helper()
	n := &habitNetwork{network: &network{t: t, ctx: await.Context(t)}, clients: map[[2]string]*client.Client{}}
	now := func() time.Time { return time.Now().Add(time.Duration(n.clockOffset.Load())) }
	var err error
	n.Local, err = NewLocal(n.ctx, Options{
		Dir: quicktests.Dir(t), Nodes: nodes, Voters: 1, Institutions: slices.Repeat([]string{"hub"}, nodes), Rules: []byte(rules), Now: time.Now(),
		Tune:        tune,
		Environment: func(string) node.Environment { return node.Environment{Now: now} },
	}, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if n.Local != nil {
			n.must(n.Stop())
		}
	})
	n.must(err)
	return n
}

func (n *habitNetwork) restart() {
	n.must(n.Stop())
	clear(n.clients)
	for _, name := range habitNodes {
		n.must(n.Start(name))
	}
	for _, name := range habitNodes {
		n.must(n.AwaitReady(n.ctx, name))
	}
}

func (n *habitNetwork) clientAt(institution, nodeName string) *client.Client {
	key := [2]string{institution, nodeName}
	if n.clients[key] == nil {
		n.clients[key] = n.client(institution, nodeName)
	}
	return n.clients[key]
}

// habitPayment is a payment of 900 yuan. Its payer makes no other payment.
type habitPayment struct {
	*habitNetwork
	institution string
	number      int      // in the transaction id and the payer's phone number
	answers     []string // decision ids, oldest first
}

func (p *habitPayment) question(transactionID, phase, mcc string) *client.Question {
	q := &client.Question{Payment: &apiv1.Payment{TransactionId: transactionID, Amount: 90_000, Currency: "CNY", Phase: phase, Mcc: mcc}}
	p.must(q.Set("payer.phone", strconv.Itoa(13912340000+p.number)))
	p.must(q.Set("payer.device", fmt.Sprint("tablet-", p.number)))
	return q
}

// habitSize returns payer.habit_payments at a node.
func (p *habitPayment) habitSize(nodeName string) int64 {
	q, c := p.question("look-up", "in", "5411"), p.clientAt(p.institution, nodeName)
	q.IsLookUp = true
	answer, err := c.Check(p.ctx, q)
	p.must(err)
	facts := p.awaitDecision(c, answer.DecisionId).Facts
	if i := slices.IndexFunc(facts, func(f *apiv1.Facts) bool { return f.About == "payer" }); i >= 0 {
		return facts[i].HabitPayments
	}
	return 0
}

func (n *habitNetwork) awaitDecision(c *client.Client, id string) (d *apiv1.Decision) {
	n.waitUntil("the answer is stored", func() bool {
		d, _ = c.Decision(n.ctx, id) // not found until then
		return d != nil
	})
	return d
}

// awaitFeeds waits until each node has all that the other has counted so far.
func (n *habitNetwork) awaitFeeds() {
	n.markers++
	marker := &habitPayment{habitNetwork: n, institution: "hub", number: 1000 + n.markers}
	for _, name := range habitNodes {
		_, err := n.clientAt("hub", name).Check(n.ctx, marker.question(fmt.Sprint(name, "-", n.markers), "in", "5411"))
		n.must(err)
	}
	n.waitUntil("both nodes have both markers", func() bool { return marker.habitSize("n1") == 2 && marker.habitSize("n2") == 2 })
}

// run runs steps that are separated by commas. A step is a node, an action, and the size of the habit
// afterwards. An action is a check, such as "in:stop", or an outcome. "confirmed_good:0" sends an
// outcome with the id of the payment's first answer.
func (p *habitPayment) run(steps string) {
	p.t.Helper()
	for step := range strings.SplitSeq(steps, ",") {
		var nodeName, action string
		var want int64
		_, err := fmt.Sscan(step, &nodeName, &action, &want)
		p.must(err)
		switch verb, argument, _ := strings.Cut(action, ":"); verb {
		case "pre", "in", "post":
			p.checkAt(nodeName, verb, argument)
		default:
			p.reportAt(nodeName, verb, argument)
		}
		p.awaitFeeds()
		for _, name := range habitNodes {
			if p.institution != "hub" && name != "n1" {
				continue
			}
			if got := p.habitSize(name); got != want {
				p.t.Errorf("%s\nafter %q, the habit at %s has %d payments, want %d", steps, step, name, got, want)
				return
			}
		}
	}
}

// checkAt checks the payment. The verdict is "pass", "stop", or "identified" for a payment that the rules
// would stop.
func (p *habitPayment) checkAt(nodeName, phase, verdict string) {
	q, c := p.question(fmt.Sprint("T-", p.number), phase, "0002"), p.clientAt(p.institution, nodeName)
	switch verdict {
	case "pass":
		q.Payment.Mcc = "5411"
	case "identified":
		_, err := c.AddIdentityCheck(p.ctx, q, client.IdentityCheck{Passed: true})
		p.must(err)
	}
	answer, err := c.Check(p.ctx, q)
	p.must(err)
	if isStopped := answer.Advice == "step_up"; isStopped != (verdict == "stop") {
		p.t.Fatalf("got %v, want the verdict %s", answer, verdict)
	}
	p.awaitDecision(c, answer.DecisionId)
	p.answers = append(p.answers, answer.DecisionId)
}

func (p *habitPayment) reportAt(nodeName, result, answerIndex string) {
	outcome := &apiv1.PaymentOutcome{TransactionId: fmt.Sprint("T-", p.number), Result: result}
	if i, err := strconv.Atoi(answerIndex); err == nil {
		outcome = &apiv1.PaymentOutcome{DecisionId: p.answers[i], Result: result}
	}
	results, err := p.clientAt(p.institution, nodeName).ReportOutcomes(p.ctx, []*apiv1.PaymentOutcome{outcome})
	p.must(err)
	if results[0].Error != "" {
		p.t.Fatal(results[0].Error)
	}
}

// habitCases are the checks of a payment, and its outcomes.
var habitCases = [][2]string{
	{"n1 in:stop 0", "n1 approved 0, n1 confirmed_good 1, n2 confirmed_good 1, n1 confirmed_fraud 0, n2 confirmed_good 1, n1 charged_back 0"},
	{"n1 in:stop 0, n1 post:pass 0", "n2 confirmed_fraud 0, n2 confirmed_good 1"},
	{"n1 in:pass 1", "n1 confirmed_good 1, n1 confirmed_fraud 0, n1 confirmed_good 1"},
	{"n1 pre:stop 0, n1 in:stop 0", "n2 confirmed_good 1, n1 confirmed_good 1, n2 confirmed_fraud 0"},
	{"n1 pre:stop 0, n2 in:stop 0", "n1 confirmed_good:0 1, n1 confirmed_good:1 1, n2 confirmed_fraud 0"},
	{"n1 pre:pass 1, n2 in:stop 0", "n1 confirmed_fraud 0, n1 confirmed_good 1, n2 confirmed_fraud 0"},
	{"n1 in:stop 0, n1 in:identified 1", "n2 confirmed_good 1, n1 confirmed_good:0 1, n2 confirmed_fraud 0"},
	{"n1 in:stop 0, n2 in:identified 1", "n1 confirmed_good 1, n1 confirmed_fraud 0, n2 confirmed_good:0 1"},
}

func TestConfirmedGoodTeachesTheHabitOnce(t *testing.T) {
	n := startHabitNetwork(t)
	for i, steps := range habitCases {
		p := &habitPayment{habitNetwork: n, institution: "hub", number: i}
		p.run(steps[0] + "," + steps[1])
	}
	checkedAgain := &habitPayment{habitNetwork: n, institution: "hub", number: 100}
	checkedAgain.run("n1 in:stop 0, n1 confirmed_good 1, n2 in:stop 1, n1 in:pass 1, n2 confirmed_good 1, n2 confirmed_fraud 0")

	host, guest := &habitPayment{habitNetwork: n, institution: "hub", number: 101}, &habitPayment{habitNetwork: n, institution: "member-1", number: 101}
	host.run("n1 in:stop 0")
	guest.run("n1 in:stop 0, n1 confirmed_good 1")
	host.run("n1 approved 0, n1 confirmed_good 1")

	n.restart()
	for _, name := range habitNodes {
		n.waitUntil(name+" has loaded the habit", func() bool { return host.habitSize(name) == 1 })
	}
	host.run("n1 confirmed_good 1, n2 confirmed_fraud 0")
	guest.run("n1 confirmed_good 1")
}

// After a day, the counters recognise neither the payment nor its finding. So only the stored answers
// can prevent that it teaches twice.
func TestLateOutcomesTeachTheHabitOnce(t *testing.T) {
	n := startHabitNetwork(t)
	payments, outcomes := make([]*habitPayment, len(habitCases)), make([][]string, len(habitCases))
	for i, steps := range habitCases {
		payments[i], outcomes[i] = &habitPayment{habitNetwork: n, institution: "hub", number: i}, strings.Split(steps[1], ",")
		payments[i].run(steps[0])
	}
	for round := range len(slices.MaxFunc(outcomes, func(a, b []string) int { return len(a) - len(b) })) {
		n.clockOffset.Add(int64(10 * 24 * time.Hour))
		for _, name := range habitNodes {
			n.waitUntil(name+" has fresh data", func() bool { return !n.check(name, "device", "another", 0).Stale })
		}
		for i, p := range payments {
			if round < len(outcomes[i]) {
				p.run(outcomes[i][round])
			}
		}
	}
}
