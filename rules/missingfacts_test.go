package rules_test

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A newer rule reads a payment counter that did not exist when a past payment was checked. The rule
// might have stopped that payment, unless one of its other conditions is false.
//
// MayHaveStopped ignores conditions on the channel, because Decide tries several spellings of it.
func TestMayHaveStopped(t *testing.T) {
	earlierProgram, err := rules.Compile(newRuleSet("payee.count_1h > 5"))
	if err != nil {
		t.Fatal(err)
	}
	f := &rules.Facts{Payment: risk.Payment{Phase: risk.PhaseIn, Amount: 100, Channel: "app"}}
	for expression, want := range map[string]bool{
		"payer.count_1h > 5":                                                 true,
		"payer.count_1h > 5 && payment.amount >= 100":                        true,
		"payer.count_1h > 5 && payment.amount > 100":                         false,
		"payer.count_1h > 5 || payment.amount > 100":                         true,
		"payer.count_1h > 5 && payer.listed":                                 false,
		"payer.count_1h > 5 && payment.channel == 'web'":                     true, // a condition on the channel is ignored
		"payment.amount * payer.count_1h > 5 && payment.amount % 7 == 1":     false,
		"payment.products_in_use && !payment.products.contains('qr_static')": true,
		"payee.count_1h > 5":                                                 false,
		"payment.amount >= 100":                                              false,
	} {
		p, err := rules.Compile(newRuleSet(expression))
		if err != nil {
			t.Fatalf("%s: %v", expression, err)
		}
		if got := p.FindRulesWithMissingFacts(earlierProgram.NeededFacts()).MayHaveStopped(f); got != want {
			t.Errorf("%s: got %v, want %v", expression, got, want)
		}
	}
}
