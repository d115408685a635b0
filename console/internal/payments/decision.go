package payments

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/figures"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// paymentView is the page of a checked payment. It shows the network's answer and the reasons for
// it, the recorded outcomes, and what staff may tell the customer.
type paymentView struct {
	ID, Transaction  string
	IsLookUp         bool // no payment, so it takes no outcome, hold or identity check
	IsRefund         bool // likewise
	IsOnlyFinding    bool
	OutcomesDeleted  bool
	AtMS             int64
	Amount           string
	Channel          string
	Payee            web.SubjectLink
	CanRelease       bool // it may be a false positive of a listing
	CanVerify        bool
	State            *web.Verdict // nil if nothing has happened since the decision
	Verdict          web.Verdict
	OpposingReasons  []reasonRow // the reasons to stop the payment
	Parties          []paymentParty
	Details          []web.Field // such as the phase and the country
	Program, Node    string
	Answer           *AnswerView
	Facts            []factsView
	CallerInfo       *customerGuidance // nil if the payment was not stopped
	HoldRequestURL   string            // empty if the user may not request a hold
	Events           []web.TimelineEvent
	Results          []string // the outcomes that the user can record
	Note             string
	Error            *web.ErrorView
	IdentityRecorded bool           // an identity check was just recorded
	SimilarRefusals  string         // outcomes of other payments refused for the same reason
	Related          []*PaymentList // of its payer and its device
	RelatedError     *web.ErrorView
}

// paymentParty is a subject of the payment, such as the payer's phone.
type paymentParty struct {
	Name, ListingsText string
	Identifier         string // the raw identifier and a merchant's name, if they are known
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
	IsOwn       bool // it comes from the own rule set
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

func (h *Handlers) showDecision(pc *web.Page, formErr error) error {
	decision, err := h.DecisionFromURL(pc)
	if err != nil {
		return err
	}
	p, answer := decision.Payment, decision.Answer
	if answer == nil {
		answer = &apiv1.CheckResponse{}
	}
	page := &paymentView{
		ID:               decision.Id,
		Transaction:      p.GetTransactionId(),
		IsLookUp:         decision.LookUp,
		IsOnlyFinding:    decision.OnlyFinding,
		OutcomesDeleted:  decision.OutcomesDeleted,
		IsRefund:         p.GetRefund(),
		AtMS:             decision.AtMs,
		Channel:          p.GetChannel(),
		Program:          checkOrigin(decision),
		Node:             decision.Node,
		Note:             strings.TrimSpace(pc.PostForm.Get("note")),
		Error:            pc.ExplainError(formErr),
		Results:          []string{"confirmed_fraud", "confirmed_good", "charged_back", "dispute_won", "approved", "declined", "reversed"},
		IdentityRecorded: pc.URL.Query().Has("identified"),
	}
	page.addHeader(pc, decision)
	for _, f := range []web.Field{
		{Label: "Scene", Value: p.GetScene()},
		{Label: "Phase", Value: p.GetPhase()},
		{Label: "Merchant category code", Value: p.GetMcc()},
		{Label: "Country of acceptance", Value: p.GetCountry()},
		{Label: "Payer's account country", Value: p.GetPayerCountry()},
		{Label: "Purpose", Value: p.GetPurpose()},
	} {
		if f.Value != "" {
			page.Details = append(page.Details, f)
		}
	}
	var names []string
	for _, s := range decision.Subjects {
		names = append(names, pc.SubjectLabel(s.Role, s.Kind))
	}
	for _, f := range decision.Facts {
		page.Facts = append(page.Facts, factsView{f.About, factsText(f)})
	}
	for _, c := range decision.Counters {
		page.Facts = append(page.Facts, factsView{rules.CounterPrefix + strings.TrimPrefix(c.Name, rules.OwnPrefix), explain.CounterReading(c)})
	}
	if len(decision.OwnFacts) > 0 {
		page.Facts = append(page.Facts, factsView{"facts", pc.Format(explain.OwnFacts(decision))})
	}
	page.Answer = h.NewAnswerView(pc, answer, names)
	page.Answer.describeLimit(pc, p.GetCurrency())
	page.Answer.HasID = decision.Payment.GetTransactionId() != ""
	page.Answer.HasDevice = slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool {
		return s.Kind == risk.KindDevice.String()
	})
	page.Answer.IsOnePayment = !page.Answer.HasDevice && page.Answer.HasID &&
		decision.Payment.GetAmount() > 0 && decision.Payment.GetCurrency() != "" &&
		slices.ContainsFunc(decision.Subjects, func(s *apiv1.Subject) bool {
			return s.Role == risk.RolePayer.String() && s.Kind != risk.KindIP.String()
		})
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	page.Parties = h.paymentParties(pc, decision, names)
	page.OpposingReasons = reasonRows(pc, page.Answer, reporterNames)
	sameOrderDecisions, err := h.DecisionsWithTransactionID(pc.Context(), page.Transaction)
	if err != nil {
		return err
	}
	whole := stored.PaymentOf(decision, sameOrderDecisions) // nil for a look-up or a refund
	if page.Transaction != "" && whole != nil && h.Role != web.RoleAuditor && h.CanWrite() {
		page.HoldRequestURL = web.URL("holds/ask", holdRequestValues(decision, whole.Amount))
	}
	page.Verdict = verdictSentence(pc.Locale, decision, page.Answer)
	page.CallerInfo = h.newCustomerGuidance(pc, decision, page.Answer)
	page.Events = paymentTimeline(pc.Locale, decision, whole, sameOrderDecisions)
	if whole != nil {
		page.Error = cmp.Or(page.Error, pc.ExplainError(h.addState(pc, page, decision, whole)))
	}
	slices.SortStableFunc(page.Events, func(a, b web.TimelineEvent) int { // newest first, after those without a time
		return cmp.Compare(cmp.Or(b.AtMS, math.MaxInt64), cmp.Or(a.AtMS, math.MaxInt64))
	})
	page.SimilarRefusals = similarRefusals(pc, decision.Id)
	page.Related, err = relatedPayments(pc, decision, sameOrderDecisions)
	page.RelatedError = pc.ExplainError(err)
	return pc.Render(web.StatusOf(formErr), "decision.html", "Decision details", "decisions/"+decision.Id, page)
}

func (v *paymentView) addHeader(pc *web.Page, decision *apiv1.Decision) {
	if p := decision.Payment; p.GetAmount() != 0 {
		v.Amount = pc.FormatMoney(p.Amount, p.Currency)
	}
	if payee := activity.PayeeOf(decision); payee != nil {
		v.Payee = pc.LinkSubject(payee.Kind, payee.Tokens...)
	}
	isReleasable := usecase.MayBeFalsePositive(decision) && usecase.Release{Decision: decision}.HasStoppingListing()
	v.CanRelease = isReleasable && pc.Session.Role != web.RoleAuditor && pc.Session.CanWrite()
}

// paymentParties returns the payment's subjects, each with its number of listings.
func (h *Handlers) paymentParties(pc *web.Page, decision *apiv1.Decision, names []string) (parties []paymentParty) {
	for i, s := range decision.Subjects {
		listings := map[string]bool{}
		for _, r := range decision.Answer.GetReasons() {
			if r.Listing != "" && int(r.Subject) == i {
				listings[r.Listing] = true
			}
		}
		row := paymentParty{Name: names[i], Identifier: h.Identifiers.Label(s)}
		if len(s.Tokens) > 0 {
			row.PageURL = web.SubjectURL(s)
			if s.Role == risk.RolePayee.String() && h.CanWrite() {
				row.ReportURL = web.URL("report", url.Values{"subject": {web.EncodeSubject(s)}})
			}
		}
		if len(listings) > 0 {
			row.ListingsText = pc.Translate("listings: %d", len(listings))
		}
		parties = append(parties, row)
	}
	return parties
}

// holdRequestValues returns form values that prefill a hold request for the payment.
func holdRequestValues(decision *apiv1.Decision, amount int64) url.Values {
	form := url.Values{"order": {decision.Payment.GetTransactionId()}}
	if p := decision.Payment; amount != 0 {
		form.Set("amount", figures.Money(amount, p.Currency))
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

// reasonRows returns a row for each listing and for each rule that adds to the listings' advice.
// The remaining rules do not affect the advice, so they share the last row.
func reasonRows(pc *web.Page, a *AnswerView, reporterNames web.NamesByReporter) (rows []reasonRow) {
	strictest, duties := risk.Advice(0), duty.Set(0)
	for _, r := range a.Reasons {
		if r.takesPrecedence() {
			rows = append(rows, reasonRow{Advice: r.Advice, Text: r.sentence(pc.Locale), IsOwn: true})
		}
	}
	for _, r := range a.Reasons {
		advice, _ := risk.ParseAdvice(r.Advice)
		if r.Listing == "" {
			continue
		}
		strictest, duties = max(strictest, advice), duties|duty.Of(advice)
		row := reasonRow{
			Advice:    r.Advice,
			Text:      cmp.Or(r.SubjectName, r.Listing),
			RiskType:  r.RiskType,
			Note:      r.Text,
			AtMS:      parseMillis(r.ReportedAt),
			ExpiresMS: parseMillis(r.ExpiresAt),
			SourceID:  r.Listing,
		}
		row.Reporter = r.Reporter
		if r.Reporter != "" {
			row.Reporter = reporterNames.DisplayName(r.Reporter)
		}
		rows = append(rows, row)
	}
	sharedRow := reasonRow{URL: pc.AbsoluteURL(fmt.Sprintf("rules?version=%d", a.RulesVersion))}
	var texts, ids []string
	for _, r := range a.Reasons {
		if r.Listing != "" || r.takesPrecedence() {
			continue
		}
		if r.IsOwn { // the page of rules has only the hub's
			rows = append(rows, reasonRow{Advice: r.Advice, Text: r.Text, SourceID: r.Rule, IsOwn: true})
			continue
		}
		if advice, _ := risk.ParseAdvice(r.Advice); len(rows) == 0 || advice > strictest || duty.Of(advice)&^duties != 0 {
			rows = append(rows, reasonRow{Advice: r.Advice, Text: r.Text, URL: sharedRow.URL, SourceID: r.Rule})
			continue
		}
		if text := strings.TrimRight(r.Text, ".。"); !slices.Contains(ids, r.Rule) || !slices.Contains(texts, text) {
			texts, ids = append(texts, text), append(ids, r.Rule)
		}
	}
	sharedRow.SharedRules = len(ids)
	if sharedRow.SharedRules > 0 {
		sharedRow.Text = strings.Join(texts, " · ")
		sharedRow.SourceID = strings.Join(ids, ", ")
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
func subjectInSentence(l web.Locale, s *apiv1.Subject) string {
	switch {
	case l.Chinese:
		return l.SubjectLabel(s.Role, s.Kind)
	case s.Role == "" || s.Role == risk.RolePayee.String() && s.Kind == risk.KindMerchant.String():
		return l.Translate("{subject in a sentence}the %s", l.TermLabel(s.Kind))
	}
	return l.Translate("{subject in a sentence}the %s's %s", l.TermLabel(s.Role), l.TermLabel(s.Kind))
}

// verdictSentence summarizes the answer by its main reason, and adds any advice on settlement.
func verdictSentence(l web.Locale, decision *apiv1.Decision, a *AnswerView) web.Verdict {
	result := mainReasonSentence(l, decision, a)
	result.Explanation = strings.TrimSpace(result.Explanation + " " + a.SettlementText)
	return result
}

// mainReasonSentence describes the reason with the strictest advice. On a tie, a listing wins over
// a rule. An exception or a verification that gave the advice wins over both.
//
// If the payment's advice is step_up or limit, reasons with exactly that advice are preferred. A
// stricter reason may concern only the settlement with the payee, not the payment itself.
func mainReasonSentence(l web.Locale, decision *apiv1.Decision, a *AnswerView) web.Verdict {
	result := web.Verdict{Advice: a.Advice, Text: l.Translate("No risk was found for this payment.")}
	if len(a.Reasons) == 0 {
		return result
	}
	if i := slices.IndexFunc(a.Reasons, func(r reasonView) bool { return r.takesPrecedence() && r.Advice == a.Advice }); i >= 0 {
		result.Text = a.Reasons[i].sentence(l)
		return result
	}
	reasons := a.Reasons
	if a.Advice == risk.StepUp.String() || a.Advice == risk.Limit.String() || slices.ContainsFunc(reasons, reasonView.takesPrecedence) {
		if matching := slices.DeleteFunc(slices.Clone(reasons), func(r reasonView) bool {
			return r.Advice != a.Advice
		}); len(matching) > 0 {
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
	subjectName := subjectInSentence(l, decision.Subjects[*mainReason.Subject])
	result.Text = reportersText(l, len(reporters), subjectName, types)
	for _, w := range a.Weights {
		if w.Subject == *mainReason.Subject {
			result.Explanation = adviceLimitText(l, &w.AnswerWeight)
		}
	}
	return result
}

// reportersText returns a text such as "2 institutions have reported the merchant: Gambling,
// High-risk merchant."
func reportersText(l web.Locale, institutions int, subjectName string, types []string) string {
	typeList := strings.Join(types, l.Translate("{enumeration}, "))
	switch {
	case institutions == 1 && len(types) == 0:
		return l.Translate("One institution has reported %s.", subjectName)
	case institutions == 1:
		return l.Translate("One institution has reported %s. Risk type: %s.", subjectName, typeList)
	case len(types) == 0:
		return l.Translate("%d institutions have reported %s.", institutions, subjectName)
	}
	return l.Translate("%d institutions have reported %s. Risk type: %s.", institutions, subjectName, typeList)
}

// adviceLimitText explains how strict the advice can be, given the number of independent reports about a
// subject. A single report justifies only mild advice.
func adviceLimitText(l web.Locale, w *apiv1.AnswerWeight) string {
	text := l.Translate("With %d independent reports, the advice can be as strict as “%s”.", w.Origins, l.TermLabel(w.AtMost))
	if w.Origins == 1 {
		text = l.Translate("With only one report, the advice can be no stricter than “%s”.", l.TermLabel(w.AtMost))
	}
	if w.Authority {
		text = l.JoinSentences(text, l.Translate("An authority is among the reporters."))
	}
	if w.Witnesses > 0 {
		text = l.JoinSentences(text, l.Translate("Witnesses with undisputed payers there: %d.", w.Witnesses))
	}
	if w.ReviewDue {
		text = l.JoinSentences(text, l.Translate("A case is awaiting review."))
	}
	return text
}

// newCustomerGuidance returns what staff may tell the customer, or nil if the payment was not stopped.
func (h *Handlers) newCustomerGuidance(pc *web.Page, decision *apiv1.Decision, a *AnswerView) *customerGuidance {
	_, err := complaints.NoticeOf(decision, h.Node.Profile().Institution, nil, pc.Chinese)
	if errors.Is(err, complaints.ErrNoticeForbidden) {
		return &customerGuidance{IsForbidden: true}
	}
	if advice, _ := risk.ParseAdvice(a.Advice); err != nil || !payment.Stops(advice) {
		return nil
	}
	info := &customerGuidance{
		Text:      pc.Translate("Tell the customer that an anti-fraud rule stopped the payment. Do not say which rule."),
		CanObject: len(a.Appeals) > 0,
	}
	hasPublicText := func(r *apiv1.Reason) bool {
		return r.PublicText != "" && r.Advice == a.Advice && !risk.IsSecretRisk(r.Code)
	}
	if i := slices.IndexFunc(decision.Answer.Reasons, hasPublicText); i >= 0 {
		reason := decision.Answer.Reasons[i]
		info.Text = pc.Translate("Tell the customer only this: %s", pc.Localize(reason.PublicText, reason.PublicTextZh))
	}
	if !info.CanObject {
		return info
	}
	appeal := a.Appeals[0]
	info.Appeal = &appeal.EN
	if pc.Chinese {
		info.Appeal = &appeal.ZH
	}
	info.Text = pc.Translate("Tell the customer that payment institutions have reported a risk. Do not name the institutions. The customer can appeal to your institution and will get a response within %d days.", info.Appeal.Days)
	return info
}

// paymentTimeline returns the order's checks and the payment's outcomes.
func paymentTimeline(l web.Locale, decision *apiv1.Decision, p *stored.Payment, related []*apiv1.Decision) (events []web.TimelineEvent) {
	outcomes := reportedOutcomes(p)
	for _, outcome := range outcomes {
		events = append(events, web.TimelineEvent{
			AtMS: outcome.AtMs,
			Tone: outcomeTones[outcome.Result],
			Text: l.TermLabel(outcome.Result),
			Note: outcome.Note,
		})
	}
	addAnswer := func(answer *apiv1.Decision, text web.Phrase) {
		advice := l.TermLabel(answer.Answer.GetAdvice())
		e := web.TimelineEvent{AtMS: answer.AtMs, Text: l.Translate(string(text), advice), Actor: answer.Node}
		if answer.Answer.GetAdvice() == risk.Deny.String() {
			e.Tone = "bad"
		}
		if hasVerification(answer.Answer) {
			e.Note = l.Translate("The payer was verified.")
		}
		events = append(events, e)
	}
	addAnswer(decision, web.Phrase("{timeline}Decision: %s"))
	for _, answer := range related {
		switch {
		case answer.Id == decision.Id || len(events) >= 20:
		case p != nil && !isCheckOf(p, answer):
			addAnswer(answer, web.Phrase("Another payment with the same order number: %s"))
		default:
			addAnswer(answer, web.Phrase("Another check of the same order: %s"))
		}
	}
	if len(outcomes) == 0 {
		events = append(events, web.TimelineEvent{Tone: "warn", Text: l.Translate("No outcome recorded yet.")})
	}
	return events
}

// reportedOutcomes returns a payment's outcomes with their notes. An outcome that is stored with several checks
// appears once. p may be nil.
func reportedOutcomes(p *stored.Payment) (outcomes []*apiv1.PaymentOutcome) {
	if p == nil {
		return nil
	}
	for _, d := range stored.Decisions(p.AllChecks()) {
		ofEarlierChecks := outcomes
		for _, reported := range d.Outcomes {
			o := stored.OutcomeOf(reported)
			isCopy := func(other *apiv1.PaymentOutcome) bool {
				return o.IsCopyOf(stored.OutcomeOf(other)) && reported.Note == other.Note
			}
			if slices.Contains(p.Outcomes, o) && !slices.ContainsFunc(ofEarlierChecks, isCopy) {
				outcomes = append(outcomes, reported)
			}
		}
	}
	return outcomes
}

// checkOrigin names the institution that made the check. It adds the name of the client program, if
// that differs from the institution's name.
func checkOrigin(decision *apiv1.Decision) string {
	if decision.Program == decision.Institution || decision.Program == "" {
		return decision.Institution
	}
	return strings.TrimPrefix(decision.Institution+" · "+decision.Program, " · ")
}

// factsView lists the facts about a subject that were used as input to the rules.
type factsView struct{ SubjectName, Facts string }

func (h *Handlers) decisionPage(pc *web.Page) error { return h.showDecision(pc, nil) }

// DecisionFromURL fetches the decision whose id is in the request path. A decision is the stored
// result of a payment's risk check.
func (h *Handlers) DecisionFromURL(pc *web.Page) (*apiv1.Decision, error) {
	id := pc.PathValue("id")
	if _, err := hex.DecodeString(id); err != nil {
		return nil, web.ErrPageNotFound
	}
	decision, err := h.Node.Decision(pc.Context(), id)
	if err != nil {
		return nil, err
	}
	if payee := activity.PayeeOf(decision); payee != nil {
		pc.NoteSubject(payee)
	}
	return decision, nil
}

// factsText formats facts with the names used in rules. It omits zero and false values, which rules
// cannot distinguish from unknown facts.
func factsText(facts *apiv1.Facts) string {
	var parts []string
	facts.ProtoReflect().Range(func(descriptor protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		name := string(descriptor.Name())
		switch {
		case name == "about": // identifies the subject and is not a fact
		case name == "codes":
			parts = append(parts, fmt.Sprint("codes ", facts.Codes))
		case name == "lists":
			parts = append(parts, fmt.Sprint("lists ", facts.Lists))
		case descriptor.IsList(): // one value per time window
			for i := range min(value.List().Len(), rules.Windows) {
				if n := value.List().Get(i).Int(); n != 0 {
					parts = append(parts, fmt.Sprintf("%s_%s %d", name, rules.WindowNames[i], n))
				}
			}
		case descriptor.Kind() == protoreflect.BoolKind:
			parts = append(parts, name)
		default:
			parts = append(parts, name+" "+value.String())
		}
		return true
	})
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// recordOutcome handles the form that records how a payment ended. If the payment was checked
// several times, the outcome applies to all of its decisions.
func (h *Handlers) recordOutcome(pc *web.Page) error {
	decision, err := h.Node.Decision(pc.Context(), pc.PathValue("id"))
	if err != nil {
		return err
	}
	outcome := &apiv1.PaymentOutcome{}
	note := strings.TrimSpace(pc.PostForm.Get("note"))
	err = errors.Join(client.SetOutcome(outcome, "result", pc.PostForm.Get("result")), client.SetOutcome(outcome, "note", note))
	if err == nil && outcome.Result == "" {
		err = web.Errorf("result: required; select the payment's outcome")
	}
	if err == nil {
		err = usecase.RecordOutcome(pc.Context(), h.Node, decision, outcome)
	}
	if err != nil {
		return err
	}
	return pc.Redirect("decisions/" + decision.Id)
}

// DecisionsWithTransactionID returns all decisions with the given transaction id.
func (h *Handlers) DecisionsWithTransactionID(
	ctx context.Context, transactionID string,
) (decisions []*apiv1.Decision, err error) {
	return usecase.DecisionsWithTransactionID(ctx, h.Node, transactionID)
}

// recordIdentityCheck records that the payer passed an identity check.
func (h *Handlers) recordIdentityCheck(pc *web.Page) error {
	decision, err := h.DecisionFromURL(pc)
	if err != nil {
		return err
	}
	if _, err := h.Node.AddIdentityCheckOf(pc.Context(), decision, client.IdentityCheck{Passed: true}); err != nil {
		return err
	}
	return pc.Redirect("decisions/" + decision.Id + "?identified=yes")
}

// PaymentAmount formats a payment's amount, or returns "" if it is unknown.
func PaymentAmount(l web.Locale, d *apiv1.Decision) string {
	if d.Payment.GetAmount() == 0 {
		return ""
	}
	amount := l.FormatMoney(d.Payment.Amount, d.Payment.Currency)
	if d.Payment.Refund {
		return l.Translate("refund of %s", amount)
	}
	return amount
}

// refusalsTimeout is how long a page waits for statistics on refused payments before rendering
// without them.
const refusalsTimeout = 3 * time.Second

// CountRefusals fetches statistics on refused payments. It returns nil on error or timeout.
func CountRefusals(pc *web.Page, request *apiv1.CountRefusalsRequest) *apiv1.RefusalsResult {
	ctx, cancel := context.WithTimeout(pc.Context(), refusalsTimeout)
	defer cancel()
	result, err := pc.Session.Node.CountRefusals(ctx, request)
	if err != nil {
		return nil
	}
	return result
}

// similarRefusals summarizes the outcomes of the refusals that share the given decision's
// reason. It returns "" if that decision was not a refusal.
func similarRefusals(pc *web.Page, decisionID string) string {
	rows := CountRefusals(pc, &apiv1.CountRefusalsRequest{DecisionId: decisionID}).GetRefusals()
	if len(rows) == 0 {
		return ""
	}
	return pc.Format(explain.Refusals(rows[0]))
}
