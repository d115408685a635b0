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
	// Row limits for one page and for one CSV export.
	rowsPerPage, maxCSVRows = 50, 10_000
)

// decisionsView is the search page for decisions, the stored records of past checks.
type decisionsView struct {
	Form           []field
	Subject        subjectRow // the subject entered in the form
	EncodedSubject string     // the subject filter, as returned by encodeSubject
	SubjectLabel   string     // label for that subject's role and kind
	SubjectOptions subjectOptions
	Error          *errorView
	Rows           []decisionRow
	NextPageURL    string
	ExportURL      string
	Caveats        []string // reasons why the list may be incomplete
	Totals         []stat   // overall totals; empty if the list is filtered
}

// FilterCount returns the number of active filters, which is shown on the collapsed form.
func (p *decisionsView) FilterCount() (n int) {
	for _, f := range p.Form {
		if f.Value != "" {
			n++
		}
	}
	if p.EncodedSubject != "" {
		n++
	}
	return n
}

type decisionRow struct {
	ID, Advice, Transaction, Amount, Currency, Phase, Reasons string
	Authorization, LatestOutcome                              string
	AtMS                                                      int64
}

func newDecisionRow(d *apiv1.Decision) decisionRow {
	var reasons []string
	for _, r := range d.Answer.GetReasons() {
		reasons = append(reasons, cmp.Or(r.Rule, r.Listing))
	}
	row := decisionRow{ID: d.Id, AtMS: d.AtMs, Advice: d.Answer.GetAdvice(), Transaction: d.Payment.GetTransactionId(), Phase: d.Payment.GetPhase(), Reasons: strings.Join(reasons, " "),
		Authorization: d.Authorization().GetResult(), LatestOutcome: d.LastFinding().GetResult()}
	if d.Payment.GetAmount() != 0 {
		row.Amount, row.Currency, _ = strings.Cut(client.AmountText(d.Payment.Amount, d.Payment.Currency), " ")
	}
	return row
}

// decisionResults is one page of search results. After an error, it contains the decisions received
// so far.
type decisionResults struct {
	rows         []decisionRow
	next         string // cursor of the next page
	lastResponse *apiv1.ListDecisionsResponse
}

func (c *Console) findDecisions(pc *pageContext, request *apiv1.ListDecisionsRequest) (results decisionResults, err error) {
	results.lastResponse = &apiv1.ListDecisionsResponse{}
	results.next, err = c.node.Decisions(pc.Context(), request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			results.rows = append(results.rows, newDecisionRow(d))
		}
		results.lastResponse = page
		return nil
	})
	return results, err
}

func (c *Console) decisionsPage(pc *pageContext) error {
	query := pc.URL.Query()
	request, form, err := parseDecisionFilter(query)
	page := &decisionsView{Form: form, Subject: subjectRow{Kind: risk.KindAccount.String()}}
	if len(query) == 0 {
		page.Totals = c.stoppedTotals(pc)
	}
	if err == nil {
		if request.Subject != nil {
			page.EncodedSubject, page.SubjectLabel = query.Get("subject"), pc.subjectLabel(request.Subject.Role, request.Subject.Kind)
			page.Subject = subjectRow{Role: request.Subject.Role, Kind: request.Subject.Kind}
		}
		request.Limit = rowsPerPage
		var results decisionResults
		results, err = c.findDecisions(pc, request)
		page.Rows, page.Caveats = results.rows, pc.explainMissingDecisions(request, &results)
		if results.next != "" {
			query.Set("after", results.next)
			page.NextPageURL = pageURL("decisions", query)
		}
	}
	query.Del("after")
	page.ExportURL = pageURL("decisions.csv", query)
	return pc.showDecisions(page, err)
}

func (pc *pageContext) showDecisions(page *decisionsView, err error) error {
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
	}
	page.Error, page.SubjectOptions = pc.explainError(err), allSubjectOptions
	return pc.render(status, "decisions.html", "Decisions", pageURL("decisions", pc.URL.Query()), page)
}

// explainMissingDecisions returns the reasons why a list of decisions may be incomplete.
func (pc *pageContext) explainMissingDecisions(request *apiv1.ListDecisionsRequest, results *decisionResults) (gaps []string) {
	if names := results.lastResponse.Unreachable; len(names) > 0 {
		gaps = append(gaps, pc.translate("%s cannot be reached, so its answers are missing here.", strings.Join(names, ", ")))
	}
	if results.lastResponse.LeftOut > 0 {
		gaps = append(gaps, pc.translate("Answers from this period that were not stored: %d. A node was too busy, or its disk was full.", results.lastResponse.LeftOut))
	}
	// Decisions that allowed a payment can have their own retention period.
	switch allowKeptSince, othersKeptSince := results.lastResponse.AllowedFromMs, results.lastResponse.AdvisedFromMs; {
	case results.lastResponse.KeptFromMs <= request.FromMs:
	case allowKeptSince > 0 && othersKeptSince > 0:
		gaps = append(gaps, pc.translate("Stored answers with the advice “allow” go back to %s, and all other answers to %s.", formatTime(allowKeptSince), formatTime(othersKeptSince)))
	case allowKeptSince > 0:
		gaps = append(gaps, pc.translate("Stored answers with the advice “allow” go back to %s. No other answers have been deleted.", formatTime(allowKeptSince)))
	default:
		gaps = append(gaps, pc.translate("Stored answers go back to %s.", formatTime(results.lastResponse.KeptFromMs)))
	}
	return gaps
}

// searchDecisions redirects to a URL that encodes the search and can be reloaded or shared. The
// subject's identifier appears only as keyed hashes, so it stays out of the browser history.
func (c *Console) searchDecisions(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	query := url.Values{}
	for _, f := range decisionFilterForm() {
		value := strings.TrimSpace(pc.PostForm.Get(f.Name))
		if millis, day, err := client.ParseLocalTime(value); f.Type != "" && err == nil && day == "" && value != "" {
			value = time.UnixMilli(millis).Format(time.RFC3339) // adds the time zone, for sharing
		}
		if value != "" {
			query.Set(f.Name, value)
		}
	}
	subject := subjectRow{pc.PostForm.Get("role"), pc.PostForm.Get("kind"), strings.TrimSpace(pc.PostForm.Get("value"))}
	if subjectTokens := pc.PostForm.Get("subject"); subjectTokens != "" {
		query.Set("subject", subjectTokens)
	}
	if subject.Value != "" {
		tokens, err := c.node.DecisionSubject(pc.Context(), subject.fieldName(), subject.Value)
		if err != nil {
			_, form, _ := parseDecisionFilter(query)
			return pc.showDecisions(&decisionsView{Form: form, Subject: subject}, err)
		}
		query.Set("subject", encodeSubject(tokens))
	}
	return pc.redirect(pageURL("decisions", query))
}

func (c *Console) decisionsCSV(pc *pageContext) error {
	request, _, err := parseDecisionFilter(pc.URL.Query())
	if err != nil {
		return err
	}
	request.Limit = maxCSVRows
	results, err := c.findDecisions(pc, request)
	if err != nil {
		return err // a partial file would look complete
	}
	if len(results.lastResponse.Unreachable) > 0 {
		return errors.New(pc.explainMissingDecisions(request, &results)[0])
	}
	table := [][]string{{pc.translate("Time"), pc.translate("Advice"), pc.translate("Transaction id"), pc.translate("Amount"), pc.translate("Currency"), pc.translate("Phase"), pc.translate("Reasons"), pc.translate("Outcome"), pc.translate("Decision"), pc.translate("Authorization")}}
	for _, r := range results.rows {
		table = append(table, []string{time.UnixMilli(r.AtMS).Format(time.RFC3339), r.Advice, r.Transaction, r.Amount, r.Currency, r.Phase, r.Reasons, cmp.Or(r.LatestOutcome, r.Authorization), r.ID, r.Authorization})
	}
	name := "decisions"
	if results.next != "" {
		name = "decisions-newest-10000"
	}
	return pc.sendCSV(name, table)
}
