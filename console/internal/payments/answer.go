package payments

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// AnswerView is the answer to a payment check, prepared for display: the reasons, each rule's
// result, and how to appeal.
type AnswerView struct {
	apiv1.Answer
	Verdict        web.Verdict // only for a form
	Findings       []reasonRow // only for a form
	Reasons        []reasonView
	Weights        []weightView
	Rules          []ruleView
	Appeals        []AppealView
	HasID          bool   // the check included a transaction id
	HasDevice      bool   // the check included a device id
	IsOnePayment   bool   // an identity check covers only this payment, because it has no device id
	RollbackNotice string // notice about rules that the node rolled back locally
	SettlementText string // what to do with the payee's money, if anything
	LimitText      string // the amount that may go on, if the answer has one
	WarningText    string // the warning to show to the payer, if any
}

// CanRecordIdentityCheck reports whether the page should let the user record that the payer passed
// an identity check. That duty can also come with a limit.
func (a *AnswerView) CanRecordIdentityCheck() bool {
	_, mustVerify := stored.AmountLimit(a.Answer)
	isDue := a.Advice == risk.StepUp.String() || mustVerify
	return isDue && a.HasID && (a.HasDevice || a.IsOnePayment)
}

type reasonView struct {
	apiv1.AnswerReason
	SourceID    string // id of the rule or listing
	SubjectName string
	RiskType    string // the name of the risk code
	Text        string
	Condition   string
}

// takesPrecedence reports whether the reason is the institution's own advice or a verification, and not a rule.
func (r reasonView) takesPrecedence() bool {
	return r.Rule == risk.ReasonOverride || r.Rule == risk.ReasonIdentity
}

func (r reasonView) sentence(l web.Locale) string {
	return ReasonSentence(l, r.Rule, r.Text, parseMillis(r.ExpiresAt))
}

// ReasonSentence returns the text of a reason that is no listing. The text of an exception is only its comment.
func ReasonSentence(l web.Locale, rule, text string, expiresMS int64) string {
	if rule != risk.ReasonOverride {
		return text
	}
	return l.Translate("Your institution has set this advice until %s: %s", l.FormatDay(time.UnixMilli(expiresMS), wallclock.Now()), text)
}

// weightView shows the combined strength of all reports about one subject of the payment.
type weightView struct {
	apiv1.AnswerWeight
	SubjectName string
}

// ruleView shows one rule and its result. A shadow rule is evaluated but does not affect the
// advice.
type ruleView struct {
	ID, Text, Condition, Advice, Error string
	Matched, IsShadow                  bool
}

// AppealView holds the instructions for appealing against a listing, which the API calls an "exit".
// Listings with identical instructions share one AppealView.
type AppealView struct {
	Listings []string
	EN, ZH   apiv1.AnswerExit
}

// NewAnswerView prepares an answer for display. subjects holds the names of the checked subjects,
// in request order.
func (h *Handlers) NewAnswerView(pc *web.Page, response *apiv1.CheckResponse, subjects []string) *AnswerView {
	view := &AnswerView{Answer: apiv1.AnswerOf(response)}
	subjectName := func(i int32) string {
		if i < 0 || int(i) >= len(subjects) {
			return ""
		}
		return subjects[i]
	}
	if len(view.BrakedRules) > 0 { // rules that the node rolled back for stopping too many payments
		view.RollbackNotice = pc.Format(explain.BrakedRules(view.BrakedRules))
	}
	if view.Advice != risk.Deny.String() { // the warning is for a payer who can still pay
		view.WarningText = pc.Localize(view.PayerWarning, view.PayerWarningZH)
	}
	if view.Settlement != "" {
		view.SettlementText = settlementText(pc.Locale, response)
	}
	rulesByID := ruleSet{}
	maps.Copy(rulesByID, h.cachedRuleSet(pc, view.RulesVersion))
	if own := explain.OwnProgramOf(pc.Context(), h.Node, response); own != nil {
		for _, rule := range own.Rules() {
			rulesByID[rule.ID] = rule
		}
	}
	for _, r := range view.Answer.Reasons {
		reason := reasonView{
			AnswerReason: r,
			SourceID:     cmp.Or(r.Rule, r.Listing),
			RiskType:     pc.RiskTypeName(r.Code),
			Text:         pc.ReasonText(r.Text, r.TextZH),
		}
		if r.Listing != "" {
			reason.Text = listingNote(pc.Locale, &r)
		}
		if r.Subject != nil {
			reason.SubjectName = subjectName(*r.Subject)
		}
		// Omit the condition of a rule in BrakedRules. The node has rolled that rule back to an
		// earlier version, whose condition may differ.
		isRepeated := slices.ContainsFunc(view.Reasons, func(earlier reasonView) bool { return earlier.Rule == r.Rule })
		if rule := rulesByID[r.Rule]; rule != nil && !isRepeated && !slices.Contains(view.BrakedRules, r.Rule) {
			reason.Condition = rule.When
		}
		view.Reasons = append(view.Reasons, reason)
		view.addAppeal(&r)
	}
	for _, w := range view.Answer.Weights {
		view.Weights = append(view.Weights, weightView{w, subjectName(w.Subject)})
	}
	for _, t := range view.Trace {
		rule := ruleView{ID: t.Rule, Matched: t.Value, Error: t.Error, IsShadow: slices.Contains(view.Shadow, t.Rule)}
		if definition := rulesByID[t.Rule]; definition != nil {
			rule.Text = pc.Localize(definition.ReasonEN, definition.ReasonZH)
			rule.Condition = definition.When
			rule.Advice = definition.Advice.String()
		}
		view.Rules = append(view.Rules, rule)
	}
	slices.SortStableFunc(view.Rules, func(a, b ruleView) int { return ruleRank(b) - ruleRank(a) })
	return view
}

// describeLimit sets LimitText. The answer does not have the currency of its payment.
func (a *AnswerView) describeLimit(pc *web.Page, currency string) {
	switch amount, mustVerify := stored.AmountLimit(a.Answer); {
	case amount == nil:
	case mustVerify:
		a.LimitText = pc.Translate("Once the payer is verified, up to %s may proceed.", pc.FormatMoney(*amount, currency))
	default:
		a.LimitText = pc.Translate("Up to %s may proceed.", pc.FormatMoney(*amount, currency))
	}
}

// settlementText describes whether and when the payee should be paid, according to the response.
func settlementText(l web.Locale, response *apiv1.CheckResponse) string {
	until := ""
	if response.SettlementUntilMs != 0 { // show the full date, because the answer may be old
		until = time.UnixMilli(response.SettlementUntilMs).Format("2006-01-02 15:04 -07:00")
	}
	return l.Format(i18n.Textf("Settlement: %[1]s.", explain.Settlement(response.Settlement, until)))
}

// ruleRank orders rules for display: first the rules that had an error, then those that matched,
// then the rest.
func ruleRank(r ruleView) int {
	switch {
	case r.Error != "":
		return 2
	case r.Matched:
		return 1
	}
	return 0
}

func (a *AnswerView) addAppeal(r *apiv1.AnswerReason) {
	if r.Exit == nil { // Exit holds the appeal instructions
		return
	}
	english := listing.AppealInEnglish(*r.Exit)
	index := slices.IndexFunc(a.Appeals, func(e AppealView) bool { return e.EN == english })
	if index < 0 {
		index = len(a.Appeals)
		a.Appeals = append(a.Appeals, AppealView{EN: english, ZH: client.ExitInChinese(*r.Exit)})
	}
	a.Appeals[index].Listings = append(a.Appeals[index].Listings, r.Listing)
}

// ruleSet holds the rules of one published version, by id.
type ruleSet map[string]*rules.Rule

// cachedRuleSet returns a published rule set. It returns nil if the set cannot be read, in which
// case the page omits the rule details.
func (h *Handlers) cachedRuleSet(pc *web.Page, version uint32) ruleSet {
	if cached, ok := h.ruleSets.Load(version); ok {
		return cached.(ruleSet)
	}
	source, err := h.Node.RuleSource(pc.Context(), version)
	if err != nil {
		return nil
	}
	parsed, err := rules.Parse(source)
	if err != nil {
		return nil
	}
	rulesByID := ruleSet{}
	for _, r := range parsed.Rules {
		rulesByID[r.ID] = r
	}
	h.ruleSets.Store(version, rulesByID)
	return rulesByID
}
