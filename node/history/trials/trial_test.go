package trials

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/rules"
)

const ruleSetHeader = "name: t\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n"

// compileRules compiles rules that are written as "id advice condition".
func compileRules(t testing.TB, lines ...string) *rules.Program {
	t.Helper()
	text := ruleSetHeader
	for _, line := range lines {
		fields := strings.SplitN(line, " ", 3)
		text += fmt.Sprintf("  - {id: %s, phase: [pre, in], advice: %s, when: '%s', reason: {en: x, zh: x}}\n", fields[0], fields[1], fields[2])
	}
	p, err := rules.Compile([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

const noon = int64(1_790_000_000_000)

// newDecision returns a recorded decision that allows a payment. amount is in units of 10 yuan.
func newDecision(number int, transactionID string, amount int64, payee byte, options ...func(*apiv1.Decision)) *apiv1.Decision {
	var id decisions.ID
	atMillis := noon + int64(number)
	binary.BigEndian.PutUint16(id[:2], uint16(atMillis>>32))
	binary.BigEndian.PutUint32(id[2:6], uint32(atMillis))
	binary.BigEndian.PutUint64(id[8:], uint64(number))
	d := &apiv1.Decision{Id: id.String(), AtMs: atMillis, Payment: &apiv1.Payment{TransactionId: transactionID, Amount: amount * 1000, Currency: "CNY", Phase: "in", Channel: "app"},
		Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: append([]byte{payee}, make([]byte, 15)...)}}}},
		Answer:   &apiv1.CheckResponse{Advice: "allow", RulesVersion: 1}}
	for _, option := range options {
		option(d)
	}
	return d
}

func withListing(advice string) func(*apiv1.Decision) {
	return func(d *apiv1.Decision) {
		d.Answer.Advice, d.Answer.Reasons = advice, []*apiv1.Reason{{Listing: "12.0", Advice: advice}}
	}
}

func newOutcome(transactionID, result string, atMillis int64) *apiv1.PaymentOutcome {
	return &apiv1.PaymentOutcome{TransactionId: transactionID, Result: result, AtMs: atMillis}
}

// runTrial feeds answers and outcomes to trial and returns the exact counts, without empty rows.
// In the result, Reach counts all payments in the trial.
func runTrial(t testing.TB, trial *Trial, answers []*apiv1.Decision, outcomes ...*apiv1.PaymentOutcome) *apiv1.TrialResult {
	t.Helper()
	for _, d := range answers {
		if err := trial.Add(d); err != nil {
			t.Fatal(err)
		}
	}
	for _, o := range outcomes {
		if trial.WantsOutcome(o) {
			trial.SeeOutcome(o)
		}
	}
	result := trial.Result()
	StripTrialMergeData(result)
	return result
}

// formatChange formats a change as "TOTAL; ROW COUNT; ROW COUNT; …".
func formatChange(c *apiv1.Change) string {
	parts := []string{fmt.Sprint(c.All.All.Payments)} // the total row, with any outcome
	for _, tallies := range [][]*apiv1.Tally{c.ByRule, c.ByAdvice, c.ByChannel, c.ByAmount} {
		for _, tally := range tallies {
			parts = append(parts, fmt.Sprint(tally.Name, " ", tally.All.Payments))
		}
	}
	return strings.Join(parts, "; ")
}

func withoutCounters(*testing.T) func(uint32) *rules.NeededFacts {
	return func(uint32) *rules.NeededFacts { return &rules.NeededFacts{} }
}

func TestTrialCountsStoppedAndReleasedPayments(t *testing.T) {
	active := compileRules(t, "huge deny payment.amount >= 900000", "odd observe payment.amount == 7000")
	candidate := compileRules(t, "large deny payment.amount >= 500000", "round step_up payment.amount == 600000", "small observe payment.amount < 5000")
	trial := New(active, candidate, 5, withoutCounters(t))
	result := runTrial(t, trial, []*apiv1.Decision{
		newDecision(1, "passes-both", 10, 1),
		newDecision(2, "observed", 7, 1),
		newDecision(3, "new", 500, 1),
		newDecision(4, "new-by-two", 600, 2),
		newDecision(5, "stopped-by-both", 950, 3),
		newDecision(6, "listed", 700, 3, withListing("deny")),
		newDecision(7, "listed-mildly", 700, 3, withListing("observe")),
	})
	if result.Reach.Payments.Payments != 7 || result.Passing.Payments != 5 {
		t.Errorf("got %v payments and %v passing, want 7 and 5", result.Reach.Payments, result.Passing)
	}
	if got, want := formatChange(result.Stopped), "3; large 3; round 1; deny 3; app 3; 1,000 to 9,999 3"; got != want {
		t.Errorf("stopped: %s\nwant     %s", got, want)
	}
	if got := formatChange(result.Released); got != "0" {
		t.Errorf("released: got %s, want 0", got)
	}
	reversed := runTrial(t, New(candidate, active, 5, withoutCounters(t)), []*apiv1.Decision{newDecision(3, "new", 500, 1), newDecision(5, "stopped-by-both", 950, 3)})
	if got, want := formatChange(reversed.Released), "1; large 1; deny 1; app 1; 1,000 to 9,999 1"; got != want {
		t.Errorf("with the rule sets exchanged, released: %s\nwant %s", got, want)
	}
}

// step_up requests identity verification, so it does not stop a payer who is already verified.
func TestIdentifiedPayerIsStoppedOnlyByStricterRules(t *testing.T) {
	identified := func(d *apiv1.Decision) {
		d.Answer.Reasons = []*apiv1.Reason{{Listing: "12.0", Advice: "step_up"}, {Rule: "identity_check", Advice: "allow"}}
	}
	trial := New(nil, compileRules(t, "small step_up payment.amount > 1500", "large limit payment.amount > 2500"), 0, withoutCounters(t))
	result := runTrial(t, trial, []*apiv1.Decision{newDecision(1, "T-1", 2, 1, identified), newDecision(2, "T-2", 3, 1, identified), newDecision(3, "T-3", 2, 1)})
	if got := formatChange(result.Stopped); !strings.HasPrefix(got, "2; small 1; large 1; ") {
		t.Error(got)
	}
}

func TestPaymentWithSeveralAnswersCountsOnce(t *testing.T) {
	active, candidate := compileRules(t, "look-up deny payment.mcc == \"7995\""), compileRules(t, "large deny payment.amount >= 500000")
	isGambling := func(d *apiv1.Decision) { d.Payment.Mcc = "7995" }
	result := runTrial(t, New(active, candidate, 5, withoutCounters(t)), []*apiv1.Decision{
		newDecision(9, "T-1", 500, 1), newDecision(8, "T-1", 500, 1), newDecision(7, "T-1", 0, 1, inPhase("pre")),
		newDecision(6, "T-2", 500, 1), newDecision(5, "T-2", 0, 1, inPhase("pre"), isGambling), // the active set stops this answer
		newDecision(4, "", 500, 1), newDecision(3, "", 500, 1), // no transaction ID, so these count separately
	})
	if result.Reach.Payments.Payments != 4 || result.Passing.Payments != 3 || result.Stopped.All.All.Payments != 3 || len(result.Examples) != 3 {
		t.Errorf("got %v payments, %v passing, %v stopped, %d examples; want 4, 3, 3, 3", result.Reach.Payments, result.Passing, result.Stopped.All.All, len(result.Examples))
	}
}

func TestTrialUsesLatestOutcomeAndSortsExamples(t *testing.T) {
	trial := New(nil, compileRules(t, "all deny payment.amount >= 0"), 2, withoutCounters(t))
	result := runTrial(t, trial, []*apiv1.Decision{newDecision(5, "fraud", 1, 1), newDecision(4, "open", 1, 1), newDecision(3, "good", 1, 1), newDecision(2, "passed", 1, 1)},
		newOutcome("good", "confirmed_good", noon+20), newOutcome("good", "charged_back", noon+10), newOutcome("fraud", "approved", noon+40), newOutcome("fraud", "confirmed_fraud", noon+30),
		newOutcome("unknown", "approved", noon))
	all := result.Stopped.All
	if all.ConfirmedGood.Payments != 1 || all.ConfirmedFraud.Payments != 1 || all.ChargedBack.Payments != 0 || all.Approved.Payments != 1 {
		t.Errorf("got unexpected outcomes %v", all)
	}
	var got []string
	for _, e := range result.Examples {
		got = append(got, e.TransactionId+" "+e.Outcome+" "+strings.Join(e.Rules, ","))
	}
	if want := []string{"good confirmed_good all", "open  all"}; !slices.Equal(got, want) {
		t.Errorf("examples %q, want %q", got, want)
	}
}

// Payments to two payees share a transaction ID. Only one of the payments is a fraud.
func TestOutcomeDistinguishesPaymentsWithSameTransactionID(t *testing.T) {
	trial := New(nil, compileRules(t, "all deny payment.amount >= 0"), 2, withoutCounters(t))
	first, second := newDecision(5, "42", 1, 1), newDecision(4, "42", 1, 2)
	fraud := newOutcome("42", "confirmed_fraud", noon)
	fraud.DecisionId = second.Id
	result := runTrial(t, trial, []*apiv1.Decision{first, second, newDecision(3, "42", 1, 2), newDecision(2, "null", 1, 1), newDecision(1, "null", 1, 1)}, fraud)
	if all := result.Stopped.All; all.All.Payments != 4 || all.ConfirmedFraud.Payments != 1 {
		t.Errorf("got %d payments and %d frauds, want 4 and 1", all.All.Payments, all.ConfirmedFraud.Payments)
	}
	for _, e := range result.Examples {
		if (e.Outcome != "") != (e.DecisionId == second.Id) {
			t.Errorf("answer %s: got unexpected outcome %q", e.DecisionId, e.Outcome)
		}
	}
}

// A rule that reads a counter which was not recorded at the time must be reported as untestable,
// not evaluated with a zero counter.
func TestRuleWithoutCountersIsReported(t *testing.T) {
	oldRules := compileRules(t, "often observe payer.count_1h > 3")
	candidate := compileRules(t, "often deny payer.count_1h > 3", "daily deny payer.count_24h > 3", "payees deny payee.count_1h > 3", "large deny payment.amount > 0")
	result := runTrial(t, New(nil, candidate, 0, func(version uint32) *rules.NeededFacts {
		if version == 1 {
			return oldRules.NeededFacts()
		}
		return nil // no longer stored
	}), []*apiv1.Decision{newDecision(1, "a", 1, 1), newDecision(2, "b", 1, 1), newDecision(3, "c", 1, 1, func(d *apiv1.Decision) { d.Answer.RulesVersion = 7 })})
	var got []string
	for _, untestableRule := range result.Blind {
		got = append(got, fmt.Sprint(untestableRule.Name, " ", untestableRule.All.Payments))
	}
	if want := []string{"daily 3", "often 1", "payees 3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHitsCountOnlyUnchangedConditions(t *testing.T) {
	program := compileRules(t, "large deny payment.amount >= 500000", "watch observe payment.amount < 9", "never deny payment.amount < 0")
	h := NewHits(program, func(version uint32) map[string]bool { return map[string]bool{"large": true, "watch": version == 2} })
	withRule := func(version uint32, rule, advice string, shadow ...string) func(*apiv1.Decision) {
		return func(d *apiv1.Decision) {
			d.Answer.RulesVersion, d.Answer.Shadow = version, shadow
			if rule != "" {
				d.Answer.Reasons = []*apiv1.Reason{{Rule: rule, Advice: advice}}
			}
		}
	}
	for _, d := range []*apiv1.Decision{
		newDecision(1, "T-1", 1, 1, withRule(2, "large", "deny", "watch")), newDecision(2, "T-1", 1, 1, withRule(2, "large", "step_up")),
		newDecision(3, "T-2", 1, 1, withRule(2, "large", "step_up")), newDecision(4, "T-3", 1, 1, withRule(1, "", "", "watch")), newDecision(5, "T-4", 1, 1),
		// The node's emergency brake had reverted both rules, so this answer must not count for
		// them.
		newDecision(6, "T-4", 1, 1, withRule(2, "large", "deny", "watch"), func(d *apiv1.Decision) { d.Answer.BrakedRules = []string{"large", "watch"} }),
	} {
		if err := h.Add(d); err != nil {
			t.Fatal(err)
		}
	}
	result := h.Result()
	StripHitsMergeData(result)
	var got []string
	for _, r := range result.Rules {
		line := fmt.Sprint(r.Rule, " ", r.Live.All.Payments, " ", r.Shadow.All.Payments)
		for _, a := range r.ByAdvice {
			line += fmt.Sprint(" ", a.Name, " ", a.All.Payments)
		}
		got = append(got, line)
	}
	if want := []string{"large 2 0 step_up 1 deny 1", "watch 0 1", "never 0 0"}; !slices.Equal(got, want) || result.Reach.Payments.Payments != 4 {
		t.Errorf("got %q for %v payments, want %q", got, result.Reach.Payments, want)
	}
}

func TestHitsIncludeStagedRules(t *testing.T) {
	active := compileRules(t, "large deny payment.amount >= 500000", "same deny payment.amount < 9")
	staged := compileRules(t, "large deny payment.amount >= 100000", "same deny payment.amount < 9", "new limit payment.amount > 7")
	staged.Version = 3
	h := NewHits(active, func(version uint32) map[string]bool { return map[string]bool{"large": version == 2, "same": true} })
	h.AddStaged(staged)
	withRules := func(version uint32, shadow []string, matchingRules ...string) func(*apiv1.Decision) {
		return func(d *apiv1.Decision) {
			d.Answer.RulesVersion, d.Answer.Shadow = version, shadow
			for _, rule := range matchingRules {
				d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Rule: rule, Advice: "deny"})
			}
		}
	}
	for _, d := range []*apiv1.Decision{
		newDecision(1, "T-1", 1, 1, withRules(2, []string{"large@3", "same@3"}, "large", "same")),
		newDecision(2, "T-2", 1, 1, withRules(2, []string{"large@3", "new@3"})),
		newDecision(3, "T-3", 1, 1, withRules(2, []string{"large@1"})), // a rule of an earlier staged set
		newDecision(4, "T-4", 1, 1, withRules(3, nil, "large", "same")),
	} {
		if err := h.Add(d); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, r := range h.Result().Rules {
		got = append(got, fmt.Sprint(r.Rule, " ", r.Live.All.Payments, " ", r.Shadow.All.Payments))
	}
	if want := []string{"large 1 0", "same 2 0", "large@3 1 2", "new@3 0 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
