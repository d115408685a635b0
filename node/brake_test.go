package node

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// activateDenyAboveRule activates a rule set that denies payments above an amount.
func (node *testNode) activateDenyAboveRule(amount int) (version uint32) {
	node.t.Helper()
	version = node.publishDenyAboveRule(amount)
	node.applyCommand(node.hub, &risk.ActivateRules{Version: version}, nil, nil)
	return version
}

func (node *testNode) publishDenyAboveRule(amount int) (version uint32) {
	node.t.Helper()
	body := risk.NewBody(fmt.Appendf(nil, `name: allows %[1]d
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: too-large, phase: [pre, in], when: payment.amount > %[1]d, advice: deny, reason: {en: large, zh: 大额}}
`, amount))
	node.applyCommand(node.hub, &risk.PublishRules{Hash: sha256.Sum256(body.Data)}, []risk.Item{{Op: risk.ItemDocument, Commitment: body.Commit()}}, []risk.Body{body})
	head, err := node.store.RulesHead()
	if err != nil {
		node.t.Fatal(err)
	}
	return head.Last
}

// advanceClock moves the clock forward without making the node's data stale.
func (node *testNode) advanceClock(duration time.Duration) {
	node.at = node.at.Add(duration)
	node.checker.MarkViewComplete(node.at)
}

// checkPayment checks a payment and returns the node's answer.
func (node *testNode) checkPayment(amount int64, subjects ...*apiv1.Subject) *apiv1.CheckResponse {
	node.t.Helper()
	answer, err := node.features.checkService().Answer(node.t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: amount, Currency: "CNY", Phase: "in"}, Subjects: subjects}, node.creds.Identity)
	if err != nil {
		node.t.Fatal(err)
	}
	return answer
}

func newPayer(n int) *apiv1.Subject {
	return &apiv1.Subject{Kind: "phone", Role: "payer", Value: fmt.Sprint(13000000000 + n)}
}

func newShop(n int) *apiv1.Subject {
	return &apiv1.Subject{Kind: "merchant", Role: "payee", Value: fmt.Sprint("0102/SHOP", n)}
}

func (node *testNode) expectBrakeCounts(payments, stopped uint64) {
	node.t.Helper()
	got, err := node.rules.brake.GetBrake(node.t.Context(), nil)
	if err != nil {
		node.t.Fatal(err)
	}
	if got.State != "watching" || got.Payments != payments || got.Stopped != stopped {
		node.t.Errorf("got state %s, %d payments, %d stopped payers; want watching, %d, %d", got.State, got.Payments, got.Stopped, payments, stopped)
	}
}

// The brake is a safety mechanism: if a new rule set stops many regular payers, the brake reverts
// the offending rules to the previous set. A caller could try to trigger the brake with fake
// payments.
//
// Here a caller invents 50,000 payers and devices. Each payer makes one allowed payment, and one
// payment that only the new rule set denies. The brake must ignore all of them, because it counts
// only payers who had paid before the rule set became active.
func TestBrakeIgnoresFakePayers(t *testing.T) {
	node := newTestNode(t)
	node.activateDenyAboveRule(1000)
	for n := range 8 {
		node.checkPayment(500, newPayer(n), newShop(n))
	}
	node.advanceClock(time.Hour)
	node.activateDenyAboveRule(100)
	const payers = 50_000
	for n := range payers {
		subjects := []*apiv1.Subject{newPayer(1_000_000 + n), {Kind: "device", Role: "payer", Value: fmt.Sprint("device-", n)}}
		if n%2 == 0 {
			subjects = append(subjects, newShop(n%500))
		}
		if a, b := node.checkPayment(50, subjects...).Advice, node.checkPayment(500, subjects...).Advice; a != "allow" || b != "deny" {
			t.Fatalf("payer %d: got %s and %s, want allow and deny", n, a, b)
		}
	}
	node.expectBrakeCounts(0, 0)
	for n := range 8 {
		node.checkPayment(500, newPayer(n), newShop(n))
		node.checkPayment(50, newPayer(n), newShop(n))
	}
	node.expectBrakeCounts(16, 8)
	if braked := node.checker.BrakedRules(); len(braked) > 0 {
		t.Errorf("the rules %v are braked", braked)
	}
	node.advanceClock(time.Hour)
	node.activateDenyAboveRule(40) // the fake payers paid before this set, so they count now
	node.checkPayment(50, newPayer(1_000_000), newShop(1))
	node.expectBrakeCounts(1, 1)
}

// In this test, the node answers a check while the brake has reverted a rule. Given the name of
// that rule, an auditor must be able to reproduce the answer from the ledger.
func TestPastCheckReproducesBrakedRules(t *testing.T) {
	node := newTestNode(t)
	node.activateDenyAboveRule(1000)
	node.activateDenyAboveRule(100)
	node.checker.Brake(node.checker.Load().Program.Hash(), []string{"too-large"})
	original := node.checkPayment(500, newPayer(1), newShop(1))
	past, err := NewPast(t.Context(), node.store, []TokenKey{{Epoch: 1, Secret: [32]byte{1, 31: 9}}}, node.at)
	if err != nil {
		t.Fatal(err)
	}
	checkAgain := func() *apiv1.CheckResponse {
		t.Helper()
		answer, err := past.Check(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 500, Currency: "CNY", Phase: "in"}, Subjects: []*apiv1.Subject{newPayer(1), newShop(1)}})
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	if got := checkAgain(); got.Advice != "deny" || len(got.BrakedRules) > 0 {
		t.Errorf("without the brake the answer is %s, with braked rules %v", got.Advice, got.BrakedRules)
	}
	if err := past.BrakeRules([]string{"to-large"}); err == nil || err.Error() != `braked: rule set 2 has no rule "to-large"; copy the names from the answer's braked_rules field` {
		t.Errorf("a misspelt rule: %v", err)
	}
	if err := past.BrakeRules(original.BrakedRules); err != nil {
		t.Fatal(err)
	}
	if got := checkAgain(); got.Advice != "allow" || original.Advice != "allow" || !slices.Equal(got.BrakedRules, original.BrakedRules) {
		t.Errorf("the node answered %s with braked rules %v; the replay answers %s with %v", original.Advice, original.BrakedRules, got.Advice, got.BrakedRules)
	}
}

// Rule set 3 is active only at the bank, and set 2 everywhere else. The brake can revert rules of
// set 3 to set 1. "too-large@1" means the rule too-large, reverted to its version in set 1.
func TestPastCheckReproducesStagedRuleSet(t *testing.T) {
	node := newTestNode(t)
	node.activateDenyAboveRule(1000)
	node.activateDenyAboveRule(200)
	node.applyCommand(node.hub, &risk.NodeRecord{Node: risk.ID{5}, Name: "n5", Institution: "Bank", Raft: "r:1", API: "a:1", HTTP: "h:1", Suffrage: risk.NonVoter, LogKey: newReporter('n', 1).publicKey(0)}, nil, nil)
	node.applyCommand(node.hub, &risk.SetRulesStage{Version: node.publishDenyAboveRule(100), Stage: risk.RulesAtSomeInstitutions, StopLimitPPM: risk.DefaultStopLimit, Institutions: []string{"Bank"}}, nil, nil)
	past, err := NewPast(t.Context(), node.store, []TokenKey{{Epoch: 1, Secret: [32]byte{1, 31: 9}}}, node.at)
	if err != nil {
		t.Fatal(err)
	}
	expectAnswers := func(step string, version uint32, want ...string) {
		t.Helper()
		for i, amount := range []int64{150, 500} {
			answer, err := past.Check(t.Context(), &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: amount, Currency: "CNY", Phase: "in"}, Subjects: []*apiv1.Subject{newPayer(1), newShop(1)}})
			if err != nil || answer.Advice != want[i] || answer.RulesVersion != version {
				t.Errorf("%s: the answer to a payment of %d is %v, %v; want %s by set %d", step, amount, answer, err, want[i], version)
			}
		}
	}
	expectAnswers("at another institution", 2, "allow", "deny")
	if past.AnswerAs("Bnak") == nil {
		t.Error("a misspelt institution is accepted")
	}
	if err := past.AnswerAs("Bank"); err != nil {
		t.Fatal(err)
	}
	expectAnswers("at the bank", 3, "deny", "deny")
	for _, invalid := range []string{"too-large@x", "too-large@9"} {
		if past.BrakeRules([]string{invalid}) == nil {
			t.Errorf("%s is accepted", invalid)
		}
	}
	if err := past.BrakeRules([]string{"too-large@1"}); err != nil {
		t.Fatal(err)
	}
	expectAnswers("at the bank, as in set 1", 3, "allow", "allow")
}
