package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// complaintNode is the part of the node API that the complaint pages use.
type complaintNode interface {
	client.SealingNode
	client.ForwardedRequestSource // reads the requests that were forwarded to the hub
	Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visitPage func(*apiv1.ListComplaintsResponse) error) (next string, err error)
	PassToHub(ctx context.Context, r *client.ComplaintRequest) (node string, err error)
}

// complaintHandlers serves the complaint pages. A person can object to being listed. The
// console stores that objection and forwards it to the hub. The hub then opens one complaint per
// listing.
type complaintHandlers struct {
	*Console
	objections objectionStore
}

// SetProfilePath sets the path of the profile file, so that the console can add new encryption keys
// to the profile.
func (c *Console) SetProfilePath(file string) { c.profilePath = file }

func (c *Console) complaintPages() routeTable {
	h := &complaintHandlers{Console: c}
	return routeTable{
		"GET /complaints":                    h.complaintsPage,
		"POST /complaints":                   h.findByReceipt,
		"GET /complaints.csv":                h.complaintsCSV,
		"GET /complaints/new":                h.objectionFormPage,
		"POST /" + papersPath:                h.handleComplaintForm,
		"GET /complaints/objected/{number}":  h.preparedObjectionPage,
		"POST /complaints/objected/{number}": h.sendObjection,
		"POST /complaints/passed":            h.submitForwardedRequests,
		"GET /complaints/passed/{number}":    h.forwardingResultsPage,
		"POST /complaints/key":               h.createKey,
		"GET /complaints/sign":               h.countersignPage,
		"POST /complaints/sign":              h.countersign,
		"GET /complaints/drafts/{id}":        h.downloadDraft,
		"GET /complaints/{id}":               h.complaintPage,
		"POST /complaints/{id}":              h.sendAnswer,
		"POST /complaints/share/{id}":        h.shareTexts,
		"POST /complaints/listing/{id}":      h.searchListing,
		"GET /complaints/listing/{task}":     h.listingSearchPage,

		"GET /ask/{number}/appeal":   h.recentCheckNoticePage,
		"GET /decisions/{id}/appeal": h.decisionNoticePage,
	}
}

// Display labels for complaint grounds, complaint states, and reasons for confirming a listing.
var (
	groundLabels = []field{{Name: "not_me", Label: "The identifier is somebody else's"}, {Name: "identity_stolen", Label: "Somebody acted under the person's name"},
		{Name: "wrong_facts", Label: "It did not happen as reported"}, {Name: "cured", Label: "It was true, and is not any more"}, {Name: "no_reason_given", Label: "Nobody told the person why"}}
	stateLabels = []field{{Name: "open", Label: "Waiting for the reporter's answer"}, {Name: "more_papers", Label: "Waiting for papers"},
		{Name: "confirmed", Label: "The reporter stands by the listing: the hub decides"}, {Name: "referred", Label: "The reporter is not allowed to answer: the hub decides"},
		{Name: "conceded", Label: "Ended: the reporter has accepted the objection, and the listing has ended"}, {Name: "upheld", Label: "Ended: the listing stays"},
		{Name: "amended", Label: "Ended: the listing stays, with milder advice"}, {Name: "overturned", Label: "Ended: the hub has ended the listing"},
		{Name: "cancelled", Label: "Ended: the complaint was taken back"}, {Name: "lapsed", Label: "Ended: the reporter did not answer, so the listing has ended"},
		{Name: "void", Label: "Ended: the listing has ended for another reason"}}
	basisLabels = []field{{Name: "identity_checked", Label: "the identity was checked"}, {Name: "facts_checked", Label: "the facts were checked"},
		{Name: "with_police", Label: "a case is open with the police or a court"}, {Name: "not_cured", Label: "nothing was corrected"}}
)

// lookupLabel returns the translated label for a protocol term. If the term is not in labels, for
// example because a newer release added it, lookupLabel falls back to termLabel.
func (l locale) lookupLabel(labels []field, name string) string {
	index := slices.IndexFunc(labels, func(f field) bool { return f.Name == name })
	if index < 0 {
		return l.termLabel(name)
	}
	return l.translate(labels[index].Label)
}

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
}

func (h *complaintHandlers) newComplaintRow(pc *pageContext, complaint *apiv1.Complaint, reporterNames namesByReporter, hub string) complaintRow {
	ownReporter := h.node.Profile().Reporter
	row := complaintRow{ID: complaint.Id, Listing: complaint.Listing, Ground: pc.lookupLabel(groundLabels, complaint.Ground), State: pc.lookupLabel(stateLabels, complaint.State), Reporter: reporterNames.displayName(complaint.Reporter),
		Due: formatTime(complaint.DueMs), DueMS: complaint.DueMs, IsLate: complaint.Late}
	switch complaint.WaitsFor {
	case "reporter":
		row.WaitingFor, row.IsOurTurn = row.Reporter, ownReporter == complaint.Reporter
	case "hub":
		row.WaitingFor, row.IsOurTurn = pc.translate("the hub"), ownReporter == hub
	case "filer":
		row.WaitingFor, row.IsOurTurn = pc.translate("the institution that filed it"), ownReporter == complaint.Filer && ownReporter != ""
	}
	if row.IsOurTurn {
		row.WaitingFor = pc.translate("you")
	}
	if complaint.DueMs != 0 {
		row.TimeLeft = pc.daysLeftText(wallclock.Until(time.UnixMilli(complaint.DueMs)))
	}
	return row
}

// daysLeftText formats the time until a deadline, or the delay if the deadline has passed.
func (l locale) daysLeftText(timeLeft time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case timeLeft < 0:
		return l.withCount(phrase("late by %d days"), daysLate(timeLeft))
	case timeLeft < day:
		return l.translate("today")
	}
	return l.withCount(phrase("%d days left"), int(timeLeft/day))
}

// daysLate returns the delay in whole days, but at least 1.
func daysLate(timeLeft time.Duration) int {
	const day = 24 * time.Hour
	return max(1, int(-timeLeft/day))
}

type complaintsView struct {
	Rows         []complaintRow
	Views        []viewLink
	ExportURL    string
	IsTruncated  bool
	OurTurnCount int // complaints that this institution has to answer
	OverdueCount int // the overdue complaints among those
	Forwarded    forwardedRequests
	KeyNotice    *keyNotice // nil unless the encryption key is missing
	Receipt      string
	CanCosign    bool // the user is an auditor and cosigns hub decisions
	CanObject    bool // this institution can open complaints
	ShowsClosed  bool
	Error        *errorView
	pager
}

func (h *complaintHandlers) complaintsPage(pc *pageContext) error {
	return h.showComplaints(pc, "", nil)
}

func (h *complaintHandlers) showComplaints(pc *pageContext, receipt string, formErr error) error {
	rows, isPartial, err := h.readComplaints(pc)
	if err != nil {
		return err
	}
	role := h.role()
	page := &complaintsView{IsTruncated: isPartial, Receipt: receipt, CanCosign: role == roleAuditor, CanObject: role != roleAuditor, ExportURL: pageURL("complaints.csv", pc.URL.Query())}
	for _, r := range rows {
		if r.IsOurTurn {
			page.OurTurnCount++
			if r.IsLate {
				page.OverdueCount++
			}
		}
	}
	if page.pager, err = pc.newPager("complaints", len(rows), rowsPerPage); err != nil {
		return err
	}
	page.Rows, page.Views, page.ShowsClosed = rows[page.from:page.to], h.complaintFilterLinks(pc), showsClosedComplaints(pc)
	if page.CanObject {
		if page.KeyNotice, err = h.missingKeyNotice(pc, ""); err != nil {
			return err
		}
	}
	if role == roleHub {
		page.Forwarded = h.readForwardedRequests(pc)
	}
	status := http.StatusOK
	if formErr != nil {
		status, page.Error = httpStatus(formErr), pc.explainError(formErr)
	}
	return pc.render(status, "complaints.html", "Complaints", pageURL("complaints", pc.URL.Query()), page)
}

func (h *complaintHandlers) role() string {
	if role := h.node.Profile().Role(); role == roleHub || role == roleAuditor {
		return role
	}
	return roleMember
}

func (h *complaintHandlers) complaintFilterLinks(pc *pageContext) (links []viewLink) {
	current := pc.URL.Query().Get("view")
	for _, view := range []struct{ name, title string }{{"", pc.translate("Open")}, {"all", pc.translate("Open at all institutions")}, {viewClosed, pc.translate("Closed")}, {viewLate, pc.translate("{complaints}Late")}} {
		if view.name == "all" && h.role() != roleMember {
			continue // for the hub and auditors, "Open" already shows all
		}
		page := "complaints"
		if view.name != "" {
			page += "?view=" + view.name
		}
		links = append(links, viewLink{view.title, page, view.name == current})
	}
	return links
}

// Values of the "view" query parameter. viewLate selects complaints, open or closed, whose last
// deadline was missed.
const viewClosed, viewLate = "ended", "late"

func showsClosedComplaints(pc *pageContext) bool {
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
func (h *complaintHandlers) readComplaints(pc *pageContext) (rows []complaintRow, isPartial bool, err error) {
	ownReporter := h.node.Profile().Reporter
	filters := []*apiv1.ListComplaintsRequest{{}}
	isMember := h.role() == roleMember
	switch pc.URL.Query().Get("view") {
	case "":
		if isMember { // complaints about our listings, and complaints we filed that await documents
			// The Passed flag also selects complaints that we forwarded to the hub.
			filters = []*apiv1.ListComplaintsRequest{{Reporter: ownReporter, Passed: true}, {States: []string{risk.AwaitingDocuments.String()}}}
		}
	case "all":
	case viewClosed:
		filters = []*apiv1.ListComplaintsRequest{{States: closedStates()}}
	case viewLate: // open complaints first, then closed ones
		filters = []*apiv1.ListComplaintsRequest{{}, {States: closedStates()}}
	default:
		return nil, false, newPageError("view: must be all, ended or late, or be omitted")
	}
	if isMember && ownReporter == "" && pc.URL.Query().Get("view") != "all" {
		return nil, false, newPageError("profile: your profile has no reporting id, so your institution's listings cannot be identified; use the profile of a colleague who submits reports")
	}
	if isMember && showsClosedComplaints(pc) {
		for _, filter := range filters {
			filter.Reporter, filter.Passed = ownReporter, true
		}
	}
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return nil, false, err
	}
	network, err := h.node.Network(pc.Context())
	if err != nil {
		return nil, false, err
	}
	for i, filter := range filters {
		filter.Limit = maxCSVRows
		next, err := h.node.Complaints(pc.Context(), filter, func(page *apiv1.ListComplaintsResponse) error {
			for _, c := range page.Complaints {
				// A member's second filter matches all complaints that await documents. Keep only
				// those that we filed about another institution's listing.
				if i != 0 && !showsClosedComplaints(pc) && (c.Filer != ownReporter || c.Reporter == ownReporter) {
					continue
				}
				row := h.newComplaintRow(pc, c, reporterNames, network.Hub)
				row.addLastDeadline(pc.locale, c, page.Closed)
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

func (h *complaintHandlers) complaintsCSV(pc *pageContext) error {
	rows, isPartial, err := h.readComplaints(pc)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Complaint"), pc.translate("Listing"), pc.translate("What is wrong"), pc.translate("State"), pc.translate("Next"), pc.translate("Due"), pc.translate("Late"), pc.translate("Reported by")}}
	for _, r := range rows {
		lateText := pc.translate("no")
		if r.IsLate {
			lateText = pc.translate("yes")
		}
		table = append(table, []string{r.ID, idCell(r.Listing), r.Ground, r.State, r.WaitingFor, r.Due, lateText, r.Reporter})
	}
	return pc.sendCSV(csvName("complaints", isPartial), table)
}

// findByReceipt looks up a complaint by its receipt and redirects to the complaint's page. A receipt
// is the complainant's secret code, so it never appears in a URL.
func (h *complaintHandlers) findByReceipt(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	text := strings.TrimSpace(pc.PostForm.Get("receipt"))
	id, err := client.ParseReceipt(text)
	if err == nil {
		if _, err = h.node.Complaint(pc.Context(), id.String(), 0); isNotFound(err) && h.findForwardedObjection(pc.Context(), id.String()) != nil {
			err = nil // the objection has been forwarded, but the hub has not opened the complaint yet
		}
	}
	if err != nil {
		return h.showComplaints(pc, text, pc.receiptError(err))
	}
	return pc.redirect("complaints/" + id.String() + "?shown=1")
}

// receiptError explains why a receipt might match no complaint if the node has rejected the lookup.
// Temporary failures and other errors are returned unchanged.
func (l locale) receiptError(err error) error {
	if call, ok := errors.AsType[*client.CallError](err); ok && !call.Temporary() {
		return newPageError("receipt: no complaint has this receipt. Check the digits. If they are right, either the hub has not opened the complaint yet (that takes a few days), or the complaint ended more than half a year ago")
	}
	return err
}
