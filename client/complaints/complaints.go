// Package complaints prepares, encrypts and sends complaints about listings and the answers to them.
// It also writes the notice that explains a decision to the person concerned.
package complaints

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// NewComplaintReceipt generates a receipt, the random secret given to the complainant. It also returns the
// complaint ID derived from it.
func NewComplaintReceipt() (receipt string, id risk.ID) {
	var random risk.ID
	_, _ = rand.Read(random[:]) // Read never returns an error
	return random.String(), risk.ComplaintID(random)
}

// PreparedComplaint is an encrypted complaint that is ready to send.
type PreparedComplaint struct {
	risk.Filing
	Words risk.Body // the encrypted [ComplaintContent]
}

// Complain opens complaints in one command. The outcomes are in the same order as list.
func Complain(ctx context.Context, sender client.Sender, list []PreparedComplaint) (*apiv1.Receipt, error) {
	params := &risk.Complain{}
	items := []risk.Item{}
	bodies := []risk.Body{}
	for i := range list {
		params.Filings = append(params.Filings, list[i].Filing)
		items, bodies = appendSealedText(items, bodies, list[i].Words)
	}
	return sender.Do(ctx, params, items, bodies)
}

// PreparedAct is an encrypted action on a complaint that is ready to send.
type PreparedAct struct {
	risk.ComplaintAnswer
	Words risk.Body // the encrypted content
}

// AnswerComplaints sends actions on complaints. The outcomes are in the same order as list.
func AnswerComplaints(ctx context.Context, sender client.Sender, list []PreparedAct) (*apiv1.Receipt, error) {
	params := &risk.AnswerComplaints{}
	items := []risk.Item{}
	bodies := []risk.Body{}
	for i := range list {
		params.Answers = append(params.Answers, list[i].ComplaintAnswer)
		items, bodies = appendSealedText(items, bodies, list[i].Words)
	}
	return sender.Do(ctx, params, items, bodies)
}

func appendSealedText(items []risk.Item, bodies []risk.Body, body risk.Body) ([]risk.Item, []risk.Body) {
	return append(items, risk.Item{Op: risk.ItemSealedText, Commitment: body.Commit()}), append(bodies, body)
}

// ValidateComplaintParty returns an error if the act belongs to another party of the complaint. own
// and hub are reporting ids.
//
// Call it before sending an act, because the ledger records the author of a refused command too.
// That would reveal the institution for which the hub opened the complaint.
func ValidateComplaintParty(c *apiv1.Complaint, act risk.ComplaintAct, own, hub string) error {
	switch act {
	case risk.Concede, risk.ConfirmListing, risk.AskPapers:
		if own != c.Reporter {
			return problem.Errorf("only the listing's reporter can respond; %s",
				problem.Remedy("if the hub opened the complaint for you, use --receipt with --send-papers or --cancel",
					"if the hub opened the complaint for you, find it by its receipt number"))
		}
	case risk.SendPapers, risk.Cancel:
		if own != hub && (c.Filer == "" || c.Filer == hub) { // a member sees no filer if it is the hub
			return problem.Errorf("the hub opened this complaint; %s",
				problem.Remedy("if it did so for you, use --receipt with the receipt number instead of the ID",
					"if it did so for you, find the complaint by its receipt number"))
		}
		if own != c.Filer {
			return problem.Errorf("only the institution that opened the complaint can send documents or cancel it; check the ID")
		}
	case risk.Uphold, risk.Amend, risk.Overturn:
		if own != hub {
			return problem.Errorf("only the hub can decide; %s",
				problem.Remedy("use the hub's --profile", "use the hub's console"))
		}
	case risk.ShareKeys:
		if own != c.Reporter && own != c.Filer && own != hub {
			return problem.Errorf("you neither reported the listing nor opened the complaint under your own id; ask the hub to share the texts with you")
		}
	}
	return nil
}

// MaxReaders is the maximum number of institutions that one complaint text can be encrypted for.
const MaxReaders = sealed.MaxReaders

// Sealer encrypts complaint texts for the hub, our own institution, the reporter of the listing,
// and the auditors.
type Sealer struct {
	Hub, Own string // reporter IDs
	// Reporters and Refusals are parallel to the listings passed to [NewSealer]. Refusals[i] is why
	// a complaint about listing i would be refused, or "".
	Reporters, Refusals []string
	// Auditors holds the IDs of up to [MaxComplaintAuditors] auditors. They supervise the hub, so
	// they must be able to read complaints without its help.
	Auditors []string

	keys map[string][]byte
}

// NewSealer fetches the sealing keys, and the reporters of the given listings.
func NewSealer(ctx context.Context, node client.SealingNode, listings ...risk.ListingID) (*Sealer, error) {
	keys, reporters, err := node.SealingKeys(ctx, listings...)
	if err == nil && len(reporters) != len(listings) {
		err = client.ErrReporterCount
	}
	if err != nil {
		return nil, err
	}
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	s := &Sealer{
		Hub:       network.Hub,
		Own:       node.Profile().Reporter,
		Reporters: reporters,
		Refusals:  make([]string, len(listings)),
		keys:      keys,
	}
	institutions, err := node.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	s.Auditors = complaintAuditors(institutions, keys)
	if len(listings) > 0 {
		refusals, err := node.ComplaintRefusals(ctx, listings...)
		if err != nil {
			return nil, err
		}
		copy(s.Refusals, refusals)
	}
	return s, nil
}

// HasKey reports whether an institution has a sealing key.
func (s *Sealer) HasKey(reporter string) bool { return s.keys[reporter] != nil }

// Key returns the sealing key of an institution, or nil.
func (s *Sealer) Key(reporter string) []byte { return s.keys[reporter] }

// Seal encrypts content for the hub, our own institution, the given readers and the auditors. keyless
// lists the readers that were left out because they have no key.
func (s *Sealer) Seal(content client.ComplaintContent, readers ...string) (body risk.Body, keyless []string, err error) {
	readers = append([]string{s.Hub, s.Own}, readers...)
	if s.HasKey(unnamedFiler) {
		readers = append(readers, unnamedFiler)
	}
	return client.Seal(content, s.keys, s.withAuditors(readers)...)
}

// unnamedFiler is the reader that holds a complaint's reply key.
const unnamedFiler = "filer of the complaint"

// ForComplaint returns a Sealer for the later steps of a complaint. If the hub has opened the complaint, the Sealer
// also encrypts for the reply key in the filing. reachesFiler is false if p cannot read the filing, or if it has no
// usable key. That is no error, or else a filer could keep the reporter from answering in time.
func (s *Sealer) ForComplaint(p *client.Profile, c *apiv1.Complaint) (sealer *Sealer, reachesFiler bool) {
	if c.Filer != "" && c.Filer != s.Hub || len(c.Steps) == 0 {
		return s, true
	}
	filing := p.DecryptSteps(c)[0].Words
	if filing == nil || !filing.ReplyKey.IsUsable() {
		return s, false
	}
	sealer = new(*s)
	sealer.keys = maps.Clone(s.keys)
	sealer.keys[unnamedFiler] = filing.ReplyKey.Public
	return sealer, true
}

// Objection is one result of [Sealer.PrepareComplaints]: a complaint, and the receipt to give to the
// complainant. If the complaint would be refused, Receipt is empty and Refusal holds the reason.
type Objection struct {
	PreparedComplaint
	Receipt, Refusal string
}

// PrepareComplaints prepares one complaint per listing. ids must be the same listings that were
// passed to [NewSealer]. onMissingKey is called for each reader that has no sealing key.
func (s *Sealer) PrepareComplaints(
	ids []risk.ListingID, ground risk.Ground, content client.ComplaintContent, onMissingKey func(reporter string),
) (list []Objection, err error) {
	for i, id := range ids {
		if s.Refusals[i] != "" {
			list = append(list, Objection{
				PreparedComplaint: PreparedComplaint{Filing: risk.Filing{Listing: id}},
				Refusal:           s.Refusals[i],
			})
			continue
		}
		receipt, complaint := NewComplaintReceipt()
		if s.HasKey(s.Own) && s.HasKey(s.Hub) {
			if content.ReplyKey, err = sealed.NewReplyKey(s.keys[s.Own]); err != nil {
				return nil, err
			}
		}
		body, keyless, err := s.Seal(content, s.Reporters[i])
		for _, reader := range keyless {
			onMissingKey(reader)
		}
		if err != nil {
			return nil, err
		}
		list = append(list, Objection{
			PreparedComplaint: PreparedComplaint{Filing: risk.Filing{Listing: id, Complaint: complaint, Ground: ground}, Words: body},
			Receipt:           receipt,
		})
	}
	return list, nil
}

// ErrNoListing means that no listing contributed to the decision, so there is nothing to complain
// about.
var ErrNoListing = problem.Errorf("decision: no listing contributed to this decision; if the payment was stopped, a rule or one of your exceptions stopped it (see risknet decision show)")

// ContributingListings returns the listings that contributed to a decision.
func ContributingListings(d *apiv1.Decision) (ids []risk.ListingID, err error) {
	var listingIDs []string
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" {
			listingIDs = append(listingIDs, r.Listing)
		}
	}
	slices.Sort(listingIDs)
	for _, listingID := range slices.Compact(listingIDs) {
		id, err := risk.ParseItemID(listingID)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	if len(ids) == 0 {
		return nil, ErrNoListing
	}
	return ids, nil
}

// NewDocumentInfo describes a document by its name and content hash.
func NewDocumentInfo(name string, content io.Reader) (client.DocumentInfo, error) {
	hash := sha256.New()
	if _, err := io.Copy(hash, content); err != nil {
		return client.DocumentInfo{}, problem.InField("paper", err)
	}
	return client.DocumentInfo{Name: name, SHA256: fmt.Sprintf("%x", hash.Sum(nil))}, nil
}

// ReceiptText formats a receipt in groups of eight digits, for copying by hand.
func ReceiptText(digits string) string {
	var parts []string
	for part := range slices.Chunk([]byte(digits), 8) {
		parts = append(parts, string(part))
	}
	return strings.Join(parts, "-")
}

// AllowedActs returns the actions that institution can take on a complaint in its current state.
// reporterIsLive says whether the reporter of the disputed listing is still active on the network.
// If not, the hub can decide without waiting for the reporter's answer.
func AllowedActs(c *apiv1.Complaint, institution, hub string, reporterIsLive bool) (acts []risk.ComplaintAct) {
	state, err := risk.ParseComplaintState(c.State)
	if err != nil || state.Closed() || institution == "" {
		return nil
	}
	hasAskedForPapers := slices.ContainsFunc(c.Steps, func(s *apiv1.ComplaintStep) bool {
		return s.Act == risk.AskPapers.String()
	})
	isUnanswered := state == risk.Open || state == risk.AwaitingDocuments
	if institution == c.Reporter && reporterIsLive {
		acts = append(acts, risk.Concede)
		if isUnanswered {
			acts = append(acts, risk.ConfirmListing)
		}
		if state == risk.Open && !hasAskedForPapers && !c.Late {
			acts = append(acts, risk.AskPapers)
		}
	}
	if institution == hub && (!isUnanswered || !reporterIsLive) {
		acts = append(acts, risk.Uphold, risk.Amend, risk.Overturn)
	}
	if institution == c.Filer {
		if state == risk.AwaitingDocuments && reporterIsLive {
			acts = append(acts, risk.SendPapers)
		}
		acts = append(acts, risk.Cancel)
	}
	return acts
}

// ForwardedRequestSource is the part of [client.Client] that fetches the requests that members have sent to the hub.
type ForwardedRequestSource interface {
	PassedToHub(ctx context.Context, handled ...string) ([]client.ForwardedRequest, error)
}

// HandleForwardedRequests calls handle for each request waiting at the hub, and returns how many there were.
//
// If handle returns a [client.CallError], HandleForwardedRequests stops and leaves the request for the next call.
// Otherwise it removes the request, even if it was unreadable or refused. A failed removal is
// harmless: the request is handled again, and the network refuses the duplicate complaints.
func HandleForwardedRequests(
	ctx context.Context, node ForwardedRequestSource, handle func(*client.ForwardedRequest) error,
) (waiting int, err error) {
	list, err := node.PassedToHub(ctx)
	if err != nil {
		return 0, err
	}
	var failures error
	for i := range list {
		request := &list[i]
		err := request.Err
		if err == nil {
			err = handle(request)
		}
		if err != nil {
			failures = errors.Join(failures, problem.Errorf("request %.12s from %s: %w", request.ID, strings.Join(strings.Fields(request.Institution), " "), err))
		}
		if _, isCallError := errors.AsType[*client.CallError](err); isCallError {
			break // the request stays for the next call
		}
		if _, err := node.PassedToHub(ctx, request.ID); err != nil {
			return len(list), err
		}
	}
	return len(list), failures
}

// MaxComplaintAuditors limits how many auditors can decrypt a complaint. Of the [MaxReaders] slots,
// three are reserved for the hub, the institution that reported the listing, and the institution
// that filed the complaint.
const MaxComplaintAuditors = MaxReaders - 3

// complaintAuditors returns the IDs of the auditors that have gone live and have an encryption key.
// If there are too many, those admitted first are chosen, so that the hub cannot displace an
// auditor by admitting new ones.
func complaintAuditors(institutions []*apiv1.Institution, keys map[string][]byte) (auditors []string) {
	for _, institution := range client.InOrderOfAdmission(institutions) {
		// Reporter is the ID of an institution, whatever its role.
		isLiveAuditor := institution.Role == risk.RoleAuditor.String() && institution.Stage == risk.StageLive.String()
		if isLiveAuditor && keys[institution.Reporter] != nil && len(auditors) < MaxComplaintAuditors {
			auditors = append(auditors, institution.Reporter)
		}
	}
	return auditors
}

// withAuditors appends auditors to readers, up to MaxReaders. It adds none if no reader has an
// encryption key, because a complaint that only auditors can read would get no reply.
func (s *Sealer) withAuditors(readers []string) []string {
	hasKey := map[string]bool{}
	for _, reader := range readers {
		if s.HasKey(reader) {
			hasKey[reader] = true
		}
	}
	for _, auditor := range s.Auditors {
		if len(hasKey) > 0 && len(hasKey) < MaxReaders {
			readers = append(readers, auditor)
			hasKey[auditor] = true
		}
	}
	return readers
}
