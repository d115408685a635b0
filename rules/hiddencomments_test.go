package rules_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/risknet/risknet/rules"
)

// newSetWithCondition returns a set with one rule. The argument is the complete field, such as
// "when: payee.listed".
func newSetWithCondition(when string) string {
	return strings.Replace(plainSet, `when: payment.amount >= 1000000 && payment.currency == "CNY"`, when, 1)
}

// YAML folds hiddenCondition into one line, so the comment swallows the test of the hour.
const hiddenCondition = "when: payment.amount >= 5000000 // 50,000 yuan\n      && payment.hour >= 0 && payment.hour < 6"

func TestNewSetRefusesCommentsThatHideConditions(t *testing.T) {
	for name, when := range map[string]string{
		"a plain scalar":                      hiddenCondition,
		"a folded block":                      "when: >-\n      payment.amount >= 5000000 // 50,000 yuan\n      && payment.hour < 6",
		"a quoted scalar":                     "when: 'payment.amount >= 5000000 // 50,000 yuan\n      && payment.hour < 6'",
		"an operator before the comment":      "when: payment.amount >= 5000000 && // 50,000 yuan\n      payment.hour < 6",
		"a comment in the first line":         "when: >\n      // at night\n      payment.hour < 6",
		"two lines of comments":               "when: payment.amount >= 5000000 // 50,000 yuan\n      // and at night\n      && payment.hour < 6",
		"a comment within a multiplication":   "when: payment.amount >= 50000 // yuan\n      * 100",
		"a string with // before the comment": "when: payment.mcc != \"//\" // not set\n      && payment.hour < 6",
	} {
		_, err := rules.CompileNew([]byte(newSetWithCondition(when)))
		problems, _ := errors.AsType[rules.Problems](err)
		if len(problems) != 1 || problems[0].Rule != "large" || !strings.Contains(err.Error(), `write "when: |"`) || !strings.Contains(err.Error(), "hides the next line") {
			t.Errorf("%s: got\n%v", name, err)
		}
	}
}

func TestCommentsThatHideNothingAreAccepted(t *testing.T) {
	for name, when := range map[string]string{
		"a comment at the end":              "when: payment.amount >= 5000000 // 50,000 yuan",
		"a comment at the end of two lines": "when: payment.hour < 6\n      && payment.amount >= 5000000 // 50,000 yuan",
		"a literal block":                   "when: |\n      payment.amount >= 5000000 // 50,000 yuan\n      && payment.hour < 6",
		"two comments at the end":           "when: >\n      payment.amount >= 5000000 // 50,000 yuan\n      // as agreed in May",
		"a comment of two lines":            "when: payment.amount >= 5000000 // 50,000 yuan or more,\n      as agreed in May",
		"an empty line after the comment":   "when: >\n      payment.amount >= 5000000 // 50,000 yuan\n\n      && payment.hour < 6",
		"a string with //":                  "when: payment.mcc != \"https://x\" &&\n      payment.hour < 6",
		"an escaped quote":                  "when: payment.mcc != \"\\\"//\" &&\n      payment.hour < 6",
	} {
		if _, err := rules.CompileNew([]byte(newSetWithCondition(when))); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The active rule set must behave the same on nodes of all versions, so it is accepted even if a
// comment hides part of a condition.
func TestActiveRuleMayHaveCommentThatHidesCondition(t *testing.T) {
	stored := []byte(newSetWithCondition(hiddenCondition))
	if _, err := rules.Compile(stored); err != nil {
		t.Error(err)
	}
	if _, err := rules.CompileNew(stored, stored); err != nil {
		t.Errorf("an already active rule was refused: %v", err)
	}
	if _, err := rules.CompileNew([]byte(strings.Replace(string(stored), "< 6", "< 7", 1)), stored); err == nil {
		t.Error("a changed condition with a hiding comment is accepted")
	}
	merged, err := rules.Merge(stored, []byte(strings.ReplaceAll(plainSet, "large", "larger")))
	if err != nil {
		t.Fatalf("no rule can be added to an active set with a hiding comment: %v", err)
	}
	if _, err := rules.CompileNew(merged.Source, stored); err != nil {
		t.Errorf("the merged set is refused: %v", err)
	}
	if _, err := rules.Merge([]byte(plainSet), stored); err == nil {
		t.Error("a rule with a hiding comment was added to a set")
	}
}

// The error must point out the character that is special in YAML and suggest a fix. The test
// applies the fix and expects the condition to compile.
func TestYAMLSpecialCharactersAreExplained(t *testing.T) {
	for condition, want := range map[string]string{
		`!payee.victim && payee.black`:                                "begins with !",
		`!payee.victim`:                                               "begins with !",
		`!payee.victim || payee.black`:                                "begins with !",
		`!(payee.victim) && payee.black`:                              "begins with !",
		`!payee.victim == payee.black`:                                "begins with !",
		`"CNY" == payment.currency`:                                   `begins with "`,
		`'CNY' == payment.currency && payee.black`:                    "begins with '",
		`[42, 46].exists(c, c in payee.codes)`:                        "begins with [",
		`- 1 < payment.hour`:                                          "begins with -",
		`payee.black ? payer.black : payer.listed`:                    `": "`,
		`payment.mcc == "54 #11"`:                                     `" #"`,
		`payment.mcc != "a: b"`:                                       `": "`,
		"payee.black // 5,000 yuan: much\n      && payer.black":       `": "`,
		"payment.amount > 5 # five\n      && payee.black":             `" #"`,
		"payment.amount > 5 # five\n      && payee.black ? true : no": `" #"`,
	} {
		_, err := rules.Compile([]byte(newSetWithCondition("when: " + condition)))
		problems, _ := errors.AsType[rules.Problems](err)
		if len(problems) != 1 || problems[0].Line != 6 || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), `write "when: |"`) {
			t.Errorf("%s: got\n%v\nwant one problem in line 6: %s", condition, err, want)
		}
		if strings.Contains(condition, "# five") || strings.HasSuffix(condition, "no") {
			continue // the comment in the condition would have to change too
		}
		if _, err := rules.CompileNew([]byte(newSetWithCondition("when: |\n      " + condition))); err != nil {
			t.Errorf("%s: the condition does not compile when it is written as the error says: %v", condition, err)
		}
	}
	for condition, want := range map[string]string{
		`&payee.black`: "begins with &", `*payee.black`: "begins with *", `%payee.black`: "begins with %", "@payee.black": "begins with @", "`payee.black`": "begins with `",
		`{payee.black}`: "begins with {", `> 5`: "begins with >", "|| payee.black": "begins with |", "? payee.black": "begins with ?",
		"|\n      payee.black # five\n      && payer.black": "# is not valid here; write //",
	} {
		_, err := rules.Compile([]byte(newSetWithCondition("when: " + condition)))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got\n%v\nwant one problem: %s", condition, err, want)
		}
	}
}

func TestInlineRuleErrorsSuggestQuotes(t *testing.T) {
	const rule = `{id: a, phase: in, when: CONDITION, advice: deny, reason: {en: Black., zh: 黑。}}`
	for condition, want := range map[string]string{
		`payee.codes.exists(c, c > 40)`: "within {…}, a comma ends an unquoted value; put the value in quotes",
		`!payee.victim && payee.black`:  "begins with !",
	} {
		_, err := rules.Merge([]byte(plainSet), []byte(strings.Replace(rule, "CONDITION", condition, 1)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got\n%v\nwant %s", condition, err, want)
		}
		if _, err := rules.Merge([]byte(plainSet), []byte(strings.Replace(rule, "CONDITION", "'"+condition+"'", 1))); err != nil {
			t.Errorf("%s in quotes: %v", condition, err)
		}
	}
}
