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

// answerView is the answer to a payment check, prepared for display: the reasons, each rule's
// result, and how to appeal.
type answerView struct {
	apiv1.Answer
	Reasons []reasonView
	Weights []weightView
	Rules   []ruleView
	Exits   []exitView
	Device  bool   // the check included a device id
	AtPlace bool   // no device id, but a one-off payment at a terminal or store
	Braked  string // notice about rules that the node rolled back locally
	Money   string // what to do with the payee's money, if anything
	Warning string // the warning to show to the payer, if any
}

// CanRecordIdentityCheck reports whether the page should offer to record that the payer passed an
// identity check. The advice must be step_up, which asks for such a check. The record must also be
// attached to something: either a device or a single on-site payment.
func (a *answerView) CanRecordIdentityCheck() bool {
	return a.Advice == risk.StepUp.String() && (a.Device || a.AtPlace)
}

type reasonView struct {
	apiv1.AnswerReason
	Name  string // id of the rule or listing
	About string // name of the subject concerned
	Type  string // the risk code in words
	Text  string
	When  string // the rule's condition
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

// exitView holds an "exit": the instructions for appealing against a listing and getting off the
// list. Listings with identical instructions share one exitView.
type exitView struct {
	Listings []string
	EN, ZH   apiv1.AnswerExit
}

// newAnswerView prepares an answer for display. subjects holds the names of the checked subjects,
// in request order.
func (c *Console) newAnswerView(v *visit, response *apiv1.CheckResponse, subjects []string) *answerView {
	view := &answerView{Answer: apiv1.AnswerOf(response)}
	subjectName := func(i int32) string {
		if i < 0 || int(i) >= len(subjects) {
			return ""
		}
		return subjects[i]
	}
	if len(view.BrakedRules) > 0 {
		view.Braked = v.format(explain.BrakedRules(view.BrakedRules))
	}
	if view.Warning = v.either(view.PayerWarning, view.PayerWarningZH); view.Settlement != "" {
		view.Money = v.settlementText(response)
	}
	set := c.cachedRuleSet(v, view.RulesVersion)
	for _, r := range view.Answer.Reasons {
		reason := reasonView{AnswerReason: r, Name: cmp.Or(r.Rule, r.Listing), Type: v.riskType(r.Code), Text: v.either(r.Text, r.TextZH)}
		if r.Listing != "" && containsChinese(r.Text) { // prefer the listing's Chinese note to the generic TextZH
			reason.Text = r.Text
		}
		if r.Subject != nil {
			reason.About = subjectName(*r.Subject)
		}
		// A braked rule is one that the node rolled back locally. It ran as defined in the previous
		// rule set, so showing its condition from this set would be misleading.
		if rule := set[r.Rule]; rule != nil && !slices.Contains(view.BrakedRules, r.Rule) {
			reason.When = rule.When
		}
		view.Reasons = append(view.Reasons, reason)
		view.addExit(&r)
	}
	for _, w := range view.Answer.Weights {
		view.Weights = append(view.Weights, weightView{w, subjectName(w.Subject)})
	}
	for _, t := range view.Trace {
		rule := ruleView{ID: t.Rule, Applied: t.Value, Error: t.Error, Shadow: slices.Contains(view.Shadow, t.Rule)}
		if definition := set[t.Rule]; definition != nil {
			rule.Text, rule.When, rule.Advice = v.either(definition.ReasonEN, definition.ReasonZH), definition.When, definition.Advice.String()
		}
		view.Rules = append(view.Rules, rule)
	}
	slices.SortStableFunc(view.Rules, func(a, b ruleView) int { return ruleRank(b) - ruleRank(a) })
	return view
}

// settlementText describes the answer's advice on settling with the payee.
func (l locale) settlementText(response *apiv1.CheckResponse) string {
	until := ""
	if response.SettlementUntilMs != 0 { // with the full date, because the answer may be old
		until = time.UnixMilli(response.SettlementUntilMs).Format("2006-01-02 15:04 -07:00")
	}
	return l.format(explain.Textf("Settlement: %[1]s.", "资金结算：%[1]s。", explain.Settlement(response.Settlement, until)))
}

// ruleRank orders rules for display: first the rules that had an error, then those that matched,
// then the rest.
func ruleRank(r ruleView) int {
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

// ruleSet holds the rules of one published version, by id.
type ruleSet map[string]*rules.Rule

// cachedRuleSet returns a published rule set, or nil if it cannot be read. The answer is then shown
// without rule details.
func (c *Console) cachedRuleSet(v *visit, version uint32) ruleSet {
	if cached, ok := c.ruleSets.Load(version); ok {
		return cached.(ruleSet)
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

// riskType returns the name of a risk code, or "" if it has none.
func (l locale) riskType(code uint32) string {
	name, ok := risk.RiskTypeOf(uint16(min(code, math.MaxUint16)))
	if !ok {
		return ""
	}
	return l.either(name.English, name.Chinese)
}
