package rules_test

import (
	"fmt"
	"regexp"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/rules"
)

// describeDecision returns everything that a program decides about a payment, as text. That
// includes any rule that may have failed to fire only because the payment spells a value
// differently.
func describeDecision(p *rules.Program, f *rules.Facts) string {
	d := &rules.Decision{}
	p.Decide(f, d)
	text := fmt.Sprintf("%s %v %v %s", describeRules(d), d.Given, d.Unknown, p.OnError(f.Payment.Phase))
	if missed := p.RuleAffectedByUnknownWords(f, d); missed != nil {
		text += " missed " + missed.ID
	}
	return text
}

// The result of Program.Without must behave like a program compiled from the source with the rules
// deleted. This must hold even for payments with field values that only the deleted rules mention.
func TestWithoutMatchesRecompiledSet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		expressions := make([]string, 8)
		for i := range expressions {
			expressions[i] = grammar{t: t}.boolean(rapid.IntRange(0, 2).Draw(t, "depth"))
			if rapid.Bool().Draw(t, "word") {
				expressions[i] = fmt.Sprintf("payment.channel == %q", rapid.SampledFrom([]string{"kiosk", "KIOSK", "App", "app"}).Draw(t, "channel"))
			}
		}
		program := compileAffordable(t, expressions)
		text, removed := newRuleSet(expressions...), []string{"none"}
		for _, i := range rapid.SliceOfNDistinct(rapid.IntRange(0, 7), 1, 3, rapid.ID[int]).Draw(t, "removed") {
			removed = append(removed, fmt.Sprintf("r%d", i))
			text = regexp.MustCompile(fmt.Sprintf(`(?m)^- id: r%d\n(  .*\n)*`, i)).ReplaceAll(text, nil)
		}
		want, err := rules.Compile(text)
		if err != nil {
			t.Fatal(err)
		}
		got := program.Without(removed...)
		if len(got.Rules()) != len(want.Rules()) || len(program.Rules()) != len(expressions) {
			t.Fatalf("without %v there are %d rules", removed, len(got.Rules()))
		}
		for range 10 {
			f := drawFacts(t)
			if rapid.Bool().Draw(t, "custom channel") {
				f.Payment.Channel = rapid.SampledFrom([]string{"kiosk", "Kiosk", "APP"}).Draw(t, "sent")
			}
			if a, b := describeDecision(got, f), describeDecision(want, f); a != b {
				t.Fatalf("without %v: %s\ncompiled from the shorter text: %s", removed, a, b)
			}
			d := &rules.Decision{}
			if got.Decide(f, d); !sameDecision(d, decideByCEL(t, got, f)) {
				t.Fatalf("without %v, Decide and cel-go disagree: %s", removed, describeRules(d))
			}
		}
	})
}

// WithOnly must equal Without applied to the remaining rules.
func TestWithOnlyComplementsWithout(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		expressions := make([]string, 6)
		for i := range expressions {
			expressions[i] = grammar{t: t}.boolean(1)
		}
		program := compileAffordable(t, expressions)
		kept, removed := []string{"none"}, []string{"none"}
		for _, r := range program.Rules() {
			if rapid.Bool().Draw(t, "kept") {
				kept = append(kept, r.ID)
			} else {
				removed = append(removed, r.ID)
			}
		}
		f := drawFacts(t)
		if a, b := describeDecision(program.WithOnly(kept...), f), describeDecision(program.Without(removed...), f); a != b {
			t.Fatalf("only %v: %s\nwithout %v: %s", kept, a, removed, b)
		}
	})
}

func BenchmarkWithout(b *testing.B) {
	p := compileGenerated(b, 1500)
	for b.Loop() {
		p.Without("r1")
	}
}
