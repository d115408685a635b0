package rules

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

const ownHead = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  age: {type: 0..40000, default: -1, meaning: {en: a, zh: a}}
  kyc: {type: [none, basic, 三类], default: unknown, meaning: {en: k, zh: k}}
  first: {type: bool, default: false, meaning: {en: f, zh: f}}
`

func ownSource(when, fields string) string {
	return fmt.Sprintf("%srules:\n  - {id: r, phase: in, when: %q, reason: {en: r, zh: r}, %s}\n", ownHead, when, fields)
}

func mustCompileOwn(t *testing.T, source string) *Program {
	t.Helper()
	p, err := CompileOwn([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOnlyDeclaredValuesAreKept(t *testing.T) {
	p := mustCompileOwn(t, ownHead+"rules: []")
	for _, c := range []struct{ name, sent, kept string }{
		{"age", " 12 ", "12"}, {"age", "12.0", "12"}, {"age", "-1", "-1"}, {"age", "40000", "40000"},
		{"age", "40001", "40000"}, {"age", "-2", ""}, {"age", "12.5", ""}, {"age", "13800138000", "40000"}, {"age", "1e3", "1000"},
		{"kyc", "BASIC", "basic"}, {"kyc", "三类", "三类"}, {"kyc", "unknown", "unknown"}, {"kyc", "Zhang San", ""},
		{"first", "TRUE", "true"}, {"first", "否", "false"}, {"first", "2", ""},
	} {
		var own OwnFacts
		p.ReadFacts([]risk.Fact{{Name: "other", Value: "1"}, {Name: c.name, Value: c.sent}}, &own)
		index := p.table.declaredIndex[c.name]
		kept := string(own.AppendValue(nil, index))
		if kept != c.kept || (own.Unreadable != 0) != (c.kept == "") || own.Undeclared != 1 || own.Missing != 7&^(1<<index) {
			t.Errorf("%s=%q: kept %q; %b %b %b", c.name, c.sent, kept, own.Missing, own.Unreadable, own.Undeclared)
		}
	}
}

func TestMistakeInOwnSetGivesOneProblem(t *testing.T) {
	withFact := func(declaration string) string { return ownHead + "  " + declaration + "\nrules: []" }
	const meaning = ", meaning: {en: x, zh: x}}"
	for want, source := range map[string]string{
		"also needs a default":        withFact("x: 0..5"),
		"is not a type":               withFact("x: {type: 0.0..1.0, default: 0" + meaning),
		"could be an identifier":      withFact("x: {type: 0..99999999999, default: 0" + meaning),
		"default is missing":          withFact("x: {type: bool" + meaning),
		"for a third value":           withFact("x: {type: bool, default: unknown" + meaning),
		"is not a valid enum value":   withFact("x: {type: [a b], default: c" + meaning),
		"case-insensitive":            withFact("x: {type: [a, A], default: c" + meaning),
		"a name is not valid":         withFact("Score: {type: bool, default: false" + meaning),
		"at most 64 are allowed":      withFact(strings.Repeat("x: bool\n  ", 62)),
		"at most 500 are allowed":     ownHead + "rules:\n" + strings.Repeat("  - {}\n", 501),
		`did you mean "facts.age"`:    ownSource("facts.agee > 1", "advice: deny"),
		"only if the advice is limit": ownSource("true", "advice: deny, limit: 5"),
		"must be a whole number":      ownSource("true", "advice: limit, limit: 5.5"),
		"zh is missing":               ownSource("true", "advice: deny, public_reason: {en: x}"),
	} {
		_, err := CompileOwn([]byte(source))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := Compile([]byte(ownSource("facts.first", "advice: deny"))); err == nil {
		t.Error("the hub can declare facts")
	}
}

func TestOwnRuleIsNoStricterThanTheListingThatDecides(t *testing.T) {
	for when, want := range map[string]risk.Advice{
		`payee.listed && facts.age == 5`:      risk.StepUp,
		`payee.listed || facts.first`:         risk.StepUp,
		`payee.level + facts.age > 5`:         risk.StepUp,
		`payee.codes[0] == 12`:                risk.StepUp,
		`(payee.listed ? facts.age : 0) == 5`: risk.StepUp,
		`payee.listed || facts.age == 5`:      risk.Deny,
		`!payer.listed && facts.age == 5`:     risk.Deny,
	} {
		p := mustCompileOwn(t, ownSource(when, "advice: deny"))
		listed := SubjectFacts{Present: true, Listed: true, Suspect: true, Level: 2, Codes: []uint16{12}, AtMost: risk.StepUp}
		f, d := &Facts{Any: listed, Own: &OwnFacts{}}, &Decision{}
		f.ByRole[risk.RolePayee] = listed
		p.ReadFacts([]risk.Fact{{Name: "age", Value: "5"}}, f.Own)
		if p.Decide(f, d); d.Advice != want {
			t.Errorf("%s: got %v, want %v", when, d.Advice, want)
		}
	}
}

func TestLintOfOwnRules(t *testing.T) {
	for when, want := range map[string]string{
		`facts.age < 7 && payment.amount > 500000`:   "also matches checks that lack facts.age",
		`facts.kyc == "Basic"`:                       "which is not declared",
		`facts.kyc < "full"`:                         "compared alphabetically",
		`facts.age > 50000`:                          "never true",
		`payee.listed && facts.first`:                "capped at what that listing allows",
		`!facts.first`:                               "facts.first is false if a check lacks it",
		`facts.age >= 0 && facts.age < 7`:            "",
		`facts.age == -1 && payment.amount > 500000`: "",
	} {
		p := mustCompileOwn(t, ownSource(when, "advice: deny"))
		warnings := p.Warnings()
		if !strings.Contains(fmt.Sprint(warnings), want) || want == "" && len(warnings) > 0 || len(p.NoticeWarnings()) != 1 {
			t.Errorf("%s: got %v and %v, want %q", when, warnings, p.NoticeWarnings(), want)
		}
	}
}

func TestLimitsAgreeWithCELAtTheEdges(t *testing.T) {
	edges := []int64{math.MinInt64, -1 << 32, -7, -1, 0, 1, 7, 1 << 31, 1 << 32, math.MaxInt64}
	for _, operator := range "+-*/%" {
		p := mustCompileOwn(t, ownSource("true", fmt.Sprintf("advice: limit, limit: payment.amount %c payer.paid_amount_today", operator)))
		if protocol, _ := p.NeededProtocol(); protocol != 9 || !p.NeededFacts().ReadsToday() {
			t.Errorf("protocol %d, %+v", protocol, p.NeededFacts())
		}
		fast := p.rules[0].amount
		slow := &compiledLimit{celProgram: fast.celProgram}
		f := &Facts{}
		for _, f.Payment.Amount = range edges {
			for _, f.ByRole[risk.RolePayer].Moves.PaidAmountToday = range edges {
				if got, want := fast.compute(p.table, f, true), slow.compute(p.table, f, true); got != want || got.Amount < 0 {
					t.Errorf("%d %c: got %v, want %v", f.Payment.Amount, operator, got, want)
				}
			}
		}
	}
}

func TestSwitchingOneOwnRuleLeavesTheOthers(t *testing.T) {
	const second = "{id: s, phase: in, when: facts.first, advice: deny, reason: {en: s, zh: s}}"
	block := ownHead + "rules:\n  # why\n  - id: r\n    phase: in\n    when: |\n      facts.age == 1\n    advice: deny\n" +
		"    reason: {en: r, zh: r}\n\n  # next\n  - " + second + "\n"
	flow := ownHead + "rules: [" + strings.Replace(second, "id: s", "id: r", 1) + ", " + second + "]"
	for _, source := range []string{block, strings.ReplaceAll(block, "\n", "\r\n"), flow} {
		off, err := SetOwnRuleMode([]byte(source), "own/r", Shadow)
		if got := ownRulesOf(off); err != nil || got[0].Mode != Shadow || got[1].Mode != On {
			t.Fatalf("%v:\n%s", err, off)
		}
		on, err := SetOwnRuleMode(off, "r", On)
		isSame := slices.EqualFunc(ownRulesOf(on), ownRulesOf([]byte(source)), (*Rule).isEqual)
		if err != nil || !isSame || source == block && string(on) != source {
			t.Errorf("%v:\n%s", err, on)
		}
	}
}

func FuzzOwnSet(f *testing.F) {
	f.Add(ownSource(`facts.kyc == "none" && facts.age < 7`, "advice: limit, limit: 5 - facts.age"), "kyc", "NONE")
	f.Fuzz(func(t *testing.T, source, name, value string) {
		p, err := CompileOwn([]byte(source))
		if err != nil {
			return
		}
		facts, again := &Facts{Own: &OwnFacts{}}, &OwnFacts{}
		p.ReadFacts([]risk.Fact{{Name: name, Value: value}}, facts.Own)
		p.Decide(facts, &Decision{})
		var stored []risk.Fact
		for i, d := range facts.Own.Declared() {
			stored = append(stored, risk.Fact{Name: d.Name, Value: string(facts.Own.AppendValue(nil, i))})
		}
		if p.ReadFacts(stored, again); again.values != facts.Own.values {
			t.Errorf("a trial would read %v differently", stored)
		}
	})
}

func TestOnlyAnOwnRuleCanBeExemptFromTheBrake(t *testing.T) {
	const head = "name: n\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n"
	rule := func(more string) string {
		return "  - {id: r, phase: in, when: payment.amount > 5, advice: deny, reason: {en: r, zh: r}" + more + "}\n"
	}
	for key, want := range map[string]bool{"": false, ", brake: on": false, ", brake: off": true} {
		if got := mustCompileOwn(t, head+rule(key)).Rules()[0].IsBrakeOff; got != want {
			t.Errorf("%q: exempt is %t", key, got)
		}
	}
	if _, err := CompileOwn([]byte(head + rule(", brake: no"))); err == nil {
		t.Error("a wrong value was accepted")
	}
	exempt := rule(", brake: off")
	_, stored := Compile([]byte(head + exempt))
	_, published := CompileNew([]byte(head + exempt))
	_, added := Merge([]byte(head+rule("")), []byte(exempt))
	for _, err := range []error{stored, published, added} {
		if err == nil || !strings.Contains(err.Error(), "only an institution's own rule") {
			t.Errorf("for the hub: got %v", err)
		}
	}
}
