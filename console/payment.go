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

// paymentView is the page about a payment that was checked. It has the payment, the answer with its
// reasons, the outcomes, and the facts to tell a customer who calls about the payment.
type paymentView struct {
	ID, Transaction string
	AtMS            int64
	Money           string
	Channel         string
	Verdict         verdict
	OpposingReasons []reasonRow // the reasons against the payment
	Parties         []party
	Payment         []field // other known fields, such as the phase and the country
	Program, Node   string
	Answer          *answerView
	Facts           []factsView
	CallerInfo      *callerInfo // facts to tell a caller; nil if the payment was not stopped
	Hold            string      // page to request a hold; empty if this person cannot
	Events          []timelineEvent
	Results         []string
	Note            string
	Fault           *errorView
	Identified      bool   // the payer was identified just now
	Refusals        string // how payments ended that were refused for the same reason; empty if unknown
}

// party is a subject of the payment, such as the payer's phone, with its number of listings.
type party struct {
	Name, Listed string
	Number       string // the identifier, while the console remembers it
	Page, Report string // pages about the subject and to report it, or empty
}

// callerInfo has the facts that an employee may tell a person whose payment was stopped.
type callerInfo struct {
	Forbidden bool // the law forbids any explanation
	Text      string
	Exit      *apiv1.AnswerExit
	Objects   bool // the person can object to a listing
}

// reasonRow is a reason of the answer: a listing or a rule. Rules that are not stricter than the
// listings share one row.
type reasonRow struct {
	Advice      string
	SharedRules int // number of rules that share this row; otherwise zero
	Text        string
	Type        string // the risk type of a listing
	Note        string // text of the listing
	By          string
	AtMS        int64
	EndsMS      int64
	Page        string // address of the listing or rule set
	Name        string // id of the listing or rules
}

func (c *Console) showDecision(v *visit, note string, formErr error) error {
	d, err := c.decisionFromURL(v)
	if err != nil {
		return err
	}
	p, answer := d.Payment, d.Answer
	if answer == nil {
		answer = &apiv1.CheckResponse{}
	}
	page := &paymentView{ID: d.Id, Transaction: p.GetTransactionId(), AtMS: d.AtMs, Channel: p.GetChannel(), Program: askingProgram(d), Node: d.Node, Note: note, Fault: v.explainError(formErr),
		Results: []string{"confirmed_fraud", "confirmed_good", "charged_back", "approved", "declined"}, Identified: v.URL.Query().Has("identified")}
	if p.GetAmount() != 0 {
		page.Money = v.money(p.Amount, p.Currency)
	}
	for _, f := range []field{{Label: "Scene", Value: p.GetScene()}, {Label: "Phase", Value: p.GetPhase()}, {Label: "Merchant category code", Value: p.GetMcc()},
		{Label: "Country of acceptance", Value: p.GetCountry()}, {Label: "Country of the payer's account", Value: p.GetPayerCountry()}, {Label: "Purpose", Value: p.GetPurpose()}} {
		if f.Value != "" {
			page.Payment = append(page.Payment, f)
		}
	}
	var names []string
	for _, s := range d.Subjects {
		names = append(names, v.subjectLabel(s.Role, s.Kind))
	}
	for _, f := range d.Facts {
		page.Facts = append(page.Facts, factsView{f.About, factsText(f)})
	}
	page.Answer = c.newAnswerView(v, answer, names)
	page.Answer.Device = slices.ContainsFunc(d.Subjects, func(s *apiv1.Subject) bool { return s.Kind == risk.KindDevice.String() })
	page.Answer.AtPlace = !page.Answer.Device && d.Payment.GetTransactionId() != "" && d.Payment.GetAmount() > 0 && d.Payment.GetCurrency() != "" &&
		slices.ContainsFunc(d.Subjects, func(s *apiv1.Subject) bool {
			return s.Kind == risk.KindTerminal.String() || s.Kind == risk.KindStore.String()
		})
	reporterNames, err := c.loadNames(v)
	if err != nil {
		return err
	}
	page.Parties, page.OpposingReasons = c.partiesOf(v, d, names), v.reasonRows(page.Answer, reporterNames)
	if page.Transaction != "" && c.role == roleMember && c.canWrite() {
		page.Hold = pageURL("holds/ask", holdRequestValues(d))
	}
	page.Verdict, page.CallerInfo = v.verdictSentence(d, page.Answer), c.callerInfoOf(v, d, page.Answer)
	relatedDecisions, err := c.decisionsWithTransactionID(v.Context(), page.Transaction)
	if err != nil {
		return err
	}
	page.Events = v.eventsOf(d, relatedDecisions)
	page.Refusals = v.similarRefusals(d.Id)
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "decision.html", "Why a payment got its answer", "decisions/"+d.Id, page)
}

// partiesOf returns the subjects of the payment, each with its number of listings.
func (c *Console) partiesOf(v *visit, d *apiv1.Decision, names []string) (list []party) {
	for i, s := range d.Subjects {
		listings := 0
		for _, r := range d.Answer.GetReasons() {
			if r.Listing != "" && int(r.Subject) == i {
				listings++
			}
		}
		row := party{Name: names[i], Number: c.identifiers.lookup(s)}
		if len(s.Tokens) > 0 {
			row.Page = subjectURL(s)
			if s.Role == risk.RolePayee.String() && c.canWrite() {
				row.Report = pageURL("report", url.Values{"subject": {encodeSubject(s)}})
			}
		}
		if listings > 0 {
			row.Listed = fmt.Sprintf(v.either("listings: %d", "名单记录 %d 条"), listings)
		}
		list = append(list, row)
	}
	return list
}

// holdRequestValues returns the values for a hold request about the payment.
func holdRequestValues(d *apiv1.Decision) url.Values {
	form := url.Values{"order": {d.Payment.GetTransactionId()}}
	if p := d.Payment; p.GetAmount() != 0 {
		form.Set("amount", figures.Money(p.Amount, p.Currency))
		form.Set("currency", p.Currency)
	}
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" && r.Code != 0 {
			form.Set("code", strconv.Itoa(int(r.Code)))
			break
		}
	}
	return form
}

// reasonRows returns a row for each listing, and for each rule that is stricter than all listings.
// All other rules add nothing to the listings, so they share the last row.
func (l locale) reasonRows(a *answerView, reporterNames nameMap) (rows []reasonRow) {
	strictest := risk.Advice(0)
	for _, r := range a.Reasons {
		advice, _ := risk.ParseAdvice(r.Advice)
		if r.Listing == "" {
			continue
		}
		strictest = max(strictest, advice)
		row := reasonRow{Advice: r.Advice, Text: cmp.Or(r.About, r.Listing), Type: r.Type, Note: r.Text, AtMS: millisOf(r.ReportedAt), EndsMS: millisOf(r.ExpiresAt), Name: r.Listing}
		if row.By = r.Reporter; r.Reporter != "" {
			row.By = reporterNames.displayName(r.Reporter)
		}
		rows = append(rows, row)
	}
	sharedRow := reasonRow{Page: fmt.Sprintf("rules?version=%d", a.RulesVersion)}
	var texts, ids []string
	for _, r := range a.Reasons {
		if r.Listing != "" {
			continue
		}
		if advice, _ := risk.ParseAdvice(r.Advice); len(rows) == 0 || advice > strictest {
			rows = append(rows, reasonRow{Advice: r.Advice, Text: r.Text, Page: sharedRow.Page, Name: r.Rule})
			continue
		}
		texts, ids = append(texts, strings.TrimRight(r.Text, ".。")), append(ids, r.Rule)
	}
	if sharedRow.SharedRules = len(ids); sharedRow.SharedRules > 0 {
		sharedRow.Text, sharedRow.Name = strings.Join(texts, " · "), strings.Join(ids, ", ")
		rows = append(rows, sharedRow)
	}
	return rows
}

func millisOf(text string) int64 {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0
	}
	return at.UnixMilli()
}

// subjectInSentence returns the name of a subject for the middle of a sentence, such as "the
// merchant" or "the payer's phone".
func (l locale) subjectInSentence(s *apiv1.Subject) string {
	switch {
	case l.chinese:
		return l.subjectLabel(s.Role, s.Kind)
	case s.Role == "" || s.Role == risk.RolePayee.String() && s.Kind == risk.KindMerchant.String():
		return "the " + l.word(s.Kind)
	}
	return "the " + l.word(s.Role) + "'s " + l.word(s.Kind)
}

// verdictSentence returns the answer in one sentence. It is about the strictest reason, and prefers
// a listing to a rule that is as strict.
func (l locale) verdictSentence(d *apiv1.Decision, a *answerView) verdict {
	out := l.mainReasonSentence(d, a)
	out.Why = strings.TrimSpace(out.Why + " " + a.Money)
	return out
}

// mainReasonSentence describes the strictest reason. If the advice is for the payer although there is a
// stricter one for the payee's money, it describes the reason for the payer.
func (l locale) mainReasonSentence(d *apiv1.Decision, a *answerView) verdict {
	out := verdict{Advice: a.Advice, Text: l.translate("Nothing speaks against this payment.")}
	if len(a.Reasons) == 0 {
		return out
	}
	reasons := a.Reasons
	if a.Advice == risk.StepUp.String() || a.Advice == risk.Limit.String() {
		if same := slices.DeleteFunc(slices.Clone(reasons), func(r reasonView) bool { return r.Advice != a.Advice }); len(same) > 0 {
			reasons = same
		}
	}
	mainReason := slices.MaxFunc(reasons, func(x, y reasonView) int {
		first, _ := risk.ParseAdvice(x.Advice)
		second, _ := risk.ParseAdvice(y.Advice)
		if order := cmp.Compare(first, second); order != 0 {
			return order
		}
		return cmp.Compare(len(x.Listing), len(y.Listing))
	})
	out.Text = mainReason.Text
	if mainReason.Listing == "" || mainReason.Subject == nil || int(*mainReason.Subject) >= len(d.Subjects) {
		return out
	}
	var reporters, types []string
	for _, r := range a.Reasons {
		if r.Listing == "" || r.Subject == nil || *r.Subject != *mainReason.Subject {
			continue
		}
		if !slices.Contains(reporters, r.Reporter) {
			reporters = append(reporters, r.Reporter)
		}
		if r.Type != "" && !slices.Contains(types, r.Type) {
			types = append(types, r.Type)
		}
	}
	subjectName := l.subjectInSentence(d.Subjects[*mainReason.Subject])
	out.Text = l.reportersText(len(reporters), subjectName, types)
	for _, w := range a.Weights {
		if w.Subject == *mainReason.Subject {
			out.Why = l.weightText(&w.AnswerWeight)
		}
	}
	return out
}

// reportersText returns a text such as "2 institutions have reported the merchant: Gambling,
// High-risk merchant."
func (l locale) reportersText(institutions int, subjectName string, types []string) string {
	switch {
	case l.chinese && len(types) == 0:
		return fmt.Sprintf("%s已被 %d 家机构报送。", subjectName, institutions)
	case l.chinese:
		return fmt.Sprintf("%s已被 %d 家机构报送：%s。", subjectName, institutions, strings.Join(types, "、"))
	}
	text := fmt.Sprintf("%d institutions have reported %s", institutions, subjectName)
	if institutions == 1 {
		text = "One institution has reported " + subjectName
	}
	if len(types) > 0 {
		text += ": " + strings.Join(types, ", ")
	}
	return text + "."
}

// weightText explains which advice the reports about a subject can support at most. One report
// alone supports only mild advice.
func (l locale) weightText(w *apiv1.AnswerWeight) string {
	text := fmt.Sprintf(l.either("%d independent reports are enough for: %s.", "%d 份独立报送，最多支持：%s。"), w.Origins, l.word(w.AtMost))
	if w.Origins == 1 {
		text = fmt.Sprintf(l.either("One report alone is enough for: %s.", "仅一份独立报送，最多支持：%s。"), l.word(w.AtMost))
	}
	if w.Authority {
		text += l.either(" An authority is among the reporters.", "其中包括主管机关。")
	}
	if w.ReviewDue {
		text += l.either(" A case waits for its review.", "有案件待复核。")
	}
	return text
}

// callerInfoOf returns the facts that an employee may tell the person on the phone. It returns nil
// if the payment was not stopped.
func (c *Console) callerInfoOf(v *visit, d *apiv1.Decision, a *answerView) *callerInfo {
	_, err := client.NoticeOf(d, c.node.Profile().Institution, nil, v.chinese)
	if errors.Is(err, client.ErrNoNotice) {
		return &callerInfo{Forbidden: true}
	}
	if err != nil || slices.Contains([]string{"", risk.Allow.String(), risk.Observe.String()}, a.Advice) {
		return nil
	}
	out := &callerInfo{Text: v.either("Say that a rule against fraud has stopped the payment. Do not say which one.", "可告知：该交易触发了反欺诈规则。不得透露具体规则。"), Objects: len(a.Exits) > 0}
	if !out.Objects {
		return out
	}
	exit := a.Exits[0]
	out.Exit = &exit.EN
	if v.chinese {
		out.Exit = &exit.ZH
	}
	out.Text = fmt.Sprintf(v.either("Say that payment institutions have reported it. The person can object here, and gets an answer within %d days. Do not say who has reported.",
		"可告知：有支付机构报送了风险信息；可在本机构提出异议，%d 天内答复。不得透露报送机构。"), out.Exit.Days)
	return out
}

// eventsOf returns the answers about the order and its outcomes, the newest first.
func (l locale) eventsOf(d *apiv1.Decision, others []*apiv1.Decision) (events []timelineEvent) {
	tones := map[string]string{"confirmed_fraud": "bad", "charged_back": "bad", "confirmed_good": "good", "approved": "good"}
	for _, outcome := range d.Outcomes {
		events = append(events, timelineEvent{AtMS: outcome.AtMs, Tone: tones[outcome.Result], Text: l.word(outcome.Result), Words: outcome.Note})
	}
	addAnswer := func(answer *apiv1.Decision, text string) {
		e := timelineEvent{AtMS: answer.AtMs, Text: text + l.word(answer.Answer.GetAdvice()), By: answer.Node}
		if answer.Answer.GetAdvice() == risk.Deny.String() {
			e.Tone = "bad"
		}
		events = append(events, e)
	}
	addAnswer(d, l.either("Answer: ", "查询结果："))
	for _, answer := range others {
		if answer.Id != d.Id && len(events) < 20 {
			addAnswer(answer, l.either("The same order again: ", "同一订单再次查询："))
		}
	}
	slices.SortStableFunc(events, func(a, b timelineEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	if len(d.Outcomes) == 0 {
		events = slices.Insert(events, 0, timelineEvent{Tone: "warn", Text: l.translate("No outcome was noted yet.")})
	}
	return events
}

// askingProgram returns the institution whose program has asked, and the program if it has a name
// of its own.
func askingProgram(d *apiv1.Decision) string {
	if d.Program == d.Institution || d.Program == "" {
		return d.Institution
	}
	return strings.TrimPrefix(d.Institution+" · "+d.Program, " · ")
}
