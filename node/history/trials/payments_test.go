package trials

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

func withPayer(kind string, number int) func(*apiv1.Decision) {
	return func(d *apiv1.Decision) {
		token := &apiv1.AskedToken{Epoch: 3, Token: fmt.Appendf(nil, "%016d", number)}
		d.Subjects = append(d.Subjects, &apiv1.Subject{Kind: kind, Role: "payer", Tokens: []*apiv1.AskedToken{token}})
	}
}

func inPhase(phase string) func(*apiv1.Decision) {
	return func(d *apiv1.Decision) { d.Payment.Phase = phase }
}

func outcomeFor(d *apiv1.Decision, result string, atMs int64) *apiv1.PaymentOutcome {
	return &apiv1.PaymentOutcome{DecisionId: d.Id, TransactionId: d.Payment.TransactionId, Result: result, AtMs: atMs}
}

func TestEachCardAndAmountOnAnOrderIsAPayment(t *testing.T) {
	var checks []*apiv1.Decision
	add := func(order string, amount int64, phase string, options ...func(*apiv1.Decision)) {
		checks = append(checks, newDecision(len(checks), order, amount, 1, append(options, inPhase(phase))...))
	}
	for card := range 3 {
		add("A", 60, "pre", withPayer("card", card))
	}
	for card := range 4 {
		add("B", 60, "pre", withPayer("card", card), withPayer("phone", 1))
	}
	add("C", 60, "pre", withPayer("card", 1))
	add("C", 70, "pre", withPayer("card", 1))
	add("D", 60, "pre", withPayer("card", 1))
	add("D", 60, "in", withPayer("card", 1))
	result := runTrial(t, New(nil, compileRules(t, "all deny payment.amount > 0"), 0, withoutCounters(t)), checks,
		outcomeFor(checks[2], "charged_back", noon+200), outcomeFor(checks[2], "confirmed_fraud", noon+100))
	if all := result.Stopped.All; all.All.Payments != 10 || all.ConfirmedFraud.Payments != 1 || all.ChargedBack.Payments != 0 {
		t.Errorf("got %v, want 10 payments with one confirmed fraud", all)
	}
}

// randomChecks returns checks with retries, reused and missing ids, and late outcomes. The rule "some"
// matches those with an MCC.
func randomChecks(random *rand.Rand, count int) (checks []*apiv1.Decision) {
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	for atMs := 0; len(checks) < count; atMs += random.IntN(600_000) {
		order := pick("", "N/A", fmt.Sprint("R-", random.IntN(20)), fmt.Sprint("T-", atMs), fmt.Sprint("T-", atMs))
		payee := byte(1 + random.IntN(3))
		for range 1 + random.IntN(5) {
			atMs += 1 + random.IntN(30_000)
			d := newDecision(atMs, order, random.Int64N(3), payee, inPhase(pick("pre", "pre", "in", "in", "post")))
			for _, kind := range []string{"card", "phone", "device"} {
				if random.IntN(3) > 0 {
					withPayer(kind, random.IntN(5)/4)(d)
				}
			}
			d.Payment.Currency = pick("CNY", "CNY", "CNY", "RMB", "USD")
			d.Payment.Purpose = pick("", "", "", "", "", "onboarding")
			d.Payment.TimeMs = []int64{0, 0, d.AtMs, d.AtMs - random.Int64N(2*payment.RepeatWindowMillis)}[random.IntN(4)]
			if len(checks) > 0 && random.IntN(2) == 0 {
				previous := checks[len(checks)-1]
				d.Subjects, d.Payment.Amount = previous.Subjects, previous.Payment.Amount
			}
			d.Answer.Advice = pick("allow", "allow", "deny")
			if random.IntN(5) == 0 && d.Payment.Phase != "post" {
				d.Payment.Mcc, d.Answer.Shadow = "7995", []string{"some"}
			}
			for outcomeMs := d.AtMs; random.IntN(2) == 0; {
				outcomeMs += random.Int64N(3) * 10_000
				result := pick("approved", "approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good")
				d.Outcomes = append(d.Outcomes, outcomeFor(d, result, outcomeMs))
			}
			checks = append(checks, d)
		}
	}
	return checks
}

func TestCountsAgreeWithPaymentGroup(t *testing.T) {
	const seed = 1
	random := rand.New(rand.NewPCG(seed, 0))
	checks := randomChecks(random, 10_000)
	payments, want := stored.GroupAll(checks), newTally("")
	countedPayments := len(stored.Group(checks))
	for _, p := range payments {
		if slices.ContainsFunc(stored.Decisions(p.Checks, p.Others), func(d *apiv1.Decision) bool { return d.Payment.Mcc != "" }) {
			(&markedPayment{authorization: p.Authorization(), finding: p.Finding().Result}).addTo(want)
		}
	}
	stripTally(want)

	var outcomes []*apiv1.PaymentOutcome
	for _, d := range checks {
		outcomes, d.Outcomes = append(outcomes, d.Outcomes...), nil
	}
	program := compileRules(t, `some deny payment.mcc == "7995"`)
	trial := New(nil, program, 0, withoutCounters(t))
	otherTrial := New(nil, compileRules(t, "all deny payment.amount >= 0"), 0, withoutCounters(t))
	hits := NewHits(program, func(uint32) map[string]bool { return map[string]bool{"some": true} })
	for _, processor := range []answerProcessor{trial, otherTrial, hits} {
		for _, i := range random.Perm(len(checks)) {
			if err := processor.Add(checks[i]); err != nil {
				t.Fatal(err)
			}
		}
		for _, o := range slices.Backward(outcomes) {
			if processor.WantsOutcome(o) {
				processor.SeeOutcome(o)
			}
		}
	}
	tried, counted := trial.Result(), hits.Result()
	// Otherwise the hub could average out the noise on the total by asking about different rules.
	if tried.Reach.String() != otherTrial.Result().Reach.String() {
		t.Errorf("seed %d: the total or its checksum depends on the question", seed)
	}
	if got := tried.Reach.Payments.Payments; got != uint64(len(payments)) {
		t.Errorf("seed %d: got %d payments, want %d", seed, got, len(payments))
	}
	if got := counted.Reach.Payments.Payments; got != uint64(countedPayments) {
		t.Errorf("seed %d: hits has %d payments, want %d", seed, got, countedPayments)
	}
	for name, got := range map[string]*apiv1.Tally{"trial": tried.Stopped.All, "hits": counted.Rules[0].Shadow} {
		if stripTally(got); got.String() != want.String() {
			t.Errorf("seed %d, %s:\ngot  %v\nwant %v", seed, name, got, want)
		}
	}
}

func TestOrderLargerThanABatchLosesNoCheck(t *testing.T) {
	set, count := newPaymentSet(), 0
	for i := range maxGroupedChecks + 1 {
		set.addCheck(newDecision(i, "TEST", 1, 1, withPayer("card", i)), marks{}, false)
	}
	set.visitPayments(func(*markedPayment) { count++ })
	if count != maxGroupedChecks+1 {
		t.Errorf("got %d payments, want %d", count, maxGroupedChecks+1)
	}
}

func TestRefusedCardDoesNotShareTheOutcomeOfAnotherCard(t *testing.T) {
	refused := newDecision(1, "A", 1, 1, withPayer("card", 1), withListing("deny"))
	verified := newDecision(2, "A", 1, 1, withPayer("card", 2))
	verified.Answer.Reasons = []*apiv1.Reason{{Rule: risk.ReasonIdentity, Advice: "allow"}}
	tally := newRefusalTally(nil)
	if err := errors.Join(tally.Add(refused), tally.addVerifiedAnswer(verified)); err != nil {
		t.Fatal(err)
	}
	tally.SeeOutcome(outcomeFor(verified, "confirmed_fraud", noon+100))
	if row := tally.result().Refusals[0]; row.Payments.Payments != 1 || row.WithKnownOutcome() != 0 {
		t.Errorf("got %d refusals and %d known outcomes, want 1 and 0", row.Payments.Payments, row.WithKnownOutcome())
	}
}
