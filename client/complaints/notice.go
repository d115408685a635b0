package complaints

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// Notice informs a person that their payment was stopped. It states the action taken, the reasons,
// the responsible institution and how to appeal. It never reveals who reported a listing.
type Notice struct {
	Title    string          `json:"title"`
	Sections []NoticeSection `json:"sections"`
}

// NoticeSection is one heading with its sentences.
type NoticeSection struct {
	Heading string   `json:"heading"`
	Lines   []string `json:"lines"`
}

// ErrNoticeForbidden means that the law forbids a notice to the subject.
var ErrNoticeForbidden = problem.Errorf("decision: all reasons for this decision concern money laundering, and the law forbids disclosing such reports to the subject")

// DisclosableListings returns the listings behind a decision that may be disclosed to the subject. It
// returns [ErrNoticeForbidden] if all of them are secret by law.
func DisclosableListings(d *apiv1.Decision) (ids []risk.ListingID, err error) {
	if ids, err = ContributingListings(d); err != nil {
		return nil, err
	}
	for _, r := range d.Answer.GetReasons() {
		if risk.IsSecretRisk(r.Code) {
			ids = slices.DeleteFunc(ids, func(id risk.ListingID) bool { return id.String() == r.Listing })
		}
	}
	if len(ids) == 0 {
		return nil, ErrNoticeForbidden
	}
	return ids, nil
}

// NoticeOf builds the notice for a decision, in Chinese or English. receipts are the receipts of
// any complaints already filed.
func NoticeOf(d *apiv1.Decision, institution string, receipts []string, chinese bool) (*Notice, error) {
	answer := d.Answer
	advice, err := risk.ParseAdvice(answer.GetAdvice())
	if err != nil || advice <= risk.Observe && answer.GetSettlement() == "" {
		return nil, problem.Errorf("decision: the payment was allowed, so no notice is needed")
	}
	var reasons []apiv1.AnswerReason
	var publicDuties duty.Set
	measures, hasSecret := measuresOf(answer), false
	for _, r := range apiv1.ReasonsOf(answer.Reasons) {
		if !isInNotice(answer, &r) {
			continue
		}
		if risk.IsSecretRisk(r.Code) {
			hasSecret = true
			continue
		}
		publicDuties |= dutiesOfReason(answer, &r)
		r.IsOwn = r.IsOwn || r.Rule == risk.ReasonOverride
		reasons = append(reasons, r)
	}
	if hasSecret { // a measure that no public reason explains would reveal the secret one
		measures = slices.DeleteFunc(measures, func(measure string) bool {
			advice, _ := risk.ParseAdvice(measure)
			return duty.Of(advice)&^publicDuties != 0
		})
	}
	if len(measures) == 0 {
		return nil, ErrNoticeForbidden
	}
	reasons = decidingReasons(answer, reasons, measures)
	w := noticeWriter{chinese: chinese}
	n := &Notice{Title: w.text(i18n.Textf("{notice}Notice about a payment that was not processed as requested"))}
	n.add(w.text(i18n.Textf("{notice}Action taken")), w.describeMeasure(d, describeAdvice(measures)))
	n.add(w.text(i18n.Textf("{notice}Reason")), w.describeReasons(reasons)...)
	institution = cmp.Or(institution, w.text(i18n.Textf("{notice}The institution that gave you this notice")))
	responsible := i18n.Textf("{notice}%s made this decision based on risk information that institutions share under the law. A clearing institution is responsible for sharing that information.", institution)
	objection := w.describeObjection(reasons)
	if len(reasons) > 0 && !slices.ContainsFunc(reasons, func(r apiv1.AnswerReason) bool { return !r.IsOwn }) {
		responsible = i18n.Textf("{notice}%s made this decision under its own risk rules.", institution)
		objection = []string{w.text(explainInPerson)}
	}
	n.add(w.text(i18n.Textf("{notice}Who is responsible")), w.text(responsible))
	n.add(w.text(objectionHeading), objection...)
	n.add(w.text(i18n.Textf("{notice}Human review")), w.text(i18n.Textf("{notice}You can ask for a person to review this decision, and you can state your point of view. This is free of charge.")))
	if len(receipts) > 0 {
		n.add(w.text(i18n.Textf("{notice}Your receipt number")), append(slices.Clone(receipts), w.text(i18n.Textf("{notice}With this number, any institution in the network can tell you the status of your appeal. Do not share the number with anyone else.")))...)
	}
	return n, nil
}

// isInNotice reports whether a reason has contributed to the measures of an answer.
func isInNotice(answer *apiv1.CheckResponse, r *apiv1.AnswerReason) bool {
	networkAdvice, err := risk.ParseAdvice(answer.NetworkAdvice)
	isOwnDecision := err == nil && networkAdvice <= risk.Observe &&
		!slices.ContainsFunc(answer.Weights, (*apiv1.Weight).GetDelaysSettlement)
	mayHaveTriggeredRule := r.Rule == "" && (r.Advice == risk.Observe.String() || r.IsSatisfied)
	return (dutiesOfReason(answer, r) != 0 || mayHaveTriggeredRule) && (r.IsOwn || !isOwnDecision)
}

// decidingReasons returns the reasons that asked for one of the measures. A milder listing stays only if a rule
// may have made it stricter, that is, if a measure has no listing of its own.
func decidingReasons(answer *apiv1.CheckResponse, reasons []apiv1.AnswerReason, measures []string) []apiv1.AnswerReason {
	asksFor := func(r apiv1.AnswerReason, measure string) bool {
		isDelay := r.Listing != "" && measure == risk.DelaySettlement.String()
		return r.Advice == measure || isDelay && dutiesOfReason(answer, &r)&duty.Delay != 0
	}
	needsRule := slices.ContainsFunc(measures, func(measure string) bool {
		return !slices.ContainsFunc(reasons, func(r apiv1.AnswerReason) bool { return r.Listing != "" && asksFor(r, measure) })
	})
	return slices.DeleteFunc(reasons, func(r apiv1.AnswerReason) bool {
		hasDecided := slices.ContainsFunc(measures, func(measure string) bool { return asksFor(r, measure) })
		if r.Listing != "" {
			return !hasDecided && !needsRule
		}
		return !hasDecided || !needsRule && r.PublicText == "" // the listings say more than such a rule
	})
}

// dutiesOfReason returns the duties that a reason imposes. A listing can delay the settlement to protect prepayments,
// even after an identity check has satisfied it.
func dutiesOfReason(answer *apiv1.CheckResponse, r *apiv1.AnswerReason) duty.Set {
	advice, err := risk.ParseAdvice(r.Advice)
	if err != nil { // missing or unknown advice may explain any measure
		advice = risk.Deny
	}
	duties := duty.Of(advice)
	mayDelay := r.Rule == "" && (duties != 0 || r.IsSatisfied) && risk.EndangersPrepayments(uint16(r.Code))
	if mayDelay && slices.ContainsFunc(answer.Weights, (*apiv1.Weight).GetDelaysSettlement) {
		duties |= duty.Delay
	}
	return duties
}

// measuresOf returns the advice for each duty that the payment system had to carry out.
func measuresOf(answer *apiv1.CheckResponse) (measures []string) {
	fold := stored.FoldAnswer(answer, func(*apiv1.Reason) bool { return true })
	if answer.Advice == risk.Limit.String() && fold.NeedsVerification() {
		measures = append(measures, risk.StepUp.String())
	}
	if answer.Advice != risk.Allow.String() && answer.Advice != risk.Observe.String() {
		measures = append(measures, answer.Advice)
	}
	if answer.Settlement != "" && answer.Settlement != answer.Advice && answer.Advice != risk.Deny.String() {
		measures = append(measures, answer.Settlement)
	}
	return measures
}

var (
	unnamedRule      = i18n.Textf("{notice}A risk rule applied.")
	objectionHeading = i18n.Textf("{notice}How to appeal")
	explainInPerson  = i18n.Textf("{notice}Explain your appeal to the institution that gave you this notice, and bring an identity document.")
)

// AddContact adds the address at which the person can appeal.
func (n *Notice) AddContact(contact string, chinese bool) {
	w := noticeWriter{chinese}
	for i := range n.Sections {
		if heading := n.Sections[i].Heading; heading == objectionHeading.String() || heading == objectionHeading.Chinese() {
			n.Sections[i].Lines = append(n.Sections[i].Lines, w.text(i18n.Textf("{notice}You can appeal here: %s", contact)))
		}
	}
}

func (n *Notice) add(heading string, lines ...string) {
	n.Sections = append(n.Sections, NoticeSection{heading, lines})
}

// String formats the notice as plain text.
func (n *Notice) String() string {
	var text strings.Builder
	text.WriteString(n.Title + "\n")
	for _, s := range n.Sections {
		text.WriteString("\n" + s.Heading + "\n")
		for _, line := range s.Lines {
			text.WriteString("  " + line + "\n")
		}
	}
	return text.String()
}

type noticeWriter struct{ chinese bool }

func (w noticeWriter) text(t i18n.Text) string { return t.In(w.chinese, nil) }

// choose selects one of two texts that come from a node or a code table.
func (w noticeWriter) choose(english, chinese string) string {
	if w.chinese {
		return chinese
	}
	return english
}

var measureTexts = map[string]i18n.Text{
	"step_up":          i18n.Textf("{notice}you were asked to prove your identity again"),
	"limit":            i18n.Textf("{notice}the amount was limited"),
	"delay_settlement": i18n.Textf("{notice}settlement was delayed"),
	"hold_funds":       i18n.Textf("{notice}the funds were held"),
	"deny":             i18n.Textf("{notice}the payment was declined"),
}

func measureText(advice string) i18n.Text {
	if text, isKnown := measureTexts[advice]; isKnown {
		return text
	}
	return i18n.Pair(advice, "")
}

// describeAdvice returns the text that lists the measures.
func describeAdvice(measures []string) (text i18n.Text) {
	for i, measure := range measures {
		if i == 0 {
			text = measureText(measure)
		} else {
			text = i18n.Textf("{notice}%s, and %s", text, measureText(measure))
		}
	}
	return text
}

func (w noticeWriter) describeMeasure(d *apiv1.Decision, measures i18n.Text) string {
	timestamp := time.UnixMilli(d.AtMs).Format("2006-01-02 15:04 -07:00")
	var amount string
	transactionID := d.Payment.GetTransactionId()
	if d.Payment.GetAmount() != 0 {
		amount = client.AmountText(d.Payment.Amount, d.Payment.Currency)
	}
	switch {
	case amount != "" && transactionID != "":
		return w.text(i18n.Textf("{notice}This notice concerns a payment on %s for %s (%s). After a risk check, %s.", timestamp, amount, transactionID, measures))
	case amount != "":
		return w.text(i18n.Textf("{notice}This notice concerns a payment on %s for %s. After a risk check, %s.", timestamp, amount, measures))
	case transactionID != "":
		return w.text(i18n.Textf("{notice}This notice concerns a payment on %s (%s). After a risk check, %s.", timestamp, transactionID, measures))
	}
	return w.text(i18n.Textf("{notice}This notice concerns a payment on %s. After a risk check, %s.", timestamp, measures))
}

// describeReasons returns one line per distinct reason.
func (w noticeWriter) describeReasons(reasons []apiv1.AnswerReason) (lines []string) {
	for i := range reasons {
		if line := w.describeReason(&reasons[i]); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return []string{w.text(unnamedRule)}
	}
	return lines
}

// describeReason never uses the text of a rule, which may reveal its thresholds, or the comment of an exception,
// which is an internal note.
func (w noticeWriter) describeReason(r *apiv1.AnswerReason) string {
	riskType, hasType := risk.RiskTypeOf(uint16(min(r.Code, math.MaxUint16)))
	typeName := w.choose(riskType.English, riskType.Chinese)
	isAboutSubject := r.Subject != nil
	switch {
	case r.Listing != "" && hasType:
		return w.text(i18n.Textf("{notice}Risk information is on record: %s (record %s).", typeName, r.Listing))
	case r.Listing != "":
		return w.text(i18n.Textf("{notice}Risk information is on record (record %s).", r.Listing))
	case r.Rule == risk.ReasonOverride:
		return w.text(i18n.Textf("{notice}The institution has its own risk information on record."))
	case r.Rule == risk.ReasonStale, r.Rule == risk.ReasonDamage, r.Rule == risk.ReasonInput && isAboutSubject:
		return w.choose(r.Text, cmp.Or(r.TextZH, r.Text))
	case r.PublicText != "":
		return w.choose(r.PublicText, r.PublicTextZH)
	case hasType && r.Rule != risk.ReasonError:
		return w.text(i18n.Textf("{notice}A risk rule applied: %s.", typeName))
	}
	return w.text(unnamedRule)
}

// describeObjection describes how to appeal, which documents to bring, and when to expect an answer.
func (w noticeWriter) describeObjection(reasons []apiv1.AnswerReason) (lines []string) {
	for _, r := range reasons {
		if r.Exit == nil { // Exit holds the instructions for an appeal
			continue
		}
		exit := listing.AppealInEnglish(*r.Exit)
		if w.chinese {
			exit = client.ExitInChinese(*r.Exit)
		}
		for _, line := range []string{exit.How, w.text(i18n.Textf("{notice}Documents: %s", exit.Papers))} {
			if line != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		lines = []string{w.text(explainInPerson)}
	}
	instruction := w.text(i18n.Textf("{notice}Submit your appeal to the institution that gave you this notice, which will forward it."))
	if !slices.Contains(lines, instruction) {
		lines = append([]string{instruction}, lines...)
	}
	lines = append(lines, w.text(i18n.Textf("{notice}Your statement can be read by the institution that receives it, the institution that reported the risk, the clearing institution, and the auditor that supervises the clearing institution.")))
	return append(lines, w.text(i18n.Textf("{notice}The institution that reported the risk responds within %d days. If it upholds its report, the clearing institution decides within %d more days. Incorrect information is removed immediately.",
		risk.AnswerDays, risk.DecisionDays)))
}
