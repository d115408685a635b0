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

// askForm is the form of a check as a person has filled it in.
type askForm struct {
	Subjects   []subjectRow
	Payment    []field
	NoSubjects bool
}

type subjectRow struct{ Role, Kind, Value string }

// fieldName returns the field of a check that the row fills, such as payee.account.
func (s *subjectRow) fieldName() string {
	if s.Role == "" {
		return s.Kind
	}
	return s.Role + "." + s.Kind
}

// field is an input of a form. If it has Words, it is a list from which a person chooses one word
// or none.
type field struct {
	Name, Label, Value, Example string
	Type                        string // of the HTML input; empty for text
	Words                       []string
	Options                     []option // a list like Words, but without an empty choice
	Institutions                []institutionChoice
	isAboutPerson               bool // the risk types of persons come first
}

// option is a choice with its text.
type option struct{ Value, Text string }

var phases = []string{"pre", "in", "post"}

// paymentForm returns the inputs that describe the payment, with their names in `risknet check`.
// The amount is in units of the currency, such as 12.50, not in minor units.
func paymentForm() []field {
	return []field{
		{Name: "amount_decimal", Label: "Amount", Example: "12.50"},
		{Name: "currency", Label: "Currency", Example: "CNY"},
		{Name: "transaction_id", Label: "Transaction id"},
		{Name: "channel", Label: "Channel", Words: risk.Channels.Words()},
		{Name: "phase", Label: "Phase", Words: phases},
		{Name: "scene", Label: "Scene", Words: risk.Scenes.Words()},
		{Name: "mcc", Label: "Merchant category code", Example: "5411"},
		{Name: "country", Label: "Country of acceptance", Example: "CN"},
		{Name: "payer_country", Label: "Country of the payer's account", Example: "CN"},
		{Name: "time", Label: "Time of the payment", Example: "2026-01-31 12:00"},
		{Name: "purpose", Label: "Purpose", Words: []string{"transaction_screening", "onboarding", "aml", "investigation"}},
	}
}

// extraRows is the number of rows for identifiers that a person can add to the form at once.
const extraRows = 3

func emptyForm() *askForm {
	f := &askForm{Payment: paymentForm()}
	for _, role := range []string{"payee", "payer", ""} {
		f.Subjects = append(f.Subjects, subjectRow{Role: role, Kind: risk.KindAccount.String()})
	}
	return f
}

func readForm(values url.Values) *askForm {
	f := &askForm{Payment: paymentForm(), NoSubjects: values.Get("no_subjects") != ""}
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

// parseQuestion reads the form as `risknet check` reads its flags.
func (f *askForm) parseQuestion() (*client.Question, error) {
	question := &client.Question{Explain: true, NoSubjects: f.NoSubjects}
	values := map[string]string{}
	for _, p := range f.Payment {
		values[p.Name] = p.Value
		if err := question.Set(p.Name, p.Value); err != nil {
			return nil, err
		}
	}
	if values["amount_decimal"] != "" && values["currency"] == "" {
		return nil, newPageError("币种：填写金额时必须填写币种，如 CNY", "currency: is missing; an amount needs one, such as CNY")
	}
	if len(f.filledRows()) == 0 && !f.NoSubjects {
		return nil, newPageError("请至少填写一个主体标识；如该交易确实不涉及任何主体，请勾选相应选项。按交易号查找以往的查询，请打开“决策记录”", "subject: is missing; name at least one identifier, or say that the payment has none. To find an earlier answer by its transaction id, open Decisions")
	}
	for _, s := range f.filledRows() {
		if err := question.Take(s.fieldName(), s.Value); err != nil {
			return nil, err
		}
	}
	return question, question.Valid()
}

// filledRows returns the rows in which a person has entered an identifier.
func (f *askForm) filledRows() []subjectRow {
	return slices.DeleteFunc(slices.Clone(f.Subjects), func(s subjectRow) bool { return s.Value == "" })
}

// subjectChoice has the roles and kinds that a person can choose for an identifier.
type subjectChoice struct{ Roles, Kinds []string }

var identifierChoices = func() subjectChoice {
	c := subjectChoice{Roles: []string{"payer", "payee", "other"}}
	for _, k := range risk.AllKinds() {
		c.Kinds = append(c.Kinds, k.String())
	}
	return c
}()

type subjectView struct {
	Subject subjectRow
	Choice  subjectChoice
}

// askView is the page with the form, and the result of the last check above it.
type askView struct {
	Form     *askForm
	Subjects []subjectView
	Fault    *errorView
	Answer   *answerView
	Number   string // number under which the console remembers the check
}

func (v *visit) showForm(status int, form *askForm, sharedAddress string, answer *answerView, err error) error {
	page := askView{Form: form, Number: v.PathValue("number"), Fault: v.explainError(err), Answer: answer}
	for _, s := range form.Subjects {
		page.Subjects = append(page.Subjects, subjectView{s, identifierChoices})
	}
	return v.show(status, "ask.html", "Ask about a payment", sharedAddress, page)
}

func (c *Console) askPage(v *visit) error {
	return v.showForm(http.StatusOK, emptyForm(), "ask", nil, nil)
}

// checkPayment checks the payment, and leads the browser to the page with the answer.
func (c *Console) checkPayment(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	check := &recentCheck{form: readForm(v.PostForm)}
	if v.PostForm.Has("more") {
		for range min(extraRows, risk.MaxSubjects-len(check.form.Subjects)) {
			check.form.Subjects = append(check.form.Subjects, subjectRow{Kind: risk.KindAccount.String()})
		}
		return v.redirect("ask/" + strconv.Itoa(c.checks.add(check)))
	}
	var question *client.Question
	if question, check.err = check.form.parseQuestion(); check.err == nil {
		check.answer, check.err = c.node.Check(v.Context(), question)
	}
	return v.redirect("ask/" + strconv.Itoa(c.checks.add(check)))
}

var errForm = newPageError("表单无法读取，请返回原页面缩短内容后重新提交", "form: cannot be read; send it again from its page, with less text")

func (c *Console) answerPage(v *visit) error {
	number, err := strconv.Atoi(v.PathValue("number"))
	if err != nil {
		return errNoPage
	}
	check := c.checks.get(number)
	switch {
	case check == nil:
		return errCheckExpired
	case check.err != nil:
		return v.showForm(httpStatus(check.err), check.form, "", nil, check.err)
	case check.answer == nil:
		return v.showForm(http.StatusOK, check.form, "", nil, nil)
	}
	var subjects []string
	for _, s := range check.form.filledRows() {
		subjects = append(subjects, v.subjectLabel(s.Role, s.Kind)+" "+s.Value)
	}
	sharedAddress := ""
	if check.answer.DecisionId != "" {
		sharedAddress = "decisions/" + check.answer.DecisionId
	}
	answer := c.newAnswerView(v, check.answer, subjects)
	answer.Device = slices.ContainsFunc(check.form.filledRows(), func(s subjectRow) bool { return s.Kind == risk.KindDevice.String() })
	return v.showForm(http.StatusOK, check.form, sharedAddress, answer, nil)
}

var errCheckExpired = newPageError("控制台已不再保留该次查询，请在“决策记录”中查找", "path: this console no longer has this answer; find it under Decisions")
