package payments

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// CheckForm holds the values of the form for checking a payment.
type CheckForm struct {
	Subjects   []web.SubjectRow
	Payment    []web.Field
	NoSubjects bool
}

var phases = []string{"pre", "in", "post"}

// groupedAmount matches an amount as the pages print it.
var groupedAmount = regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`)

// PaymentForm returns the inputs that describe a payment, named as in `risknet check`. The amount
// is in major units, such as 12.50.
func PaymentForm() []web.Field {
	return []web.Field{
		{Name: "amount_decimal", Label: "Amount", Example: "12.50"},
		{Name: "currency", Label: "Currency", Example: "CNY"},
		{Name: "transaction_id", Label: "Transaction id"},
		{Name: "channel", Label: "Channel", Terms: risk.Channels.Words()},
		{Name: "phase", Label: "Phase", Terms: phases},
		{Name: "scene", Label: "Scene", Terms: risk.Scenes.Words()}, // such as domestic or inbound
		{Name: "mcc", Label: "Merchant category code", Example: "5411"},
		{Name: "country", Label: "Country of acceptance", Example: "CN"},
		{Name: "payer_country", Label: "Payer's account country", Example: "CN"},
		{Name: "time", Label: "Payment time", Example: "2026-01-31 12:00"},
		{Name: "purpose", Label: "Purpose", Terms: []string{"transaction_screening", "onboarding", "aml", "investigation"}},
	}
}

// ExtraSubjectRows is how many identifier rows the "more" button adds.
const ExtraSubjectRows = 3

func NewCheckForm() *CheckForm {
	f := &CheckForm{Payment: PaymentForm()}
	f.Payment[1].Value = "CNY"
	f.Subjects = []web.SubjectRow{
		{Role: "payee", Kind: risk.KindMerchant.String()},
		{Role: "payer", Kind: risk.KindAccount.String()},
		{Kind: risk.KindAccount.String()},
	}
	return f
}

func ParseCheckForm(values url.Values) *CheckForm {
	f := &CheckForm{Payment: PaymentForm(), NoSubjects: values.Get("no_subjects") != ""}
	valueAt := func(name string, i int) string {
		if list := values[name]; i < len(list) {
			return strings.TrimSpace(list[i])
		}
		return ""
	}
	for i := range min(len(values["value"]), risk.MaxSubjects) {
		f.Subjects = append(f.Subjects, web.SubjectRow{
			Role:  valueAt("role", i),
			Kind:  valueAt("kind", i),
			Value: valueAt("value", i),
		})
	}
	for i := range f.Payment {
		f.Payment[i].Value = valueAt(f.Payment[i].Name, 0)
	}
	return f
}

// ToCheckRequest converts the form into a look-up, as `risknet check` does with its flags.
func (f *CheckForm) ToCheckRequest() (*client.Question, error) {
	question := &client.Question{Explain: true, IsLookUp: true, NoSubjects: f.NoSubjects}
	values := map[string]string{}
	for _, p := range f.Payment {
		if p.Name == "amount_decimal" && groupedAmount.MatchString(p.Value) {
			p.Value = strings.ReplaceAll(p.Value, ",", "")
		}
		values[p.Name] = p.Value
		if err := question.Set(p.Name, p.Value); err != nil {
			return nil, err
		}
	}
	if values["amount_decimal"] != "" && values["currency"] == "" {
		return nil, web.Errorf("currency: required with an amount; enter a currency such as CNY")
	}
	if len(f.FilledRows()) == 0 && !f.NoSubjects {
		return nil, web.Errorf("subject: required; enter at least one identifier, or check the box if the payment has no subjects. To find a decision by transaction id, open the Decisions page")
	}
	for _, s := range f.FilledRows() {
		if err := question.SetLenient(s.FieldName(), s.Value); err != nil {
			return nil, err
		}
	}
	return question, question.Validate()
}

// HasDetails reports whether the form has more than its first subject, amount and currency.
func (f *CheckForm) HasDetails() bool {
	hasSubject := slices.ContainsFunc(f.Subjects[min(1, len(f.Subjects)):], func(s web.SubjectRow) bool { return s.Value != "" })
	hasField := slices.ContainsFunc(f.Payment[2:], func(field web.Field) bool { return field.Value != "" })
	return hasSubject || hasField || f.NoSubjects || len(f.Subjects) > ExtraSubjectRows
}

// NewFormAnswer prepares the answer to a form, in the words of a payment's page.
func (h *Handlers) NewFormAnswer(pc *web.Page, form *CheckForm, response *apiv1.CheckResponse) *AnswerView {
	var names []string
	asked := &apiv1.Decision{}
	for _, s := range form.FilledRows() {
		names = append(names, pc.SubjectLabel(s.Role, s.Kind)+" "+s.Value)
		asked.Subjects = append(asked.Subjects, &apiv1.Subject{Role: s.Role, Kind: s.Kind})
	}
	answer := h.NewAnswerView(pc, response, names)
	reporterNames, _ := h.LoadNames(pc) // the answer is useful without them
	answer.Verdict = verdictSentence(pc.Locale, asked, answer)
	answer.Findings = reasonRows(pc, answer, reporterNames)
	return answer
}

// FilledRows returns the rows that contain an identifier.
func (f *CheckForm) FilledRows() []web.SubjectRow {
	return slices.DeleteFunc(slices.Clone(f.Subjects), func(s web.SubjectRow) bool { return s.Value == "" })
}

type SubjectView struct {
	Subject        web.SubjectRow
	SubjectOptions web.SubjectOptions
}

// CheckView is the check form, with the result of the last check above it.
type CheckView struct {
	Form        *CheckForm
	Subjects    []SubjectView
	Error       *web.ErrorView
	Answer      *AnswerView
	CheckNumber string // the check's number in Handlers.RecentChecks
}

// showCheckForm renders the form. permalink is a URL that the user can send to a colleague, or
// empty if the page has none.
func showCheckForm(pc *web.Page, status int, form *CheckForm, permalink string, answer *AnswerView, err error) error {
	page := CheckView{Form: form, CheckNumber: pc.PathValue("number"), Error: pc.ExplainError(err), Answer: answer}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, SubjectView{s, web.AllSubjectOptions})
	}
	return pc.Render(status, "ask.html", "Payment check", permalink, page)
}

func (h *Handlers) checkFormPage(pc *web.Page) error {
	return showCheckForm(pc, http.StatusOK, NewCheckForm(), "ask", nil, nil)
}

// checkPayment runs the check and redirects to the answer's page.
func (h *Handlers) checkPayment(pc *web.Page) error {
	check := &recentCheck{Form: ParseCheckForm(pc.PostForm)}
	if pc.PostForm.Has("more") {
		for range min(ExtraSubjectRows, risk.MaxSubjects-len(check.Form.Subjects)) {
			check.Form.Subjects = append(check.Form.Subjects, web.SubjectRow{Kind: risk.KindAccount.String()})
		}
		return pc.Redirect("ask/" + strconv.Itoa(h.RecentChecks.Add(check)))
	}
	var question *client.Question
	if question, check.err = check.Form.ToCheckRequest(); check.err == nil {
		check.err = h.CountLookups(check.Form.FilledRows()...)
	}
	if check.err == nil {
		check.Answer, check.err = h.Node.Check(pc.Context(), question)
	}
	if check.err == nil {
		check.onboarding, check.err = h.findOnboardingListings(pc, check.Form)
	}
	return pc.Redirect("ask/" + strconv.Itoa(h.RecentChecks.Add(check)))
}

// findOnboardingListings is needed because a check for another purpose does not return them.
func (h *Handlers) findOnboardingListings(pc *web.Page, form *CheckForm) (found []*apiv1.Listing, err error) {
	node, err := h.Client() // the check has already counted the look-ups
	if err != nil {
		return nil, nil //nolint:nilerr // the program that embeds the console has only the check
	}
	for _, row := range form.FilledRows() {
		kind, _ := risk.ParseKind(row.Kind)
		subject, err := node.ListedSubject(pc.Context(), kind, row.Value)
		if err != nil {
			continue // the answer has a reason for an invalid identifier
		}
		listings, err := node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
		if err != nil {
			return nil, err
		}
		found = append(found, web.OnboardingListings(listings)...)
	}
	return found, nil
}

// leadWithOnboarding replaces the verdict, unless the answer advises something for another reason. In an
// onboarding check, rules are no such reason, because they fire on these listings too.
func (a *AnswerView) leadWithOnboarding(l web.Locale, form *CheckForm, listings []*apiv1.Listing) {
	isOnboarding := slices.ContainsFunc(form.Payment, func(f web.Field) bool { return f.Name == "purpose" && risk.IsOnboardingOnly(f.Value) })
	hasOtherCause := slices.ContainsFunc(a.Reasons, func(r reasonView) bool {
		isListing := func(listing *apiv1.Listing) bool { return listing.Id == r.Listing }
		isIgnoredRule := isOnboarding && r.Rule != "" && r.Rule != risk.ReasonOverride
		return r.Advice != risk.Allow.String() && !isIgnoredRule && !slices.ContainsFunc(listings, isListing)
	})
	if len(listings) == 0 {
		return
	}
	if hasOtherCause {
		a.Verdict.Notices = append(a.Verdict.Notices, l.OnboardingVerdict(listings).Text)
		return
	}
	a.Verdict = l.OnboardingVerdict(listings)
	if a.Advice != risk.Allow.String() { // the check's purpose is onboarding
		a.Verdict.Advice = a.Advice
	}
}

func (h *Handlers) answerPage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return web.ErrPageNotFound
	}
	check := h.RecentChecks.Get(number)
	switch {
	case check == nil:
		return ErrCheckExpired
	case check.err != nil:
		return showCheckForm(pc, web.StatusOf(check.err), check.Form, "", nil, check.err)
	case check.Answer == nil:
		return showCheckForm(pc, http.StatusOK, check.Form, "", nil, nil)
	}
	permalink := ""
	if check.Answer.DecisionId != "" {
		permalink = "decisions/" + check.Answer.DecisionId
	}
	answer := h.NewFormAnswer(pc, check.Form, check.Answer)
	answer.leadWithOnboarding(pc.Locale, check.Form, check.onboarding)
	for _, field := range check.Form.Payment {
		if field.Name == "currency" {
			answer.describeLimit(pc, strings.ToUpper(field.Value))
		}
	}
	return showCheckForm(pc, http.StatusOK, check.Form, permalink, answer, nil)
}

var ErrCheckExpired = web.Errorf("path: this result is no longer stored in the console; check the payment again")

// recentCheck is a payment check submitted through the form, with its answer or error.
type recentCheck struct {
	Form   *CheckForm
	Answer *apiv1.CheckResponse
	err    error

	onboarding []*apiv1.Listing // the subjects' listings that concern only onboarding
}

// RecentChecks holds the most recent checks. It lets the user reload an answer or switch its
// language without checking the payment again.
type recentChecks = memo.RecentValues[recentCheck]
