package main

import (
	"fmt"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
)

// hasEveryCounter reports whether the release has the data of fillCounters and makeOwnControls.
func (r *release) hasEveryCounter() bool { return r.isAtLeast("v0.9.0") }

// velocityFacts are values that fillCounters leaves in a node. Each list has the windows 24h, 7d and 30d.
var velocityFacts = []wantedFact{
	{"ownrules publication", `{"name":"own fixture","rules":11}`},
	{"counters of " + monthlyPayer, `{"count":[1,2,3],"amount":[10000,30000,70000],"habit_payments":3}`},
	{"today of " + monthlyPayer, `{"count":1,"amount":10000}`},
	{"counters of " + outcomePayer("confirmed_fraud"), `{"frauds":[1,1,1],"signs":1}`},
	{"counters of " + quietPayee, `{"count":[6,7,8],"amount":[15000,35000,75000],"parties":[6,6,6]}`},
	{"counters of " + quietPayee, `{"declined":[1,1,1],"frauds":[2,2,2],"refunds":[1,1,1],"refunded":[300,300,300]}`},
	{"today of " + quietPayee, `{"count":5,"amount":14000}`},
	{"counters of " + busyPayee + " in SGD", `{"count":[151,151,151],"amount":[26175,26175,26175]}`},
	{"counters of " + busyPayee + " in SGD", `{"habit_payments":150,"habit_mean":174,"habit_spread":43}`},
	{"counters of " + busyPayee + " in MYR", `{"amount":[7000,7000,7000]}`},
	{"today of " + busyPayee + " in SGD", `{"count":151,"amount":26175}`},
	{"counters of " + sharedDevice, `{"count":[5,5,5],"parties":[5,5,5]}`},
	{"counters of " + sharedIP, `{"count":[5,5,5],"parties":[5,5,5]}`},
	{"counters of " + testedCard, `{"amount":[5000,5000,5000],"declined":[1,1,1]}`},
	{"advice " + sharedDevice, `{"advice":"step_up","listed":false}`},
	{"check " + namedPayment, `{"answer":{"advice":"allow"}}`},
}

// outcomeFacts returns a stored decision with each kind of outcome.
func outcomeFacts() (facts []wantedFact) {
	for _, outcome := range outcomeKinds {
		fields := fmt.Sprintf(`{"outcomes":[{"result":%q,"note":"fixture 示例"}]}`, outcome)
		facts = append(facts, wantedFact{"check " + outcomePayment(outcome), fields})
	}
	return facts
}

// continueMonthlyLimit expects an own rule to offer what the release's payments have left of a 30-day limit.
func (n *openedRelease) continueMonthlyLimit(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	answer := s.check(n.localClient, map[string]string{
		"transaction_id": "V-month-new", "payer.email": monthlyPayer, "amount": "50000", "currency": "SGD",
	})
	const rest = 100000 - 40000 - 20000 - 10000
	if s.err != nil || answer.GetLimitAmount() != rest {
		t.Errorf("the payer may pay %d, want %d: %v, %v", answer.GetLimitAmount(), rest, answer, s.err)
	}
}
