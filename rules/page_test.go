package rules

import (
	"strings"
	"testing"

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

[Facts](reference/facts.md) lists all that a condition may use.
`)
	docs.Check(t, "../docs/rules.md", page.String())
}

func adviceOrder() string {
	var names []string
	for a := risk.Allow; a.Valid(); a++ {
		names = append(names, "`"+a.String()+"`")
	}
	return strings.Join(names, " < ")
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
