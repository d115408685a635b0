package rules_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

const nightRuleSet = `name: our-first-set
utc_offset: "+08:00"
on_error: {pre: deny, in: deny, post: observe}
rules:
  # agreed in May
  - id: large-at-night
    phase: [pre, in]
    when: >-
      payment.currency == "CNY" &&
      payment.amount >= 5000000 && payment.hour < 6
    advice: step_up
    reason:
      en: "A payment of 50,000 yuan or more at night: verify."
      zh: 夜间大额交易。
`

func merge(t testing.TB, set []byte, addition string) *rules.Merged {
	t.Helper()
	m, err := rules.Merge(set, []byte(addition))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := rules.Compile(m.Source); err != nil {
		t.Fatalf("%v\n%s", err, m.Source)
	}
	return m
}

func TestMergeKeepsExistingText(t *testing.T) {
	m := merge(t, industry.Source, nightRuleSet)
	addedText, found := strings.CutPrefix(string(m.Source), string(industry.Source))
	if !found || !slices.Equal(m.Added, []string{"large-at-night"}) || m.Replaced != nil {
		t.Fatalf("added %v, replaced %v; the existing text is unchanged: %v\n%s", m.Added, m.Replaced, found, m.Source)
	}
	if !strings.HasPrefix(addedText, "\n  # agreed in May\n  - id: large-at-night\n    phase: [pre, in]\n") {
		t.Errorf("the added text is %q", addedText)
	}
	second := merge(t, m.Source, nightRuleSet)
	if string(second.Source) != string(m.Source) || !slices.Equal(second.Same, []string{"large-at-night"}) {
		t.Errorf("added twice: %+v", second)
	}
}

func TestMergeReplacesRuleWithSameID(t *testing.T) {
	const observeRule = `{id: payee-hint, phase: pre, when: payee.hint, advice: observe, reason: {en: A hint., zh: 提示。}}`
	m := merge(t, industry.Source, observeRule)
	if !slices.Equal(m.Replaced, []string{"payee-hint"}) || m.Added != nil {
		t.Errorf("added %v, replaced %v", m.Added, m.Replaced)
	}
	before, _, _ := strings.Cut(string(industry.Source), "  - id: payee-hint\n")
	_, after, _ := strings.Cut(string(industry.Source), "\n  - id: any-watch\n")
	if want := before + "  - " + observeRule + "\n\n  - id: any-watch\n" + after; string(m.Source) != want {
		t.Errorf("got\n%s", m.Source)
	}
	// terminal-moved is the last rule of the set, and any-watch precedes a heading comment.
	for _, id := range []string{"terminal-moved", "any-watch"} {
		m := merge(t, industry.Source, strings.Replace(observeRule, "payee-hint", id, 1))
		if !slices.Equal(m.Replaced, []string{id}) || strings.Count(string(m.Source), "  # -- ") != strings.Count(string(industry.Source), "  # -- ") {
			t.Errorf("%s: replaced %v\n%s", id, m.Replaced, m.Source)
		}
	}
}

func TestMergeAcceptsEachLayout(t *testing.T) {
	const rule = `{id: first, phase: in, when: payee.listed, advice: deny, reason: {en: a, zh: b}}`
	for name, set := range map[string]string{
		"a set on one line":                "{name: a, on_error: {pre: deny, in: deny, post: deny}, rules: [" + rule + "]}",
		"rules first":                      "rules:\n- " + rule + "\n# the name\nname: a\non_error: {pre: deny, in: deny, post: deny}\n",
		"no newline at the end":            "name: a\non_error: {pre: deny, in: deny, post: deny}\nrules:\n  - " + rule,
		"Windows line ends":                "name: a\r\non_error: {pre: deny, in: deny, post: deny}\r\nrules:\r\n  - " + rule + "\r\n",
		"a rule below a dash":              "name: a\non_error: {pre: deny, in: deny, post: deny}\nrules:\n  -\n    id: first\n    phase: in\n    when: payee.listed\n    advice: deny\n    reason: {en: a, zh: b}\n",
		"a text that looks like a comment": "name: a\non_error: {pre: deny, in: deny, post: deny}\nrules:\n  - id: first\n    phase: in\n    when: payee.listed\n    advice: deny\n    reason:\n      zh: b\n      en: |\n        a\n\n        # b\n\n# the end\n",
	} {
		for _, addition := range []string{nightRuleSet, strings.Replace(nightRuleSet, "large-at-night", "first", 1)} {
			m := merge(t, []byte(set), addition)
			if len(m.Added)+len(m.Replaced) != 1 {
				t.Errorf("%s: added %v, replaced %v", name, m.Added, m.Replaced)
			}
			if strings.Contains(set, "# the") && !strings.Contains(string(m.Source), "# the") {
				t.Errorf("%s: the comment is missing:\n%s", name, m.Source)
			}
		}
	}
}

func TestMergeChecksTheLimits(t *testing.T) {
	full := ruleSet(slices.Repeat([]string{"observe payee.listed"}, risk.MaxRules)...)
	if _, err := rules.Merge(full, []byte(nightRuleSet)); err == nil || !strings.Contains(err.Error(), "2001 rules; at most 2000") {
		t.Errorf("got %v", err)
	}
}

func TestMergeErrorsHaveLineAndCause(t *testing.T) {
	for addition, want := range map[string]string{
		strings.Replace(nightRuleSet, "payment.hour", "payment.huor", 1): `10:36: rule "large-at-night": undeclared fact "payment.huor"`,
		strings.Replace(nightRuleSet, `"+08:00"`, `"+00:00"`, 1):         "2:13: utc_offset is +00:00 here and +08:00 in the existing set",
		"name: a\n":         "rules is missing",
		"[]":                "rules is empty",
		"- id: a\n- id: a":  "duplicate id",
		"":                  "the file is empty",
		"just words":        "rules must be a list",
		"rule: [{id: a}]\n": `unknown field "rule" in the file`,
	} {
		_, err := rules.Merge(industry.Source, []byte(addition))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", addition, err, want)
		}
	}
}

// The merged set contains the rules of both inputs. If an id occurs in both, the added rule wins.
func TestMergedSetHasTheRulesOfBoth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		drawRules := func(label string) (lines []string) {
			g := grammar{t: t}
			for range rapid.IntRange(1, 5).Draw(t, label) {
				lines = append(lines, g.pick("observe", "deny")+" "+g.boolean(1))
			}
			return lines
		}
		set, addition := ruleSet(drawRules("set")...), ruleSet(drawRules("addition")...)
		addition = []byte(strings.ReplaceAll(string(addition), "{id: r", grammar{t: t}.pick("{id: r", "{id: s", "{id: r1")))
		a, errA := rules.Compile(set)
		b, errB := rules.Compile(addition)
		if errA != nil || errB != nil {
			t.Skip("a rule is too costly")
		}
		m, err := rules.Merge(set, addition)
		if err != nil {
			t.Fatal(err)
		}
		got, err := rules.Compile(m.Source)
		if err != nil {
			t.Fatalf("%v\n%s", err, m.Source)
		}
		want := map[string]string{}
		for _, p := range []*rules.Program{a, b} {
			for _, r := range p.Rules() {
				want[r.ID] = r.Advice.String() + " " + r.When
			}
		}
		for _, r := range got.Rules() {
			if want[r.ID] != r.Advice.String()+" "+r.When {
				t.Errorf("%s: got %s %s, want %s", r.ID, r.Advice, r.When, want[r.ID])
			}
		}
		if len(got.Rules()) != len(want) {
			t.Errorf("%d rules, want %d", len(got.Rules()), len(want))
		}
	})
}
