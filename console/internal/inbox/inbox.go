package inbox

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/tasks"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// inboxPageSize is the page size of the inbox. Each page load still reads all entries. That is
// cheap, because a node stores at most 20,000 of them.
const inboxPageSize = 100

type View struct {
	web.Table[inboxEntry]
	HubTodos        []web.Todo // hub tasks that are not inbox entries
	hubTodoCount    int
	QuickFilters    []web.FilterLink
	SelectedKind    string // description of the selected kind, if there is one
	ShowsClosed     bool
	ToggleClosedURL string
	Query           string       // the URL's query string, preserved when a form is submitted
	Results         []web.Option // results to choose from when closing an entry
	Actions         []string     // actions that the user can report having taken
	Kinds           []string     // kinds of identifier, for the customer list
	Confirmation    string
	Error           *web.ErrorView
	OverrideForm    url.Values // form to resubmit in order to override a colleague's change
	EntryToClaim    string     // entry to claim after the user enters their name
	ClaimForm       url.Values // form to resubmit with that name
	UserName        string
	CustomerForm    url.Values // the submitted customer list, if it had errors

	// These describe the open entries of all pages of the list.
	OpenCount                  int
	NewestCursor               uint64
	HasSharedAction, HasResult bool
}

// inboxEntry is an entry with its display texts.
type inboxEntry struct {
	*apiv1.InboxEntry
	Title, RiskType, Link string
	Summary               string // the partner, the order and the amount
	DueText               string // when the hold must be answered, or when it ends
	OutcomeText           string // how the complaint, request, hold or warning ended
	CanTakeOver           bool   // a colleague has claimed the entry
	Details               []string
	LinkChoices           []web.Option // buttons for linking a merchant to a fraud case
	UndoURL               string       // of the upload that the entry is about
	Subject               web.SubjectLink
	AmountText            string
	DeadlineMS            int64
	TaskURL, TaskText     string // of its own page, which only a desk has
	IsOfSameSubject       bool   // as the row above

	sums map[string]int64 // AmountText, by currency
}

// resultOptions returns the results that the user can record when closing an entry.
func resultOptions(l web.Locale) []web.Option {
	options := []web.Option{
		{Value: "confirmed", Text: l.Translate("Found to be correct")},
		{Value: "wrong", Text: l.Translate("Found to be incorrect")},
	}
	for _, r := range risk.HandlingResults() {
		options = append(options, web.Option{Value: strconv.Itoa(int(r.Code)), Text: l.Localize(r.English, r.Chinese)})
	}
	return options
}

func (h *Handlers) showInboxError(pc *web.Page, err error) error {
	page := &View{Error: pc.ExplainError(err)}
	if pc.PostForm.Get("by") != "" && h.resolveUserName("") == "" {
		page.EntryToClaim, page.ClaimForm = pc.PathValue("id"), pc.PostForm
	}
	return h.Show(pc, web.StatusOf(err), page)
}

// Show fills in the rest of page and renders it.
func (h *Handlers) Show(pc *web.Page, status int, page *View) error {
	query := pc.URL.Query()
	page.ShowsClosed = query.Get("all") == "yes"
	page.Results = resultOptions(pc.Locale)
	page.Kinds = web.AllSubjectOptions.Kinds
	page.UserName = h.resolveUserName("")
	for a := risk.Allow; a.Valid(); a++ {
		page.Actions = append(page.Actions, a.String())
	}
	entries, err := h.InboxEntries(pc.Context(), page.ShowsClosed)
	if err != nil {
		return err
	}
	switch {
	case h.Role == web.RoleHub:
		page.HubTodos, page.hubTodoCount = h.hubTodosOutsideInbox(pc)
		if query.Has("what") || cmp.Or(query.Get("page"), "1") != "1" {
			page.HubTodos = nil
		}
	case h.Role != web.RoleHub && !page.ShowsClosed:
		h.CountTasks(entries, 0) // refreshes the menu's cached counts
	}
	entries, subjects := h.selectEntries(pc, page, entries)
	for _, e := range entries {
		if e.State != "done" {
			page.OpenCount++
			page.NewestCursor = max(page.NewestCursor, e.Cursor)
			page.HasSharedAction = page.HasSharedAction || client.IsSharedEntry(e)
			page.HasResult = page.HasResult || hasResult(e) && !h.isNotice(e)
		}
	}
	table := web.NewTable(pc, "inbox", entries)
	if err := table.SelectPage(inboxPageSize); err != nil {
		if number, _ := strconv.Atoi(query.Get("page")); number <= table.PageCount {
			return err
		}
		query.Set("page", strconv.Itoa(table.PageCount)) // the requested page no longer exists; go to the last one
		return pc.Redirect(web.URL("inbox", query))
	}
	if len(query) > 0 {
		page.Query = "?" + query.Encode()
	}
	page.Table = web.MapRows(table, func(e *apiv1.InboxEntry) inboxEntry { return h.newEntry(pc, e, subjects) })
	for i := 1; i < len(page.Rows); i++ {
		page.Rows[i].IsOfSameSubject = subjects.areSame(page.Rows[i-1].InboxEntry, page.Rows[i].InboxEntry)
	}
	h.addPassedMoney(pc, page.Rows)
	return pc.Render(status, "inbox.html", "Inbox", web.URL("inbox", pc.URL.Query()), page)
}

// selectEntries returns the rows of the page and of its export, in their order.
func (h *Handlers) selectEntries(pc *web.Page, page *View, all []*apiv1.InboxEntry) (entries []*apiv1.InboxEntry, subjects subjectsByEntry) {
	subjects = h.subjectsOf(pc, all)
	page.QuickFilters, entries = h.filterEntries(pc, page, all, pc.URL.Query())
	sortByDeadline(entries, pc.Now())
	subjects.putTogether(entries)
	return entries, subjects
}

func (h *Handlers) newEntry(pc *web.Page, e *apiv1.InboxEntry, subjects subjectsByEntry) inboxEntry {
	row := inboxEntry{
		InboxEntry: e,
		Title:      entryTitle(pc.Locale, e),
		RiskType:   pc.RiskTypeName(e.Code),
		Link:       entryURL(e),
		Subject:    pc.LinkSubject(e.Kind),
		TaskURL:    h.taskURL(e),
	}
	if subject := subjects[e.Id]; subject != nil {
		row.Subject = pc.LinkSubject(subject.Kind, subject.Tokens...)
	}
	if row.TaskURL != "" {
		row.TaskText = h.taskLinkText(pc, e)
	}
	switch {
	case e.Partner != "":
		fillPartnerTexts(pc.Locale, &row)
	case explain.IsAboutComplaintHolds(e): // row.Details will state the outcome
	case e.Product != "":
		row.OutcomeText = strings.TrimSpace(e.Product + " " + e.Acquirer + " " + pc.TermLabel(e.Outcome))
	case e.Outcome != "":
		row.OutcomeText = pc.LookupLabel(complaints.StateLabels, e.Outcome)
	}
	row.LinkChoices = linkChoices(pc.Locale, e.MerchantLink)
	row.CanTakeOver = tasks.IsColleagues(h.Session, e)
	row.Details = h.hintTexts(pc, e)
	if explain.UndoCommandOf(e) != "" || isSuspendedImport(e) {
		row.UndoURL = web.UndoURL(e.UndoFrom, e.UndoTo, e.Reporter)
	}
	if e.Amount != 0 {
		row.AmountText, row.sums = pc.FormatKnownMoney(e.Amount, e.Currency), map[string]int64{e.Currency: e.Amount}
	}
	if e.State != "done" {
		row.DeadlineMS = entryDeadline(e)
	}
	return row
}

// addPassedMoney gives look-back entries the sum of their alerts.
func (h *Handlers) addPassedMoney(pc *web.Page, rows []inboxEntry) {
	byListing := map[string]*inboxEntry{}
	for i, row := range rows {
		if row.What == "payments_passed" && row.UndoTo == 0 {
			byListing[row.Listing] = &rows[i]
		}
	}
	if len(byListing) == 0 {
		return
	}
	alerts, _, isComplete, err := h.payments.Alerts.Read(pc.Context(), h.Node)
	if err != nil || !isComplete { // no sum is better than a part of it
		return
	}
	for _, group := range payments.GroupAlerts(alerts) {
		if row := byListing[group.Newest.Listing]; row != nil {
			view := payments.NewAlertView(pc, group, 0)
			row.Subject, row.AmountText, row.sums = view.Subject, strings.Join(view.Amounts, " + "), group.AmountsAtRisk()
		}
	}
}

// needsDecision reports whether only an answer or a decision closes the entry.
func needsDecision(e *apiv1.InboxEntry) bool {
	return partner.WaitsForAnswer(e) || escrow.WaitsForDecision(e) || e.MerchantLink.WaitsForDecision() || e.AwaitsComplaintResponse()
}

func hasResult(e *apiv1.InboxEntry) bool { return e.Partner == "" && e.MerchantLink == nil }

func isChangedByColleague(err error) bool {
	call, ok := errors.AsType[*client.CallError](err)
	return ok && call.Status.Code().String() == "AlreadyExists" || errors.Is(err, tasks.ErrNamesake)
}

// isInList reports whether the list with this value of the parameter "what" has the entry.
func (h *Handlers) isInList(e *apiv1.InboxEntry, filter string, showsClosed bool) bool {
	switch {
	case filter == e.What:
		return true
	case filter == mineFilter:
		return tasks.IsMine(h.Session, e)
	case !showsClosed && h.isNotice(e):
		return filter == noticeFilter
	}
	return filter == "" || filter == lookupEntryKind(e.What).topic.name
}

func entryTitle(l web.Locale, e *apiv1.InboxEntry) string {
	if lookupEntryKind(e.What).topic == escrowTopic || e.Group != "" || e.What == "hold_ending" ||
		explain.IsAboutComplaintHolds(e) {
		return describeEntry(l, e)
	}
	if len(e.Steps) > 0 || e.Loss != nil {
		return describeEntry(l, e)
	}
	if slices.ContainsFunc(partnerEntryTitles, func(f web.Field) bool { return f.Name == e.What }) {
		return l.LookupLabel(partnerEntryTitles, e.What)
	}
	return describeEntry(l, e)
}

// entryURL returns the page where the user deals with the entry, or "" if there is none.
func entryURL(e *apiv1.InboxEntry) string {
	switch {
	case e.Escrow != "":
		return "escrows/" + e.Escrow
	case e.What == "escrow_possible" && e.Token != nil:
		return web.URL("escrows", url.Values{"subject": {web.EncodeSubject(&apiv1.Subject{Kind: e.Kind, Tokens: []*apiv1.AskedToken{e.Token}})}})
	case strings.HasPrefix(e.What, "own_rules_"), e.What == "rules_altered" && e.RulesVersion == 0:
		return "own-rules"
	case e.What == "member_takes_back", e.What == "member_errors":
		return web.URL("listings", url.Values{"view": {"uploads"}, "reporter": {e.Reporter}})
	case e.What == "exceptions_unneeded", e.What == "allowed_reported", e.Ending.GetControl() == "exceptions":
		return "exceptions"
	case e.Partner != "":
		return partnerLink(e)
	case explain.IsAboutComplaintHolds(e):
		return web.URL("holds", url.Values{"complaint": {e.Complaint}, "state": {"all"}})
	case e.Complaint != "":
		return "complaints/" + e.Complaint
	case e.What == "payments_passed" && e.UndoTo > 0: // only an entry about a whole import has a ledger range to undo
		return "alerts"
	case e.What == "payments_passed":
		return "alerts/" + e.Listing
	case e.What == "payments_can_go_on":
		return "alerts/" + strings.TrimPrefix(e.Id, "payments-")
	case e.What == "rules_changed", e.What == "rules_altered", e.What == "rules_braked", e.What == "members_braked", e.What == "rule_refuses_good_customers":
		return "rules"
	case e.What == "products_asked", e.Product != "":
		return "permits"
	case e.What == "outcomes_unmatched":
		return "decisions"
	case e.What == "complaints_passed":
		return "complaints"
	}
	return ""
}

// handleEntry records that the user claimed or closed an entry. If a colleague changed the entry in
// the meantime, it asks whether to override that change.
func (h *Handlers) handleEntry(pc *web.Page) error {
	request := &apiv1.HandleEntryRequest{
		Id:     pc.PathValue("id"),
		State:  pc.PostForm.Get("state"),
		By:     strings.TrimSpace(pc.PostForm.Get("by")),
		Result: pc.PostForm.Get("result"),
		Anyway: pc.PostForm.Get("anyway") != "",
	}
	open, err := h.InboxEntries(pc.Context(), false)
	if err != nil {
		return err
	}
	change := tasks.Change{Entry: findEntry(open, request.Id), Request: request}
	if change.Entry != nil {
		change.Page = entryURL(change.Entry)
	}
	if request.State == "taken" {
		request.By = h.resolveUserName(request.By)
		if request.By == "" {
			return h.Show(pc, http.StatusOK, &View{EntryToClaim: request.Id, ClaimForm: pc.PostForm})
		}
		// If another colleague has taken it since the page was loaded, the user must confirm again.
		if pc.PostForm.Has("from") && change.Entry.GetState() == "taken" && change.Entry.By == pc.PostForm.Get("from") {
			request.Anyway = true
		}
	}
	if action := pc.PostForm.Get("action"); action != "" && request.State == "done" {
		if change.Measure, err = risk.ParseAdvice(action); err != nil {
			return err
		}
	}
	entry, err := change.Apply(pc.Context(), h.Session)
	if isChangedByColleague(err) {
		resubmitForm := url.Values{
			"id":     {request.Id},
			"state":  {request.State},
			"by":     {request.By},
			"result": {request.Result},
			"action": {pc.PostForm.Get("action")},
		}
		return h.Show(pc, http.StatusConflict, &View{Error: pc.ExplainError(err), OverrideForm: resubmitForm})
	}
	if err != nil {
		return err
	}
	pc.MarkRecorded()
	if pc.PostForm.Get("stay") != "" { // the form was on the entry's own page
		return pc.Redirect(entryURL(entry))
	}
	query := pc.URL.Query() // the query of the list that the form was on
	if !query.Has("all") && !query.Has("what") {
		query.Set("all", "no")
	}
	return pc.Redirect(web.URL("inbox", query))
}

func (h *Handlers) inboxCSV(pc *web.Page) error {
	page := &View{ShowsClosed: pc.URL.Query().Get("all") == "yes"}
	entries, err := h.InboxEntries(pc.Context(), page.ShowsClosed)
	if err != nil {
		return err
	}
	entries, subjects := h.selectEntries(pc, page, entries)
	table := web.MapRows(web.NewTable(pc, "inbox", entries), func(e *apiv1.InboxEntry) inboxEntry { return h.newEntry(pc, e, subjects) })
	h.addPassedMoney(pc, table.Rows)
	table.AddColumn("Time", func(e inboxEntry) string { return apiv1.FormatMillis(e.AtMs) })
	table.AddColumn("What", func(e inboxEntry) string { return e.Title })
	table.AddColumn("State", func(e inboxEntry) string { return pc.TermLabel(e.State) })
	table.AddColumn("Taken by", func(e inboxEntry) string { return e.By })
	table.AddColumn("About", func(e inboxEntry) string {
		return strings.TrimSpace(e.Kind + " " + h.Identifiers.Lookup(web.SubjectOfEntry(e.InboxEntry)))
	})
	table.AddColumn("Listing", func(e inboxEntry) string { return web.IDCell(e.Listing) })
	table.AddColumn("Advice", func(e inboxEntry) string { return e.Advice })
	table.AddColumn("Complaint", func(e inboxEntry) string { return e.Complaint })
	table.AddColumn("Due", func(e inboxEntry) string { return apiv1.FormatMillis(e.DueMs) })
	table.AddColumn("{inbox}Result", func(e inboxEntry) string { return pc.ValueText(web.Field{Options: resultOptions(pc.Locale)}, e.Result) })
	table.AddColumn("How the complaint ended", func(e inboxEntry) string { return e.OutcomeText })
	table.AddColumn("Partner", func(e inboxEntry) string { return e.Partner })
	table.AddColumn("Order", func(e inboxEntry) string { return e.Order })
	table.AddColumn("Amount", func(e inboxEntry) string {
		var amounts []string
		for _, currency := range slices.Sorted(maps.Keys(e.sums)) {
			amounts = append(amounts, web.AmountCell(e.sums[currency], currency))
		}
		return strings.Join(amounts, " + ")
	})
	table.AddColumn("Currency", func(e inboxEntry) string { return strings.Join(slices.Sorted(maps.Keys(e.sums)), " + ") })
	table.AddColumn("Hold request", func(e inboxEntry) string { return e.Hold })
	table.AddColumn("Warning", func(e inboxEntry) string { return e.Warning })
	table.AddMerchantColumns(func(e inboxEntry) *apiv1.Subject { return e.Subject.Tokens })
	return table.SendCSV("inbox")
}

// filterEntries returns the inbox's filter links and the entries that match the "what" parameter.
// That parameter is either one kind, such as "hold_asked", or a topic covering several kinds, such
// as "holds".
func (h *Handlers) filterEntries(
	pc *web.Page, page *View, entries []*apiv1.InboxEntry, query url.Values,
) (choices []web.FilterLink, selected []*apiv1.InboxEntry) {
	filter := query.Get("what")
	showAll := "no"
	if page.ShowsClosed {
		showAll = "yes"
	}
	link := func(showAll, filter string) string {
		query := url.Values{"all": {showAll}}
		if filter != "" {
			query.Set("what", filter)
		}
		return web.URL("inbox", query)
	}
	page.ToggleClosedURL = link("yes", filter)
	if page.ShowsClosed {
		page.ToggleClosedURL = link("no", filter)
	}
	counts, noticeCount := map[string]int{}, 0 // a notice is an entry that needs no action
	for _, entry := range entries {
		topicName := lookupEntryKind(entry.What).topic.name
		isNotice := !page.ShowsClosed && h.isNotice(entry)
		if isNotice {
			noticeCount++
		} else {
			counts[topicName]++
		}
		if h.isInList(entry, mineFilter, false) {
			counts[mineFilter]++
		}
		if h.isInList(entry, filter, page.ShowsClosed) {
			selected = append(selected, entry)
		}
	}
	choices = []web.FilterLink{
		{
			Text:       pc.Translate("All tasks"),
			URL:        link(showAll, ""),
			Count:      explain.FormatNumber(len(entries) - noticeCount + page.hubTodoCount),
			IsSelected: filter == "",
		},
	}
	for _, k := range slices.Concat(entryKinds, []entryKind{{topic: otherTopic}, {topic: mineTopic}}) {
		if n := counts[k.topic.name]; n > 0 {
			// The badge has no %d, so the count is ignored.
			choices = append(choices, web.FilterLink{
				Text:       pc.WithCount(k.topic.badge, 0),
				URL:        link(showAll, k.topic.name),
				Count:      explain.FormatNumber(n),
				IsSelected: filter == k.topic.name,
			})
			delete(counts, k.topic.name)
		}
	}
	if noticeCount > 0 {
		choices = append(choices, web.FilterLink{
			Text:       pc.Translate("Updates"),
			URL:        link(showAll, noticeFilter),
			Count:      explain.FormatNumber(noticeCount),
			IsSelected: filter == noticeFilter,
		})
	}
	if k := lookupEntryKind(filter); filter != "" && k.topic != otherTopic {
		page.SelectedKind = pc.WithCount(k.plural, len(selected))
	}
	if filter == "payments_passed" && len(selected) > 0 { // count payees, because a payee can have several entries
		page.SelectedKind = h.allowedBeforeListingText(pc, selected)
	}
	return choices, selected
}

// sortByDeadline sorts open entries by deadline, then by age. Closed entries come last.
func sortByDeadline(entries []*apiv1.InboxEntry, now time.Time) {
	closedRank := func(entry *apiv1.InboxEntry) int {
		if entry.State == "done" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(entries, func(a, b *apiv1.InboxEntry) int {
		if order := closedRank(a) - closedRank(b); order != 0 || a.State == "done" {
			return order
		}
		return cmp.Or(cmp.Compare(effectiveDeadline(a, now), effectiveDeadline(b, now)), cmp.Compare(a.AtMs, b.AtMs))
	})
}
