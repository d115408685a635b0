package trials

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/risknet/risknet/rules"
)

// mistake is a mutation of one rule's condition.
type mistake struct {
	kind int // index in mistakeKinds
	rule *rules.Rule
	when string // the mutated condition
}

// mistakeKind is a typical authoring error. It can be applied wherever pattern matches.
type mistakeKind struct {
	name    string
	pattern *regexp.Regexp
	mutate  func(match string) string
}

var mistakeKinds = []mistakeKind{
	// Amounts in rules are in fen, the hundredth part of a yuan. An author may write yuan instead.
	{"yuan for fen", regexp.MustCompile(`payment\.amount (?:>=?|%) \d+00\b`), func(s string) string { return s[:len(s)-2] }},
	{"`<` for `>`, or the reverse", regexp.MustCompile(` [<>]=? `), swap("<", ">")},
	// The test payments have no subject of the kind "store" (a shop), so all store facts are zero.
	{"a fact that is always zero", regexp.MustCompile(`\b[a-z_]+\.[a-z_]+\b`), func(s string) string {
		if s == "payment.amount" || s == "payment.hour" {
			return "store.level"
		}
		if subject, fact, _ := strings.Cut(s, "."); subject != "payment" {
			return "store." + fact
		}
		return s
	}},
	{"a missing bracket", regexp.MustCompile(`[()]`), func(string) string { return "" }},
	{"a missing pair of brackets", regexp.MustCompile(`\([^()]+\)`), func(s string) string { return s[1 : len(s)-1] }},
	{"\"or\" for \"and\", or the reverse", regexp.MustCompile(`&&|\|\|`), swap("&&", "||")},
	{"`!=` for `==`, or the reverse", regexp.MustCompile(`[!=]=`), swap("==", "!=")},
	{"a missing `!`", regexp.MustCompile(`![a-z]`), func(s string) string { return s[1:] }},
	{"a missing digit", regexp.MustCompile(`\b[1-9]\d+\b`), func(s string) string { return s[:len(s)-1] }},
	{"a missing comparison", regexp.MustCompile(`[^&|()]+ && ?`), func(string) string { return "" }},
	{"payer for payee, or the reverse", regexp.MustCompile(`\bpaye[er]\b`), swap("payer", "payee")},
}

func swap(a, b string) func(string) string { return strings.NewReplacer(a, b, b, a).Replace }

// generateMistakes applies each kind of mistake at every possible position in the rules'
// conditions.
func generateMistakes(ruleList []*rules.Rule) (mistakes []mistake) {
	for i, kind := range mistakeKinds {
		for _, r := range ruleList {
			for _, loc := range kind.pattern.FindAllStringIndex(r.When, -1) {
				when := r.When[:loc[0]] + kind.mutate(r.When[loc[0]:loc[1]]) + r.When[loc[1]:]
				if when != r.When {
					mistakes = append(mistakes, mistake{i, r, when})
				}
			}
		}
	}
	return mistakes
}

// ruleSource returns the source of a rule set with the given rules and the mistake applied.
func (m *mistake) ruleSource(ruleList ...*rules.Rule) []byte {
	text := []byte("name: slip\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	for _, r := range ruleList {
		when := r.When
		if r == m.rule {
			when = m.when
		}
		code := ""
		if r.Code != 0 {
			code = fmt.Sprintf("code: %d, ", r.Code)
		}
		text = fmt.Appendf(text, "- {id: %s, phase: [%s], when: %q, advice: %s, mode: %s, %sreason: {en: %q, zh: %q}}\n",
			r.ID, strings.Join(r.PhaseNames(), ", "), when, r.Advice, r.Mode, code, r.ReasonEN, r.ReasonZH)
	}
	return text
}
