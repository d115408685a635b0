package node

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving"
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

// In this test, the node answers a check while the brake has reverted a rule. Given the name of
// that rule, an auditor must be able to reproduce the answer from the ledger.
func TestPastCheckReproducesBrakedRules(t *testing.T) {
	node := newTestNode(t)
	node.activateDenyAboveRule(1000)
	node.activateDenyAboveRule(100)
	node.checker.Brake(node.checker.Load().Program.Hash(), []string{"too-large"})
	original := node.checkPayment(500, newPayer(1), newShop(1))
	past, err := NewPast(t.Context(), node.store, []serving.TokenKey{{Epoch: 1, Secret: [32]byte{1, 31: 9}}}, node.at)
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
	if err := past.BrakeRules([]string{"to-large"}); err == nil || err.Error() != `braked: rule set 2 has no rule "to-large"; copy the names from the decision's braked_rules field` {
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
	past, err := NewPast(t.Context(), node.store, []serving.TokenKey{{Epoch: 1, Secret: [32]byte{1, 31: 9}}}, node.at)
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
