package payments

import (
	"cmp"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// decisionsView is the search page for decisions, the stored records of past checks.
type decisionsView struct {
	web.Table[listedDecision]
	Views          []web.ViewLink
	Form           []web.Field
	Subject        web.SubjectRow // the subject entered in the form
	EncodedSubject string         // the subject filter, as returned by EncodeSubject
	SubjectLabel   string         // label for that subject's role and kind
	SubjectOptions web.SubjectOptions
	Error          *web.ErrorView
	Caveats        []string   // reasons why the list may be incomplete
	Totals         []web.Stat // overall totals; empty if the list is filtered
	TotalsCaveat   string     // shown if some hours have no final counts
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

type DecisionRow struct {
	ID, Advice, Transaction, Amount, Currency, Phase, Reasons string
	Authorization, LatestOutcome                              string
	AtMS                                                      int64

	decision *apiv1.Decision
}

func NewDecisionRow(d *apiv1.Decision) DecisionRow {
	reasons := d.Answer.ReasonIDs()
	row := DecisionRow{
		decision:      d,
		ID:            d.Id,
		AtMS:          d.AtMs,
		Advice:        d.Answer.GetAdvice(),
		Transaction:   d.Payment.GetTransactionId(),
		Phase:         d.Payment.GetPhase(),
		Reasons:       strings.Join(reasons, " "),
		Authorization: d.Authorization().GetResult(),
		LatestOutcome: d.LastFinding().GetResult(),
	}
	if d.Payment.GetRefund() {
		row.Phase = "refund"
	}
	if d.Payment.GetAmount() != 0 {
		row.Amount, row.Currency, _ = strings.Cut(client.AmountText(d.Payment.Amount, d.Payment.Currency), " ")
	}
	return row
}

// listedDecision is a row of the page.
type listedDecision struct {
	DecisionRow
	AmountText, Why string
	Merchant        string // its number and name, if they are known
}

func listDecision(pc *web.Page, row DecisionRow) listedDecision {
	listed := listedDecision{DecisionRow: row, AmountText: PaymentAmount(pc.Locale, row.decision)}
	listed.Merchant = pc.Session.Identifiers.Label(activity.PayeeOf(row.decision))
	if answer := row.decision.Answer; len(answer.GetReasons()) > 0 {
		view := &AnswerView{Answer: apiv1.AnswerOf(answer)}
		for _, r := range view.Answer.Reasons {
			view.Reasons = append(view.Reasons, reasonView{AnswerReason: r, RiskType: pc.RiskTypeName(r.Code), Text: pc.ReasonText(r.Text, r.TextZH)})
		}
		listed.Why = mainReasonSentence(pc.Locale, row.decision, view).Text
	}
	return listed
}

// decisionResults is one page of search results. After an error, it contains the decisions received
// so far.
type decisionResults struct {
	rows         []DecisionRow
	next         string // cursor of the next page
	lastResponse *apiv1.ListDecisionsResponse
}

func (h *Handlers) findDecisions(pc *web.Page, request *apiv1.ListDecisionsRequest) (results decisionResults, err error) {
	results.lastResponse = &apiv1.ListDecisionsResponse{}
	request.Subject = pc.SearchedSubject(request.Subject)
	results.next, err = h.Node.Decisions(pc.Context(), request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			results.rows = append(results.rows, NewDecisionRow(d))
		}
		results.lastResponse = page
		return nil
	})
	if isPerPayment(pc) {
		results.rows = onePerPayment(results.rows)
	}
	return results, err
}

// isPerPayment reports whether the list has a row for each payment, as a subject's page does, and not for each check.
func isPerPayment(pc *web.Page) bool { return pc.URL.Query().Get("per") == "payment" }

func onePerPayment(checks []DecisionRow) (rows []DecisionRow) {
	var decisions []*apiv1.Decision
	for _, check := range checks {
		decisions = append(decisions, check.decision)
	}
	for _, p := range activity.NewestFirst(stored.GroupAll(decisions)) {
		row, last := activity.Row(p), p.Last().Source
		row.Answer = last.Answer
		rows = append(rows, NewDecisionRow(row))
	}
	return rows
}

func (h *Handlers) decisionsPage(pc *web.Page) error {
	if pc.URL.RawQuery == "" {
		pc.URL.RawQuery = stoppedQuery
	}
	query := pc.URL.Query()
	request, form, err := parseDecisionFilter(query)
	page := &decisionsView{Form: form, Subject: web.SubjectRow{Kind: risk.KindAccount.String()}}
	if pc.URL.RawQuery == stoppedQuery {
		page.Totals, page.TotalsCaveat = h.stoppedTotals(pc)
	}
	if err == nil {
		if request.Subject != nil {
			page.Subject = web.SubjectRow{Role: request.Subject.Role, Kind: request.Subject.Kind}
		}
		err = h.addDecisions(pc, page, request)
	}
	return showDecisions(pc, page, err)
}

func (h *Handlers) addDecisions(pc *web.Page, page *decisionsView, request *apiv1.ListDecisionsRequest) error {
	request.Limit = web.RowsPerPage
	if isPerPayment(pc) { // the checks of one payment can be far apart
		request.Limit = web.MaxCSVRows
	}
	results, err := h.findDecisions(pc, request)
	page.Caveats = explainMissingDecisions(pc, request, &results)
	table := web.NewTable(pc, "decisions", results.rows)
	if isPerPayment(pc) {
		err = cmp.Or(err, table.SelectPage(web.RowsPerPage))
	} else {
		table.ContinueAt("after", results.next)
	}
	page.Table = web.MapRows(table, func(row DecisionRow) listedDecision { return listDecision(pc, row) })
	return err
}

// stoppedQuery is the list that the page opens on.
const stoppedQuery = "advice=step_up"

func showDecisions(pc *web.Page, page *decisionsView, err error) error {
	for _, view := range []web.Option{
		{Value: stoppedQuery, Text: pc.Translate("Stopped payments")},
		{Value: "advice=deny", Text: pc.Translate("{decisions}Denied")},
		{Value: stoppedQuery + "&outcome=none", Text: pc.Translate("Stopped, outcome unknown")},
		{Value: "all=yes", Text: pc.Translate("All")},
	} {
		page.Views = append(page.Views, web.ViewLink{Title: view.Text, URL: "decisions?" + view.Value, IsSelected: view.Value == pc.URL.RawQuery})
	}
	if last, _ := web.ParseSubject(pc.Input().Get("subject")); last != nil {
		page.EncodedSubject, page.SubjectLabel = pc.Input().Get("subject"), pc.SubjectLabel(last.Role, last.Kind)
	}
	page.Error = pc.ExplainError(err)
	page.SubjectOptions = web.AllSubjectOptions
	return pc.Render(web.StatusOf(err), "decisions.html", "Decisions", web.URL("decisions", pc.URL.Query()), page)
}

// explainMissingDecisions returns the reasons why a list of decisions may be incomplete.
func explainMissingDecisions(pc *web.Page, request *apiv1.ListDecisionsRequest, results *decisionResults) (gaps []string) {
	if names := results.lastResponse.Unreachable; len(names) > 0 {
		gaps = append(gaps, pc.Translate("Not all decisions of %s have been copied to this node yet.", strings.Join(names, ", ")))
	}
	for _, m := range results.lastResponse.Missing {
		gaps = append(gaps, pc.Translate("Note: %s.", stored.DescribeMissing(m, web.FormatTime)))
	}
	if isPerPayment(pc) && results.next != "" && len(results.rows) > 0 {
		gaps = append(gaps, pc.Translate("There are more payments. Only the latest %s checks were read, going back to %s.",
			explain.FormatNumber(web.MaxCSVRows), web.FormatTime(results.rows[len(results.rows)-1].AtMS)))
	}
	if results.lastResponse.LeftOut > 0 {
		gaps = append(gaps,
			pc.Translate("Decisions from this period that were not stored: %d. A node was too busy, or its disk was full.", results.lastResponse.LeftOut))
	}
	if from := results.lastResponse.SearchedFromMs; from > 0 {
		gaps = append(gaps, pc.OtherKeyCaveat(from))
	}
	if from := results.lastResponse.OutcomesFromMs; from > request.FromMs {
		gaps = append(gaps, pc.Translate("Some payment outcomes from before %s were deleted for lack of space.", web.FormatTime(from)))
	}
	// Decisions that allowed a payment can have their own retention period.
	switch allowKeptSince, othersKeptSince := results.lastResponse.AllowedFromMs, results.lastResponse.AdvisedFromMs; {
	case results.lastResponse.KeptFromMs <= request.FromMs:
	case allowKeptSince > 0 && othersKeptSince > 0:
		gaps = append(gaps,
			pc.Translate("Decisions with the advice “allow” go back to %s, and all other decisions to %s.",
				web.FormatTime(allowKeptSince), web.FormatTime(othersKeptSince)))
	case allowKeptSince > 0:
		gaps = append(gaps,
			pc.Translate("Decisions with the advice “allow” go back to %s. No other decisions have been deleted.", web.FormatTime(allowKeptSince)))
	default:
		gaps = append(gaps, pc.Translate("Decisions go back to %s.", web.FormatTime(results.lastResponse.KeptFromMs)))
	}
	return gaps
}

// searchDecisions redirects to a URL that encodes the search and can be reloaded or shared. The
// subject's identifier appears only as keyed hashes, so it stays out of the browser history.
func (h *Handlers) searchDecisions(pc *web.Page) error {
	query, subject := readSearchForm(pc)
	if subject.Value != "" {
		tokens, err := h.Node.DecisionSubject(pc.Context(), subject.FieldName(), subject.Value)
		if err != nil {
			return err
		}
		query.Set("subject", web.EncodeSubject(tokens))
	}
	if len(query) == 0 {
		query.Set("all", "yes")
	}
	return pc.Redirect(web.URL("decisions", query))
}

func readSearchForm(pc *web.Page) (url.Values, web.SubjectRow) {
	query := url.Values{}
	for _, f := range DecisionFilterForm() {
		value := strings.TrimSpace(pc.PostForm.Get(f.Name))
		if millis, day, err := client.ParseLocalTime(value); f.Type != "" && err == nil && day == "" && value != "" {
			value = time.UnixMilli(millis).Format(time.RFC3339) // adds the time zone, for sharing
		}
		if value != "" {
			query.Set(f.Name, value)
		}
	}
	subject := web.SubjectRow{
		Role:  pc.PostForm.Get("role"),
		Kind:  pc.PostForm.Get("kind"),
		Value: strings.TrimSpace(pc.PostForm.Get("value")),
	}
	if subjectTokens := pc.PostForm.Get("subject"); subjectTokens != "" {
		query.Set("subject", subjectTokens)
	}
	return query, subject
}

func (h *Handlers) showSearchFault(pc *web.Page, formErr error) error {
	query, subject := readSearchForm(pc)
	_, form, _ := parseDecisionFilter(query)
	return showDecisions(pc, &decisionsView{Form: form, Subject: subject}, formErr)
}

func (h *Handlers) decisionsCSV(pc *web.Page) error {
	request, _, err := parseDecisionFilter(pc.URL.Query())
	if err != nil {
		return err
	}
	request.Limit = web.MaxCSVRows
	results, err := h.findDecisions(pc, request)
	if err != nil {
		return err // a partial file would look complete
	}
	if len(results.lastResponse.Unreachable) > 0 {
		return errors.New(explainMissingDecisions(pc, request, &results)[0])
	}
	table := web.NewTable(pc, "decisions", results.rows)
	table.AddColumn("Time", func(r DecisionRow) string { return web.TimeCell(r.AtMS) })
	table.AddColumn("Advice", func(r DecisionRow) string { return r.Advice })
	table.AddColumn("Transaction id", func(r DecisionRow) string { return r.Transaction })
	table.AddColumn("Amount", func(r DecisionRow) string { return r.Amount })
	table.AddColumn("Currency", func(r DecisionRow) string { return r.Currency })
	table.AddColumn("Phase", func(r DecisionRow) string { return r.Phase })
	table.AddColumn("Reasons", func(r DecisionRow) string { return r.Reasons })
	table.AddColumn("Outcome", func(r DecisionRow) string { return cmp.Or(r.LatestOutcome, r.Authorization) })
	table.AddColumn("Decision", func(r DecisionRow) string { return r.ID })
	table.AddColumn("Authorization", func(r DecisionRow) string { return r.Authorization })
	table.AddMerchantColumns(func(r DecisionRow) *apiv1.Subject { return activity.PayeeOf(r.decision) })
	name := "decisions"
	if results.next != "" {
		name = "decisions-newest-10000"
	}
	if from := results.lastResponse.SearchedFromMs; from > 0 {
		name += "-incomplete-until-" + time.UnixMilli(from).Format(time.DateOnly)
	}
	return table.SendCSV(name)
}

// DecisionFilterForm returns the fields of the decision search. The values end up in the URL, so
// the form has no field for a subject's identifier. A URL may identify a subject only by keyed
// hashes, called tokens.
func DecisionFilterForm() []web.Field {
	adviceNames := make([]string, 0, risk.Deny)
	for a := risk.Observe; a.Valid(); a++ {
		adviceNames = append(adviceNames, a.String())
	}
	return []web.Field{
		{Name: "transaction", Label: "Transaction id"},
		{Name: "from", Label: "From", Type: "datetime-local"},
		{Name: "to", Label: "Until", Type: "datetime-local"},
		{Name: "advice", Label: "This advice or stricter", Terms: adviceNames},
		{Name: "outcome", Label: "Outcome", Terms: append([]string{"none"}, client.PaymentResults...)},
		{Name: "phase", Label: "Phase", Terms: phases},
		{Name: "rule", Label: "Matched rule (including shadow mode)"},
		{Name: "listing", Label: "Listing cited as a reason", Example: "41.7"},
	}
}

// parseDecisionFilter parses a decision search. It returns the request and the form filled with the
// parsed values.
func parseDecisionFilter(query url.Values) (*apiv1.ListDecisionsRequest, []web.Field, error) {
	request := &apiv1.ListDecisionsRequest{
		TransactionId: query.Get("transaction"),
		Advice:        query.Get("advice"),
		Rule:          query.Get("rule"),
		Listing:       query.Get("listing"),
		Phase:         query.Get("phase"),
		Outcome:       query.Get("outcome"),
		After:         query.Get("after"),
		WithRefunds:   true,
	}
	form := DecisionFilterForm()
	var errs []error
	for i := range form {
		f := &form[i]
		f.Value = query.Get(f.Name)
		if f.Type == "" || f.Value == "" {
			continue
		}
		millis, day, err := client.ParseLocalTime(f.Value)
		if err != nil {
			errs = append(errs, problem.InField(f.Name, err))
			continue
		}
		t := time.UnixMilli(millis)
		if f.Name == "from" {
			request.FromMs = millis
		} else {
			if day != "" { // a date without a time includes the whole day
				t = t.AddDate(0, 0, 1)
			}
			request.ToMs = t.UnixMilli()
		}
		f.Value = t.Format(web.InputTimeLayout)
	}
	if request.FromMs != 0 && request.ToMs != 0 && request.ToMs <= request.FromMs {
		errs = append(errs, web.Errorf("to: must be later than the start time; swap the two times"))
	}
	var err error
	if request.Subject, err = web.ParseSubject(query.Get("subject")); err != nil {
		errs = append(errs, err)
	}
	return request, form, errors.Join(errs...)
}

// stoppedTotals returns the number of checks stopped yesterday, this month and last month. It
// returns nil if the node has no counts.
func (h *Handlers) stoppedTotals(pc *web.Page) (totals []web.Stat, caveat string) {
	now := pc.Now()
	today := web.StartOfDay(now)
	month := today.AddDate(0, 0, 1-today.Day())
	lastMonth := month.AddDate(0, -1, 0)
	response, err := h.Node.CountPayments(pc.Context(), lastMonth)
	if err != nil || response.GetSinceMs() == 0 { // the page works without totals
		return nil, ""
	}
	counts := activity.FinalCounts(response)
	if counts.IncompleteUntilMs != 0 {
		caveat = pc.Format(counts.Caveat(web.FormatTime))
	}
	monthName := func(t time.Time) string { return t.Format(pc.Translate("January")) }
	for _, period := range []struct {
		label    string
		from, to time.Time
	}{
		{pc.Translate("Checks stopped or sent for verification yesterday"), today.AddDate(0, 0, -1), today},
		{pc.Translate("In %s so far", monthName(month)), month, now},
		{pc.Translate("In %s", monthName(lastMonth)), lastMonth, month},
	} {
		since := time.UnixMilli(counts.SinceMs)
		if !since.Before(period.to) {
			totals = append(totals, web.Stat{
				Label:  period.label,
				Number: "–",
				Note:   pc.Translate("not counted; counting began %s", pc.FormatDay(since, now)),
			})
			continue
		}
		stopped, refused, checked := sumCountsBetween(counts.CountPaymentsResponse, period.from, period.to)
		total := web.Stat{
			Label:  period.label,
			Number: explain.FormatNumber(stopped),
			Note: pc.Translate("including %s denied; %s checks in total", explain.FormatNumber(refused),
				explain.FormatNumber(checked)),
		}
		if since.After(period.from) {
			total.Note = pc.Translate("%s, counted since %s", total.Note, pc.FormatDay(since, now))
		}
		total.Link = pc.AbsoluteURL(web.URL("decisions", url.Values{
			"advice": {risk.StepUp.String()},
			"from":   {period.from.Format(time.RFC3339)},
			"to":     {period.to.Format(time.RFC3339)},
		}))
		totals = append(totals, total)
	}
	return totals, caveat
}

// sumCountsBetween sums the hourly counts in [from, to).
func sumCountsBetween(counts *apiv1.CountPaymentsResponse, from, to time.Time) (stopped, refused, checked uint64) {
	for _, h := range counts.GetHours() {
		if from.UnixMilli() <= h.AtMs && h.AtMs < to.UnixMilli() {
			stopped += h.Stopped()
			refused += h.Deny
			checked += h.Payments()
		}
	}
	return stopped, refused, checked
}
