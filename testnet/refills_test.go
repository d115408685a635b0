//go:build guides

package testnet

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// verifiedRules read no counter. The category of a payment decides its advice.
const verifiedRules = deniedRules + `  - {id: stopped, phase: [pre, in], when: payment.mcc == "0002", advice: step_up, reason: {en: A., zh: 甲。}}
`

// limitRules read built-in and declared counters, and stop nothing because of them.
const limitRules = verifiedRules + `  - id: limit
    phase: in
    when: payer.count_24h + payer.paid_amount_today + counters.spent.amount + counters.tried.count < 0
    advice: deny
    reason: {en: A., zh: 甲。}
counters:
  spent: {by: payer, only: paid, window: 30d}
  tried: {by: payer, window: 30d}
`

// payerTotals are the values that limitRules read.
type payerTotals struct{ count, paidToday, tried, spent int64 }

// publish chooses a time zone in which it is about noon, so that no day ends during the test.
func (s *fillStory) publish(rules string) {
	s.t.Helper()
	rules += fmt.Sprintf("utc_offset: \"%+03d:00\"\n", 12-time.Now().UTC().Hour())
	_, err := s.clientAt("hub", "n1").ChangeOwnRules(s.ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(rules)}})
	s.must(err)
}

func (s *fillStory) statusOf(name string) *apiv1.StatusRow {
	rows, err := s.clientAt("hub", name).Status(s.ctx)
	s.must(err)
	return rows[slices.IndexFunc(rows, func(row *apiv1.StatusRow) bool { return row.Name == name })]
}

// awaitStates waits until both nodes have these declared counters, each as "name state", and fill no built-in one.
func (s *fillStory) awaitStates(want ...string) {
	s.t.Helper()
	for _, name := range habitNodes {
		s.waitUntil(fmt.Sprint(name, " has the counters ", want), func() bool {
			var got []string
			for _, c := range s.statusOf(name).Counters.GetFills().GetCounters() {
				got = append(got, c.Name+" "+c.State)
			}
			return slices.Equal(got, want)
		})
	}
}

func (s *fillStory) awaitLimits() {
	s.t.Helper()
	s.awaitStates("own/spent "+apiv1.CounterReady, "own/tried "+apiv1.CounterReady)
}

func (s *fillStory) totalsAt(name string, payer int) (totals payerTotals) {
	c, q := s.clientAt("hub", name), s.question(fillPayment{payer: payer, amount: 1}, "in", "5411")
	q.IsLookUp = true
	answer, err := c.Check(s.ctx, q)
	s.must(err)
	d := s.awaitDecision(c, answer.DecisionId)
	for _, facts := range d.Facts {
		if facts.About == "payer" {
			totals.count, totals.paidToday = int64(slices.Max(append(facts.Count, 0))), facts.PaidAmountToday
		}
	}
	totals.tried, totals.spent = d.CounterValues()["own/tried.count"], d.CounterValues()["own/spent.amount"]
	return totals
}

func (s *fillStory) awaitTotals(payer int, want payerTotals) {
	s.t.Helper()
	for _, name := range habitNodes {
		var last payerTotals
		s.waitUntil(fmt.Sprintf("%s has %+v for payer %d", name, want, payer), func() bool {
			if got := s.totalsAt(name, payer); got != last {
				s.t.Logf("%s has %+v", name, got)
				last = got
			}
			return last == want
		})
	}
}

func (s *fillStory) checkAt(name string, p fillPayment, phase, mcc string) {
	s.t.Helper()
	_, err := s.clientAt("hub", name).Check(s.ctx, s.question(p, phase, mcc))
	s.must(err)
}

// keepPaying lets one payer pay at both nodes, and returns once it is busy. stop returns the number of payments.
func (s *fillStory) keepPaying(pay func(*client.Client, fillPayment) error) (stop func() int64) {
	var payments atomic.Int64
	var isStopped atomic.Bool
	var payers sync.WaitGroup
	stop = func() int64 {
		isStopped.Store(true)
		payers.Wait()
		return payments.Load()
	}
	s.t.Cleanup(func() { stop() })
	for _, name := range habitNodes {
		c := s.clientAt("hub", name)
		payers.Go(func() {
			for !isStopped.Load() {
				if err := pay(c, fillPayment{id: fmt.Sprint("T-", payments.Add(1)), amount: 100}); err != nil {
					s.t.Error(err)
					return
				}
			}
		})
	}
	s.waitUntil("the payer is busy", func() bool { return payments.Load() > 1000 })
	return stop
}

func TestAFillLosesNoPaymentOfABusyPayer(t *testing.T) {
	s := &fillStory{habitNetwork: startCountingNetwork(t, verifiedRules)} // a declared counter recognizes 1,000 checks of one payer
	stop := s.keepPaying(func(c *client.Client, p fillPayment) error {
		_, err := c.Check(s.ctx, s.question(p, "in", "5411"))
		return err
	})
	s.publish(limitRules)
	s.awaitLimits()
	n := stop()
	s.awaitTotals(0, payerTotals{count: n, paidToday: 100 * n, tried: n, spent: 100 * n})
}

// A built-in fill reads an outcome only together with its check.
func TestAFillReleasesOnlyTheFailedPaymentsOfABusyPayer(t *testing.T) {
	s := &fillStory{habitNetwork: startCountingNetwork(t, verifiedRules)}
	var paid atomic.Int64
	stop := s.keepPaying(func(c *client.Client, p fillPayment) error {
		q := s.question(p, "in", "0002")
		if _, err := c.Check(s.ctx, q); err != nil || strings.HasSuffix(p.id, "0") {
			paid.Add(p.amount)
			return err
		}
		_, err := c.AddIdentityCheck(s.ctx, q, client.IdentityCheck{Passed: false})
		return err
	})
	s.publish(verifiedRules + "  - {id: limit, phase: in, when: payer.count_24h + payer.paid_amount_today < 0, advice: deny, reason: {en: A., zh: 甲。}}\n")
	for _, name := range habitNodes {
		s.waitUntil(name+" has the history", func() bool { return s.totalsAt(name, 0).count > 1000 })
	}
	s.awaitStates()
	n := stop()
	s.awaitTotals(0, payerTotals{count: n, paidToday: paid.Load()})
}

func (s *fillStory) failIdentityCheck(name string, p fillPayment) {
	s.t.Helper()
	_, err := s.clientAt("hub", name).AddIdentityCheck(s.ctx, s.question(p, "in", "0002"), client.IdentityCheck{Passed: false})
	s.must(err)
}

func TestAFillLeavesOutPaymentsWhoseIdentityCheckHasFailed(t *testing.T) {
	s := &fillStory{habitNetwork: startCountingNetwork(t, verifiedRules)}
	failed, failedElsewhere, retried, open := fillPayment{"T-1", 0, 1}, fillPayment{"T-2", 0, 20}, fillPayment{"T-3", 0, 300}, fillPayment{"T-4", 0, 4000}
	for _, p := range []fillPayment{failed, failedElsewhere, retried, open} {
		s.checkAt("n1", p, "in", "0002")
	}
	s.failIdentityCheck("n1", failed)
	s.failIdentityCheck("n2", failedElsewhere)
	s.failIdentityCheck("n1", retried)
	s.checkAt("n1", retried, "in", "5411")
	s.publish(limitRules)
	s.awaitLimits()
	s.awaitTotals(0, payerTotals{count: 4, paidToday: 4300, tried: 4, spent: 4300})
}

func TestAFailedIdentityCheckReleasesADisplacedPayment(t *testing.T) {
	t.Parallel()
	s := &fillStory{habitNetwork: startSizedNetwork(t, verifiedRules, 4<<20)} // a declared counter recognizes 16 checks of one payer
	s.publish(limitRules)
	s.awaitLimits()
	failed := fillPayment{"T-failed", 0, 7000}
	s.checkAt("n1", failed, "in", "0002")
	for i := range 200 {
		s.checkAt("n1", fillPayment{fmt.Sprint("T-", i), 0, 1}, "in", "5411")
	}
	s.awaitTotals(0, payerTotals{count: 201, paidToday: 7200, tried: 201, spent: 7200})
	s.failIdentityCheck("n1", failed)
	s.awaitTotals(0, payerTotals{count: 201, paidToday: 200, tried: 201, spent: 200})
}

func TestACounterStartsOnceItFits(t *testing.T) {
	t.Parallel()
	const recentRules = deniedRules + `  - {id: limit, phase: in, when: counters.recent.count < 0, advice: deny, reason: {en: A., zh: 甲。}}
counters:
  recent: {by: payer, window: 10m}
`
	s := &fillStory{habitNetwork: startSizedNetwork(t, deniedRules, 128<<10)}
	for payer := range 30_000 { // a node has at least 1 MiB for its counters
		s.checkAt("n1", fillPayment{fmt.Sprint("T-", payer), payer, 2_000_000}, "in", "5411")
	}
	s.publish(recentRules)
	s.awaitStates("own/recent " + apiv1.CounterTooLarge)
	if status := s.statusOf("n1"); !strings.Contains(status.String(), "does not fit") {
		t.Errorf("there is no alarm: %v", status)
	}
	s.clockOffset.Add(int64(30 * time.Minute)) // those payments leave the window
	s.awaitStates("own/recent " + apiv1.CounterReady)
	if status := s.statusOf("n1"); len(status.Counters.Fills.WaitingRules) > 0 || strings.Contains(status.String(), "does not fit") {
		t.Errorf("the rule is not in force, or the alarm has stayed: %v", status)
	}
}
