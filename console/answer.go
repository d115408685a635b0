package console

import (
	"cmp"
	"math"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// answerView is the answer to a check as pages show it: the reasons, the result of each rule, and
// the ways to appeal.
type answerView struct {
	apiv1.Answer
	Reasons []reasonView
	Weights []weightView
	Rules   []ruleView
	Exits   []exitView
	Device  bool   // the check named a device
	AtPlace bool   // it named no device, but one payment at a terminal or in a store
	Braked  string // names rules that ran as in the previous rule set; or empty
	Money   string // says what to do with the payee's money; or empty
	Warning string // the warning for the payer; or empty
}

// CanRecordIdentityCheck reports whether the answer asks to identify the payer, and the result can
// be recorded: for the payer's device, or for this one payment.
func (a *answerView) CanRecordIdentityCheck() bool {
	return a.Advice == risk.StepUp.String() && (a.Device || a.AtPlace)
}

type reasonView struct {
	apiv1.AnswerReason
	Name  string // id of the rule or listing
	About string // name of the subject that the reason is about
	Type  string // the risk code in words
	Text  string
	When  string // condition of the rule
}

type weightView struct {
	apiv1.AnswerWeight
	About string
}

// ruleView is one rule with its result in an answer.
type ruleView struct {
	ID, Text, When, Advice, Error string
	Applied, Shadow               bool
}

// exitView has the instructions for an appeal against the listings. Listings with the same
// instructions share one exitView.
type exitView struct {
	Listings []string
	EN, ZH   apiv1.AnswerExit
}

// newAnswerView prepares an answer for a page. Subjects has the names of the checked subjects, in
// the order of the check.
func (c *Console) newAnswerView(v *visit, response *apiv1.CheckResponse, subjects []string) *answerView {
	a := &answerView{Answer: apiv1.AnswerOf(response)}
	subjectName := func(i int32) string {
		if i < 0 || int(i) >= len(subjects) {
			return ""
		}
		return subjects[i]
	}
	if len(a.BrakedRules) > 0 {
		a.Braked = v.format(explain.BrakedRules(a.BrakedRules))
	}
	if a.Warning = v.either(a.PayerWarning, a.PayerWarningZH); a.Settlement != "" {
		a.Money = v.settlementText(response)
	}
	set := c.rulesOf(v, a.RulesVersion)
	for _, r := range a.Answer.Reasons {
		reason := reasonView{AnswerReason: r, Name: cmp.Or(r.Rule, r.Listing), Type: v.riskType(r.Code), Text: v.either(r.Text, r.TextZH)}
		if r.Listing != "" && containsChinese(r.Text) { // the note is in Chinese, and TextZH is only a general text
			reason.Text = r.Text
		}
		if r.Subject != nil {
			reason.About = subjectName(*r.Subject)
		}
		// A braked rule still runs as in the previous set, so the condition in this set would be
		// wrong.
		if rule := set[r.Rule]; rule != nil && !slices.Contains(a.BrakedRules, r.Rule) {
			reason.When = rule.When
		}
		a.Reasons = append(a.Reasons, reason)
		a.addExit(&r)
	}
	for _, w := range a.Answer.Weights {
		a.Weights = append(a.Weights, weightView{w, subjectName(w.Subject)})
	}
	for _, t := range a.Trace {
		rule := ruleView{ID: t.Rule, Applied: t.Value, Error: t.Error, Shadow: slices.Contains(a.Shadow, t.Rule)}
		if definition := set[t.Rule]; definition != nil {
			rule.Text, rule.When, rule.Advice = v.either(definition.ReasonEN, definition.ReasonZH), definition.When, definition.Advice.String()
		}
		a.Rules = append(a.Rules, rule)
	}
	slices.SortStableFunc(a.Rules, func(a, b ruleView) int { return rank(b) - rank(a) })
	return a
}

// settlementText returns a sentence about what an answer advises to do with the payee's money.
func (l locale) settlementText(response *apiv1.CheckResponse) string {
	until := ""
	if response.SettlementUntilMs != 0 { // with the whole date, because the answer may be old
		until = time.UnixMilli(response.SettlementUntilMs).Format("2006-01-02 15:04 -07:00")
	}
	return l.format(explain.Say("Settlement: %[1]s.", "资金结算：%[1]s。", explain.Settlement(response.Settlement, until)))
}

// rank returns 2 for a rule that failed, 1 for a rule that applied, and 0 for all other rules.
func rank(r ruleView) int {
	switch {
	case r.Error != "":
		return 2
	case r.Applied:
		return 1
	}
	return 0
}

func (a *answerView) addExit(r *apiv1.AnswerReason) {
	if r.Exit == nil {
		return
	}
	index := slices.IndexFunc(a.Exits, func(e exitView) bool { return e.EN == *r.Exit })
	if index < 0 {
		index = len(a.Exits)
		a.Exits = append(a.Exits, exitView{EN: *r.Exit, ZH: client.ExitInChinese(*r.Exit)})
	}
	a.Exits[index].Listings = append(a.Exits[index].Listings, r.Listing)
}

// ruleSet has the rules of one version of the rule set, by their ids.
type ruleSet map[string]*rules.Rule

// rulesOf returns the rules of a published set, or nil if they cannot be read. An answer is useful
// without them.
func (c *Console) rulesOf(v *visit, version uint32) ruleSet {
	if known, ok := c.ruleSets.Load(version); ok {
		return known.(ruleSet)
	}
	source, err := c.node.RuleSource(v.Context(), version)
	if err != nil {
		return nil
	}
	parsed, err := rules.Parse(source)
	if err != nil {
		return nil
	}
	set := ruleSet{}
	for _, r := range parsed.Rules {
		set[r.ID] = r
	}
	c.ruleSets.Store(version, set)
	return set
}

// riskType returns the name of a risk code. It is empty if the code has none.
func (l locale) riskType(code uint32) string {
	name, ok := risk.RiskTypeOf(uint16(min(code, math.MaxUint16)))
	if !ok {
		return ""
	}
	return l.either(name.English, name.Chinese)
}
