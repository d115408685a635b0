//go:build guides

package usecase_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
)

// regulars sends the same twelve payments each day: six payers pay four shops. It moves the process's clock, so its
// test cannot run in parallel.
type regulars struct {
	t        *testing.T
	node     *client.Client
	clockDir string
	sent     int
}

func startRegulars(t *testing.T) *regulars {
	r := &regulars{t: t, clockDir: t.TempDir()}
	emptyDir := t.TempDir()
	t.Cleanup(func() { must(t, wallclock.Follow(emptyDir)) })
	r.node = startNetwork(t, 1, func(o *testnet.Options) {
		o.Environment = func(string) node.Environment { return node.Environment{Now: wallclock.Now} }
		o.Tune = func(c *config.Config) { c.Stale.MaxAge = 7 * 24 * time.Hour }
	}).connect("hub")
	return r
}

// pay returns how many payments each shadow rule matched on the last day.
func (r *regulars) pay(days int) (matches map[string]uint64) {
	for range days {
		await.Condition(r.t, "the node has caught up with the clock", func() bool {
			rows, err := r.node.Status(r.t.Context())
			return err == nil && rows[0].AgeMs < (5*24*time.Hour).Milliseconds()
		})
		matches = map[string]uint64{}
		for i := range 12 {
			must(r.t, wallclock.Advance(r.clockDir, 2*time.Hour))
			must(r.t, wallclock.Follow(r.clockDir))
			r.sent++
			id, q := fmt.Sprint("T-", r.sent), &client.Question{}
			const fields = "transaction_id=%s payer.phone=139057120%[2]d4 payer.ip=45.33.32.1%[2]d payer.device=device-%[2]d payee.merchant=0102/470%d currency=CNY amount=150000"
			for field := range strings.FieldsSeq(fmt.Sprintf(fields, id, i%6, i%4)) {
				name, value, _ := strings.Cut(field, "=")
				must(r.t, q.Set(name, value))
			}
			answer, err := r.node.Check(r.t.Context(), q)
			must(r.t, err)
			if answer.Advice != "allow" && answer.Advice != "observe" {
				r.t.Fatalf("a regular payment gets %v", answer)
			}
			for _, rule := range answer.Shadow {
				matches[rule]++
			}
			if r.sent%5 == 0 {
				_, err = r.node.ReportOutcomes(r.t.Context(), []*apiv1.PaymentOutcome{{TransactionId: id, Result: "declined"}})
				must(r.t, err)
			}
		}
	}
	return matches
}

func (r *regulars) tryOnLastDay(source []byte) *apiv1.TrialResult {
	from := wallclock.Now().Add(-23 * time.Hour).UnixMilli()
	result, err := r.node.TryRules(r.t.Context(), &apiv1.TryRulesRequest{Source: source, Own: true, FromMs: from})
	must(r.t, err)
	return result
}

func ownSet(mode string, conditions ...string) []byte {
	source := []byte("name: own\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	for i, when := range conditions {
		source = fmt.Appendf(source, "  - {id: r%d, phase: [pre, in], when: %q, advice: deny, mode: %s, reason: {en: x, zh: x}}\n", i, when, mode)
	}
	return source
}

// The starter rules count payers, but neither payees, addresses nor declines.
func TestTrialRevealsEveryRuleThatStopsRegularCustomers(t *testing.T) {
	tests := []struct {
		when          string
		coldCounters  string // empty unless the rule stops more on activation
		stopsWhenFull bool
	}{
		{when: "payee.count_30d < 5 && payment.amount >= 100000", coldCounters: "payee.count_30d"},
		{when: "ip.count_7d < 3", coldCounters: "ip.count_7d"},
		{when: "merchant.parties_30d < 2", coldCounters: "merchant.parties_30d"},
		{when: "payee.habit_payments < 10", coldCounters: "payee.habit_payments"},
		{when: "payer.declined_count_30d == 0", coldCounters: "payer.declined_count_30d"},
		{when: "payee.count_24h * 5 > payee.count_30d", coldCounters: "payee.count_24h payee.count_30d"},
		{when: "payer.count_7d >= 3 && payee.amount_7d < 300000", coldCounters: "payee.amount_7d"},
		{when: "payee.count_30d > 60", stopsWhenFull: true},
		{when: "ip.amount_30d > 5000000", stopsWhenFull: true},
		{when: "payer.amount_30d > 5000000", stopsWhenFull: true},
		{when: "payer.count_30d < 5"},
		{when: "device.count_7d < 3"},
		{when: "payee.count_24h > 50"},
	}
	r := startRegulars(t)
	r.pay(34)
	var conditions []string
	var trials []*apiv1.TrialResult
	for _, test := range tests {
		conditions = append(conditions, test.when)
		trials = append(trials, r.tryOnLastDay(ownSet("on", test.when)))
	}
	publishOwn(t, r.node, ownSet("shadow", conditions...))
	onActivation := r.pay(1)
	wantColdRules := func(want ...string) {
		t.Helper()
		var got []string
		for _, cold := range r.tryOnLastDay(ownSet("on", conditions...)).ColdStarts {
			got = append(got, strings.TrimPrefix(cold.Rule, "own/"))
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %d payments, the trial warns of %v, want %v", r.sent, got, want)
		}
	}
	wantColdRules("r0", "r1", "r2", "r3", "r4", "r5", "r6") // a day in shadow mode does not fill the windows
	r.pay(7)
	wantColdRules("r0", "r2", "r3", "r4", "r5")
	whenFull := r.pay(26)
	wantColdRules()

	for i, test := range tests {
		id, trial := fmt.Sprint("own/r", i), trials[i]
		stopped := trial.Stopped.All.All
		if stopped.Payments != whenFull[id] || stopped.Incomplete || (stopped.Payments > 0) != test.stopsWhenFull {
			t.Errorf("%s: the trial stops %v, and the rule with full counters %d", test.when, stopped, whenFull[id])
		}
		warned := &apiv1.ColdStart{Payments: stopped.Payments}
		if len(trial.ColdStarts) > 0 {
			warned = trial.ColdStarts[0]
		}
		stopsMoreAtFirst := onActivation[id] > stopped.Payments
		if onActivation[id] > warned.Payments || strings.Join(warned.Counters, " ") != test.coldCounters ||
			usecase.ColdStartWarnings(trial).Has(usecase.RuleStartsCold) != stopsMoreAtFirst {
			t.Errorf("%s: the trial warns of %v, and the rule stops %d on its first day", test.when, trial.ColdStarts, onActivation[id])
		}
	}
}
