package rules

import "testing"

// cel-go estimates the cost of each rule, and expensive rules are refused. Every new version of the
// program estimates the stored rule sets again, so the estimates must never change. If this test
// fails, keep the old cost model or the old version of cel-go. Do not change the expected figures.
func TestRuleCostEstimatesAreStable(t *testing.T) {
	facts := newTable(defaultOffset)
	environment, err := newEnvironment(facts)
	if err != nil {
		t.Fatal(err)
	}
	for expression, want := range map[string]uint64{
		"payee.listed": 1,
		"payee.listed && payment.amount > 100000":       3,
		`payment.mcc in ["5411", "7995"]`:               13,
		`payment.scene.contains("game")`:                12,
		"46 in payee.codes":                             65,
		"payee.codes.exists(c, c == 46)":                386,
		"payee.codes.exists(c, c in [1, 2, 3])":         1154,
		"payee.codes.map(c, c % 10)[0] == 2":            911,
		"payee.codes.filter(c, c > 9).size() > 1":       974,
		"payee.listed ? payer.count_1h > 3 : any.black": 3,
	} {
		checked, issues := environment.Compile(expression)
		if issues.Err() != nil {
			t.Errorf("%s: %v", expression, issues.Err())
			continue
		}
		got, err := environment.EstimateCost(checked, sizeEstimator{facts})
		if err != nil || got.Max != want {
			t.Errorf("%s: got cost %d, want %d (error: %v)", expression, got.Max, want, err)
		}
	}
}
