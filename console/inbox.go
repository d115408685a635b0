package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// inboxPageSize is the page size of the inbox. Each page load still reads all entries. That is
// cheap, because a node stores at most 20,000 of them.
const inboxPageSize = 100

// knownIdentifiers maps keyed hashes back to the raw identifiers that the user entered in this
// session. It is held in memory only.
type knownIdentifiers struct {
	mu      sync.Mutex
	byToken client.IdentifiersByToken
}

func (k *knownIdentifiers) lookupEntry(e *apiv1.InboxEntry) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.byToken.Lookup(e)
}

func (k *knownIdentifiers) add(identifiers client.IdentifiersByToken) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byToken == nil {
		k.byToken = client.IdentifiersByToken{}
	}
	maps.Copy(k.byToken, identifiers)
}

type inboxView struct {
	HubTodos        []todo // hub tasks that are not inbox entries
	hubTodoCount    int
	QuickFilters    []filterLink
	SelectedKind    string // description of the selected kind, if there is one
	Entries         []inboxEntry
	ShowsClosed     bool
	ToggleClosedURL string
	Query           string // the URL's query string, preserved when a form is submitted
	pager
	Results      []option // results to choose from when closing an entry
	Actions      []string // actions that the user can report having taken
	Kinds        []string // kinds of identifier, for the customer list
	Confirmation string
	Error        *errorView
	OverrideForm url.Values // form to resubmit in order to override a colleague's change
	EntryToClaim string     // entry to claim after the user enters their name
	ClaimForm    url.Values // form to resubmit with that name
	UserName     string
	CustomerForm url.Values // the submitted customer list, if it had errors
}

// inboxEntry is an entry with its display texts.
type inboxEntry struct {
	*apiv1.InboxEntry
	Title, Identifier, RiskType, Link string
	Summary                           string // the partner, the order and the amount
	DueText                           string // when the hold must be answered, or when it ends
	OutcomeText                       string // how the complaint, request, hold or warning ended
	IsActionShared                    bool   // the action taken is shared with other institutions
	CanTakeOver                       bool   // a colleague has claimed the entry
	NeedsDecision                     bool   // the entry closes only after an answer or a decision
	Details                           []string
	LinkChoices                       []option // buttons for linking a merchant to a fraud case
	UndoCommand                       string   // shell command that withdraws the listings
}

// resultOptions returns the results that the user can record when closing an entry.
func (l locale) resultOptions() []option {
	options := []option{{"confirmed", l.translate("it was right")}, {"wrong", l.translate("it was wrong")}}
	for _, r := range risk.HandlingResults() {
		options = append(options, option{strconv.Itoa(int(r.Code)), l.localize(r.English, r.Chinese)})
	}
	return options
}

// inboxPage shows a member's start page. For the hub, or when the URL has a filter, it shows the
// list of entries instead.
func (c *Console) inboxPage(pc *pageContext) error {
	if query := pc.URL.Query(); c.node.Profile().Role() != roleHub && !query.Has("all") && !query.Has("what") {
		return c.startPage(pc)
	}
	return c.showInbox(pc, http.StatusOK, &inboxView{})
}

func (c *Console) showInboxError(pc *pageContext, status int, err error) error {
	return c.showInbox(pc, status, &inboxView{Error: pc.explainError(err)})
}

// showInbox fills in the rest of page and renders it.
func (c *Console) showInbox(pc *pageContext, status int, page *inboxView) error {
	query := pc.URL.Query()
	page.ShowsClosed, page.Results, page.Kinds, page.UserName = query.Get("all") == "yes", pc.resultOptions(), allSubjectOptions.Kinds, c.resolveUserName("")
	for a := risk.Allow; a.Valid(); a++ {
		page.Actions = append(page.Actions, a.String())
	}
	entries, err := c.inboxEntries(pc.Context(), page.ShowsClosed)
	if err != nil {
		return err
	}
	switch {
	case c.role == roleHub:
		page.HubTodos, page.hubTodoCount = c.hubTodosOutsideInbox(pc)
		if query.Has("what") || cmp.Or(query.Get("page"), "1") != "1" {
			page.HubTodos = nil
		}
	case c.role != roleHub && !page.ShowsClosed:
		c.countTasks(entries, 0) // refreshes the menu's cached counts
	}
	page.QuickFilters, entries = pc.filterEntries(page, entries, query)
	sortByDeadline(entries, pc.now())
	if page.pager, err = pc.newPager("inbox", len(entries), inboxPageSize); err != nil {
		if number, _ := strconv.Atoi(query.Get("page")); number <= page.PageCount {
			return err
		}
		query.Set("page", strconv.Itoa(page.PageCount)) // the requested page no longer exists; go to the last one
		return pc.redirect(pageURL("inbox", query))
	}
	if len(query) > 0 {
		page.Query = "?" + query.Encode()
	}
	entries = entries[page.from:page.to]
	for _, e := range entries {
		row := inboxEntry{InboxEntry: e, Title: pc.entryTitle(e), Identifier: c.identifiers.lookupEntry(e), RiskType: pc.riskTypeName(e.Code), Link: entryURL(e), IsActionShared: client.IsSharedEntry(e), NeedsDecision: partner.WaitsForAnswer(e) || escrow.WaitsForDecision(e)}
		switch {
		case e.Partner != "":
			pc.fillPartnerTexts(&row)
		case explain.IsAboutComplaintHolds(e): // row.Details will state the outcome
		case e.Product != "":
			row.OutcomeText = strings.TrimSpace(e.Product + " " + e.Acquirer + " " + pc.termLabel(e.Outcome))
		case e.Outcome != "":
			row.OutcomeText = pc.lookupLabel(stateLabels, e.Outcome)
		}
		row.LinkChoices, row.NeedsDecision = pc.linkChoices(e.MerchantLink), row.NeedsDecision || e.MerchantLink.WaitsForDecision()
		row.CanTakeOver = e.State == "taken" && !isTakenBy(e, page.UserName)
		row.Details, row.UndoCommand = pc.formatAll(explain.Entry(e)), explain.UndoCommandOf(e)
		page.Entries = append(page.Entries, row)
	}
	return pc.render(status, "inbox.html", "Inbox", pageURL("inbox", pc.URL.Query()), page)
}

func (l locale) entryTitle(e *apiv1.InboxEntry) string {
	if lookupEntryKind(e.What).topic == escrowTopic || e.Group != "" || e.What == "hold_ending" || explain.IsAboutComplaintHolds(e) {
		return l.describeEntry(e)
	}
	if len(e.Steps) > 0 || e.Loss != nil {
		return l.describeEntry(e)
	}
	if l.chinese || slices.ContainsFunc(partnerEntryTitles, func(f field) bool { return f.Name == e.What }) {
		return l.lookupLabel(partnerEntryTitles, e.What)
	}
	return l.describeEntry(e)
}

// entryURL returns the page where the user deals with the entry, or "" if there is none.
func entryURL(e *apiv1.InboxEntry) string {
	switch {
	case e.Escrow != "":
		return "escrows/" + e.Escrow
	case e.Partner != "":
		return partnerLink(e)
	case explain.IsAboutComplaintHolds(e):
		return pageURL("holds", url.Values{"complaint": {e.Complaint}, "state": {"all"}})
	case e.Complaint != "":
		return "complaints/" + e.Complaint
	case e.What == "payments_passed" && e.UndoTo > 0: // only an entry about a whole import has a ledger range to undo
		return "alerts"
	case e.What == "payments_passed":
		return "alerts/" + e.Listing
	case e.What == "payments_can_go_on":
		return "alerts/" + strings.TrimPrefix(e.Id, "payments-")
	case e.What == "rules_changed", e.What == "rules_braked", e.What == "members_braked", e.What == "rule_refuses_good_customers":
		return "rules"
	case e.What == "products_asked", e.Product != "":
		return "permits"
	case e.What == "complaints_passed":
		return "complaints"
	}
	return ""
}

// inboxEntries returns the entries, most recently changed first.
func (c *Console) inboxEntries(ctx context.Context, includeClosed bool) (entries []*apiv1.InboxEntry, err error) {
	states := []string{"new", "taken"}
	if includeClosed {
		states = nil
	}
	err = c.node.Inbox(ctx, 0, states, func(e *apiv1.InboxEntry) error {
		entries = append(entries, e)
		return nil
	})
	slices.Reverse(entries)
	return entries, err
}

// handleEntry records that the user claimed or closed an entry. If a colleague changed the entry in
// the meantime, it asks whether to override that change.
func (c *Console) handleEntry(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	request := &apiv1.HandleEntryRequest{Id: pc.PathValue("id"), State: pc.PostForm.Get("state"), By: strings.TrimSpace(pc.PostForm.Get("by")),
		Result: pc.PostForm.Get("result"), Anyway: pc.PostForm.Get("anyway") != ""}
	if request.State == "taken" {
		if request.By = c.resolveUserName(request.By); request.By == "" {
			return c.showInbox(pc, http.StatusOK, &inboxView{EntryToClaim: request.Id, ClaimForm: pc.PostForm})
		}
		if pc.PostForm.Has("from") && c.isStillTakenBy(pc.Context(), request.Id, pc.PostForm.Get("from")) {
			request.Anyway = true
		}
	}
	actionTaken := risk.Advice(0)
	if action := pc.PostForm.Get("action"); action != "" && request.State == "done" {
		var err error
		if actionTaken, err = risk.ParseAdvice(action); err != nil {
			return c.showInboxError(pc, http.StatusBadRequest, err)
		}
	}
	entry, err := client.CloseEntry(pc.Context(), c.node, request, actionTaken)
	if call, ok := errors.AsType[*client.CallError](err); ok && call.Status.Code().String() == "AlreadyExists" {
		resubmitForm := url.Values{"id": {request.Id}, "state": {request.State}, "by": {request.By}, "result": {request.Result}, "action": {pc.PostForm.Get("action")}}
		return c.showInbox(pc, http.StatusConflict, &inboxView{Error: pc.explainError(err), OverrideForm: resubmitForm})
	}
	if err != nil {
		return c.showInboxError(pc, httpStatus(err), err)
	}
	if pc.PostForm.Get("stay") != "" { // the form was on the entry's own page
		return pc.redirect(entryURL(entry))
	}
	query := pc.URL.Query() // the query of the list that the form was on
	if !query.Has("all") && !query.Has("what") {
		query.Set("all", "no")
	}
	return pc.redirect(pageURL("inbox", query))
}

var errInvalidCustomerLines = newPageError("values: have lines that cannot be read, so nothing was changed; correct these lines, or tick the box below to leave them out")

// watchCustomers replaces the list of watched customers for one kind of identifier. The inbox
// gets an entry whenever a listing of a watched customer begins or ends.
func (c *Console) watchCustomers(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	kind, err := risk.ParseKind(pc.PostForm.Get("kind"))
	if err != nil {
		return c.showInboxError(pc, http.StatusBadRequest, err)
	}
	var identifiers client.IdentifiersByToken
	var tokens []*apiv1.AskedToken
	if pc.PostForm.Get("none") == "" {
		if identifiers, tokens, err = c.readCustomers(pc, kind); err != nil {
			return c.showInbox(pc, http.StatusBadRequest, &inboxView{Error: pc.explainError(err), CustomerForm: pc.PostForm})
		}
	}
	n, err := c.node.WatchSubjects(pc.Context(), kind, tokens)
	if err != nil {
		return c.showInboxError(pc, httpStatus(err), err)
	}
	c.identifiers.add(identifiers)
	page := &inboxView{Confirmation: pc.translate("Customers of this kind that the inbox watches now: %d.", n)}
	if kind == risk.KindMerchant {
		return c.watchCreditCodes(pc, page)
	}
	return c.showInbox(pc, http.StatusOK, page)
}

// readCustomers parses the customer list in the form. Invalid lines are an error unless the user
// chose to skip them, because a silently shortened list would look complete.
func (c *Console) readCustomers(pc *pageContext, kind risk.Kind) (client.IdentifiersByToken, []*apiv1.AskedToken, error) {
	var lineErrors []error
	// NameSubjects parses the identifiers and converts them to keyed hashes, called tokens.
	identifiers, tokens, err := c.node.NameSubjects(pc.Context(), kind, strings.NewReader(pc.PostForm.Get("values")), func(line int, err error) {
		lineErrors = append(lineErrors, newPageError("{console}line %d: %w", line, err))
	})
	if err == nil && len(lineErrors) > 0 && (pc.PostForm.Get("partial") == "" || len(tokens) == 0) {
		err = errors.Join(errInvalidCustomerLines, errors.Join(lineErrors[:min(len(lineErrors), 5)]...))
	}
	return identifiers, tokens, err
}

func (c *Console) inboxCSV(pc *pageContext) error {
	entries, err := c.inboxEntries(pc.Context(), true)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Time"), pc.translate("What"), pc.translate("State"), pc.translate("Taken by"), pc.translate("About"), pc.translate("Listing"), pc.translate("Advice"), pc.translate("Complaint"), pc.translate("Due"), pc.translate("{inbox}Result"), pc.translate("How the complaint ended"), pc.translate("Partner"), pc.translate("Order"), pc.translate("Amount"), pc.translate("Currency"), pc.translate("Hold request"), pc.translate("Warning")}}
	for _, e := range entries {
		amount := ""
		if e.Amount != 0 {
			amount = amountCell(e.Amount, e.Currency)
		}
		table = append(table, []string{apiv1.FormatMillis(e.AtMs), e.What, e.State, e.By, strings.TrimSpace(e.Kind + " " + c.identifiers.lookupEntry(e)), idCell(e.Listing), e.Advice, e.Complaint, apiv1.FormatMillis(e.DueMs), e.Result, e.Outcome,
			e.Partner, e.Order, amount, e.Currency, e.Hold, e.Warning})
	}
	return pc.sendCSV("inbox", table)
}
