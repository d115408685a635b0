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

// inboxRows is the number of entries on a page. Each page reads all entries, because a node keeps
// at most 20,000.
const inboxRows = 100

// knownIdentifiers has the identifiers that a person has entered in this console, by the token that
// stands for each. It is kept in memory only.
type knownIdentifiers struct {
	mu    sync.Mutex
	named client.Named
}

func (w *knownIdentifiers) of(e *apiv1.InboxEntry) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.named.Of(e)
}

func (w *knownIdentifiers) add(more client.Named) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.named == nil {
		w.named = client.Named{}
	}
	maps.Copy(w.named, more)
}

type inboxView struct {
	Others        []todo       // hub tasks without an entry in the inbox
	toDo          int          // number of these tasks
	Choices       []kindChoice // the kinds of entries
	ChosenKind    string       // the chosen kind in words; empty for several kinds
	Entries       []inboxEntry
	All           bool
	OtherViewLink string // address that also shows settled entries, or hides them
	Query         string // parameters of this address, which the forms send back
	pager
	Results     []option
	Actions     []string
	Kinds       []string
	Done        string
	Fault       *errorView
	Again       url.Values // form to send again if a colleague was faster
	EntryToTake string     // id of the entry to take, if the person's name is unknown
	TakeForm    url.Values // form to send again with the name
	Person      string     // name of the person
	Named       url.Values // the form with customers, if it has unreadable lines
}

// inboxEntry is an entry with its texts for the page.
type inboxEntry struct {
	*apiv1.InboxEntry
	Title, Name, Type, Link string
	About                   string // the partner, the order and the amount
	Due                     string // when to answer a hold request, or when the hold ends
	Ended                   string // how the complaint, request, hold or warning ended
	TellsOthers             bool   // other institutions learn what this one has done
	CanTakeOver             bool   // a colleague has taken the entry
	Waits                   bool   // only an answer to the partner settles the entry
	Words                   []string
	LinkChoices             []option // buttons that decide whether a merchant belongs to a case
	Undo                    string   // the command that takes back the institution's listings
}

// results returns the choices for the result of an entry that a person settles.
func (l locale) results() []option {
	list := []option{{"confirmed", l.translate("it was right")}, {"wrong", l.translate("it was wrong")}}
	for _, r := range risk.HandlingResults() {
		list = append(list, option{strconv.Itoa(int(r.Code)), l.either(r.English, r.Chinese)})
	}
	return list
}

// inboxPage shows the start page of an institution. For the hub, or with a filter in the address,
// it shows the list of entries.
func (c *Console) inboxPage(v *visit) error {
	if query := v.URL.Query(); c.node.Profile().Role() != roleHub && !query.Has("all") && !query.Has("what") {
		return c.startPage(v)
	}
	return c.showInbox(v, http.StatusOK, &inboxView{})
}

// showInboxError shows the inbox with an error.
func (c *Console) showInboxError(v *visit, status int, err error) error {
	return c.showInbox(v, status, &inboxView{Fault: v.explainError(err)})
}

// showInbox shows the inbox, and fills in the fields that do not depend on the caller.
func (c *Console) showInbox(v *visit, status int, page *inboxView) error {
	query := v.URL.Query()
	page.All, page.Results, page.Kinds, page.Person = query.Get("all") == "yes", v.results(), identifierChoices.Kinds, c.resolveUserName("")
	for a := risk.Allow; a.Valid(); a++ {
		page.Actions = append(page.Actions, a.String())
	}
	entries, err := c.inboxEntries(v.Context(), page.All)
	if err != nil {
		return err
	}
	switch {
	case c.role == roleHub:
		page.Others, page.toDo = c.hubTasksOutsideInbox(v)
		if query.Has("what") || cmp.Or(query.Get("page"), "1") != "1" {
			page.Others = nil
		}
	case c.role != roleHub && !page.All:
		c.countTasks(entries, 0)
	}
	page.Choices, entries = v.chooseEntries(page, entries, query)
	sortByDeadline(entries, v.now())
	if page.pager, err = v.newPager("inbox", len(entries), inboxRows); err != nil {
		if number, _ := strconv.Atoi(query.Get("page")); number <= page.Pages {
			return err
		}
		query.Set("page", strconv.Itoa(page.Pages)) // the last entry of the page was settled
		return v.redirect(pageURL("inbox", query))
	}
	if len(query) > 0 {
		page.Query = "?" + query.Encode()
	}
	entries = entries[page.from:page.to]
	for _, e := range entries {
		row := inboxEntry{InboxEntry: e, Title: v.entryTitle(e), Name: c.identifiers.of(e), Type: v.riskType(e.Code), Link: entryURL(e), TellsOthers: client.TellsOthers(e), Waits: partner.WaitsForAnswer(e) || escrow.WaitsForDecision(e)}
		switch {
		case e.Partner != "":
			v.fillPartnerTexts(&row)
		case explain.IsAboutComplaintHolds(e): // its words say how the complaint has ended
		case e.Product != "":
			row.Ended = strings.TrimSpace(e.Product + " " + e.Acquirer + " " + v.word(e.Outcome))
		case e.Outcome != "":
			row.Ended = v.lookupLabel(stateTexts, e.Outcome)
		}
		row.LinkChoices, row.Waits = v.linkChoices(e.MerchantLink), row.Waits || e.MerchantLink.WaitsForDecision()
		row.CanTakeOver = e.State == "taken" && !isTakenBy(e, page.Person)
		row.Words, row.Undo = v.formatAll(explain.Entry(e)), explain.UndoCommandOf(e)
		page.Entries = append(page.Entries, row)
	}
	return v.show(status, "inbox.html", "Inbox", pageURL("inbox", v.URL.Query()), page)
}

// entryTitle returns the title of an entry in the inbox.
func (l locale) entryTitle(e *apiv1.InboxEntry) string {
	if lookupEntryKind(e.What).topic == escrowTopic || e.Group != "" || e.What == "hold_ending" || explain.IsAboutComplaintHolds(e) {
		return l.describeEntry(e)
	}
	if l.chinese || slices.ContainsFunc(partnerEntryTitles, func(f field) bool { return f.Name == e.What }) {
		return l.lookupLabel(partnerEntryTitles, e.What)
	}
	return l.describeEntry(e)
}

// entryURL returns the page on which a person deals with the entry. It is empty if there is none.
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
	case e.What == "payments_passed" && e.UndoTo > 0: // of a whole import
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

// inboxEntries returns the entries, the last changed first. Unless all is true, it leaves out
// settled entries.
func (c *Console) inboxEntries(ctx context.Context, all bool) (list []*apiv1.InboxEntry, err error) {
	states := []string{"new", "taken"}
	if all {
		states = nil
	}
	err = c.node.Inbox(ctx, 0, states, func(e *apiv1.InboxEntry) error {
		list = append(list, e)
		return nil
	})
	slices.Reverse(list)
	return list, err
}

// handleEntry records that a person has taken an entry or has settled it. If a colleague has
// changed the entry in the meantime, the page asks the person whether to replace that change.
func (c *Console) handleEntry(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	in := &apiv1.HandleEntryRequest{Id: v.PathValue("id"), State: v.PostForm.Get("state"), By: strings.TrimSpace(v.PostForm.Get("by")),
		Result: v.PostForm.Get("result"), Anyway: v.PostForm.Get("anyway") != ""}
	if in.State == "taken" {
		if in.By = c.resolveUserName(in.By); in.By == "" {
			return c.showInbox(v, http.StatusOK, &inboxView{EntryToTake: in.Id, TakeForm: v.PostForm})
		}
		if v.PostForm.Has("from") && c.isStillTakenBy(v.Context(), in.Id, v.PostForm.Get("from")) {
			in.Anyway = true
		}
	}
	did := risk.Advice(0)
	if action := v.PostForm.Get("action"); action != "" && in.State == "done" {
		var err error
		if did, err = risk.ParseAdvice(action); err != nil {
			return c.showInboxError(v, http.StatusBadRequest, err)
		}
	}
	entry, err := client.SettleEntry(v.Context(), c.node, in, did)
	if call, ok := errors.AsType[*client.CallError](err); ok && call.Status.Code().String() == "AlreadyExists" {
		repeatForm := url.Values{"id": {in.Id}, "state": {in.State}, "by": {in.By}, "result": {in.Result}, "action": {v.PostForm.Get("action")}}
		return c.showInbox(v, http.StatusConflict, &inboxView{Fault: v.explainError(err), Again: repeatForm})
	}
	if err != nil {
		return c.showInboxError(v, httpStatus(err), err)
	}
	if v.PostForm.Get("stay") != "" { // the form was on the page of a matter; see matter
		return v.redirect(entryURL(entry))
	}
	query := v.URL.Query() // query of the list that has the entry
	if !query.Has("all") && !query.Has("what") {
		query.Set("all", "no")
	}
	return v.redirect(pageURL("inbox", query))
}

var errUnreadCustomers = errors.New("values: have lines that cannot be read, so nothing was changed; correct these lines, or tick the box below to leave them out")

// watchCustomers replaces the watched customers of one kind. The inbox has an entry when a watched
// customer is listed, and when the listing ends.
func (c *Console) watchCustomers(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	kind, err := risk.ParseKind(v.PostForm.Get("kind"))
	if err != nil {
		return c.showInboxError(v, http.StatusBadRequest, err)
	}
	var named client.Named
	var tokens []*apiv1.AskedToken
	if v.PostForm.Get("none") == "" {
		if named, tokens, err = c.readCustomers(v, kind); err != nil {
			return c.showInbox(v, http.StatusBadRequest, &inboxView{Fault: v.explainError(err), Named: v.PostForm})
		}
	}
	n, err := c.node.WatchSubjects(v.Context(), kind, tokens)
	if err != nil {
		return c.showInboxError(v, httpStatus(err), err)
	}
	c.identifiers.add(named)
	page := &inboxView{Done: v.translate("Customers of this kind that the inbox watches now: %d.", n)}
	if kind == risk.KindMerchant {
		return c.watchCreditCodes(v, page)
	}
	return c.showInbox(v, http.StatusOK, page)
}

// readCustomers reads the customers from the form. It leaves out lines that cannot be read only if
// the person has ticked that, because an incomplete list would look complete.
func (c *Console) readCustomers(v *visit, kind risk.Kind) (client.Named, []*apiv1.AskedToken, error) {
	var faults []string
	named, tokens, err := c.node.NameSubjects(v.Context(), kind, strings.NewReader(v.PostForm.Get("values")), func(line int, err error) {
		faults = append(faults, "line "+strconv.Itoa(line)+": "+err.Error())
	})
	if err == nil && len(faults) > 0 && (v.PostForm.Get("partial") == "" || len(tokens) == 0) {
		err = errors.Join(errUnreadCustomers, errors.New(strings.Join(faults[:min(len(faults), 5)], "\n")))
	}
	return named, tokens, err
}

func (c *Console) inboxCSV(v *visit) error {
	entries, err := c.inboxEntries(v.Context(), true)
	if err != nil {
		return err
	}
	table := [][]string{{v.translate("Time"), v.translate("What"), v.translate("State"), v.translate("Taken by"), v.translate("About"), v.translate("Listing"), v.translate("Advice"), v.translate("Complaint"), v.translate("Due"), v.either("Result", "处理结果"), v.translate("How the complaint ended"), v.translate("Partner"), v.translate("Order"), v.translate("Amount"), v.translate("Currency"), v.translate("Hold request"), v.translate("Warning")}}
	for _, e := range entries {
		amount := ""
		if e.Amount != 0 {
			amount = amountCell(e.Amount, e.Currency)
		}
		table = append(table, []string{apiv1.Moment(e.AtMs), e.What, e.State, e.By, strings.TrimSpace(e.Kind + " " + c.identifiers.of(e)), idCell(e.Listing), e.Advice, e.Complaint, apiv1.Moment(e.DueMs), e.Result, e.Outcome,
			e.Partner, e.Order, amount, e.Currency, e.Hold, e.Warning})
	}
	return v.sendCSV("inbox", table)
}
