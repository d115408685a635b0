package serving

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
)

// The rules show in the advice how many other payments of the merchant a check sees.
const rulesThatCount = `
name: counting
on_error: {pre: deny, in: deny, post: observe}
rules:
  - {id: one, phase: pre, when: payee.count_30d == 1, advice: observe, reason: {en: a, zh: 一}}
  - {id: more, phase: pre, when: payee.count_30d > 1 || payee.habit_payments > 1, advice: step_up, reason: {en: b, zh: 二}}
`

func TestPastPaymentWithAStoredAnswerCountsOnce(t *testing.T) {
	var logs *decisions.Logs
	f := newFixture(t, func(c *Config, checks *check.Config) {
		var err error
		options := decisions.Options{Logger: slog.New(slog.DiscardHandler), Keep: 365 * 24 * time.Hour, Bytes: 1 << 30, Now: c.Now}
		options.Journal = &checklog.Log{Institution: nodeCaller.Institution, Keep: options.Keep, Bytes: options.Bytes}
		if logs, err = decisions.Open(t.TempDir(), options); err != nil {
			t.Fatal(err)
		}
		c.Decisions = decisions.NewRecorder(decisions.NodeIDPrefix{1}, logs, 1_000_000)
		checks.Dynamics = check.NewVelocityCounters(1000, 0, 0)
	})
	defer logs.Close()
	f.activateRules(rulesThatCount)
	type request = apiv1.CheckRequest
	same := func(*request) {}
	useCommonID := func(r *request) { r.Payment.TransactionId = "C-1" }
	payOtherMerchant := func(r *request) { r.Payment.TransactionId, r.Subjects[0].Value = "C-1", "0102/4800" }
	for i, c := range []struct {
		name          string
		first, second func(*request)
		wantCount     int
	}{
		{"a row whose id many payments have", useCommonID, useCommonID, 1},
		{"the same row", same, same, 1},
		{"a row of a live check", func(r *request) { r.Past, r.Payment.TimeMs = false, 0 }, same, 1},
		{"a row without a time", same, func(r *request) { r.Payment.TimeMs = 0 }, 1},
		{"a row with a further identifier", func(r *request) { r.Subjects = r.Subjects[:1] }, same, 1},
		{"a row that was only investigated", func(r *request) { r.Payment.Purpose = "investigation" }, same, 1},
		{"a row whose payee was not checked", func(r *request) { r.Subjects = r.Subjects[1:] }, same, 1},
		{"another amount", same, func(r *request) { r.Payment.Amount++ }, 2},
		{"another currency", same, func(r *request) { r.Payment.Currency = "USD" }, 2},
		{"another payer", same, func(r *request) { r.Subjects[1].Value = "13912345679" }, 2},
		{"another day", same, func(r *request) { r.Payment.TimeMs += 24 * time.Hour.Milliseconds() }, 2},
		{"a live check", same, func(r *request) { r.Past = false }, 2},
	} {
		paidAt := f.At.UnixMilli() - 1000
		ask := func(edit func(*request)) string {
			r := &request{
				Past:    true,
				Payment: &apiv1.Payment{TransactionId: "T-1", TimeMs: paidAt, Amount: 100, Currency: "CNY"},
				Subjects: []*apiv1.Subject{
					{Kind: "merchant", Role: "payee", Value: fmt.Sprint("0102/471", i)},
					{Kind: "phone", Role: "payer", Value: "13912345678"},
				},
			}
			edit(r)
			f.checker.MarkViewComplete(f.At)
			answer, err := f.Answer(t.Context(), r, nodeCaller)
			if err != nil {
				t.Fatal(err)
			}
			return answer.Advice
		}
		for range 40 { // more than a search reads for one key
			ask(payOtherMerchant)
		}
		ask(c.first)
		f.At = f.At.Add(48 * time.Hour)
		if advice := ask(c.second); c.wantCount == 1 && advice != "allow" {
			t.Errorf("%s: got %s, so the payment has seen itself", c.name, advice)
		}
		advice := ask(func(r *request) { r.Past, r.Payment.TransactionId = false, "T-2" })
		if count := map[string]int{"observe": 1, "step_up": 2}[advice]; count != c.wantCount {
			t.Errorf("%s: the merchant has %d payments, want %d", c.name, count, c.wantCount)
		}
	}
}
