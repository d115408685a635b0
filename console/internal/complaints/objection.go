package complaints

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// maxObjections limits how many objections the console remembers. They are held in memory only.
const maxObjections = 50

// objection is a customer's challenge to the listings that stopped a payment. It becomes one
// complaint per listing. Each complaint has a receipt, a code with which the customer can track it.
// The receipts are generated before sending, so a retry reuses them. The customer's statement is
// encrypted so that only authorized institutions can read it.
type objection struct {
	decision string
	request  usecase.ComplaintOpening

	mu      sync.Mutex
	plan    *usecase.ComplaintOpeningPlan
	isSent  bool
	hubNode string // node that received the objection; empty if the user works at the hub
}

// objectionStore holds the most recent objections entered in this console. At the hub, it also
// holds the results of processing forwarded objections.
type objectionStore struct {
	mu                sync.Mutex
	next              int
	recentObjections  [maxObjections]*objection
	forwardingResults []*forwardingResults
}

func (s *objectionStore) add(obj *objection) (number int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recentObjections[s.next%maxObjections] = obj
	s.next++
	return s.next - 1
}

func (s *objectionStore) get(numberText string) (*objection, error) {
	number, err := strconv.Atoi(numberText)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || number < 0 || number >= s.next || number < s.next-maxObjections {
		return nil, errObjectionExpired
	}
	return s.recentObjections[number%maxObjections], nil
}

var errObjectionExpired = web.Errorf("path: this complaint is no longer stored in the console; search for its receipt on the Complaints page")

// addForwardingResults stores r and returns the URL of its page.
func (s *objectionStore) addForwardingResults(r *forwardingResults) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forwardingResults = append(s.forwardingResults, r)
	return "complaints/passed/" + strconv.Itoa(len(s.forwardingResults)-1)
}

// findForwardingResults returns the results with the given number, or nil.
func (s *objectionStore) findForwardingResults(number int) *forwardingResults {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number < 0 || number >= len(s.forwardingResults) {
		return nil
	}
	return s.forwardingResults[number]
}

// objectionFormView is the form for entering a customer's objection.
type objectionFormView struct {
	Decision      string
	Listings      []string
	IsHub         bool // the user works at the hub, so no forwarding is needed
	Disputed      []disputedListing
	Grounds       []web.Option
	Ground, Note  string
	Papers        []paperFormField
	KeyNotice     *keyNotice
	BlockingError *web.ErrorView // why the objection cannot be sent yet
	Error         *web.ErrorView
}

type disputedListing struct{ Listing, RiskType string }

func (h *Handlers) objectionFormPage(pc *web.Page) error {
	return h.showObjectionForm(pc, pc.URL.Query(), nil)
}

func (h *Handlers) showObjectionForm(pc *web.Page, form url.Values, formErr error) error {
	page := &objectionFormView{
		Decision: form.Get("decision"),
		Listings: slices.DeleteFunc(slices.Clone(form["listing"]), isEmpty),
		IsHub:    h.role() == web.RoleHub,
		Ground:   form.Get("ground"),
		Note:     form.Get("note"),
		Error:    pc.ExplainError(formErr),
	}
	chosenPapers, _ := parseHiddenPapers(form) // on error, the user must select the files again
	page.Papers = toHiddenPapers(chosenPapers)
	ids, answer, err := h.disputedListings(pc, form)
	if err != nil {
		return err
	}
	for _, id := range ids {
		row := disputedListing{Listing: id.String()}
		for _, r := range answer.GetReasons() {
			if r.Listing == row.Listing {
				row.RiskType = pc.RiskTypeName(r.Code)
			}
		}
		page.Disputed = append(page.Disputed, row)
	}
	page.Grounds = GroundField(pc.Locale).Options
	if page.KeyNotice, err = h.missingKeyNotice(pc, "said"); err != nil { // the objection form has the HTML id "said"
		return err
	}
	hubKeyErr, err := h.checkHubKey(pc)
	if err != nil {
		return err
	}
	page.BlockingError = pc.ExplainError(hubKeyErr)
	query := url.Values{}
	if page.Decision != "" {
		query.Set("decision", page.Decision)
	}
	if len(page.Listings) > 0 {
		query["listing"] = page.Listings
	}
	return pc.Render(web.StatusOf(formErr), "object.html", "File a complaint", web.URL("complaints/new", query), page)
}

// GroundField returns the form field for a complaint's ground.
func GroundField(l web.Locale) web.Field {
	field := web.Field{Name: "ground", Label: "What is wrong"}
	for _, g := range groundLabels {
		field.Options = append(field.Options, web.Option{Value: g.Name, Text: l.Translate(g.Label)})
	}
	return field
}

func isEmpty(text string) bool { return text == "" }

// disputedListings returns the listings specified in the form. If the form specifies a decision (a
// stored check result) instead, it returns the listings that caused that decision.
func (h *Handlers) disputedListings(
	pc *web.Page, form url.Values,
) (ids []risk.ListingID, answer *apiv1.CheckResponse, err error) {
	if err := usecase.ValidateComplaintFiler(h.Node.Profile()); err != nil {
		return nil, nil, err
	}
	if form.Get("listing") != "" {
		for _, text := range form["listing"] {
			id, err := risk.ParseItemID(text)
			if err != nil {
				return nil, nil, err
			}
			ids = append(ids, id)
		}
		return ids, nil, nil
	}
	if form.Get("decision") == "" {
		return nil, nil, web.Errorf("decision: required; search for the payment, and start from its page")
	}
	decision, err := h.Node.Decision(pc.Context(), form.Get("decision"))
	if err != nil {
		return nil, nil, err
	}
	ids, err = complaints.DisclosableListings(decision)
	switch {
	case errors.Is(err, complaints.ErrNoticeForbidden):
		err = web.Errorf("decision: its only reasons concern money laundering. The law forbids disclosing such a report to the person, so you cannot issue a receipt for an appeal either; ask your compliance officer")
	case errors.Is(err, complaints.ErrNoListing):
		err = web.Errorf("decision: none of its reasons is a listing. Your own rules or exceptions stopped the payment, so your institution decides on the appeal itself")
	}
	return ids, decision.Answer, err
}

// prepareObjection encrypts the customer's statement and generates the receipts.
func (h *Handlers) prepareObjection(pc *web.Page, form url.Values) error {
	ids, _, err := h.disputedListings(pc, form)
	if err != nil {
		return err
	}
	message, err := readNoteAndAttachments(form)
	if err != nil {
		return err
	}
	if form.Get("ground") == "" {
		return web.Errorf("ground: required; select the grounds for the complaint")
	}
	ground, err := risk.ParseGround(form.Get("ground"))
	if err != nil {
		return err
	}
	obj := &objection{decision: form.Get("decision")}
	obj.request = usecase.ComplaintOpening{Listings: ids, Ground: ground, Content: message}
	if obj.plan, err = obj.request.Plan(pc.Context(), h.Node); err != nil {
		return explainSealingError(err)
	}
	if len(complaints.AcceptableComplaints(obj.plan.Complaints)) == 0 {
		return errors.New(complaintRefusalText(pc.Locale, obj.plan.Complaints[0].Refusal))
	}
	number := strconv.Itoa(h.objections.add(obj))
	if form.Get("send") != "" && !obj.plan.NeedsConfirmation { // the user has asked to skip the preview
		pc.SetPathValue("number", number)
		if err := h.sendObjection(pc); err != nil {
			return h.showObjection(pc, err) // a retry has to use the same receipts
		}
		return nil
	}
	return pc.Redirect("complaints/objected/" + number)
}

// objectionView previews an objection, and shows its receipts once it has been sent.
type objectionView struct {
	Number, Decision, Ground, Note string
	Papers                         []client.DocumentInfo
	Warnings                       []string
	Listings                       string
	IsSent                         bool
	IsHub                          bool // the user works at the hub, so no forwarding is needed
	HubNode                        string
	Receipts                       []receiptView
	Error                          *web.ErrorView
}

type receiptView struct{ Receipt, Complaint, Listing, Refusal string }

func (h *Handlers) preparedObjectionPage(pc *web.Page) error {
	return h.showObjection(pc, nil)
}

func (h *Handlers) showObjection(pc *web.Page, formErr error) error {
	obj, err := h.objections.get(pc.PathValue("number"))
	if err != nil {
		return err
	}
	obj.mu.Lock()
	defer obj.mu.Unlock()
	page := &objectionView{
		Number:   pc.PathValue("number"),
		Decision: obj.decision,
		Ground:   pc.LookupLabel(groundLabels, obj.request.Ground.String()),
		Note:     obj.request.Content.Text,
		Papers:   obj.request.Content.Papers,
		IsSent:   obj.isSent,
		IsHub:    h.role() == web.RoleHub,
		HubNode:  obj.hubNode,
		Error:    pc.ExplainError(formErr),
	}
	if page.Warnings, err = h.warningLines(pc, obj.plan.Warnings); err != nil {
		return err
	}
	var listings []string
	for _, complaint := range obj.plan.Complaints {
		if complaint.Refusal == "" {
			listings = append(listings, complaint.Listing.String())
		}
		page.Receipts = append(page.Receipts, receiptView{
			complaints.ReceiptText(complaint.Receipt),
			complaint.Complaint.String(),
			complaint.Listing.String(),
			complaintRefusalText(pc.Locale, complaint.Refusal),
		})
	}
	page.Listings = strings.Join(listings, ", ")
	title := pc.Translate("Submit complaint")
	status := http.StatusOK
	if obj.isSent {
		title = pc.Translate("Customer receipt")
	}
	if formErr != nil {
		status = web.StatusOf(formErr)
	}
	return pc.Render(status, "objected.html", title, "", page)
}

// sendObjection forwards an objection to the hub, which files the complaint under the hub's name.
// This hides the sending institution from everyone else. If the user works at the hub, the
// complaint is opened directly.
func (h *Handlers) sendObjection(pc *web.Page) error {
	obj, err := h.objections.get(pc.PathValue("number"))
	if err != nil {
		return err
	}
	if err := h.sendObjectionOnce(pc, obj); err != nil {
		return err
	}
	return pc.Redirect("complaints/objected/" + pc.PathValue("number"))
}

func (h *Handlers) sendObjectionOnce(pc *web.Page, obj *objection) error {
	obj.mu.Lock()
	defer obj.mu.Unlock()
	if obj.isSent {
		return nil // the button was pressed twice
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	opened, err := obj.plan.Apply(pc.Context(), author)
	obj.hubNode = opened.HubNode
	obj.isSent = err == nil
	if errors.Is(err, client.ErrNoHubKey) {
		return errNoHubKey
	}
	return err
}

// receipts returns an objection's receipts for the printed notice, or nil if the objection has not
// been sent yet.
func (s *objectionStore) receipts(number string) (receipts []string) {
	obj, err := s.get(number)
	if err != nil {
		return nil
	}
	obj.mu.Lock()
	defer obj.mu.Unlock()
	for _, complaint := range obj.plan.Complaints {
		if obj.isSent && complaint.Refusal == "" {
			receipts = append(receipts, complaints.ReceiptText(complaint.Receipt))
		}
	}
	return receipts
}
