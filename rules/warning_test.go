package rules_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// ruleSet returns the source of a rule set. Each argument is one rule in the form "[phase: ]advice
// condition", such as "post: deny payee.listed".
func ruleSet(lines ...string) []byte {
	var b strings.Builder
	b.WriteString("name: written\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	for i, line := range lines {
		phase := "[pre, in]"
		if before, rest, found := strings.Cut(line, ": "); found && len(before) <= 4 {
			phase, line = before, rest
		}
		advice, when, _ := strings.Cut(line, " ")
		fmt.Fprintf(&b, "- {id: r%d, phase: %s, when: '%s', advice: %s, reason: {en: why, zh: 原因}}\n", i, phase, when, advice)
	}
	return []byte(b.String())
}

func warnings(t testing.TB, lines ...string) string {
	t.Helper()
	p, err := rules.Compile(ruleSet(lines...))
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, w := range p.Warnings() {
		if w.Line < 4 {
			t.Errorf("%v: got line %d, want a line of a rule", w, w.Line)
		}
		all = append(all, w.String())
	}
	return strings.Join(all, "\n")
}

func TestStarterSetHasNoWarnings(t *testing.T) {
	starter, err := rules.Compile(industry.Complete)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range starter.Warnings() {
		t.Error(w)
	}
	if len(industry.Source) == 0 {
		t.Error("there is no starter set")
	}
}

func TestWarnHighStopRate(t *testing.T) {
	for when, want := range map[string]string{
		"deny payment.amount >= 0":                                      "would deny 100% of ordinary payments in which no party is listed",
		"deny payment.amount > 0":                                       "would deny 99%",
		"deny true":                                                     "would deny 100%",
		"deny !payee.black":                                             "payee.black is false if nothing is listed; add the condition payee.listed",
		`deny payment.currency != "XXX"`:                                "would deny 100%",
		"deny payee.level <= 1":                                         "payee.level is 0 if nothing is listed; add the condition payee.listed",
		"hold_funds payee.level < 2":                                    "would hold the funds of 100%",
		"limit payment.hour >= 0":                                       "would limit 100%",
		"step_up payment.weekday != 0":                                  "would require step_up for 100%",
		"deny !(46 in payee.codes)":                                     "payee.codes is empty if nothing is listed",
		"deny payee.codes.all(c, c == 46)":                              "would deny 100%",
		"deny size(payee.codes) * 2 < 3":                                "would deny 100%", // this rule runs in cel-go
		"deny payment.amount < 10000000":                                "would deny 99%",
		"observe payment.amount >= 0":                                   "would observe 100%",
		"deny 100 / payee.level > 50":                                   "fails to evaluate for 100% of ordinary payments",
		"deny payee.codes[0] == 46":                                     "fails to evaluate for 100%",
		`deny payment.currency == "CNY"`:                                "would deny 8",
		"deny payer.count_30d < 1000":                                   "would deny 100%",
		`deny payment.country != "CN"`:                                  `would deny 100% of the payments that omit payment.country; add the condition payment.country != ""`,
		"step_up payment.hour < 6":                                      "that omit payment.hour; add the condition payment.hour >= 0",
		"deny payment.amount < 100":                                     "that omit payment.amount",
		"deny payee.listed || payer.listed":                             "",
		"deny payee.listed && payee.level <= 1":                         "",
		"observe payment.amount > 10000":                                "",
		`limit,"limit":"1000000" payment.amount > 1000000`:              "",
		"limit payment.amount > 1000000":                                "names no limit",
		`step_up payment.country != "" && payment.country != "CN"`:      "",
		`step_up payment.amount >= 5000000 && payment.hour < 6`:         "",
		`deny payment.mcc == "7995"`:                                    "",
		"step_up payer.habit_payments >= 10 && payer.excess > 400":      "",
		"step_up in: payer.count_1h > 30 || payer.amount_24h > 5000000": "",
	} {
		got := warnings(t, strings.Replace(when, "step_up in: ", "step_up ", 1))
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
}

func TestOrdinaryRulesHaveNoWarnings(t *testing.T) {
	for _, rule := range []string{
		`step_up payer.count_1h > 10 && payment.amount > 100000`, `step_up payer.count_10m >= 8`, `step_up payer.parties_24h > 30`,
		`limit,"limit":"50000" payment.channel == "qr_static" && payment.amount > 50000`, `observe payment.channel == "ecny"`, `deny payee.confidence >= 800`,
		`step_up payment.currency == "CNY" && payment.amount >= 2000000`, `step_up payment.country in ["MM", "KH", "LA"]`, `delay_settlement merchant.own`,
		`step_up payment.amount % 10000 == 9900 && payment.amount > 1000000`, `step_up payer.habit_mean > 0 && payment.amount > payer.habit_mean * 20`,
		`deny payee.codes.exists(c, c >= 42 && c <= 43)`, `step_up payment.amount >= 5000000 || payee.listed`, `deny payee.advice >= HOLD_FUNDS`,
		`step_up (payment.weekday in [6, 7] || payment.hour >= 22) && payment.amount > 1000000`, `step_up !payer.victim && payee.hint`,
	} {
		if got := warnings(t, rule); got != "" {
			t.Errorf("%s: %s", rule, got)
		}
	}
}

func TestWarnImpossibleValue(t *testing.T) {
	const listed = "payee.listed && "
	for when, want := range map[string]string{
		`payment.currency == "RMB"`:                              `"RMB", which is not a valid ISO 4217 currency code; write "CNY"`,
		`payment.currency in ["CNY", "usd"]`:                     `"usd", which is not a valid ISO 4217 currency code; write "USD"`,
		`"EURO" != payment.currency`:                             `write "EUR"`,
		`payment.country == "UK"`:                                `"UK", which is not a valid ISO 3166 country code; write "GB"`,
		`payment.payer_country != "CHN"`:                         `write "CN"`,
		`payment.country == "QQ"`:                                `write two capital letters`,
		`payment.mcc == "742"`:                                   `write four digits`,
		`payment.mcc in ["7995", "casino"]`:                      `"casino", which is not a merchant category code`,
		`payment.scene == "OUTBOUND"`:                            `write "outbound"`,
		`payment.channel == "Mini-Program"`:                      `write "mini_program"`,
		`payment.channel == "static_qr"`:                         `write "qr_static"`,
		`payment.channel == "carrier pigeon"`:                    `use one of qr_static, qr_dynamic, app`,
		`payment.channel.startsWith("code")`:                     `is never true, because no payment channel matches`,
		`payment.purpose == "screening"`:                         `write "transaction_screening"`,
		`1004 in payee.codes`:                                    `payee.codes never contains 1004, which is a risk type for victims; use payee.victim`,
		`460 in payee.codes`:                                     `460, which is not a PCAC merchant risk type; the nearest is 46`,
		`payee.codes.exists(c, c == 16)`:                         `the nearest is 15`,
		`payee.codes.exists(c, c == 46 || c == 48)`:              `the nearest is 47`,
		`payee.codes.exists(c, c > 2000)`:                        `matches no PCAC merchant risk type`,
		`payee.level == 4`:                                       `payee.level is compared with 4, but its value is always 1 (most serious) to 3`,
		`payee.level > 3`:                                        `payee.level > 3 is never true`,
		`payment.weekday in [0, 6]`:                              `payment.weekday is compared with 0, but its value is always 1 (Monday) to 7 (Sunday)`,
		`payment.hour == 24`:                                     `0 to 23`,
		`payee.confidence >= 2000`:                               `0 to 1000`,
		`payment.amount < 0`:                                     `0 or more`,
		`payment.amount > 500 && payment.amount < 1`:             `can never be true`,
		`payment.currency == "CNY" && payment.currency == "USD"`: `can never be true`,
		`payee.black && !payee.black`:                            `can never be true`,
		`!payee.listed && payee.level == 1`:                      `can never be true`,
		`payee.black && !any.black`:                              `can never be true`,
		`payment.amount < 5 && payment.amount > 5 || false`:      `can never be true`,
		`payment.channel == "netsunion"`:                         "",
		`payment.channel.startsWith("qr_")`:                      "",
		`payment.channel.startsWith("QR")`:                       "",
		`payment.currency in ["CNY", "HKD", ""]`:                 "",
		`payment.country == "GB" && payment.mcc == "0742"`:       "",
		`payee.level in [1, 2, 3] && 99 in payee.codes`:          "",
		`payment.hour < 6 || payment.hour >= 22`:                 "",
		`payee.victim && !payee.listed`:                          "",
	} {
		if strings.HasPrefix(when, "!payee") || strings.HasPrefix(when, "payee.victim") {
			when += " "
		} else {
			when = listed + "(" + when + ")"
		}
		got := warnings(t, "deny "+when)
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
}

func TestWarnAmountInYuan(t *testing.T) {
	for _, c := range []struct{ when, en, zh, want string }{
		{"payment.amount >= 50000", "50,000 yuan or more.", "大额。", "the reason says 50000 yuan; write 5000000 instead of 50000"},
		{"20000 < payment.amount", "Large.", "单笔超过 20,000 元。", "write 2000000 instead of 20000"},
		{"payment.amount > 50000", "Large.", "单笔 5 万元以上。", "write 5000000 instead of 50000"},
		{"payment.amount >= 5000000", "50,000 yuan or more.", "单笔 50,000 元及以上。", ""},
		{"payment.amount > 50000 && payment.amount < 5000000", "More than 500 yuan and less than 50,000 yuan.", "500 元至 50,000 元。", ""},
		{"payment.amount >= 50000", "50,000 yen or more.", "50,000 日元及以上。", ""},
		{"payment.amount >= 50000", "The 50000th payment.", "大额。", ""},
	} {
		p, err := rules.Compile(fmt.Appendf(nil, "name: written\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n- {id: r, phase: in, when: '%s && payee.listed', advice: deny, reason: {en: %q, zh: %q}}\n", c.when, c.en, c.zh))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(p.Warnings()); c.want == "" && got != "[]" || !strings.Contains(got, c.want) {
			t.Errorf("%s, %q: got %s, want %q", c.when, c.en+c.zh, got, c.want)
		}
	}
}

func TestWarnRedundantRule(t *testing.T) {
	for _, c := range []struct {
		rules []string
		want  string // text of the expected warning; empty for none
	}{
		{[]string{"deny payee.listed", "deny payee.listed"}, `rule "r1": never changes the advice: whenever it is true, "r0"`},
		{[]string{"step_up payee.listed && payment.amount > 100", "deny payee.listed"}, `rule "r0": never changes the advice: whenever it is true, "r1"`},
		{[]string{"limit payer.amount_24h > 10000000", "limit payer.amount_24h >= 50000000"}, `"r1": never changes the advice`},
		{[]string{`deny payment.mcc in ["7995", "7801"]`, `deny "7995" == payment.mcc`}, `"r1": never changes the advice`},
		{[]string{"deny payee.listed", "step_up payee.black"}, `"r1": never changes the advice`},
		{[]string{"deny any.black", "step_up payee.black"}, `"r1": never changes the advice`},
		{[]string{"deny payee.listed || payer.listed", "deny payer.listed && payee.listed"}, `"r1": never changes the advice`},
		{[]string{"pre: deny payee.listed", "in: deny payee.listed", "step_up payee.black"}, `"r2": never changes the advice: whenever it is true, "r0" or "r1"`},
		{[]string{"deny !(payment.amount <= 1000000)", "deny payment.amount > 1000000 && payer.listed"}, `"r1": never changes the advice`},
		{[]string{"deny payee.black", "step_up payee.listed"}, ""},
		{[]string{"step_up payee.listed", "deny payee.black"}, ""},
		{[]string{"pre: deny payee.listed", "deny payee.listed"}, `"r0": never changes the advice`},
		{[]string{"pre: deny payee.listed", "in: deny payee.listed"}, ""},
		{[]string{"limit payer.amount_24h > 50000000", "limit payer.amount_24h >= 10000000 && payee.present"}, ""},
		{[]string{"deny payee.listed && ip.listed", "deny ip.listed && payee.black"}, `"r1": never changes the advice`},
		// A rule that tests payee.listed may advise no more than the payee's listings justify. r1
		// hides the test in a negation and has no such cap, so it is not redundant.
		{[]string{"deny payee.listed", "deny !(!payee.listed || payment.amount < 5)"}, ""},
	} {
		got := warnings(t, c.rules...)
		if c.want == "" && got != "" || !strings.Contains(got, c.want) || strings.Count(got, "\n") > 0 {
			t.Errorf("%q: got %q, want %q", c.rules, got, c.want)
		}
	}
}

func TestWarnVelocityInPhasePost(t *testing.T) {
	if got := warnings(t, "post: step_up payer.count_1h > 20"); !strings.Contains(got, "payer.count_1h counts only payments that are checked in phase pre or in") {
		t.Errorf("got %q", got)
	}
	for _, rule := range []string{"pre: step_up payer.count_1h > 20", "step_up payer.count_1h > 20"} {
		if got := warnings(t, rule); got != "" {
			t.Errorf("%s: got %q", rule, got)
		}
	}
}

// If a warning claims that a rule is never true or is redundant, the claim must hold for every
// payment.
func TestWarningsHoldForAnyPayment(t *testing.T) {
	impossibleRules, redundantRules := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		g := grammar{t: t}
		lines := make([]string, 6)
		for i := range lines {
			when := "payee.listed && " + g.boolean(g.drawBelow(3))
			if i > 0 && g.drawBelow(2) == 0 { // uses the same facts as another rule
				_, other, _ := strings.Cut(lines[g.drawBelow(i)], " ")
				when = "(" + other + ")" + g.pick(" && ", " || ") + g.atom()
			}
			lines[i] = g.pick("observe", "step_up", "limit", "deny") + " " + when
		}
		p, err := rules.Compile(ruleSet(lines...))
		if err != nil {
			t.Skip("a rule is too costly")
		}
		warningTexts := map[string]string{}
		for _, w := range p.Warnings() {
			warningTexts[w.Rule] += w.Text
		}
		hasWarning := func(r *rules.Rule, text string) bool { return strings.Contains(warningTexts[r.ID], text) }
		for _, r := range p.Rules() {
			if hasWarning(r, "can never be true") {
				impossibleRules++
			}
		}
		for range 40 {
			f, d := makeConsistent(drawFacts(t)), rules.Decision{}
			p.Decide(f, &d)
			adviceWithoutRedundant := risk.Allow
			for i, r := range d.Fired {
				if !hasWarning(r, "never changes the advice") {
					adviceWithoutRedundant = max(adviceWithoutRedundant, d.Given[i])
				}
			}
			for i, r := range d.Fired {
				if hasWarning(r, "can never be true") || hasWarning(r, "never changes the advice") && d.Given[i] > adviceWithoutRedundant {
					t.Fatalf("rule %s: %s\nfires: %s\n%s\n%+v", r.ID, warningTexts[r.ID], describeRules(&d), strings.Join(lines, "\n"), f)
				}
				if hasWarning(r, "never changes the advice") {
					redundantRules++
				}
			}
		}
	})
	t.Logf("%d rules had the warning that they are never true; rules with the warning that they change no advice fired %d times", impossibleRules, redundantRules)
	if impossibleRules == 0 || redundantRules == 0 {
		t.Error("no drawn rule was impossible or redundant, so the test verified nothing")
	}
}

// makeConsistent adjusts random facts to a state that a real check can produce. A listed subject
// that is not a suspect becomes a victim, and f.Any becomes the combination of all subjects.
func makeConsistent(f *rules.Facts) *rules.Facts {
	f.Payment.Amount = max(0, f.Payment.Amount)
	f.Any = rules.SubjectFacts{}
	for _, a := range []*rules.SubjectFacts{&f.ByRole[risk.RolePayer], &f.ByRole[risk.RolePayee], &f.ByKind[risk.KindIP], &f.ByKind[risk.KindMerchant]} {
		if a.Listed && !a.Suspect {
			*a = rules.SubjectFacts{Present: true, Listed: true, Victim: true, Advice: a.Advice}
		}
		combined := &f.Any
		combined.Present, combined.Listed, combined.Suspect = combined.Present || a.Present, combined.Listed || a.Listed, combined.Suspect || a.Suspect
		combined.Victim, combined.Own, combined.Authority = combined.Victim || a.Victim, combined.Own || a.Own, combined.Authority || a.Authority
		combined.Black, combined.Hint, combined.Watch = combined.Black || a.Black, combined.Hint || a.Hint, combined.Watch || a.Watch
		combined.Reporters, combined.Origins = max(combined.Reporters, a.Reporters), max(combined.Origins, a.Origins)
		combined.Confidence, combined.Advice = max(combined.Confidence, a.Confidence), max(combined.Advice, a.Advice)
		if a.Level != 0 && (combined.Level == 0 || a.Level < combined.Level) {
			combined.Level = a.Level
		}
		combined.Codes = append(combined.Codes, a.Codes...)
	}
	return f
}

func TestDivisionBeforeMultiplicationIsReported(t *testing.T) {
	for condition, isReported := range map[string]bool{
		"payer.count_1h / payer.count_24h * 100 > 50":   true,
		"100 * (payer.count_1h / payer.count_24h) > 50": true,
		"payer.count_1h * 100 / payer.count_24h > 50":   false,
		"payment.amount / 100 * 100 == payment.amount":  false,
	} {
		got := warnings(t, "observe payer.count_24h >= 10 && "+condition)
		if strings.Contains(got, "multiply first") != isReported {
			t.Errorf("%s: got warnings %q", condition, got)
		}
	}
}

func TestPaymentsOfTodayNeedProtocol9(t *testing.T) {
	for _, name := range []string{"payer.paid_count_today", "merchant.paid_amount_today"} {
		p, err := rules.Compile(ruleSet("deny " + name + " > 5"))
		if err != nil {
			t.Fatal(err)
		}
		if protocol, fact := p.NeededProtocol(); protocol != 9 || fact != name || !p.NeededFacts().ReadsToday() || p.NeededFacts().Counts(rules.Usual) {
			t.Errorf("%s: needs protocol %d for %q, and %+v", name, protocol, fact, p.NeededFacts())
		}
	}
}
