package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const (
	// rowsPerPage is the number of decisions on a page. maxCSVRows is the largest number of
	// decisions in a CSV file.
	rowsPerPage, maxCSVRows = 50, 10_000
)

// decisionsView is the page on which a person searches for decisions (records of answers).
type decisionsView struct {
	Form    []field
	Subject subjectRow // to search for
	About   string     // the searched subject as it is in the address; see encodeSubject
	Named   string     // role and kind of the searched subject in words
	Choice  subjectChoice
	Fault   *errorView
	Rows    []decisionRow
	Next    string   // address of the next page
	Sheet   string   // address of the same list as a CSV file
	Gaps    []string // reasons why decisions can be missing
	Totals  []stat   // of all payments; none if the list is filtered
}

// FilledFields returns the number of fields that are filled in. The page folds the form away, and
// shows this number on it.
func (p *decisionsView) FilledFields() (n int) {
	for _, f := range p.Form {
		if f.Value != "" {
			n++
		}
	}
	if p.About != "" {
		n++
	}
	return n
}

type decisionRow struct {
	ID, Advice, Transaction, Amount, Currency, Phase, Why string
	Authorized, Found                                     string // results of the authorization and the last finding
	AtMS                                                  int64
}

func newDecisionRow(d *apiv1.Decision) decisionRow {
	var why []string
	for _, r := range d.Answer.GetReasons() {
		why = append(why, cmp.Or(r.Rule, r.Listing))
	}
	row := decisionRow{ID: d.Id, AtMS: d.AtMs, Advice: d.Answer.GetAdvice(), Transaction: d.Payment.GetTransactionId(), Phase: d.Payment.GetPhase(), Why: strings.Join(why, " "),
		Authorized: d.Authorized().GetResult(), Found: d.Found().GetResult()}
	if d.Payment.GetAmount() != 0 {
		row.Amount, row.Currency, _ = strings.Cut(client.AmountText(d.Payment.Amount, d.Payment.Currency), " ")
	}
	return row
}

// foundDecisions is a page of decisions. After an error, it has the decisions that came before it.
type foundDecisions struct {
	rows         []decisionRow
	next         string // cursor
	lastResponse *apiv1.ListDecisionsResponse
}

func (c *Console) findDecisions(v *visit, request *apiv1.ListDecisionsRequest) (found foundDecisions, err error) {
	found.lastResponse = &apiv1.ListDecisionsResponse{}
	found.next, err = c.node.Decisions(v.Context(), request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			found.rows = append(found.rows, newDecisionRow(d))
		}
		found.lastResponse = page
		return nil
	})
	return found, err
}

func (c *Console) decisionsPage(v *visit) error {
	query := v.URL.Query()
	request, form, err := parseFilter(query)
	page := &decisionsView{Form: form, Subject: subjectRow{Kind: risk.KindAccount.String()}}
	if len(query) == 0 {
		page.Totals = c.stoppedTotals(v)
	}
	if err == nil {
		if request.Subject != nil {
			page.About, page.Named = query.Get("subject"), v.subjectLabel(request.Subject.Role, request.Subject.Kind)
			page.Subject = subjectRow{Role: request.Subject.Role, Kind: request.Subject.Kind}
		}
		request.Limit = rowsPerPage
		var found foundDecisions
		found, err = c.findDecisions(v, request)
		page.Rows, page.Gaps = found.rows, v.explainMissingDecisions(request, &found)
		if found.next != "" {
			query.Set("after", found.next)
			page.Next = pageURL("decisions", query)
		}
	}
	query.Del("after")
	page.Sheet = pageURL("decisions.csv", query)
	return v.showDecisions(page, err)
}

func (v *visit) showDecisions(page *decisionsView, err error) error {
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
	}
	page.Fault, page.Choice = v.explainError(err), identifierChoices
	return v.show(status, "decisions.html", "Decisions", pageURL("decisions", v.URL.Query()), page)
}

// explainMissingDecisions explains which decisions can be missing from a list, and why.
func (v *visit) explainMissingDecisions(request *apiv1.ListDecisionsRequest, f *foundDecisions) (gaps []string) {
	if names := f.lastResponse.Unreachable; len(names) > 0 {
		gaps = append(gaps, v.translate("%s cannot be reached, so its answers are missing here.", strings.Join(names, ", ")))
	}
	if f.lastResponse.LeftOut > 0 {
		gaps = append(gaps, v.translate("Answers of that time that are not kept: %d. A node was too busy to store them, or its disk was full.", f.lastResponse.LeftOut))
	}
	switch allowedFrom, advisedFrom := f.lastResponse.AllowedFromMs, f.lastResponse.AdvisedFromMs; {
	case f.lastResponse.KeptFromMs <= request.FromMs:
	case allowedFrom > 0 && advisedFrom > 0:
		gaps = append(gaps, v.translate("Answers with the advice allow are kept since %s, all others since %s.", formatTime(allowedFrom), formatTime(advisedFrom)))
	case allowedFrom > 0:
		gaps = append(gaps, v.translate("Answers with the advice allow are kept since %s. All others are still there.", formatTime(allowedFrom)))
	default:
		gaps = append(gaps, v.translate("Answers are kept since %s.", formatTime(f.lastResponse.KeptFromMs)))
	}
	return gaps
}

// searchDecisions turns the form into an address that a person can load again or send to a
// colleague. The address has tokens (keyed hashes) in place of the identifier, so no browser
// remembers the identifier.
func (c *Console) searchDecisions(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	query := url.Values{}
	for _, f := range filterForm() {
		value := strings.TrimSpace(v.PostForm.Get(f.Name))
		if millis, day, err := client.ParseLocalTime(value); f.Type != "" && err == nil && day == "" && value != "" {
			value = time.UnixMilli(millis).Format(time.RFC3339) // means the same in another time zone
		}
		if value != "" {
			query.Set(f.Name, value)
		}
	}
	subject := subjectRow{v.PostForm.Get("role"), v.PostForm.Get("kind"), strings.TrimSpace(v.PostForm.Get("value"))}
	if subjectTokens := v.PostForm.Get("subject"); subjectTokens != "" {
		query.Set("subject", subjectTokens)
	}
	if subject.Value != "" {
		tokens, err := c.node.DecisionSubject(v.Context(), subject.fieldName(), subject.Value)
		if err != nil {
			_, form, _ := parseFilter(query)
			return v.showDecisions(&decisionsView{Form: form, Subject: subject}, err)
		}
		query.Set("subject", encodeSubject(tokens))
	}
	return v.redirect(pageURL("decisions", query))
}

func (c *Console) decisionsCSV(v *visit) error {
	request, _, err := parseFilter(v.URL.Query())
	if err != nil {
		return err
	}
	request.Limit = maxCSVRows
	found, err := c.findDecisions(v, request)
	if err != nil {
		return err // an incomplete list would look complete
	}
	if len(found.lastResponse.Unreachable) > 0 {
		return errors.New(v.explainMissingDecisions(request, &found)[0])
	}
	table := [][]string{{v.translate("Time"), v.translate("Advice"), v.translate("Transaction id"), v.translate("Amount"), v.translate("Currency"), v.translate("Phase"), v.translate("Reasons"), v.translate("Outcome"), v.translate("Decision"), v.translate("Authorization")}}
	for _, r := range found.rows {
		table = append(table, []string{time.UnixMilli(r.AtMS).Format(time.RFC3339), r.Advice, r.Transaction, r.Amount, r.Currency, r.Phase, r.Why, cmp.Or(r.Found, r.Authorized), r.ID, r.Authorized})
	}
	name := "decisions"
	if found.next != "" {
		name = "decisions-newest-10000"
	}
	return v.sendCSV(name, table)
}
