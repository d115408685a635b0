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

// complaintNode has the calls to a node for the pages about complaints.
type complaintNode interface {
	client.SealingNode
	client.PassedNode
	Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, each func(*apiv1.ListComplaintsResponse) error) (next string, err error)
	PassToHub(ctx context.Context, r *client.ComplaintRequest) (node string, err error)
}

// complaintDesk is the state of the pages about complaints.
type complaintDesk struct {
	*Console
	objections objections
}

// ProfileIs sets the file of the profile, to which the console adds new sealing keys.
func (c *Console) ProfileIs(file string) { c.profilePath = file }

func (c *Console) complaintPages() pages {
	d := &complaintDesk{Console: c}
	return pages{
		"GET /complaints":                    d.complaintsPage,
		"POST /complaints":                   d.findByReceipt,
		"GET /complaints.csv":                d.complaintsSheet,
		"GET /complaints/new":                d.objectionPage,
		"POST /" + papersPath:                d.handleComplaintForm,
		"GET /complaints/objected/{number}":  d.sentObjectionPage,
		"POST /complaints/objected/{number}": d.sendObjection,
		"POST /complaints/passed":            d.openPassed,
		"GET /complaints/passed/{number}":    d.passedPage,
		"POST /complaints/key":               d.makeKey,
		"GET /complaints/sign":               d.countersignPage,
		"POST /complaints/sign":              d.countersign,
		"GET /complaints/drafts/{id}":        d.draftFile,
		"GET /complaints/{id}":               d.complaintPage,
		"POST /complaints/{id}":              d.sendAnswer,
		"POST /complaints/share/{id}":        d.shareTexts,
		"POST /complaints/listing/{id}":      d.searchListing,
		"GET /complaints/listing/{task}":     d.listingSearchPage,

		"GET /ask/{number}/appeal":   d.answerNotice,
		"GET /decisions/{id}/appeal": d.decisionNotice,
	}
}

// Each list has a label for each word of one field of a complaint: its ground, its state, and the
// basis on which the reporter confirms the listing.
var (
	groundTexts = []field{{Name: "not_me", Label: "The identifier is somebody else's"}, {Name: "identity_stolen", Label: "Somebody acted under the person's name"},
		{Name: "wrong_facts", Label: "It did not happen as reported"}, {Name: "cured", Label: "It was true, and is not any more"}, {Name: "no_reason_given", Label: "Nobody told the person why"}}
	stateTexts = []field{{Name: "open", Label: "Waiting for the reporter's answer"}, {Name: "more_papers", Label: "Waiting for papers"},
		{Name: "confirmed", Label: "The reporter stands by the listing: the hub decides"}, {Name: "referred", Label: "The reporter is not allowed to answer: the hub decides"},
		{Name: "conceded", Label: "Ended: the reporter has accepted the objection, and the listing has ended"}, {Name: "upheld", Label: "Ended: the listing stays"},
		{Name: "amended", Label: "Ended: the listing stays, with milder advice"}, {Name: "overturned", Label: "Ended: the hub has ended the listing"},
		{Name: "cancelled", Label: "Ended: the complaint was taken back"}, {Name: "lapsed", Label: "Ended: the reporter did not answer, so the listing has ended"},
		{Name: "void", Label: "Ended: the listing has ended for another reason"}}
	basisTexts = []field{{Name: "identity_checked", Label: "the identity was checked"}, {Name: "facts_checked", Label: "the facts were checked"},
		{Name: "with_police", Label: "a case is open with the police or a court"}, {Name: "not_cured", Label: "nothing was corrected"}}
)

// labelOf returns the label for a word of the protocol. It returns an unknown word of a newer
// program unchanged.
func (l locale) labelOf(labels []field, name string) string {
	index := slices.IndexFunc(labels, func(f field) bool { return f.Name == name })
	if index < 0 {
		return l.word(name)
	}
	return l.translate(labels[index].Label)
}

// complaintRow is one complaint in a table.
type complaintRow struct {
	ID, Listing, Ground, State, Reporter string
	Next                                 string // who has to act; empty if the complaint is closed
	Left                                 string // time left; if closed, how late the last answer was
	Due                                  string
	DueMS                                int64
	Late                                 bool
	Ours                                 bool // this institution has to act next
}

func (d *complaintDesk) complaintRowOf(v *visit, complaint *apiv1.Complaint, reporterNames names, hub string) complaintRow {
	ownReporter := d.node.Profile().Reporter
	row := complaintRow{ID: complaint.Id, Listing: complaint.Listing, Ground: v.labelOf(groundTexts, complaint.Ground), State: v.labelOf(stateTexts, complaint.State), Reporter: reporterNames.nameOf(complaint.Reporter),
		Due: formatTime(complaint.DueMs), DueMS: complaint.DueMs, Late: complaint.Late}
	switch complaint.WaitsFor {
	case "reporter":
		row.Next, row.Ours = row.Reporter, ownReporter == complaint.Reporter
	case "hub":
		row.Next, row.Ours = v.translate("the hub"), ownReporter == hub
	case "filer":
		row.Next, row.Ours = v.translate("the institution that filed it"), ownReporter == complaint.Filer && ownReporter != ""
	}
	if row.Ours {
		row.Next = v.translate("you")
	}
	if complaint.DueMs != 0 {
		row.Left = v.daysLeftText(wallclock.Until(time.UnixMilli(complaint.DueMs)))
	}
	return row
}

// daysLeftText returns a text with the time until a deadline, or with the time by which it was
// missed.
func (l locale) daysLeftText(timeLeft time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case timeLeft < 0:
		return l.withCount(phrase{"late by %d days", "逾期 %d 天"}, daysLate(timeLeft))
	case timeLeft < day:
		return l.translate("today")
	}
	return l.withCount(phrase{"%d days left", "剩余 %d 天"}, int(timeLeft/day))
}

// daysLate returns the number of whole days by which a deadline was missed. Less than one day
// counts as one.
func daysLate(timeLeft time.Duration) int {
	const day = 24 * time.Hour
	return max(1, int(-timeLeft/day))
}

type complaintsView struct {
	Rows      []complaintRow
	Views     []viewLink
	Sheet     string
	Partly    bool // there are more complaints than were read
	Ours      int  // complaints that this institution has to answer
	Late      int  // late complaints among them
	Passed    waitingRequests
	Key       *keyNotice // nil if there is a sealing key
	Receipt   string
	CanCosign bool // the person is an auditor, who signs decisions of the hub
	CanObject bool // this institution can open complaints
	Ended     bool // Rows are closed complaints
	Fault     *fault
	pager
}

func (d *complaintDesk) complaintsPage(v *visit) error { return d.showComplaints(v, "", nil) }

func (d *complaintDesk) showComplaints(v *visit, receipt string, fault error) error {
	rows, isPartial, err := d.readComplaints(v)
	if err != nil {
		return err
	}
	role := d.role()
	page := &complaintsView{Partly: isPartial, Receipt: receipt, CanCosign: role == roleAuditor, CanObject: role != roleAuditor, Sheet: address("complaints.csv", v.URL.Query())}
	for _, r := range rows {
		if r.Ours {
			page.Ours++
			if r.Late {
				page.Late++
			}
		}
	}
	if page.pager, err = v.newPager("complaints", len(rows), pageRows); err != nil {
		return err
	}
	page.Rows, page.Views, page.Ended = rows[page.from:page.to], d.complaintViews(v), showsClosedComplaints(v)
	if page.CanObject {
		if page.Key, err = d.missingKeyNotice(v, ""); err != nil {
			return err
		}
	}
	if role == roleHub {
		page.Passed = d.readWaitingRequests(v)
	}
	status := http.StatusOK
	if fault != nil {
		status, page.Fault = statusOf(fault), v.faultOf(fault)
	}
	return v.show(status, "complaints.html", "Complaints", address("complaints", v.URL.Query()), page)
}

func (d *complaintDesk) role() string {
	if role := d.node.Profile().Role(); role == roleHub || role == roleAuditor {
		return role
	}
	return roleMember
}

func (d *complaintDesk) complaintViews(v *visit) (links []viewLink) {
	current := v.URL.Query().Get("view")
	for _, view := range []struct{ name, title string }{{"", v.translate("Open")}, {"all", v.translate("Open at all institutions")}, {viewClosed, v.translate("Closed")}, {viewLate, v.either("Late", "逾期")}} {
		if view.name == "all" && d.role() != roleMember {
			continue // there, the view "Open" has all institutions already
		}
		page := "complaints"
		if view.name != "" {
			page += "?view=" + view.name
		}
		links = append(links, viewLink{view.title, page, view.name == current})
	}
	return links
}

// viewClosed and viewLate are names of views in addresses. The view viewClosed has the closed
// complaints. The view viewLate has the open and closed complaints whose last answer was late or is
// late now.
const viewClosed, viewLate = "ended", "late"

func showsClosedComplaints(v *visit) bool {
	view := v.URL.Query().Get("view")
	return view == viewClosed || view == viewLate
}

// closedStates returns the states of closed complaints.
func closedStates() (states []string) {
	for s := risk.Conceded; s <= risk.Void; s++ {
		states = append(states, s.String())
	}
	return states
}

// readComplaints reads the complaints of the chosen view. Complaints that this institution has to
// answer come first, then all others by their deadline. Closed complaints are sorted by their end,
// the newest first.
func (d *complaintDesk) readComplaints(v *visit) (rows []complaintRow, isPartial bool, err error) {
	ownReporter := d.node.Profile().Reporter
	filters := []*apiv1.ListComplaintsRequest{{}}
	isMember := d.role() == roleMember
	switch v.URL.Query().Get("view") {
	case "":
		if isMember { // about its listings, or filed by it and waiting for papers
			filters = []*apiv1.ListComplaintsRequest{{Reporter: ownReporter, Passed: true}, {States: []string{risk.MorePapers.String()}}}
		}
	case "all":
	case viewClosed:
		filters = []*apiv1.ListComplaintsRequest{{States: closedStates()}}
	case viewLate: // the open ones first
		filters = []*apiv1.ListComplaintsRequest{{}, {States: closedStates()}}
	default:
		return nil, false, newPageError("没有这种筛选方式，请在页面上选择", "view: must be all, ended or late, or be left out")
	}
	if isMember && ownReporter == "" && v.URL.Query().Get("view") != "all" {
		return nil, false, newPageError("当前配置文件没有报送机构编号，因此没有我方名单记录；请换用报送人员的配置文件打开控制台", "profile: has no reporting id, so your institution has no listings here; use the profile of a colleague who reports")
	}
	if isMember && showsClosedComplaints(v) {
		for _, filter := range filters {
			filter.Reporter, filter.Passed = ownReporter, true
		}
	}
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return nil, false, err
	}
	network, err := d.node.Network(v.Context())
	if err != nil {
		return nil, false, err
	}
	for i, filter := range filters {
		filter.Limit = sheetRows
		next, err := d.node.Complaints(v.Context(), filter, func(page *apiv1.ListComplaintsResponse) error {
			for _, c := range page.Complaints {
				if i != 0 && !showsClosedComplaints(v) && (c.Filer != ownReporter || c.Reporter == ownReporter) {
					continue
				}
				row := d.complaintRowOf(v, c, reporterNames, network.Hub)
				row.addLastDue(v.locale, c, page.Closed)
				if row.Late || v.URL.Query().Get("view") != viewLate {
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
	if showsClosedComplaints(v) {
		return rows, isPartial, nil
	}
	slices.SortStableFunc(rows, func(a, b complaintRow) int {
		return cmp.Or(rankOurs(a)-rankOurs(b), cmp.Compare(a.DueMS, b.DueMS))
	})
	return rows, isPartial, nil
}

func rankOurs(r complaintRow) int {
	if r.Ours {
		return 0
	}
	return 1
}

func (d *complaintDesk) complaintsSheet(v *visit) error {
	rows, _, err := d.readComplaints(v)
	if err != nil {
		return err
	}
	sheet := [][]string{{v.translate("Complaint"), v.translate("Listing"), v.translate("What is wrong"), v.translate("State"), v.translate("Next"), v.translate("Due"), v.translate("Late"), v.translate("Reported by")}}
	for _, r := range rows {
		lateText := v.translate("no")
		if r.Late {
			lateText = v.translate("yes")
		}
		sheet = append(sheet, []string{r.ID, idCell(r.Listing), r.Ground, r.State, r.Next, r.Due, lateText, r.Reporter})
	}
	return v.sendSheet("complaints", sheet)
}

// findByReceipt opens the complaint that belongs to a receipt. The receipt itself never gets into
// an address.
func (d *complaintDesk) findByReceipt(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	text := strings.TrimSpace(v.PostForm.Get("receipt"))
	id, err := client.ParseReceipt(text)
	if err == nil {
		if _, err = d.node.Complaint(v.Context(), id.String(), 0); isMissing(err) && d.objectionAtHub(v.Context(), id.String()) != nil {
			err = nil
		}
	}
	if err != nil {
		return d.showComplaints(v, text, v.receiptError(err))
	}
	return v.redirect("complaints/" + id.String() + "?shown=1")
}

// receiptError explains the error if no complaint has the receipt.
func (l locale) receiptError(err error) error {
	if call, ok := errors.AsType[*client.CallError](err); ok && !call.Temporary() {
		return errors.New(l.translate("receipt: no complaint has it. The hub may not have opened the complaint yet, which takes a few days. Or a digit is wrong, or the complaint ended more than half a year ago"))
	}
	return err
}
