package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
)

// paymentView is the page of a checked payment. It shows the network's answer and the reasons for
// it, the recorded outcomes, and what staff may tell the customer.
type paymentView struct {
	ID, Transaction  string
	AtMS             int64
	Amount           string
	Channel          string
	Verdict          verdict
	OpposingReasons  []reasonRow // the reasons to stop the payment
	Parties          []paymentParty
	Details          []field // such as the phase and the country
	Program, Node    string
	Answer           *answerView
	Facts            []factsView
	CallerInfo       *customerGuidance // nil if the payment was not stopped
	HoldRequestURL   string            // empty if the user may not request a hold
	Events           []timelineEvent
	Results          []string // the outcomes that the user can record
	Note             string
	Error            *errorView
	IdentityRecorded bool   // an identity check was just recorded
	SimilarRefusals  string // outcomes of other payments refused for the same reason
}

// paymentParty is a subject of the payment, such as the payer's phone.
type paymentParty struct {
	Name, ListingsText string
	Identifier         string // the raw identifier, if still in memory
	PageURL, ReportURL string
}

// customerGuidance is what staff may tell a customer whose payment was stopped.
type customerGuidance struct {
	IsForbidden bool // the law forbids any explanation
	Text        string
	Appeal      *apiv1.AnswerExit // instructions for an appeal
	CanObject   bool              // the customer can object to a listing
}

// reasonRow is one reason for the answer: a listing or a rule. Rules that are no stricter than the
// listings are combined into a single row.
type reasonRow struct {
	Advice      string
	SharedRules int // number of rules combined in this row; zero for an ordinary row
	Text        string
	RiskType    string // set only for a listing
	Note        string // the listing's note
	Reporter    string
	AtMS        int64
	ExpiresMS   int64
	URL         string // URL of the listing or rule set
	SourceID    string // id of the listing or rules
}

func (c *Console) showDecision(pc *pageContext, note string, formErr error) error {
	decision, err := c.decisionFromURL(pc)
	if err != nil {
		return err
	}
	p, answer := decision.Payment, decision.Answer
	if answer == nil {
		answer = &apiv1.CheckResponse{}
	}
	page := &paymentView{ID: decision.Id, Transaction: p.GetTransactionId(), AtMS: decision.AtMs, Channel: p.GetChannel(), Program: checkOrigin(decision), Node: decision.Node, Note: note, Error: pc.explainError(formErr),
		Results: []string{"confirmed_fraud", "confirmed_good", "charged_back", "approved", "declined"}, IdentityRecorded: pc.URL.Query().Has("identified")}
	if p.GetAmount() != 0 {
		page.Amount = pc.formatMoney(p.Amount, p.Currency)
	}
	for _, f := range []field{{Label: "Scene", Value: p.GetScene()}, {Label: "Phase", Value: p.GetPhase()}, {Label: "Merchant category code", Value: p.GetMcc()},
		{Label: "Country of acceptance", Value: p.GetCountry()}, {Label: "Country of the payer's account", Value: p.GetPayerCountry()}, {Label: "Purpose", Value: p.GetPurpose()}} {
		if f.Value != "" {
			page.Details = append(page.Details, f)
		}
	}
	var names []string
	for _, s := range decision.Subjects {
		names = append(names, pc.subjectLabel(s.Role, s.Kind))
	}
	for _, f := range decision.Facts {
		page.Facts = append(page.Facts, factsView{f.About, factsText(f)})
	}
	page.Answer = c.newAnswerView(pc, answer, names)
	page.Answer.HasDevice = slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool { return s.Kind == risk.KindDevice.String() })
	page.Answer.IsOnSite = !page.Answer.HasDevice && decision.Payment.GetTransactionId() != "" && decision.Payment.GetAmount() > 0 && decision.Payment.GetCurrency() != "" &&
		slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool {
			return s.Kind == risk.KindTerminal.String() || s.Kind == risk.KindStore.String()
		})
	reporterNames, err := c.loadNames(pc)
	if err != nil {
		return err
	}
	page.Parties, page.OpposingReasons = c.paymentParties(pc, decision, names), pc.reasonRows(page.Answer, reporterNames)
	if page.Transaction != "" && c.role == roleMember && c.canWrite() {
		page.HoldRequestURL = pageURL("holds/ask", holdRequestValues(decision))
	}
	page.Verdict, page.CallerInfo = pc.verdictSentence(decision, page.Answer), c.newCustomerGuidance(pc, decision, page.Answer)
	sameOrderDecisions, err := c.decisionsWithTransactionID(pc.Context(), page.Transaction)
	if err != nil {
		return err
	}
	page.Events = pc.paymentTimeline(decision, sameOrderDecisions)
	page.SimilarRefusals = pc.similarRefusals(decision.Id)
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "decision.html", "Why a payment got its answer", "decisions/"+decision.Id, page)
}

// paymentParties returns the payment's subjects, each with its number of listings.
func (c *Console) paymentParties(pc *pageContext, decision *apiv1.Decision, names []string) (parties []paymentParty) {
	for i, s := range decision.Subjects {
		listings := 0
		for _, r := range decision.Answer.GetReasons() {
			if r.Listing != "" && int(r.Subject) == i {
				listings++
			}
		}
		row := paymentParty{Name: names[i], Identifier: c.identifiers.lookup(s)}
		if len(s.Tokens) > 0 {
			row.PageURL = subjectURL(s)
			if s.Role == risk.RolePayee.String() && c.canWrite() {
				row.ReportURL = pageURL("report", url.Values{"subject": {encodeSubject(s)}})
			}
		}
		if listings > 0 {
			row.ListingsText = pc.translate("listings: %d", listings)
		}
		parties = append(parties, row)
	}
	return parties
}

// holdRequestValues returns form values that prefill a hold request for the payment.
func holdRequestValues(decision *apiv1.Decision) url.Values {
	form := url.Values{"order": {decision.Payment.GetTransactionId()}}
	if p := decision.Payment; p.GetAmount() != 0 {
		form.Set("amount", figures.Money(p.Amount, p.Currency))
		form.Set("currency", p.Currency)
	}
	for _, r := range decision.Answer.GetReasons() {
		if r.Listing != "" && r.Code != 0 {
			form.Set("code", strconv.Itoa(int(r.Code)))
			break
		}
	}
	return form
}

// reasonRows returns a row for each listing and for each rule that is stricter than every listing.
// The remaining rules do not affect the advice, so they share the last row.
func (l locale) reasonRows(a *answerView, reporterNames namesByReporter) (rows []reasonRow) {
	strictest := risk.Advice(0)
	for _, r := range a.Reasons {
		advice, _ := risk.ParseAdvice(r.Advice)
		if r.Listing == "" {
			continue
		}
		strictest = max(strictest, advice)
		row := reasonRow{Advice: r.Advice, Text: cmp.Or(r.SubjectName, r.Listing), RiskType: r.RiskType, Note: r.Text, AtMS: parseMillis(r.ReportedAt), ExpiresMS: parseMillis(r.ExpiresAt), SourceID: r.Listing}
		if row.Reporter = r.Reporter; r.Reporter != "" {
			row.Reporter = reporterNames.displayName(r.Reporter)
		}
		rows = append(rows, row)
	}
	sharedRow := reasonRow{URL: fmt.Sprintf("rules?version=%d", a.RulesVersion)}
	var texts, ids []string
	for _, r := range a.Reasons {
		if r.Listing != "" {
			continue
		}
		if advice, _ := risk.ParseAdvice(r.Advice); len(rows) == 0 || advice > strictest {
			rows = append(rows, reasonRow{Advice: r.Advice, Text: r.Text, URL: sharedRow.URL, SourceID: r.Rule})
			continue
		}
		texts, ids = append(texts, strings.TrimRight(r.Text, ".。")), append(ids, r.Rule)
	}
	if sharedRow.SharedRules = len(ids); sharedRow.SharedRules > 0 {
		sharedRow.Text, sharedRow.SourceID = strings.Join(texts, " · "), strings.Join(ids, ", ")
		rows = append(rows, sharedRow)
	}
	return rows
}

func parseMillis(text string) int64 {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0
	}
	return t.UnixMilli()
}

// subjectInSentence returns a subject's name for use within a sentence, such as "the merchant" or
// "the payer's phone".
func (l locale) subjectInSentence(s *apiv1.Subject) string {
	switch {
	case l.chinese:
		return l.subjectLabel(s.Role, s.Kind)
	case s.Role == "" || s.Role == risk.RolePayee.String() && s.Kind == risk.KindMerchant.String():
		return "the " + l.termLabel(s.Kind)
	}
	return "the " + l.termLabel(s.Role) + "'s " + l.termLabel(s.Kind)
}

// verdictSentence summarizes the answer by its main reason, and adds any advice on settlement.
func (l locale) verdictSentence(decision *apiv1.Decision, a *answerView) verdict {
	result := l.mainReasonSentence(decision, a)
	result.Explanation = strings.TrimSpace(result.Explanation + " " + a.SettlementText)
	return result
}

// mainReasonSentence describes the reason with the strictest advice. On a tie, a listing wins over
// a rule.
//
// If the payment's advice is step_up or limit, reasons with exactly that advice are preferred. A
// stricter reason may concern only the settlement with the payee, not the payment itself.
func (l locale) mainReasonSentence(decision *apiv1.Decision, a *answerView) verdict {
	result := verdict{Advice: a.Advice, Text: l.translate("Nothing was found against this payment.")}
	if len(a.Reasons) == 0 {
		return result
	}
	reasons := a.Reasons
	if a.Advice == risk.StepUp.String() || a.Advice == risk.Limit.String() {
		if matching := slices.DeleteFunc(slices.Clone(reasons), func(r reasonView) bool { return r.Advice != a.Advice }); len(matching) > 0 {
			reasons = matching
		}
	}
	mainReason := slices.MaxFunc(reasons, func(x, y reasonView) int {
		adviceX, _ := risk.ParseAdvice(x.Advice)
		adviceY, _ := risk.ParseAdvice(y.Advice)
		if order := cmp.Compare(adviceX, adviceY); order != 0 {
			return order
		}
		return cmp.Compare(len(x.Listing), len(y.Listing))
	})
	result.Text = mainReason.Text
	if mainReason.Listing == "" || mainReason.Subject == nil || int(*mainReason.Subject) >= len(decision.Subjects) {
		return result
	}
	var reporters, types []string
	for _, r := range a.Reasons {
		if r.Listing == "" || r.Subject == nil || *r.Subject != *mainReason.Subject {
			continue
		}
		if !slices.Contains(reporters, r.Reporter) {
			reporters = append(reporters, r.Reporter)
		}
		if r.RiskType != "" && !slices.Contains(types, r.RiskType) {
			types = append(types, r.RiskType)
		}
	}
	subjectName := l.subjectInSentence(decision.Subjects[*mainReason.Subject])
	result.Text = l.reportersText(len(reporters), subjectName, types)
	for _, w := range a.Weights {
		if w.Subject == *mainReason.Subject {
			result.Explanation = l.adviceLimitText(&w.AnswerWeight)
		}
	}
	return result
}

// reportersText returns a text such as "2 institutions have reported the merchant: Gambling,
// High-risk merchant."
func (l locale) reportersText(institutions int, subjectName string, types []string) string {
	typeList := strings.Join(types, l.translate("{enumeration}, "))
	switch {
	case institutions == 1 && len(types) == 0:
		return l.translate("One institution has reported %s.", subjectName)
	case institutions == 1:
		return l.translate("One institution has reported %s: %s.", subjectName, typeList)
	case len(types) == 0:
		return l.translate("%d institutions have reported %s.", institutions, subjectName)
	}
	return l.translate("%d institutions have reported %s: %s.", institutions, subjectName, typeList)
}

// adviceLimitText explains how strict the advice can be, given the number of independent reports about a
// subject. A single report justifies only mild advice.
func (l locale) adviceLimitText(w *apiv1.AnswerWeight) string {
	text := l.translate("With %d independent reports, the strictest possible advice is: %s.", w.Origins, l.termLabel(w.AtMost))
	if w.Origins == 1 {
		text = l.translate("With only one report, the strictest possible advice is: %s.", l.termLabel(w.AtMost))
	}
	if w.Authority {
		text += l.translate(" An authority is among the reporters.")
	}
	if w.ReviewDue {
		text += l.translate(" A case is awaiting review.")
	}
	return text
}

// newCustomerGuidance returns what staff may tell the customer, or nil if the payment was not stopped.
func (c *Console) newCustomerGuidance(pc *pageContext, decision *apiv1.Decision, a *answerView) *customerGuidance {
	_, err := client.NoticeOf(decision, c.node.Profile().Institution, nil, pc.chinese)
	if errors.Is(err, client.ErrNoticeForbidden) {
		return &customerGuidance{IsForbidden: true}
	}
	if err != nil || slices.Contains([]string{"", risk.Allow.String(), risk.Observe.String()}, a.Advice) {
		return nil
	}
	info := &customerGuidance{Text: pc.translate("Tell the customer that an anti-fraud rule stopped the payment. Do not say which rule."), CanObject: len(a.Appeals) > 0}
	if !info.CanObject {
		return info
	}
	appeal := a.Appeals[0]
	info.Appeal = &appeal.EN
	if pc.chinese {
		info.Appeal = &appeal.ZH
	}
	info.Text = pc.translate("Tell the customer that payment institutions have reported a risk. Do not name the institutions. The customer can file an objection with your institution and will get an answer within %d days.", info.Appeal.Days)
	return info
}

// paymentTimeline returns a timeline of the order's checks and outcomes, newest first.
func (l locale) paymentTimeline(decision *apiv1.Decision, related []*apiv1.Decision) (events []timelineEvent) {
	tones := map[string]string{"confirmed_fraud": "bad", "charged_back": "bad", "confirmed_good": "good", "approved": "good"}
	for _, outcome := range decision.Outcomes {
		events = append(events, timelineEvent{AtMS: outcome.AtMs, Tone: tones[outcome.Result], Text: l.termLabel(outcome.Result), Note: outcome.Note})
	}
	addAnswer := func(answer *apiv1.Decision, text string) {
		e := timelineEvent{AtMS: answer.AtMs, Text: text + l.termLabel(answer.Answer.GetAdvice()), Actor: answer.Node}
		if answer.Answer.GetAdvice() == risk.Deny.String() {
			e.Tone = "bad"
		}
		events = append(events, e)
	}
	addAnswer(decision, l.translate("Answer: "))
	for _, answer := range related {
		if answer.Id != decision.Id && len(events) < 20 {
			addAnswer(answer, l.translate("Another check of the same order: "))
		}
	}
	slices.SortStableFunc(events, func(a, b timelineEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	if len(decision.Outcomes) == 0 {
		events = slices.Insert(events, 0, timelineEvent{Tone: "warn", Text: l.translate("No outcome was noted yet.")})
	}
	return events
}

// checkOrigin names the institution that made the check. It adds the name of the client program, if
// that differs from the institution's name.
func checkOrigin(decision *apiv1.Decision) string {
	if decision.Program == decision.Institution || decision.Program == "" {
		return decision.Institution
	}
	return strings.TrimPrefix(decision.Institution+" · "+decision.Program, " · ")
}
