//go:build guides

package testnet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
)

const deniedRules = `name: fills
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: denied, phase: [pre, in], when: payment.mcc == "0001", advice: deny, reason: {en: A., zh: 甲。}}
`

const fillRules = deniedRules + `  - {id: limit, phase: in, when: counters.spent.amount + counters.tried.count + phone.count_30d < 0, advice: deny, reason: {en: A., zh: 甲。}}
counters:
  spent: {by: payer, only: paid, window: 90d}
  tried: {by: payer, window: 30d}
`

// fillStory makes random payments at two nodes, and keeps their totals in a plain list.
type fillStory struct {
	*habitNetwork
	rng      *rand.Rand
	up       []string
	payments int
	open     []fillPayment // paid, and without an outcome
	spent    [fillPayers]int64
	tried    [fillPayers]int64
}

const fillPayers = 12

type fillPayment struct {
	id     string
	payer  int
	amount int64
}

func (s *fillStory) question(p fillPayment, phase, mcc string) *client.Question {
	q := &client.Question{Payment: &apiv1.Payment{TransactionId: p.id, Amount: p.amount, Currency: "CNY", Phase: phase, Mcc: mcc}}
	s.must(q.Set("payer.phone", strconv.Itoa(13912340000+p.payer)))
	return q
}

func (s *fillStory) anyNode() *client.Client { return s.clientAt("hub", s.up[s.rng.IntN(len(s.up))]) }

func (s *fillStory) pay(payments int) {
	for range payments {
		s.payments++
		p, mcc := fillPayment{fmt.Sprint("T-", s.payments), s.rng.IntN(1 + s.rng.IntN(fillPayers)), 1 + s.rng.Int64N(9999)}, "5411"
		if s.tried[p.payer]++; s.rng.IntN(8) == 0 {
			mcc = "0001"
		} else {
			s.spent[p.payer], s.open = s.spent[p.payer]+p.amount, append(s.open, p)
		}
		for _, phase := range []string{"pre", "in"}[s.rng.IntN(2):] {
			_, err := s.anyNode().Check(s.ctx, s.question(p, phase, mcc))
			s.must(err)
		}
	}
}

// decline needs both nodes.
func (s *fillStory) decline(payments int) {
	for range payments {
		i := s.rng.IntN(len(s.open))
		p := s.open[i]
		s.open = slices.Delete(s.open, i, i+1)
		s.spent[p.payer] -= p.amount
		s.waitUntil("the decline is stored", func() bool {
			outcome := &apiv1.PaymentOutcome{TransactionId: p.id, Result: "declined", PaidFromMs: time.Now().Add(-time.Hour).UnixMilli()}
			results, err := s.anyNode().ReportOutcomes(s.ctx, []*apiv1.PaymentOutcome{outcome})
			return err == nil && results[0].Error == ""
		})
	}
}

// verify waits until the running nodes have the totals of the list.
func (s *fillStory) verify(stage string) {
	s.t.Helper()
	for _, name := range s.up {
		c := s.clientAt("hub", name)
		for payer := range fillPayers {
			var got map[string]int64
			s.waitUntil(fmt.Sprintf("%s, %s has %d payments of payer %d for %d", stage, name, s.tried[payer], payer, s.spent[payer]), func() bool {
				q := s.question(fillPayment{payer: payer, amount: 1}, "in", "5411")
				q.IsLookUp = true
				answer, err := c.Check(s.ctx, q)
				s.must(err)
				got = s.awaitDecision(c, answer.DecisionId).CounterValues()
				if got["own/tried.count"] > s.tried[payer] {
					s.t.Fatalf("%s, %s counts %d of %d payments", stage, name, got["own/tried.count"], s.tried[payer])
				}
				return got["own/tried.count"] == s.tried[payer] && got["own/spent.amount"] == s.spent[payer]
			})
		}
	}
}

// awaitNote waits until n1 says that it lacks the payments of n2, or does not.
func (s *fillStory) awaitNote(want bool) {
	s.t.Helper()
	s.waitUntil(fmt.Sprint("the note about a missing node is ", want), func() bool {
		q := s.question(fillPayment{amount: 1}, "in", "5411")
		q.IsLookUp = true
		answer, err := s.clientAt("hub", "n1").Check(s.ctx, q)
		s.must(err)
		return strings.Contains(answer.String(), "lacks its stored decisions") == want
	})
}

// kill loses the counts since the last save. Reading a decision has written them all.
func (s *fillStory) kill(name string) {
	q := s.question(fillPayment{}, "pre", "5411")
	q.IsLookUp = true
	answer, err := s.clientAt("hub", name).Check(s.ctx, q)
	s.must(err)
	s.awaitDecision(s.clientAt("hub", name), answer.DecisionId)
	s.must(s.Kill(name))
	delete(s.clients, [2]string{"hub", name})
	s.up = slices.DeleteFunc(s.up, func(other string) bool { return other == name })
}

func (s *fillStory) start(name string) {
	s.must(s.Start(name))
	s.must(s.AwaitReady(s.ctx, name))
	s.up = append(s.up, name)
}

func TestDeclaredCountersGetEveryPaymentOnce(t *testing.T) {
	s := &fillStory{habitNetwork: startCountingNetwork(t, deniedRules), rng: rand.New(rand.NewPCG(1, 160)), up: slices.Clone(habitNodes)}
	s.pay(600)
	s.decline(20)

	published, publisher := make(chan error), s.clientAt("hub", "n1")
	go func() {
		_, err := publisher.ChangeOwnRules(s.ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(fillRules)}})
		published <- err
	}()
	s.pay(20)
	s.kill("n2")
	s.pay(100)
	s.must(<-published)
	s.start("n2")
	s.pay(100)
	s.verify("after a restart during the fill")

	s.decline(20)
	s.pay(100)
	s.verify("after live payments")
	s.kill("n1")
	s.kill("n2")
	s.start("n1")
	s.pay(50)
	s.awaitNote(true)
	s.start("n2")
	s.verify("after both nodes were killed")
	s.awaitNote(false)

	s.kill("n2")
	s.must(os.RemoveAll(filepath.Join(s.Plan.Nodes[1].Dir, "data", "velocity")))
	s.pay(50)
	s.start("n2")
	s.verify("after a node has lost its counters")
}

// builtInCounts returns payer.count_30d of each payer, from the first answer of a node that is not stale.
func (s *fillStory) builtInCounts(name string) (counts [fillPayers]int64) {
	c := s.clientAt("hub", name)
	for payer := range counts {
		var answer *apiv1.CheckResponse
		s.waitUntil("the answer is not stale", func() bool {
			q := s.question(fillPayment{payer: payer, amount: 1}, "in", "5411")
			q.IsLookUp = true
			answer, _ = c.Check(s.ctx, q)
			return answer != nil && !answer.Stale
		})
		for _, facts := range s.awaitDecision(c, answer.DecisionId).Facts {
			if facts.About == "payer" {
				counts[payer] = int64(facts.Count[len(facts.Count)-1])
			}
		}
	}
	return counts
}

func TestLimitsSurviveACrashWithoutSiblings(t *testing.T) {
	const limit = deniedRules + `  - {id: limit, phase: in, when: payer.count_30d > 9999, advice: deny, reason: {en: A., zh: 甲。}}
`
	s := &fillStory{habitNetwork: startCountingNetwork(t, limit), rng: rand.New(rand.NewPCG(1, 159)), up: slices.Clone(habitNodes)}
	s.pay(300)
	s.waitUntil("n1 has all payments", func() bool { return s.builtInCounts("n1") == s.tried })
	s.kill("n2")
	s.pay(100)
	s.must(s.Stop())
	clear(s.clients)
	s.up = nil
	s.start("n1")
	for range 2 {
		s.pay(150)
		s.kill("n1")
		s.start("n1")
		if got := s.builtInCounts("n1"); got != s.tried {
			t.Fatalf("after a crash, n1 counts %v, want %v", got, s.tried)
		}
	}
	s.start("n2")
	s.waitUntil("n2 has all payments", func() bool { return s.builtInCounts("n2") == s.tried })
}

func TestNodeThatHasLostItsLogCatchesUpWithASiblingThatWasDown(t *testing.T) {
	const limit = deniedRules + `  - {id: limit, phase: in, when: payer.count_30d > 9999, advice: deny, reason: {en: A., zh: 甲。}}
`
	s := &fillStory{habitNetwork: startCountingNetwork(t, limit), rng: rand.New(rand.NewPCG(1, 176)), up: slices.Clone(habitNodes)}
	s.pay(100)
	s.waitUntil("n1 has all payments", func() bool { return s.builtInCounts("n1") == s.tried })
	s.kill("n1")
	s.pay(100)
	s.kill("n2")
	s.must(os.RemoveAll(filepath.Join(s.Plan.Nodes[0].Dir, "data", "velocity", "log")))
	s.start("n1")
	s.pay(50)
	s.kill("n1")
	s.start("n1")
	s.start("n2")
	for _, name := range habitNodes {
		s.waitUntil(name+" has all payments", func() bool { return s.builtInCounts(name) == s.tried })
	}
}

func TestLimitsAreStaleUntilLostCountersAreFilled(t *testing.T) {
	const limit = deniedRules + `  - {id: limit, phase: in, when: payer.count_30d > 9999, advice: deny, reason: {en: A., zh: 甲。}}
`
	for name, nodes := range map[string][]string{"one node": {"n1"}, "two nodes": habitNodes} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			savesNothing := func(cfg *config.Config) { cfg.Dynamics.Bytes, cfg.Dynamics.Persist = 64<<20, false }
			s := &fillStory{habitNetwork: startTunedNetwork(t, limit, len(nodes), savesNothing), rng: rand.New(rand.NewPCG(1, 162)), up: nodes}
			s.pay(300)
			s.must(s.Stop())
			clear(s.clients)
			// A node does not wait for a sibling that is down, so only the last one to start must be complete at once.
			for _, name := range slices.Backward(nodes) {
				s.must(s.Start(name))
				s.waitUntil("the node answers", func() bool {
					_, err := s.clientAt("hub", name).RuleSets(s.ctx)
					return err == nil
				})
			}
			if got := s.builtInCounts("n1"); got != s.tried {
				t.Fatalf("after a restart, n1 counts %v, want %v", got, s.tried)
			}
			s.waitUntil("the first node has all payments", func() bool { return s.builtInCounts(nodes[len(nodes)-1]) == s.tried })
		})
	}
}

// A node follows its sibling only once it has loaded its built-in counters, so it must replay the payments until then.
func TestRestartedNodeIsStaleUntilADeclaredCounterHasItsSiblingsPayments(t *testing.T) {
	s := &fillStory{habitNetwork: startSizedNetwork(t, fillRules, 256<<20)}
	first := s.clientAt("hub", "n1")
	conn, err := first.Conn(s.Plan.Nodes[0].API)
	s.must(err)
	checks := apiv1.NewChecksClient(conn)
	for batch := range 400 { // so that loading takes a while
		request := &apiv1.CheckBatchRequest{}
		for i := range 1000 {
			payer := &apiv1.Subject{Kind: "phone", Role: "payer", Value: strconv.Itoa(13700000000 + 1000*batch + i)}
			request.Checks = append(request.Checks, &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 1, Currency: "CNY", Phase: "in"}, Subjects: []*apiv1.Subject{payer}})
		}
		response, err := checks.CheckBatch(s.ctx, request)
		if s.must(err); response.Checks[0].Error != "" {
			t.Fatal(response.Checks[0].Error)
		}
	}
	s.restart()
	first = s.clientAt("hub", "n1")
	paying, stop := context.WithCancel(s.ctx)
	var payer sync.WaitGroup
	defer payer.Wait()
	defer stop()
	q := s.question(fillPayment{amount: 1}, "in", "5411")
	payer.Go(func() {
		for env.Pause(paying, 10*time.Millisecond) {
			_, _ = first.Check(paying, q) // only what both counters have matters
		}
	})
	s.kill("n2")
	s.must(s.Start("n2"))
	var answer *apiv1.CheckResponse
	s.waitUntil("n2 is not stale", func() bool {
		lookUp := s.question(fillPayment{amount: 1}, "in", "5411")
		lookUp.IsLookUp = true
		answer, _ = s.clientAt("hub", "n2").Check(s.ctx, lookUp)
		return answer != nil && !answer.Stale
	})
	d := s.awaitDecision(s.clientAt("hub", "n2"), answer.DecisionId)
	builtIn := d.Facts[slices.IndexFunc(d.Facts, func(f *apiv1.Facts) bool { return f.About == "phone" })].Count
	if got := d.CounterValues()["tried.count"]; got < builtIn[len(builtIn)-1] {
		t.Errorf("the declared counter has %d of %d payments", got, builtIn[len(builtIn)-1])
	}
}
