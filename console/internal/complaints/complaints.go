package complaints

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Display labels for complaint grounds, complaint states, and reasons for confirming a listing.
var (
	groundLabels = []web.Field{
		{Name: "not_me", Label: "The identifier belongs to someone else"},
		{Name: "identity_stolen", Label: "Someone used the person's identity"},
		{Name: "wrong_facts", Label: "The reported facts are wrong"},
		{Name: "cured", Label: "The problem has since been fixed"},
		{Name: "no_reason_given", Label: "The person was not told the reason"},
	}
	StateLabels = []web.Field{
		{Name: "open", Label: "Awaiting the reporter's response"},
		{Name: "more_papers", Label: "Awaiting documents"},
		{Name: "confirmed", Label: "Upheld by the reporter; awaiting the hub's decision"},
		{Name: "referred", Label: "Reporter not permitted to respond; awaiting the hub's decision"},
		{Name: "conceded", Label: "Closed: complaint accepted by the reporter, listing lifted"},
		{Name: "upheld", Label: "Closed: listing upheld"},
		{Name: "amended", Label: "Closed: listing upheld with milder advice"},
		{Name: "overturned", Label: "Closed: listing lifted by the hub"},
		{Name: "cancelled", Label: "Closed: complaint withdrawn"},
		{Name: "lapsed", Label: "Closed: listing lifted because the reporter did not respond"},
		{Name: "void", Label: "Closed: listing ended for another reason"},
	}
	basisLabels = []web.Field{
		{Name: "identity_checked", Label: "the identity was verified"},
		{Name: "facts_checked", Label: "the facts were verified"},
		{Name: "with_police", Label: "a case is open with the police or a court"},
		{Name: "not_cured", Label: "the problem has not been fixed"},
	}
)

// complaintRow is one complaint in a table. The reporter is the institution that created the
// listing, and the filer is the one that submitted the complaint.
type complaintRow struct {
	ID, Listing, Ground, State, Reporter string
	WaitingFor                           string // whose turn it is; empty if the complaint is closed
	TimeLeft                             string // such as "3 days left" or "was late by 2 days"
	Due                                  string
	DueMS                                int64
	IsLate                               bool
	IsOurTurn                            bool
	HubStep                              int // the index of the step with the hub's decision, or zero
}

// newComplaintRow returns the row for the page of a single complaint.
func (h *Handlers) newComplaintRow(
	pc *web.Page, complaint *apiv1.Complaint, reporterNames web.NamesByReporter, hub string,
) complaintRow {
	return h.describeComplaint(pc, complaint, reporterNames, hub, h.newForwardedLookup(pc))
}

// newForwardedLookup returns a function that reports whether a complaint that awaits documents is one that we
// forwarded to the hub. Only our own node knows that. It is asked at most once, and an error counts as no.
func (h *Handlers) newForwardedLookup(pc *web.Page) func(id string) bool {
	ownReporter := h.Node.Profile().Reporter
	load := sync.OnceValue(func() map[string]bool {
		forwarded := map[string]bool{}
		filter := &apiv1.ListComplaintsRequest{Reporter: ownReporter, Passed: true, States: []string{risk.AwaitingDocuments.String()}}
		_, _ = h.Node.Complaints(pc.Context(), filter, func(page *apiv1.ListComplaintsResponse) error {
			for _, c := range page.Complaints {
				forwarded[c.Id] = c.Reporter != ownReporter
			}
			return nil
		})
		return forwarded
	})
	return func(id string) bool { return load()[id] }
}

func (h *Handlers) describeComplaint(
	pc *web.Page, complaint *apiv1.Complaint, reporterNames web.NamesByReporter, hub string, isForwarded func(id string) bool,
) complaintRow {
	ownReporter := h.Node.Profile().Reporter
	row := complaintRow{
		ID:       complaint.Id,
		Listing:  complaint.Listing,
		Ground:   pc.LookupLabel(groundLabels, complaint.Ground),
		State:    pc.LookupLabel(StateLabels, complaint.State),
		Reporter: reporterNames.DisplayName(complaint.Reporter),
		Due:      web.FormatTime(complaint.DueMs),
		DueMS:    complaint.DueMs,
		IsLate:   complaint.Late,
	}
	for i, step := range complaint.Steps {
		if act, _ := risk.ParseComplaintAct(step.Act); ledgercount.IsHubDecision(risk.ComplaintAnswer{Act: act}) {
			row.HubStep = i
		}
	}
	switch complaint.WaitsFor {
	case "reporter":
		row.WaitingFor = row.Reporter
		row.IsOurTurn = ownReporter == complaint.Reporter
	case "hub":
		row.WaitingFor = pc.Translate("the hub")
		row.IsOurTurn = ownReporter == hub
	case "filer":
		row.WaitingFor = pc.Translate("the institution that filed it")
		row.IsOurTurn = ownReporter != "" && (ownReporter == complaint.Filer || complaint.Filer == "" && isForwarded(complaint.Id))
	}
	if row.IsOurTurn {
		row.WaitingFor = pc.Translate("you")
	}
	if complaint.DueMs != 0 {
		row.TimeLeft = daysLeftText(pc.Locale, wallclock.Until(time.UnixMilli(complaint.DueMs)))
	}
	return row
}

// daysLeftText formats the time until a deadline, or the delay if the deadline has passed.
func daysLeftText(l web.Locale, timeLeft time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case timeLeft < 0:
		return l.WithCount(web.Phrase("overdue by %d days"), web.DaysLate(timeLeft))
	case timeLeft < day:
		return l.Translate("today")
	}
	return l.WithCount(web.Phrase("%d days left"), int(timeLeft/day))
}

type complaintsView struct {
	web.Table[complaintRow]
	Views        []web.ViewLink
	IsTruncated  bool
	OurTurnCount int // complaints that this institution has to answer
	OverdueCount int // the overdue complaints among those
	Forwarded    forwardedRequests
	KeyNotice    *keyNotice // nil unless the encryption key is missing
	Receipt      string
	CanCosign    bool // the user is an auditor and cosigns hub decisions
	CanObject    bool // this institution can open complaints
	ShowsClosed  bool
	Error        *web.ErrorView
}

func (h *Handlers) complaintsPage(pc *web.Page) error {
	return h.showComplaints(pc, nil)
}

func (h *Handlers) showComplaints(pc *web.Page, formErr error) error {
	rows, isPartial, err := h.readComplaints(pc)
	if err != nil {
		return err
	}
	role := h.role()
	page := &complaintsView{
		IsTruncated: isPartial,
		Receipt:     strings.TrimSpace(pc.PostForm.Get("receipt")),
		CanCosign:   role == web.RoleAuditor,
		CanObject:   role != web.RoleAuditor,
	}
	for _, r := range rows {
		if r.IsOurTurn {
			page.OurTurnCount++
			if r.IsLate {
				page.OverdueCount++
			}
		}
	}
	page.Table = web.NewTable(pc, "complaints", rows)
	if err := page.SelectPage(web.RowsPerPage); err != nil {
		return err
	}
	page.Views = h.complaintFilterLinks(pc)
	page.ShowsClosed = showsClosedComplaints(pc)
	if page.CanObject {
		if page.KeyNotice, err = h.missingKeyNotice(pc, ""); err != nil {
			return err
		}
	}
	if role == web.RoleHub {
		page.Forwarded = h.readForwardedRequests(pc)
	}
	page.Error = pc.ExplainError(formErr)
	return pc.Render(web.StatusOf(formErr), "complaints.html", "Complaints", web.URL("complaints", pc.URL.Query()), page)
}

func (h *Handlers) role() string {
	if role := h.Node.Profile().Role(); role == web.RoleHub || role == web.RoleAuditor {
		return role
	}
	return web.RoleMember
}

func (h *Handlers) complaintFilterLinks(pc *web.Page) (links []web.ViewLink) {
	current := pc.URL.Query().Get("view")
	for _, view := range []struct{ name, title string }{
		{"", pc.Translate("Open")},
		{"all", pc.Translate("Open (all institutions)")},
		{viewClosed, pc.Translate("Closed")},
		{viewLate, pc.Translate("{complaints}Overdue")},
	} {
		if view.name == "all" && h.role() != web.RoleMember {
			continue // for the hub and auditors, "Open" already shows all
		}
		page := "complaints"
		if view.name != "" {
			page += "?view=" + view.name
		}
		links = append(links, web.ViewLink{Title: view.title, URL: page, IsSelected: view.name == current})
	}
	return links
}

// Values of the "view" query parameter. viewLate selects complaints, open or closed, whose last
// deadline was missed.
const viewClosed, viewLate = "ended", "late"

func showsClosedComplaints(pc *web.Page) bool {
	view := pc.URL.Query().Get("view")
	return view == viewClosed || view == viewLate
}

func closedStates() (states []string) {
	for s := risk.Conceded; s <= risk.Void; s++ {
		states = append(states, s.String())
	}
	return states
}

// readComplaints returns the complaints of the selected view. Open complaints are sorted by
// deadline, except that those awaiting this institution's answer come first. Closed complaints are
// sorted newest first.
func (h *Handlers) readComplaints(pc *web.Page) (rows []complaintRow, isPartial bool, err error) {
	ownReporter := h.Node.Profile().Reporter
	filters := []*apiv1.ListComplaintsRequest{{}}
	isMember := h.role() == web.RoleMember
	switch pc.URL.Query().Get("view") {
	case "":
		if isMember { // complaints about our listings, and complaints we filed that await documents
			// The Passed flag also selects complaints that we forwarded to the hub.
			filters = []*apiv1.ListComplaintsRequest{
				{Reporter: ownReporter, Passed: true},
				{States: []string{risk.AwaitingDocuments.String()}},
			}
		}
	case "all":
	case viewClosed:
		filters = []*apiv1.ListComplaintsRequest{{States: closedStates()}}
	case viewLate: // open complaints first, then closed ones
		filters = []*apiv1.ListComplaintsRequest{{}, {States: closedStates()}}
	default:
		return nil, false, web.Errorf("view: must be all, ended or late, or be omitted")
	}
	if isMember && ownReporter == "" && pc.URL.Query().Get("view") != "all" {
		return nil, false, web.Errorf("profile: your profile has no reporter id, so your institution's listings cannot be identified; use the profile of a colleague who submits reports")
	}
	if isMember && showsClosedComplaints(pc) {
		for _, filter := range filters {
			filter.Reporter = ownReporter
			filter.Passed = true
		}
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return nil, false, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, false, err
	}
	isForwarded := h.newForwardedLookup(pc)
	for i, filter := range filters {
		filter.Limit = web.MaxCSVRows
		next, err := h.Node.Complaints(pc.Context(), filter, func(page *apiv1.ListComplaintsResponse) error {
			for _, c := range page.Complaints {
				// A member's second filter matches all complaints that await documents. Keep only
				// those that we filed about another institution's listing.
				if i != 0 && !showsClosedComplaints(pc) && (c.Filer != ownReporter || c.Reporter == ownReporter) {
					continue
				}
				row := h.describeComplaint(pc, c, reporterNames, network.Hub, isForwarded)
				row.addLastDeadline(pc.Locale, c, page.Closed)
				if row.IsLate || pc.URL.Query().Get("view") != viewLate {
					rows = append(rows, row)
				}
			}
			return nil
		})
		if err != nil {
			return nil, false, err
		}
		isPartial = isPartial || next != ""
	}
	if showsClosedComplaints(pc) {
		return rows, isPartial, nil
	}
	slices.SortStableFunc(rows, func(a, b complaintRow) int {
		return cmp.Or(ourTurnRank(a)-ourTurnRank(b), cmp.Compare(a.DueMS, b.DueMS))
	})
	return rows, isPartial, nil
}

func ourTurnRank(r complaintRow) int {
	if r.IsOurTurn {
		return 0
	}
	return 1
}

func (h *Handlers) complaintsCSV(pc *web.Page) error {
	rows, isPartial, err := h.readComplaints(pc)
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "complaints", rows)
	table.AddColumn("Complaint", func(r complaintRow) string { return r.ID })
	table.AddColumn("Listing", func(r complaintRow) string { return web.IDCell(r.Listing) })
	table.AddColumn("What is wrong", func(r complaintRow) string { return r.Ground })
	table.AddColumn("State", func(r complaintRow) string { return r.State })
	table.AddColumn("Next", func(r complaintRow) string { return r.WaitingFor })
	table.AddColumn("Due", func(r complaintRow) string { return r.Due })
	table.AddColumn("Late", func(r complaintRow) string {
		if r.IsLate {
			return pc.Translate("yes")
		}
		return pc.Translate("no")
	})
	table.AddColumn("Reported by", func(r complaintRow) string { return r.Reporter })
	return table.SendCSV(web.CSVName("complaints", isPartial))
}

// findByReceipt looks up a complaint by its receipt and redirects to the complaint's page. A receipt
// is the complainant's secret code, so it never appears in a URL.
func (h *Handlers) findByReceipt(pc *web.Page) error {
	text := strings.TrimSpace(pc.PostForm.Get("receipt"))
	id, err := client.ParseReceipt(text)
	if err == nil {
		_, err = h.Node.Complaint(pc.Context(), id.String(), 0)
		if web.IsNotFound(err) && h.FindForwardedObjection(pc.Context(), id.String()) != nil {
			err = nil // the objection has been forwarded, but the hub has not opened the complaint yet
		}
	}
	if err != nil {
		return receiptError(pc.Locale, err)
	}
	return pc.Redirect("complaints/" + id.String() + "?shown=1")
}

// receiptError explains why a receipt might match no complaint if the node has rejected the lookup.
// Temporary failures and other errors are returned unchanged.
func receiptError(l web.Locale, err error) error {
	if call, ok := errors.AsType[*client.CallError](err); ok && !call.Temporary() {
		return web.Errorf("receipt: no complaint has this receipt. Check the digits. If they are correct, either the hub has not opened the complaint yet (this takes a few days), or the complaint was closed more than six months ago")
	}
	return err
}

// DecisionsText summarizes the hub's decisions in a command.
func DecisionsText(l web.Locale, params *risk.AnswerComplaints) string {
	var texts []string
	for _, a := range params.Answers {
		text := l.LookupLabel(stepLabels, a.Act.String())
		if ledgercount.IsHubDecision(a) && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return l.Translate("{decisions}Complaint: %s", strings.Join(texts, l.Translate("; ")))
}
