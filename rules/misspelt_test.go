package rules_test

import (
	"encoding/csv"
	"errors"
	"strings"
	"testing"

	"github.com/risknet/risknet/rules"
)

const plainSet = `name: large
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: large
    phase: [pre, in]
    when: payment.amount >= 1000000 && payment.currency == "CNY"
    advice: hold_funds
    reason: {en: "10,000 yuan or more.", zh: 一万元及以上。}
`

// Office programs and input methods damage a rule set in ways that are hard to see. Each error must
// state the cause and the fix.
func TestDamageByOtherProgramsIsExplained(t *testing.T) {
	if _, err := rules.Compile([]byte(plainSet)); err != nil {
		t.Fatal(err)
	}
	replace := func(old, new string) string { return strings.Replace(plainSet, old, new, 1) }
	for name, test := range map[string]struct{ text, want string }{
		"a spreadsheet saved it":         {savedBySpreadsheet(t, plainSet), "2:1: not YAML: a spreadsheet has put quotes around the line; save the set with a text editor"},
		"a quote around every line":      {`"` + strings.ReplaceAll(strings.TrimSpace(replace(`"10,000 yuan or more."`, "Much.")), "\n", "\"\n\"") + `"`, "1:1: not YAML: a spreadsheet has put quotes"},
		"a tab":                          {replace("    phase", "\tphase"), "5:1: not YAML: the line begins with a tab; indent it with spaces"},
		"a Markdown code fence":          {"```yaml\n" + plainSet + "```\n", "1:1: not YAML: the line marks a code block"},
		"a Chinese colon":                {replace("name: ", "name："), "1:1: not YAML: the colon is a full-width character"},
		"a non-breaking space":           {replace("name: ", "name:\u00a0"), "1:1: not YAML: the field is followed by a non-breaking space"},
		"curly quotes":                   {replace(`"10,000 yuan or more."`, "“10,000 yuan or more.”"), `reason contains curly quotes, which YAML does not recognize: write " in place of “ and ”`},
		"curly quotes in a condition":    {replace(`"CNY"`, "“CNY”"), `6:60: rule "large": “ is not valid here; write "`},
		"an assignment":                  {replace("==", "="), `rule "large": = is not valid here; write ==`},
		"a reversed >=":                  {replace(">=", "=>"), `rule "large": => is not valid here; write >=`},
		"a mathematical ≥":               {replace(">=", "≥"), `rule "large": ≥ is not valid here; write >=`},
		"a single &":                     {replace("&&", "&"), `rule "large": & is not valid here; write &&`},
		"a word for an operator":         {replace("&&", "AND"), `rule "large": AND is not valid here; write &&`},
		"a Chinese word for an operator": {replace("&&", "且"), `rule "large": 且 is not valid here; write &&`},
		"an amount in yuan":              {replace("1000000", "10000.00"), "payment.amount is a whole number, in minor units of the currency: 1 yuan is 100"},
		"a symbol without a replacement": {replace("&&", "§"), `"§" is not valid here`},
	} {
		_, err := rules.Compile([]byte(test.text))
		problems, _ := errors.AsType[rules.Problems](err)
		if len(problems) != 1 || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got\n%v\nwant one problem: %s", name, err, test.want)
		}
	}
}

// savedBySpreadsheet returns the text as a spreadsheet would save it, with one line per row.
func savedBySpreadsheet(t *testing.T, text string) string {
	var out strings.Builder
	writer := csv.NewWriter(&out)
	for line := range strings.Lines(text) {
		if err := writer.Write([]string{strings.TrimSuffix(line, "\n")}); err != nil {
			t.Fatal(err)
		}
	}
	writer.Flush()
	return out.String()
}
