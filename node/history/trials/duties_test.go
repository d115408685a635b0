package trials

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

func TestTrialCountsADelayedPaymentThatWouldBeDenied(t *testing.T) {
	const later = "later delay_settlement true"
	trial := New(compileRules(t, later), compileRules(t, later, "mistake deny true"), 1, withoutCounters(t))
	result := runTrial(t, trial, []*apiv1.Decision{newDecision(1, "a", 5, 1), newDecision(2, "b", 5, 2, withListing("deny"))})
	if got, want := formatChange(result.Stopped), "1; mistake 1; deny 1; app 1; below 100 1"; got != want || result.Passing.Payments != 0 {
		t.Errorf("got %q with %d passing, want %q with none", got, result.Passing.Payments, want)
	}
}

// A trial works on stored decisions, so they must contain all that a check uses to cap a rule.
func TestTrialPredictsThePaymentsThatGainADuty(t *testing.T) {
	node := newPolicyNode(t)
	phones := []string{unlistedPhone, goodPayeePhone, laterListedPhone, fraudsterPhone}
	node.setPolicy(func(p *risk.Policy) { p.Deny = 1000 }) // two reports now reach only hold_funds
	node.reportPhone(node.Members[0], goodPayeePhone)
	node.reportPhone(node.Members[1], laterListedPhone)
	node.reportPhone(node.Members[0], fraudsterPhone)
	node.reportPhone(node.Members[1], fraudsterPhone)
	before := node.dutiesOfAllPairs(phones, false)
	random := rand.New(rand.NewPCG(1, 11))
	conditions := []string{"payee.listed", "payer.listed", "any.reporters == 1", "payer.origins >= 2", "!payee.listed", "payment.amount > 0"}
	for version := range uint32(30) {
		condition := conditions[random.IntN(6)] + []string{" && ", " || "}[random.IntN(2)] + conditions[random.IntN(6)]
		text := fmt.Appendf([]byte(ruleSetHeader), "  - {id: new, phase: in, advice: %s, when: '%s', reason: {en: x, zh: x}}\n",
			risk.StepUp+risk.Advice(random.IntN(5)), condition)
		program, err := rules.Compile(text)
		if err != nil {
			t.Fatal(err)
		}
		predicted := node.runTrial(New(nil, program, 0, withoutCounters(t))).Stopped.All.All.Payments
		view := node.checker.Load()
		node.checker.ApplyBatch(check.Batch{Version: view.Version, Head: view.Head, Time: view.Time, Rules: []check.RuleSet{{Version: 1 + version, Text: text}}})
		var gained uint64
		for i, after := range node.dutiesOfAllPairs(phones, true) {
			if after&^before[i] != 0 {
				gained++
			}
		}
		if predicted != gained {
			t.Errorf("the trial finds %d payments, but %d gain a duty under\n%s", predicted, gained, text)
		}
	}
}

// dutiesOfAllPairs checks a payment from each phone to each phone.
func (node *policyNode) dutiesOfAllPairs(phones []string, isLookUp bool) (duties []duty.Set) {
	node.checker.MarkViewComplete(node.At)
	for i, payer := range slices.Repeat(phones, len(phones)) {
		answer, err := node.service.Answer(node.t.Context(), &apiv1.CheckRequest{
			LookUp: isLookUp, Payment: &apiv1.Payment{TransactionId: fmt.Sprint("pair-", i), Amount: 100, Currency: "CNY", Phase: "in"},
			Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payer", Value: payer}, {Kind: "phone", Role: "payee", Value: phones[i/len(phones)]}},
		}, identity.Identity{Institution: "member", Name: "gateway"})
		if err != nil {
			node.t.Fatal(err)
		}
		fold := stored.FoldAnswer(answer, func(*apiv1.Reason) bool { return true })
		duties = append(duties, fold.Duties(100))
	}
	return duties
}

func TestBrakedRuleHidesNoDutyFromATrial(t *testing.T) {
	ownSet := func(advice string) *rules.Program {
		program, err := rules.CompileOwn(fmt.Appendf([]byte(ruleSetHeader),
			"  - {id: all, phase: in, advice: %s, when: payment.amount > 0, reason: {en: x, zh: x}}\n", advice))
		if err != nil {
			t.Fatal(err)
		}
		return program
	}
	node := newPolicyNode(t)
	node.checker.SetOwnRules(check.OwnRules{Program: ownSet("deny"), Former: ownSet("delay_settlement"), Braked: []string{"own/all"}})
	node.checkPayment("1", unlistedPhone, "delay_settlement")
	service := &Service{checker: node.checker, state: node.Store}
	for advice, want := range map[string]uint64{"step_up": 1, "delay_settlement": 0, "deny": 0} { // an unchanged rule stays braked
		trial, err := service.newTrial(node.checker.Load(), candidate{isOwn: true, program: ownSet(advice)}, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := node.runTrial(trial).Stopped.All.All.Payments; got != want {
			t.Errorf("%s: the trial finds %d payments, want %d", advice, got, want)
		}
	}
}
