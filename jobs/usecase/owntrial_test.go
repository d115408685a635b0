//go:build guides

package usecase_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
)

var velocityConditions = []string{
	"phone.count_10m >= 2",
	"payer.count_24h == 0",
	"payer.amount_1h + payment.amount > 15000",
	"payer.parties_24h >= 5",
	"payer.paid_amount_today + payment.amount > 20000",
	"phone.declined_count_1h == 1",
	"payer.fraud_count_7d == 1",
	"merchant.refund_count_24h >= 1",
	"payer.habit_payments >= 4 && payment.amount > payer.habit_mean",
}

// velocitySet has a rule that denies some payments without reading counters, and the conditions as r0, r1 and so on.
func velocitySet(mode string, conditions ...string) []byte {
	const rule = "  - {id: %s, phase: [pre, in], when: %q, advice: deny, mode: %s, brake: off, reason: {en: x, zh: x}}\n"
	source := []byte("name: own\nutc_offset: \"+08:00\"\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	source = fmt.Appendf(source, rule, "large", "payment.amount > 9000", "on")
	for i, when := range conditions {
		source = fmt.Appendf(source, rule, fmt.Sprint("r", i), when, mode)
	}
	return source
}

// seededDay sends each payment to two institutions. The member's two nodes take turns, and keep no counters. The hub
// runs the rules in shadow mode, on one node, so that no delay between siblings can change the expected result.
type seededDay struct {
	*network
	nowMs    atomic.Int64 // the nodes' clock; zero for the real one
	random   *rand.Rand
	shadow   *client.Client
	siblings [2]*client.Client
	calls    int
	matches  map[string][]string // transaction ids by rule, once for each payment
}

func startSeededDay(t *testing.T) *seededDay {
	d := &seededDay{random: rand.New(rand.NewPCG(1, 2)), matches: map[string][]string{}}
	now := func() time.Time {
		if ms := d.nowMs.Load(); ms != 0 {
			return time.UnixMilli(ms)
		}
		return time.Now()
	}
	d.network = startNetwork(t, 3, func(o *testnet.Options) {
		o.Institutions = []string{"hub", "member-1", "member-1"}
		o.Rules = []byte("name: none\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" +
			"  - {id: huge, phase: [in], when: payment.amount > 99999999, advice: observe, reason: {en: x, zh: x}}\n")
		o.Environment = func(string) node.Environment { return node.Environment{Now: now} }
		o.Tune = func(c *config.Config) { c.Stale.MaxAge = 100 * time.Hour }
	})
	for i, name := range []string{"n2", "n3"} {
		c, err := d.Client("member-1", name)
		must(t, err)
		t.Cleanup(c.Close)
		d.siblings[i] = c
	}
	d.shadow = d.connect("hub")
	publishOwn(t, d.shadow, velocitySet("shadow", velocityConditions...))
	publishOwn(t, d.siblings[0], velocitySet("on"))
	await.Condition(t, "the sibling has the set", func() bool {
		status, err := d.siblings[1].OwnRules(t.Context(), "")
		must(t, err)
		return len(status.Source) > 0
	})
	d.nowMs.Store(time.Now().Add(25 * time.Hour).Truncate(24 * time.Hour).UnixMilli())
	return d
}

func (d *seededDay) nextSibling() *client.Client {
	d.calls++
	d.nowMs.Add(7)
	return d.siblings[d.calls%2]
}

// check returns the shadow rules that match a payment which is not denied already.
func (d *seededDay) check(fields string) []string {
	q := &client.Question{}
	for field := range strings.FieldsSeq(fields) {
		name, value, _ := strings.Cut(field, "=")
		must(d.t, q.Set(name, value))
	}
	q.Payment.Refund = q.Payment.Phase == "post"
	given, err := d.nextSibling().Check(d.t.Context(), q)
	must(d.t, err)
	answer, err := d.shadow.Check(d.t.Context(), q)
	must(d.t, err)
	if given.Advice != answer.Advice || given.Stale {
		d.t.Fatalf("%s gets %v at the member, and %v at the hub", fields, given, answer)
	}
	if answer.Advice == "deny" {
		return nil
	}
	return answer.Shadow
}

func (d *seededDay) report(id, result string) {
	for _, c := range []*client.Client{d.nextSibling(), d.shadow} {
		results, err := c.ReportOutcomes(d.t.Context(), []*apiv1.PaymentOutcome{{TransactionId: id, Result: result}})
		if err != nil || results[0].Error != "" {
			d.t.Fatalf("%s of %s: %v, %v", result, id, results, err)
		}
	}
}

func (d *seededDay) addPayment(id string, matched []string) {
	slices.Sort(matched)
	for _, rule := range slices.Compact(matched) {
		d.matches[rule] = append(d.matches[rule], id)
	}
}

func (d *seededDay) pay(number, payer int) {
	id := fmt.Sprint("T-", number)
	fields := fmt.Sprintf("transaction_id=%s payer.phone=1390571%d payee.merchant=0102/%d currency=CNY amount=%d",
		id, 2040+payer, 4700+d.random.IntN(30), 100+d.random.IntN(9900))
	matched := d.check(fields + " phase=pre")
	switch d.random.IntN(9) {
	case 0: // a hedged duplicate
		matched = append(matched, d.check(fields+" phase=pre")...)
	case 1:
		matched = append(matched, d.check(fields+" phase=in")...)
		d.report(id, "declined")
	case 2:
		d.report(id, "declined")
		matched = append(matched, d.check(fields+" phase=pre")...)
		d.report(id, "approved")
	case 3: // the id is used again for another payment
		d.report(id, "approved")
		d.addPayment(id, d.check(fields+" phase=pre"))
	case 4: // refunded
		d.report(id, "approved")
		d.check(fields + " phase=post")
	case 5:
		d.report(fmt.Sprint("T-", number-number%6), "confirmed_fraud")
	case 6:
		d.report(fmt.Sprint("T-", number-number%6), "confirmed_good")
	}
	d.addPayment(id, matched)
}

func (d *seededDay) try(c *client.Client, from int64, when string) *apiv1.TrialResult {
	result, err := c.TryRules(d.t.Context(), &apiv1.TryRulesRequest{Source: velocitySet("on", when), Own: true, FromMs: from, Examples: 100})
	must(d.t, err)
	return result
}

func TestTrialOnTwoNodesStopsTheSamePaymentsAsShadowMode(t *testing.T) {
	t.Parallel()
	d := startSeededDay(t)
	const periods, paymentsPerPeriod = 3, 80
	payer := 0
	for period := range periods {
		clear(d.matches)
		from := d.nowMs.Add(1)
		for i := range paymentsPerPeriod {
			d.nowMs.Add(d.random.Int64N(12 * time.Minute.Milliseconds()))
			if i > 0 && d.random.IntN(3) == 0 { // a burst continues into the next period
				payer = d.random.IntN(40)
			}
			d.pay(period*paymentsPerPeriod+i, payer)
		}
		for i, when := range velocityConditions {
			result := d.try(d.nextSibling(), from, when)
			var got []string
			for _, example := range result.Examples {
				got = append(got, example.TransactionId)
			}
			want := d.matches[fmt.Sprint("own/r", i)]
			slices.Sort(got)
			slices.Sort(want)
			if stopped := result.Stopped.All.All; !slices.Equal(got, want) || int(stopped.Payments) != len(want) || stopped.Incomplete {
				t.Errorf("period %d, %s: %s\n got %v\nwant %v", period, when, explain.Trial(result), got, want)
			}
		}
	}
	if len(d.matches) != len(velocityConditions) {
		t.Errorf("only %d rules have matched in the last period", len(d.matches))
	}

	const when = "payer.count_24h >= 1"
	want := explain.Trial(d.try(d.siblings[0], 0, when)).String()
	must(t, d.Kill("n3"))
	if got := explain.Trial(d.try(d.siblings[0], 0, when)).String(); got != want {
		t.Errorf("without n3: %s\nwith it: %s", got, want)
	}
}
