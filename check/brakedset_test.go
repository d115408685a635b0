package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// The brake reverts chosen rules to their versions in the former rule set. The result must equal a rule
// set in which those rules were reverted by hand. The test compares answers, payment counts and
// explanations.
func TestBrakeMatchesManualRevert(t *testing.T) {
	conditions := rapid.SampledFrom([]string{"payment.amount > 5000", "payment.amount < 700", "payee.listed && payment.amount >= 100",
		"any.listed", "1000 / payment.amount > 2", "payment.hour < 12", "payer.count_1h >= 2", "payer.amount_24h > 9000", "payee.parties_1h >= 1",
		"payment.channel == \"APP\"", "payment.channel != \"pos\"", "payment.country in [\"CN\", \"SG\"]", "payee.codes[0] == 2", "true", "false"})
	advice := rapid.SampledFrom([]string{"observe", "limit", "step_up", "hold_funds", "deny"})
	rapid.Check(t, func(t *rapid.T) {
		var formerLines, activeLines, expectedLines, braked []string
		for i := range 8 {
			id := fmt.Sprintf("r%d", i)
			draw := func(version string) string {
				return fmt.Sprintf("%s %s %s", id, advice.Draw(t, version+" advice"), conditions.Draw(t, version))
			}
			oldLine, newLine := draw("former"), draw("new")
			activeLines = append(activeLines, newLine)
			isInFormerSet := rapid.Bool().Draw(t, "in former set")
			if isInFormerSet {
				formerLines = append(formerLines, oldLine)
			}
			if rapid.Bool().Draw(t, "braked") {
				braked = append(braked, id)
				if newLine = ""; isInFormerSet {
					newLine = oldLine
				}
			}
			if newLine != "" {
				expectedLines = append(expectedLines, newLine)
			}
		}
		// each set needs at least one rule
		commonLine := "last observe payment.amount == 1"
		formerLines, activeLines, expectedLines = append(formerLines, commonLine), append(activeLines, commonLine), append(expectedLines, commonLine)
		former := newRuleSet(1, "", formerLines...)
		brakedChecker := newTestChecker(t, Batch{Rules: []RuleSet{newRuleSet(2, "", activeLines...), former}, FormerSet: former})
		brakedChecker.Brake(brakedChecker.Load().Program.Hash(), braked)
		expectedChecker := newTestChecker(t, Batch{Rules: []RuleSet{newRuleSet(2, "", expectedLines...)}})
		for i := range 12 {
			q := newPaymentQuery(rapid.SampledFrom([]int64{0, 50, 500, 5000, 9000}).Draw(t, "amount"), rapid.SampledFrom([]Key{testPayee, listedPayee}).Draw(t, "payee"))
			q.Payment.TransactionID, q.Payment.Time = fmt.Sprint(i), startTime+int64(i)*time.Hour.Milliseconds()
			q.Payment.Channel = rapid.SampledFrom([]string{"", "app", "POS", "kiosk"}).Draw(t, "channel")
			q.Payment.Country = rapid.SampledFrom([]string{"", "CN", "SGP"}).Draw(t, "country")
			q.Payment.Phase = rapid.SampledFrom([]risk.Phase{risk.PhasePre, risk.PhaseIn, risk.PhasePost}).Draw(t, "phase")
			// Foreign is set if the query comes from another institution than the node's own.
			if q.Foreign = nil; rapid.Bool().Draw(t, "foreign") {
				q.Foreign = &ForeignDetails{}
			}
			if got, want := describeAnswer(t, brakedChecker, q), describeAnswer(t, expectedChecker, q); got != want {
				t.Fatalf("with braked rules %v, got:\n%s\nwant:\n%s", braked, got, want)
			}
		}
	})
}

func newTestChecker(t *rapid.T, b Batch) *Checker {
	c, err := New(Config{Dynamics: NewVelocityCounters(100, 0, 0), MaxAge: time.Hour, Now: func() time.Time { return time.UnixMilli(startTime) }})
	if err != nil {
		t.Fatal(err)
	}
	c.MarkViewComplete(time.UnixMilli(startTime))
	source := newTestSource()
	c.Begin(source, b)
	c.ApplyBatch(source.list(listedPayee))
	return c
}

// describeAnswer returns the verdict and the explanation for a payment as sorted lines.
func describeAnswer(t *rapid.T, c *Checker, q *Query) string {
	v := &risk.Verdict{}
	if err := c.Check(q, v); err != nil {
		t.Fatal(err)
	}
	lines := slices.Clone(v.Shadow)
	for _, r := range v.Reasons {
		text, _, _ := strings.Cut(r.Text, "; rule") // the suffix mentions an arbitrary one of several rules
		lines = append(lines, fmt.Sprint(r.Rule, " ", r.Advice, " ", text))
	}
	if q.Foreign != nil {
		for _, r := range q.Foreign.Unlisted {
			lines = append(lines, fmt.Sprint("unlisted ", r.Rule, " ", r.Advice))
		}
	}
	traces, err := c.Explain(q)
	if err != nil {
		t.Fatal(err)
	}
	for _, trace := range traces {
		lines = append(lines, fmt.Sprint(trace.Rule.ID, " ", trace.Fired, " ", trace.Err))
	}
	slices.Sort(lines)
	return fmt.Sprint(v.Advice, " ", v.Listed, "\n", strings.Join(lines, "\n"))
}

// On the first day after its activation, a rule set is compared with the former set on live payments.
func TestCheckAllocatesNothingOnTheFirstDay(t *testing.T) {
	former := newRuleSet(1, "", "large deny payment.amount >= 100000", "often limit payer.count_1h >= 1000000")
	active := newRuleSet(2, "", "large deny payment.amount >= 1000", "odd deny payment.amount == 777")
	checker := newFirstDayTest(t, Batch{Rules: []RuleSet{active, former}, FormerSet: former, StagedSet: newRuleSet(3, "", "large deny true")})
	stopCount := 0
	checker.config.OnFirstDayPayment = func(payment *FirstDayPayment) { stopCount += len(payment.Stops) }
	checker.Brake(checker.Load().Program.Hash(), []string{"large"})
	q, v := newPaymentQuery(777, testPayee), &risk.Verdict{}
	check := func() {
		if err := checker.Check(q, v); err != nil {
			t.Fatal(err)
		}
	}
	check()
	if n := testing.AllocsPerRun(100, check); n != 0 || stopCount != 102 {
		t.Errorf("a check allocates %v times; %d stops were reported", n, stopCount)
	}
}
