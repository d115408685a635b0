package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/risk"
)

const exampleLines = `when: |
  !payee.victim &&
  payment.amount >= 5000000 && // 50,000 yuan
  payment.hour < 6
`

const exampleSet = `name: our-rules
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: large-at-night
    phase: [pre, in]
    when: payment.currency == "CNY" && payment.amount >= 5000000 && payment.hour < 6
    advice: step_up
    reason: {en: "A payment of 50,000 yuan or more at night.", zh: 夜间大额交易。}
  - id: new-payee-gambling
    phase: in
    when: (42 in payee.codes || 46 in payee.codes) && payer.count_30d < 3
    advice: hold_funds
    code: 46
    reason: {en: The payee is listed for gambling., zh: 收款方涉赌。}
    mode: shadow
`

const exampleTests = `- name: 60,000 yuan at two in the morning
  phase: in
  payment: {amount: 6000000, currency: CNY, time: "2026-03-01T02:00:00+08:00"}
  want: {advice: step_up, rules: [large-at-night]}
- name: a payee that is listed for gambling
  phase: in
  listed: {payee: {level: 2, codes: [46], black: true}}
  want: {advice: allow, shadow: [new-payee-gambling]}
`

// documentedCalls documents every operator, function and macro that a condition may use.
var documentedCalls = []struct {
	syntax, purpose string
	names           []string
}{
	{"`&&` `||` `!` `a ? b : c`", "logic", []string{operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot, operators.NotStrictlyFalse, operators.Conditional}},
	{"`==` `!=` `<` `<=` `>` `>=`", "comparison", []string{operators.Equals, operators.NotEquals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals}},
	{"`+` `-` `*` `/` `%`", "arithmetic on whole numbers", []string{operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo, operators.Negate}},
	{"`46 in payee.codes`, `payee.codes[0]`", "membership and position in a list", []string{operators.In, operators.Index}},
	{"`payee.codes.size()`, `payment.mcc.startsWith(\"54\")`, `.endsWith(…)`, `.contains(…)`", "length and parts of a text", []string{overloads.Size, overloads.StartsWith, overloads.EndsWith, overloads.Contains}},
	{"`payee.codes.exists(c, c > 40)`, `.all(…)`, `.exists_one(…)`, `.filter(…)`, `.map(…)`", "a loop over a list; loops do not nest", []string{operators.Exists, operators.All, operators.ExistsOne, operators.Filter, operators.Map}},
}

// wordMeanings explains the values of string facts. Obvious values have no entry.
var wordMeanings = map[string]string{
	"qr_static": "静态码, a printed code of the payee", "qr_dynamic": "动态码, a code made for one payment", "app": "in an app (App 支付)",
	"web": "on a web page (网页支付)", "mini_program": "in a mini-program (小程序)", "pos": "a card at a terminal (刷卡)", "ecny": "digital yuan (数字人民币)",
	"transfer": "transfer between accounts (转账)", "netsunion": "through NetsUnion (网联)",
	"domestic": "wallet and merchant are in China (境内)", "inbound": "a foreign wallet pays in China (外包内用)", "outbound": "a Chinese wallet pays abroad (内包外用)",
	"onboarding": "taking on a customer or merchant (准入)", "transaction_screening": "deciding on a payment (交易筛查)", "aml": "work against money laundering (反洗钱)",
	"investigation": "looking into a case (调查)",
}

// activationSection is the section of the page about the activation of a rule set.
const activationSection = `## How a set comes into force

` + "`risknet rules activate 3`" + ` puts set 3 in force on every node at once. You can also roll a set out in stages, and return to an earlier stage:

| command | what runs |
|---|---|
| ` + "`risknet rules stage 3 shadow`" + ` | every node runs set 3 in shadow, beside the set in force. Answers name its matching rules under ` + "`shadow`" + `, as ` + "`large-at-night@3`" + `, and no advice changes |
| ` + "`risknet rules stage 3 Bank Wallet`" + ` | set 3 is in force at the nodes of these institutions, and in shadow at all others |
| ` + "`risknet rules stage 3 everywhere`" + ` | set 3 replaces the one in force |
| ` + "`risknet rules stage 3 off`" + ` | set 3 runs nowhere |

- Between the stages, ` + "`risknet rules hits`" + ` counts the matching payments for each new or changed rule of set 3. It shows three separate counts: for set 3 in shadow, for set 3 in force, and for the same rule in the previous set.
- A new set may stop payments that the previous set allowed, up to a limit of 1% of all payments. If the set exceeds this limit at a node on its first day, the node finds the responsible rules and [reverts them to their previous version](brake.md). ` + "`--may-stop 3%`" + ` changes the limit, even for a set that is already in force. A limit above 1% needs [the signatures of two persons](signing.md), like a new set.
- Only one set can be rolled out at a time. If another set comes into force, the rollout ends. Stages need version 8 of the network's protocol ([upgrading.md](upgrading.md)).

`

func TestPageOfRulesIsUpToDate(t *testing.T) {
	page := &strings.Builder{}
	page.WriteString(`# Rules

A node answers a check from two sources: the listings about the payer, the payee and other parties, and the rule set. The network's operator, the hub, publishes the rule set for all nodes. ` + "`risknet rules lint FILE`" + ` finds mistakes in a set, and ` + "`risknet rules test FILE TESTS`" + ` runs its tests. ` + "`risknet rules facts`" + ` shows the facts, which are the values that a rule can read. ` + "`risknet rules try FILE`" + ` shows [what the set would have done with past payments](trials.md). This page is made from package [rules](../rules) by ` + "`go generate ./docs`" + `.

## A rule set

` + "```yaml\n" + exampleSet + "```" + `

| field | meaning |
|---|---|
| ` + "`name`" + ` | name of the set |
| ` + "`utc_offset`" + ` | the time zone of ` + "`payment.hour` and `payment.weekday`" + `; without it, ` + "`+08:00`" + ` |
| ` + "`on_error`" + ` | for each [phase](#phases), the advice to give if a rule cannot be evaluated, for example because it divides by zero. It must not be ` + "`allow`" + ` |
| ` + "`rules`" + ` | the rules; their order does not change the advice |

| field of a rule | meaning |
|---|---|
| ` + "`id`" + ` | lower-case words joined by hyphens; answers name the rule by it |
| ` + "`phase`" + ` | one phase or a list of them |
| ` + "`when`" + ` | the condition, in [CEL](https://cel.dev) |
| ` + "`advice`" + ` | what the rule advises when its condition is true; must be stricter than ` + "`allow`" + ` |
| ` + "`reason`" + ` | an explanation for the answer, in English (` + "`en`" + `) and Chinese (` + "`zh`" + `) |
| ` + "`code`" + ` | optional: the [risk type](codes.md) that the rule is about |
| ` + "`mode`" + ` | ` + "`on`" + ` (the default), or ` + "`shadow`" + `. A rule in shadow does not change the advice; if it matches, the answer only names it under ` + "`shadow`" + ` |

If a condition has several lines, or begins with a character such as ` + "`!`" + ` or ` + "`\"`" + `, write it under ` + "`when: |`" + `. In such a block, a comment begins with ` + "`//`" + ` and ends with its line:

` + "```yaml\n" + exampleLines + "```" + `

## Tests

` + "```yaml\n" + exampleTests + "```" + `

Under ` + "`want`" + `, ` + "`rules`" + ` and ` + "`shadow`" + ` must name all rules that match, and no others. To give a subject earlier payments, add ` + "`seen`" + `, as in ` + "`seen: {payer: {count_30d: 12}}`" + `.

` + activationSection + `## Phases

| phase | when |
|---|---|
| ` + "`pre`" + ` | 事前: before the payment, for example when a merchant is taken on. This is the default |
| ` + "`in`" + ` | 事中: during the payment |
| ` + "`post`" + ` | 事后: after the payment |

## Advice

From mildest to strictest: ` + adviceOrder() + `.

- The node evaluates every rule of the phase, and answers with the strictest advice of all listings and matching rules. Advice to hold or delay the payee's money, however, [does not hide advice about the payer](sharing.md#the-payer-comes-first), such as ` + "`step_up`" + `.
- An institution's own exception (` + "`risknet override`" + `) replaces the listings of its subject, so rules do not see these listings. Rules that match for other reasons, such as the amount, still apply. However, the listings still count if an authority, such as a court, has listed the subject and the policy allows ` + "`deny`" + `.
- If a rule reads listings, its advice is never stricter than the network's policy allows for these listings ([sharing.md](sharing.md)).
- The facts ` + "`listed`" + `, ` + "`level`" + ` and ` + "`codes`" + ` include listings on the watch list. To keep such a listing from stopping a payment on its own, add ` + "`(payee.black || payee.hint)`" + ` to the condition, as the starter rules do. Do not write ` + "`!payee.watch`" + `: a watch listing would then turn the rule off for a payee that is also on the black list.
- In a condition, advice is written in capitals and can be compared: ` + "`payee.advice >= HOLD_FUNDS`" + `.

## What a condition may use

| written | for |
|---|---|
`)
	for _, c := range documentedCalls {
		fmt.Fprintf(page, "| %s | %s |\n", strings.ReplaceAll(c.syntax, "|", `\|`), c.purpose)
	}
	page.WriteString("\nConditions cannot use regular expressions, dates or type conversions. A fact is a whole number, a string, a boolean or a list of numbers. Both sides of a comparison must have the same type, so a merchant category needs quotes: `payment.mcc == \"5411\"`.\n\n")
	writeLimits(page)
	writeFacts(page)
	writeWords(page)
	docs.Check(t, "../docs/rules.md", page.String())
}

func adviceOrder() string {
	var names []string
	for a := risk.Allow; a.Valid(); a++ {
		names = append(names, "`"+a.String()+"`")
	}
	return strings.Join(names, " < ")
}

func writeLimits(page *strings.Builder) {
	page.WriteString("## Limits\n\n| | at most |\n|---|---|\n")
	for _, limit := range []struct {
		name  string
		limit int
	}{
		{"bytes of a rule set", risk.MaxRuleSetBytes}, {"rules in a set", risk.MaxRules}, {"characters of an `id`", maxRuleID},
		{"bytes of a condition", risk.MaxRuleBytes}, {"parts of a condition (names, values, operators)", risk.MaxRuleNodes},
		{"depth of brackets", maxDepth}, {"estimated cost of a condition, in CEL's units", risk.MaxRuleCost}, {"bytes of a reason", risk.MaxTextBytes},
	} {
		fmt.Fprintf(page, "| %s | %d |\n", limit.name, limit.limit)
	}
}

func writeFacts(page *strings.Builder) {
	page.WriteString(`
## Facts

A fact of a subject is written ` + "`SUBJECT.FACT`" + `, as in ` + "`payee.level`" + `. The subject is a role in the payment (` + "`payer`, `payee`, `other`" + `), a [kind of identifier](identifiers.md) such as ` + "`phone` or `ip`" + `, or ` + "`any`" + `, which covers all subjects of the payment. An unknown fact is ` + "`false`, `0`, `\"\"`" + ` or an empty list; an unknown hour or weekday is -1. ` + "`WINDOW`" + ` stands for ` + strings.Join(WindowNames[:], ", ") + `.

| fact | of | type | meaning | 中文 |
|---|---|---|---|---|
`)
	for _, g := range FactGroups() {
		subjects := "–"
		if _, err := risk.ParseAdvice(strings.ToLower(g.Name)); err == nil {
			continue // another section of the page explains advice
		}
		if len(g.Subjects) > 0 {
			subjects = strings.Join(g.Subjects, ", ")
			if first := slices.IndexFunc(g.Subjects, func(s string) bool { _, err := risk.ParseKind(s); return err == nil }); first >= 0 {
				subjects = strings.Join(g.Subjects[:first], ", ") + ", each kind"
			}
		}
		fmt.Fprintf(page, "| `%s` | %s | %s | %s | %s |\n", g.Name, subjects, g.Type, g.Doc, g.Chinese)
	}
	page.WriteString("\nA habit is a subject's usual payment amount. A node remembers it for half a year. Each node computes counts, amounts, counterparties and habits from its own checks (`dynamics` in [config.md](config.md)), so they differ between nodes. These values survive a restart, except for at most the last minute. While a restarted node is still loading them, its answers say so in a reason with the id `input`.\n" + velocityText)
}

const velocityText = `
A payment counts once, when it is first checked in phase ` + "`pre` or `in`" + `. The counts that a rule sees do not include the payment being checked. A node recognises a repeated check in this way:

- With a ` + "`transaction_id`" + `: the id, amount, currency and payee are the same, and the checks are at most a day apart.
- Without one, or with a placeholder (` + "`null`" + `, ` + "`0`" + `, ` + "`N/A`" + `): the payer, payee, amount and currency are the same, and the times are at most a minute apart. So two real payments that are this similar count as one. If the payer, payee or amount is missing too, each check counts.

More about the counts:

- In phase ` + "`pre`" + `, a check with neither amount nor ` + "`transaction_id`" + ` is only a look-up and does not count. Nor does a check whose purpose is onboarding or an investigation.
- The counterparties of a payee are its payers. The counterparties of a payer are its payees. For a subject without a role, such as a device or an IP address, the counterparties are the payers: ` + "`device.parties_1h`" + ` is the number of payers who used the device in the last hour.
- To recognise repeated checks, a node remembers recent payments in a table. By default, the number of slots is ` + "`dynamics.subjects`" + ` multiplied by 32, and a slot has 8 bytes. A payment takes one slot per counted subject: two if rules count both payer and payee. When all slots are taken, the node forgets the oldest payments. If a forgotten payment is checked again, it counts twice.
`

func writeWords(page *strings.Builder) {
	page.WriteString("\n## Words\n\nThese are the possible values of the string facts. If a condition uses any other value, `risknet rules lint` warns and suggests the right one.\n")
	for _, f := range FactDocs() {
		v := vocabularies[f.Name]
		switch {
		case v == nil:
			continue
		case v.isValid != nil:
			fmt.Fprintf(page, "\n**`%s`**: %s\n", f.Name, v.description)
			continue
		case v == &countries && f.Name != "payment.country":
			fmt.Fprintf(page, "\n**`%s`**: as `payment.country`\n", f.Name)
			continue
		case v.description != "":
			fmt.Fprintf(page, "\n**`%s`**: %s. %s\n", f.Name, v.description, strings.Join(v.words, " "))
			continue
		}
		fmt.Fprintf(page, "\n**`%s`**\n\n| word | meaning |\n|---|---|\n", f.Name)
		for _, word := range v.words {
			fmt.Fprintf(page, "| `%s` | %s |\n", word, wordMeanings[word])
		}
	}
}

func TestRulesPageExamplesCompile(t *testing.T) {
	p, err := Compile([]byte(exampleSet))
	if err != nil {
		t.Fatal(err)
	}
	results, err := RunTests(p, []byte(exampleTests))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		if r.Diff != "" {
			t.Errorf("%s: %s", r.Name, r.Diff)
		}
	}
	for _, w := range p.Warnings() {
		t.Error(w)
	}
	const rule = "id: a\nphase: in\nadvice: deny\nreason: {en: a, zh: a}\n"
	if _, err := Merge([]byte(exampleSet), []byte(rule+exampleLines)); err != nil {
		t.Error(err)
	}
}

func TestRulesPageConditionsCompile(t *testing.T) {
	for _, when := range []string{
		`46 in payee.codes`, `payee.codes[0] == 46`, `payee.codes.size() > 1`, `payment.mcc.startsWith("54")`, `payment.mcc.endsWith("11") || payment.mcc.contains("41")`,
		`payee.codes.exists(c, c > 40)`, `payee.codes.all(c, c > 40)`, `payee.codes.exists_one(c, c > 40)`, `payee.codes.filter(c, c > 40).size() > 1`,
		`payee.codes.map(c, c % 10).size() > 1`, `payee.advice >= HOLD_FUNDS`, `(payee.listed ? 1 : 2) * 3 - 1 < -payee.level / 2 + 5`,
	} {
		set := "name: one\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n- {id: a, phase: in, advice: deny, reason: {en: a, zh: a}, when: '" + when + "'}\n"
		if _, err := Compile([]byte(set)); err != nil {
			t.Errorf("%s: %v", when, err)
		}
	}
}

func TestRulesPageHasAllOperators(t *testing.T) {
	var documented []string
	for _, c := range documentedCalls {
		documented = append(documented, c.names...)
	}
	allowed := slices.Concat(functions, macros)
	slices.Sort(documented)
	slices.Sort(allowed)
	if !slices.Equal(documented, allowed) {
		t.Errorf("documented operators: got %v, want %v", documented, allowed)
	}
}

func TestEachFactIsInOneGroup(t *testing.T) {
	inGroups := 0
	for _, g := range FactGroups() {
		windows := 1
		if strings.HasSuffix(g.Name, "_WINDOW") {
			windows = Windows
		}
		inGroups += windows * max(1, len(g.Subjects))
	}
	if factCount := len(FactDocs()); inGroups != factCount {
		t.Errorf("got %d facts in groups, want %d", inGroups, factCount)
	}
}

func TestLintAcceptsAllRiskTypes(t *testing.T) {
	types := risk.RiskTypes()
	for _, riskType := range types {
		if !isRiskCode(int64(riskType.Code)) {
			t.Errorf("code %d is a valid risk type, but rules lint warns about it", riskType.Code)
		}
	}
	if len(types) != len(merchantRiskCodes()) {
		t.Errorf("package risk has %d risk types, but rules lint has %d", len(types), len(merchantRiskCodes()))
	}
}
