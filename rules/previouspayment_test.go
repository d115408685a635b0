package rules_test

import (
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A [rules.Decision] caches data from the previous payment. Reusing the Decision must not affect
// the next result, even if the phase, the payment fields or the rules differ.
func TestDecisionDoesNotDependOnThePreviousPayment(t *testing.T) {
	smallProgram, err := rules.Compile(newRuleSet(`payment.scene == "inbound" && payment.amount > 5`))
	if err != nil {
		t.Fatal(err)
	}
	programs := []*rules.Program{compileStarterRules(t), smallProgram}
	r := rand.New(rand.NewPCG(3, 4))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	var reused rules.Decision
	p, f, firedCount := programs[0], &rules.Facts{}, 0
	for range 20_000 {
		if r.IntN(10) == 0 {
			p = programs[r.IntN(len(programs))]
		}
		if r.IntN(3) == 0 {
			f.Payment = risk.Payment{Channel: pick("", "app", "APP", "qr_static", "own"), Scene: pick("", "inbound", "outbound", "Inbound"),
				Currency: pick("CNY", "RMB", "USD"), Country: pick("CN", "KH", ""), PayerCountry: pick("CN", "SG")}
		}
		f.Payment.Phase, f.Payment.Amount = risk.Phase(r.IntN(4)), int64(r.IntN(2))*10_000_000
		f.Any.Listed = r.IntN(2) == 0
		f.ByRole[risk.RolePayee].Listed = f.Any.Listed
		var newDecision rules.Decision
		p.Decide(f, &newDecision)
		if p.Decide(f, &reused); !sameDecision(&reused, &newDecision) {
			t.Fatalf("%+v: a reused decision is %s, a new one is %s", f.Payment, describeRules(&reused), describeRules(&newDecision))
		}
		firedCount += len(newDecision.Fired)
	}
	if firedCount < 1000 {
		t.Errorf("rules fired only %d times", firedCount)
	}
}
