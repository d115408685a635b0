package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// groupsPerPage limits the groups on the overview page. paymentsPerGroup limits the payments on
	// a group's own page.
	groupsPerPage, paymentsPerGroup = 20, 200
	// previewPaymentCount is how many payments the overview page shows for each group.
	previewPaymentCount = 10
)

type alertsView struct {
	Groups       []alertView
	Notes        []string
	NextPageURL  string
	NodeEndpoint string
}

// alertView is the template data for an alertGroup. An alert reports that an earlier payment would
// get a different answer now. The pages call it a "look-back alert".
type alertView struct {
	ID, Title, Level, Advice  string
	AlertState                string // "listed", "suspended", "withdrawn", …
	ListingNote, ListingState string // from the listing itself; empty if it was not found
	AtMS                      int64  // time of the newest alert
	Payments                  []alertPayment
	PaymentCount              int
	// Amounts holds the total per currency of the payments that were not blocked. If the cause is a
	// rule change, it holds the totals of the payments that can now proceed.
	Amounts     []string
	ReleaseText string // explains why the stopped payments can now proceed
	ListingURL  string
	SubjectURL  string
	Identifier  string // the subject's raw identifier, if still in memory

	ActionField, ResultField field
	Error                    *errorView
	Confirmation             string
}

type alertPayment struct {
	Transaction, Amount, OriginalAdvice, CurrentAdvice, URL string
	Rules                                                   string // rules that originally stopped the payment
	CheckedAtMS                                             int64
}

func (pc *pageContext) newAlertView(g *alertGroup, maxPayments int) alertView {
	newestAlert := g.newest
	view := alertView{ID: g.id(), Title: pc.subjectLabel("", newestAlert.Kind) + ", " + cmp.Or(pc.riskTypeName(newestAlert.Code), strconv.Itoa(int(newestAlert.Code))), Level: strconv.Itoa(int(newestAlert.Level)),
		Advice: newestAlert.AdviceNow, AlertState: g.state(), AtMS: newestAlert.AtMs, PaymentCount: len(g.payments)}
	if newestAlert.What == paymentReleased {
		view.Title, view.ReleaseText = pc.translate("Payments that can now proceed"), pc.format(explain.ReleasedPayments(newestAlert.Cause))
	}
	if newestAlert.Token != nil {
		subject := &apiv1.Subject{Kind: newestAlert.Kind, Tokens: []*apiv1.AskedToken{newestAlert.Token}}
		query := url.Values{"subject": {encodeSubject(subject)}}
		view.ListingURL, view.SubjectURL, view.Identifier = pageURL("listings/"+newestAlert.Listing, query), pageURL("about", query), pc.console.identifiers.lookup(subject)
	}
	sums := map[string]int64{}
	for _, p := range g.payments {
		if (wasNotBlocked(p) || newestAlert.What == paymentReleased) && p.Amount != 0 {
			sums[p.Currency] += p.Amount
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(sums)) {
		view.Amounts = append(view.Amounts, client.AmountText(sums[currency], currency))
	}
	for _, p := range g.payments[:min(maxPayments, len(g.payments))] {
		payment := alertPayment{Transaction: p.TransactionId, OriginalAdvice: p.AdviceThen, CurrentAdvice: p.AdviceNow, CheckedAtMS: p.CheckedAtMs, URL: pageURL("decisions", decisionsQueryForAlert(p)), Rules: strings.Join(p.Rules, ", ")}
		if p.Amount != 0 {
			payment.Amount = client.AmountText(p.Amount, p.Currency)
		}
		view.Payments = append(view.Payments, payment)
	}
	return view
}

// decisionsQueryForAlert returns the query that finds the recorded decisions for the alert's
// payment. It searches by transaction id or, if there is none, by the time of the check.
func decisionsQueryForAlert(a *apiv1.Alert) url.Values {
	if a.TransactionId != "" {
		return url.Values{"transaction": {a.TransactionId}}
	}
	checkedAt := time.UnixMilli(a.CheckedAtMs)
	return url.Values{"from": {checkedAt.Add(-time.Second).Format(time.RFC3339)}, "to": {checkedAt.Add(2 * time.Second).Format(time.RFC3339)}}
}

func (c *Console) alertsPage(pc *pageContext) error {
	alerts, lostAlerts, isComplete, err := c.alerts.read(pc.Context(), c.node)
	if err != nil {
		return err
	}
	page := &alertsView{NodeEndpoint: c.node.Profile().Endpoint}
	if !isComplete {
		page.Notes = append(page.Notes, pc.translate("There are many alerts, so this page shows only those up to %s. Reload it to see newer ones.", formatTime(alerts[len(alerts)-1].AtMs)))
	}
	if lostAlerts > 0 {
		page.Notes = append(page.Notes, pc.translate("Alerts that the node removed before the console could read them: %d.", lostAlerts))
	}
	groups := groupAlerts(alerts)
	offset, _ := strconv.Atoi(pc.URL.Query().Get("from")) // defaults to the first page
	offset = max(0, min(offset, len(groups)))
	shownGroups := groups[offset:min(offset+groupsPerPage, len(groups))]
	for _, g := range shownGroups {
		page.Groups = append(page.Groups, pc.newAlertView(g, previewPaymentCount))
	}
	if offset+groupsPerPage < len(groups) {
		page.NextPageURL = "alerts?from=" + strconv.Itoa(offset+groupsPerPage)
	}
	c.addCurrentStates(pc, shownGroups, page.Groups)
	return pc.render(http.StatusOK, "alerts.html", "Look-back alerts", pageURL("alerts", pc.URL.Query()), page)
}

// addCurrentStates looks up each group's listing and copies its state and note into views. Any
// lookup still unfinished after slowDataTimeout is abandoned.
func (c *Console) addCurrentStates(pc *pageContext, groups []*alertGroup, views []alertView) {
	ctx, cancel := context.WithTimeout(pc.Context(), slowDataTimeout)
	defer cancel()
	var lookups errgroup.Group
	lookups.SetLimit(8)
	for i, g := range groups {
		if g.newest.Token == nil {
			continue
		}
		lookups.Go(func() error {
			listings, err := c.node.ListingsOf(ctx, g.newest.Kind, []*apiv1.AskedToken{g.newest.Token})
			index := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == g.newest.Listing })
			if err != nil || index < 0 {
				return nil //nolint:nilerr // the page is useful without this state
			}
			listing := listings[index]
			views[i].ListingState, views[i].ListingNote = listing.State, cmp.Or(pc.localize(listing.Note, listing.NoteZh), listing.Note, listing.NoteZh)
			if !slices.Contains(currentListingStates, listing.State) || listing.State == risk.Suspended.String() {
				views[i].AlertState = listing.State
			}
			return nil
		})
	}
	_ = lookups.Wait()
}

// findAlertGroup returns the group whose id is in the request path.
func (c *Console) findAlertGroup(pc *pageContext) (*alertGroup, error) {
	alerts, _, _, err := c.alerts.read(pc.Context(), c.node)
	if err != nil {
		return nil, err
	}
	groups := groupAlerts(alerts)
	index := slices.IndexFunc(groups, func(g *alertGroup) bool { return g.id() == pc.PathValue("listing") })
	if index < 0 {
		return nil, newPageError("listing: the node no longer has alerts for this listing; search for the payments on the Decisions page")
	}
	return groups[index], nil
}

func (c *Console) alertPage(pc *pageContext) error { return c.showAlert(pc, "", nil) }

func (c *Console) showAlert(pc *pageContext, confirmation string, formErr error) error {
	group, err := c.findAlertGroup(pc)
	if err != nil {
		return err
	}
	views := []alertView{pc.newAlertView(group, paymentsPerGroup)}
	c.addCurrentStates(pc, []*alertGroup{group}, views)
	page := &views[0]
	page.ActionField = field{Name: "action", Terms: adviceNames()}
	page.ResultField = field{Name: "result", Terms: client.PaymentResults}
	page.Error, page.Confirmation = pc.explainError(formErr), confirmation
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "alert.html", "Look-back alert", "alerts/"+page.ID, page)
}

// handleAlert handles both forms on an alert's page. The action form tells the network how the
// institution acted on the listing. The result form records the outcome of payments on the
// institution's own nodes.
func (c *Console) handleAlert(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	group, err := c.findAlertGroup(pc)
	if err != nil {
		return err
	}
	confirmation := ""
	if pc.PostForm.Has("result") {
		confirmation, err = c.recordResults(pc, group)
	} else {
		confirmation, err = c.reportAction(pc, group.newest.Listing)
	}
	return c.showAlert(pc, confirmation, err)
}

func (c *Console) reportAction(pc *pageContext, listing string) (confirmation string, err error) {
	if pc.PostForm.Get("action") == "" {
		return "", newPageError("action: is missing; select the action that your institution took")
	}
	action, err := risk.ParseAdvice(pc.PostForm.Get("action"))
	if err != nil {
		return "", err
	}
	id, err := risk.ParseItemID(listing)
	if err != nil {
		return "", err
	}
	author, err := c.node.Author(pc.Context())
	if err == nil {
		_, err = client.SendFeedback(pc.Context(), author, action, id)
	}
	return pc.translate("Noted. The listing now shows that one more institution took this measure, but not which institution."), err
}

func (c *Console) recordResults(pc *pageContext, group *alertGroup) (string, error) {
	result := pc.PostForm.Get("result")
	var outcomes []*apiv1.PaymentOutcome
	for _, transaction := range pc.PostForm["transaction"] {
		if transaction == "" || !slices.ContainsFunc(group.payments, func(p *apiv1.Alert) bool { return p.TransactionId == transaction }) {
			continue
		}
		outcome := &apiv1.PaymentOutcome{TransactionId: transaction}
		if err := client.SetOutcome(outcome, "result", result); err != nil {
			return "", err
		}
		outcomes = append(outcomes, outcome)
	}
	if result == "" || len(outcomes) == 0 {
		return "", newPageError("result: select at least one payment and an outcome")
	}
	results, err := c.node.ReportOutcomes(pc.Context(), outcomes)
	if err != nil {
		return "", err
	}
	for i, r := range results {
		if r.Error == "" {
			continue
		}
		decision, err := c.disambiguateDecision(pc.Context(), group, outcomes[i].TransactionId)
		if err == nil && decision == nil {
			err = errors.New(r.Error)
		}
		if err == nil {
			err = c.saveOutcome(pc.Context(), decision, &apiv1.PaymentOutcome{Result: outcomes[i].Result})
		}
		if err != nil {
			return "", fmt.Errorf("%s:\n%w", outcomes[i].TransactionId, err)
		}
	}
	return pc.translate("Noted. Payments: %d.", len(results)), nil
}

// disambiguateDecision returns the decision that the group's alerts refer to when several payments
// share transactionID. If only one payment has that id, there is no ambiguity and it returns nil.
func (c *Console) disambiguateDecision(ctx context.Context, group *alertGroup, transactionID string) (*apiv1.Decision, error) {
	decisions, err := c.decisionsWithTransactionID(ctx, transactionID)
	if err != nil || apiv1.AreOnePayment(decisions) {
		return nil, err
	}
	matching := slices.DeleteFunc(slices.Clone(decisions), func(decision *apiv1.Decision) bool {
		return !slices.ContainsFunc(group.payments, func(a *apiv1.Alert) bool {
			return a.TransactionId == transactionID && max(a.CheckedAtMs-decision.AtMs, decision.AtMs-a.CheckedAtMs) < 1000
		})
	})
	if len(matching) == 0 || !apiv1.AreOnePayment(matching) {
		return nil, newPageError("transaction: several payments have this number; open the right one, and note the outcome there")
	}
	return matching[0], nil
}

func (c *Console) alertsCSV(pc *pageContext) error {
	alerts, _, isComplete, err := c.alerts.read(pc.Context(), c.node)
	for err == nil && !isComplete {
		alerts, _, isComplete, err = c.alerts.read(pc.Context(), c.node)
	}
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Time"), pc.translate("Listing"), pc.translate("Kind"), pc.translate("Risk type"), pc.translate("What happened"), pc.translate("Transaction id"), pc.translate("Checked"), pc.translate("Amount"), pc.translate("Currency"), pc.translate("Advice then"), pc.translate("Advice now"), pc.translate("Rules that stopped the payment")}}
	for _, a := range slices.Backward(alerts) {
		amount, currency := "", a.Currency
		if a.Amount != 0 {
			amount, currency, _ = strings.Cut(client.AmountText(a.Amount, a.Currency), " ")
		}
		event := cmp.Or(a.Cause, a.What)
		if a.What == paymentReleased {
			event = paymentReleased
		}
		table = append(table, []string{formatTime(a.AtMs), idCell(a.Listing), pc.subjectLabel("", a.Kind), pc.riskTypeName(a.Code), pc.termLabel(event), a.TransactionId, formatTime(a.CheckedAtMs), amount, currency, a.AdviceThen, a.AdviceNow, strings.Join(a.Rules, " ")})
	}
	return pc.sendCSV("alerts", table)
}
