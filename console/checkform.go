package console

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// checkForm holds the values of the form for checking a payment.
type checkForm struct {
	Subjects   []subjectRow
	Payment    []field
	NoSubjects bool
}

type subjectRow struct{ Role, Kind, Value string }

// fieldName returns the name of the request field for the row, such as "payee.account".
func (s *subjectRow) fieldName() string {
	if s.Role == "" {
		return s.Kind
	}
	return s.Role + "." + s.Kind
}

// field is a form input. If Terms is set, the input is a drop-down list of those values, with
// nothing selected by default.
type field struct {
	Name, Label, Value, Example string
	Type                        string   // HTML input type; empty means text
	Terms                       []string // protocol terms to choose from, such as "step_up"
	Options                     []option // like Terms, but with labels and no empty default
	Institutions                []institutionChoice
	// isAboutPerson puts the risk types for individuals first in a drop-down list of risk types.
	isAboutPerson bool
}

// option is an entry in a drop-down list.
type option struct{ Value, Text string }

var phases = []string{"pre", "in", "post"}

// paymentForm returns the inputs that describe a payment, named as in `risknet check`. The amount
// is in major units, such as 12.50.
func paymentForm() []field {
	return []field{
		{Name: "amount_decimal", Label: "Amount", Example: "12.50"},
		{Name: "currency", Label: "Currency", Example: "CNY"},
		{Name: "transaction_id", Label: "Transaction id"},
		{Name: "channel", Label: "Channel", Terms: risk.Channels.Words()},
		{Name: "phase", Label: "Phase", Terms: phases},
		{Name: "scene", Label: "Scene", Terms: risk.Scenes.Words()}, // such as domestic or inbound
		{Name: "mcc", Label: "Merchant category code", Example: "5411"},
		{Name: "country", Label: "Country of acceptance", Example: "CN"},
		{Name: "payer_country", Label: "Country of the payer's account", Example: "CN"},
		{Name: "time", Label: "Time of the payment", Example: "2026-01-31 12:00"},
		{Name: "purpose", Label: "Purpose", Terms: []string{"transaction_screening", "onboarding", "aml", "investigation"}},
	}
}

// extraSubjectRows is how many identifier rows the "more" button adds.
const extraSubjectRows = 3

func newCheckForm() *checkForm {
	f := &checkForm{Payment: paymentForm()}
	for _, role := range []string{"payee", "payer", ""} {
		f.Subjects = append(f.Subjects, subjectRow{Role: role, Kind: risk.KindAccount.String()})
	}
	return f
}

func parseCheckForm(values url.Values) *checkForm {
	f := &checkForm{Payment: paymentForm(), NoSubjects: values.Get("no_subjects") != ""}
	valueAt := func(name string, i int) string {
		if list := values[name]; i < len(list) {
			return strings.TrimSpace(list[i])
		}
		return ""
	}
	for i := range min(len(values["value"]), risk.MaxSubjects) {
		f.Subjects = append(f.Subjects, subjectRow{valueAt("role", i), valueAt("kind", i), valueAt("value", i)})
	}
	for i := range f.Payment {
		f.Payment[i].Value = valueAt(f.Payment[i].Name, 0)
	}
	return f
}

// toCheckRequest converts the form into a check request, as `risknet check` does with its flags.
func (f *checkForm) toCheckRequest() (*client.Question, error) {
	question := &client.Question{Explain: true, NoSubjects: f.NoSubjects}
	values := map[string]string{}
	for _, p := range f.Payment {
		values[p.Name] = p.Value
		if err := question.Set(p.Name, p.Value); err != nil {
			return nil, err
		}
	}
	if values["amount_decimal"] != "" && values["currency"] == "" {
		return nil, newPageError("currency: is missing; an amount requires a currency, such as CNY")
	}
	if len(f.filledRows()) == 0 && !f.NoSubjects {
		return nil, newPageError("subject: is missing; enter at least one identifier, or check the box if the payment has no subjects. To find an earlier answer by transaction id, open the Decisions page")
	}
	for _, s := range f.filledRows() {
		if err := question.SetLenient(s.fieldName(), s.Value); err != nil {
			return nil, err
		}
	}
	return question, question.Validate()
}

// filledRows returns the rows that contain an identifier.
func (f *checkForm) filledRows() []subjectRow {
	return slices.DeleteFunc(slices.Clone(f.Subjects), func(s subjectRow) bool { return s.Value == "" })
}

// subjectOptions lists the selectable roles and kinds of an identifier.
type subjectOptions struct{ Roles, Kinds []string }

var allSubjectOptions = func() subjectOptions {
	options := subjectOptions{Roles: []string{"payer", "payee", "other"}}
	for _, k := range risk.AllKinds() {
		options.Kinds = append(options.Kinds, k.String())
	}
	return options
}()

type subjectView struct {
	Subject        subjectRow
	SubjectOptions subjectOptions
}

// checkView is the check form, with the result of the last check above it.
type checkView struct {
	Form        *checkForm
	Subjects    []subjectView
	Error       *errorView
	Answer      *answerView
	CheckNumber string // the check's number in Console.recentChecks
}

// showCheckForm renders the form. permalink is a URL that the user can send to a colleague, or
// empty if the page has none.
func (pc *pageContext) showCheckForm(status int, form *checkForm, permalink string, answer *answerView, err error) error {
	page := checkView{Form: form, CheckNumber: pc.PathValue("number"), Error: pc.explainError(err), Answer: answer}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, subjectView{s, allSubjectOptions})
	}
	return pc.render(status, "ask.html", "Ask about a payment", permalink, page)
}

func (c *Console) checkFormPage(pc *pageContext) error {
	return pc.showCheckForm(http.StatusOK, newCheckForm(), "ask", nil, nil)
}

// checkPayment runs the check and redirects to the answer's page.
func (c *Console) checkPayment(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	check := &recentCheck{form: parseCheckForm(pc.PostForm)}
	if pc.PostForm.Has("more") {
		for range min(extraSubjectRows, risk.MaxSubjects-len(check.form.Subjects)) {
			check.form.Subjects = append(check.form.Subjects, subjectRow{Kind: risk.KindAccount.String()})
		}
		return pc.redirect("ask/" + strconv.Itoa(c.recentChecks.add(check)))
	}
	var question *client.Question
	if question, check.err = check.form.toCheckRequest(); check.err == nil {
		check.answer, check.err = c.node.Check(pc.Context(), question)
	}
	return pc.redirect("ask/" + strconv.Itoa(c.recentChecks.add(check)))
}

var errUnreadableForm = newPageError("form: cannot be read; go back, shorten the text and submit it again")

func (c *Console) answerPage(pc *pageContext) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return errPageNotFound
	}
	check := c.recentChecks.get(number)
	switch {
	case check == nil:
		return errCheckExpired
	case check.err != nil:
		return pc.showCheckForm(httpStatus(check.err), check.form, "", nil, check.err)
	case check.answer == nil:
		return pc.showCheckForm(http.StatusOK, check.form, "", nil, nil)
	}
	var subjects []string
	for _, s := range check.form.filledRows() {
		subjects = append(subjects, pc.subjectLabel(s.Role, s.Kind)+" "+s.Value)
	}
	permalink := ""
	if check.answer.DecisionId != "" {
		permalink = "decisions/" + check.answer.DecisionId
	}
	answer := c.newAnswerView(pc, check.answer, subjects)
	answer.HasDevice = slices.ContainsFunc(check.form.filledRows(), func(s subjectRow) bool { return s.Kind == risk.KindDevice.String() })
	return pc.showCheckForm(http.StatusOK, check.form, permalink, answer, nil)
}

var errCheckExpired = newPageError("path: this answer is no longer stored in the console; search for it on the Decisions page")
