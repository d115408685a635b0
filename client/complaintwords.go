package client

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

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

// SealingNode is the part of [Client] that provides public encryption keys.
type SealingNode interface {
	SealingKeys(ctx context.Context, listings ...risk.ListingID) (keys map[string][]byte, reporters []string, err error)
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	Profile() *Profile
}

// refusalPredictor is the part of [Client] that predicts whether complaints would be refused.
type refusalPredictor interface {
	ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error)
}

// NewSealer fetches the sealing keys, and the reporters of the given listings.
func NewSealer(ctx context.Context, node SealingNode, listings ...risk.ListingID) (*Sealer, error) {
	keys, reporters, err := node.SealingKeys(ctx, listings...)
	if err == nil && len(reporters) != len(listings) {
		err = problem.Errorf("endpoint: the node does not support complaints; update the node")
	}
	if err != nil {
		return nil, err
	}
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	s := &Sealer{Hub: network.Hub, Own: node.Profile().Reporter, Reporters: reporters, Refusals: make([]string, len(listings)), keys: keys}
	if registry, ok := node.(institutionsNode); ok {
		institutions, err := registry.Institutions(ctx)
		if err != nil {
			return nil, err
		}
		s.Auditors = complaintAuditors(institutions, keys)
	}
	if predictor, ok := node.(refusalPredictor); ok && len(listings) > 0 {
		refusals, err := predictor.ComplaintRefusals(ctx, listings...)
		if err != nil {
			return nil, err
		}
		copy(s.Refusals, refusals) // an older node returns none
	}
	return s, nil
}

// HasKey reports whether an institution has a sealing key.
func (s *Sealer) HasKey(reporter string) bool { return s.keys[reporter] != nil }

// Key returns the sealing key of an institution, or nil.
func (s *Sealer) Key(reporter string) []byte { return s.keys[reporter] }

// Seal encrypts content for the hub, our own institution, the given readers and the auditors. keyless
// lists the readers that were left out because they have no key.
func (s *Sealer) Seal(content ComplaintContent, readers ...string) (body risk.Body, keyless []string, err error) {
	return Seal(content, s.keys, s.withAuditors(append([]string{s.Hub, s.Own}, readers...))...)
}

// Objection is one result of [Sealer.PrepareComplaints]: a complaint, and the receipt to give to the
// complainant. If the complaint would be refused, Receipt is empty and Refusal holds the reason.
type Objection struct {
	Complaining      // the complaint; Complaining is the old name of [PreparedComplaint]
	Receipt, Refusal string
}

// PrepareComplaints prepares one complaint per listing. ids must be the same listings that were
// passed to [NewSealer]. onMissingKey is called for each reader that has no sealing key.
func (s *Sealer) PrepareComplaints(ids []risk.ListingID, ground risk.Ground, content ComplaintContent, onMissingKey func(reporter string)) (list []Objection, err error) {
	for i, id := range ids {
		if s.Refusals[i] != "" {
			list = append(list, Objection{Complaining: PreparedComplaint{Filing: risk.Filing{Listing: id}}, Refusal: s.Refusals[i]})
			continue
		}
		receipt, complaint := NewComplaintReceipt()
		body, keyless, err := s.Seal(content, s.Reporters[i])
		for _, reader := range keyless {
			onMissingKey(reader)
		}
		if err != nil {
			return nil, err
		}
		list = append(list, Objection{Complaining: PreparedComplaint{Filing: risk.Filing{Listing: id, Complaint: complaint, Ground: ground}, Words: body}, Receipt: receipt})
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

// NewDocumentInfo describes a document by its name and content hash. holder is the institution or office
// that keeps the document.
func NewDocumentInfo(name string, content io.Reader, holder string) (DocumentInfo, error) {
	hash := sha256.New()
	if _, err := io.Copy(hash, content); err != nil {
		return DocumentInfo{}, fmt.Errorf("paper: %w", err)
	}
	return DocumentInfo{Name: name, SHA256: fmt.Sprintf("%x", hash.Sum(nil)), Holder: holder}, nil
}

// ReceiptText formats a receipt in groups of eight digits, for copying by hand.
func ReceiptText(digits string) string {
	var parts []string
	for part := range slices.Chunk([]byte(digits), 8) {
		parts = append(parts, string(part))
	}
	return strings.Join(parts, "-")
}

// ParseReceipt parses a receipt, ignoring spaces, dashes and case. It returns the complaint ID.
func ParseReceipt(text string) (risk.ID, error) {
	digits := strings.ToLower(strings.NewReplacer("-", "", " ", "", "－", "", "—", "", "–", "", "\u00a0", "", "　", "").Replace(strings.TrimSpace(norm.NFKC.String(text))))
	receipt, err := risk.ParseID(digits)
	if err != nil {
		return risk.ID{}, problem.Errorf("receipt: the number must have 32 digits (0-9, a-f) in four groups; copy the whole number")
	}
	return risk.ComplaintID(receipt), nil
}

// AllowedActs returns the actions that institution can take on a complaint in its current state.
// reporterIsLive says whether the reporter of the disputed listing is still active on the network.
// If not, the hub can decide without waiting for the reporter's answer.
func AllowedActs(c *apiv1.Complaint, institution, hub string, reporterIsLive bool) (acts []risk.ComplaintAct) {
	state, err := risk.ParseComplaintState(c.State)
	if err != nil || state.Closed() || institution == "" {
		return nil
	}
	hasAskedForPapers := slices.ContainsFunc(c.Steps, func(s *apiv1.ComplaintStep) bool { return s.Act == risk.AskPapers.String() })
	isUnanswered := state == risk.Open || state == risk.AwaitingDocuments
	if institution == c.Reporter && reporterIsLive {
		if acts = append(acts, risk.Concede); isUnanswered {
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

// ForwardedRequestSource is the part of [Client] that fetches the requests that members have sent to the hub.
type ForwardedRequestSource interface {
	PassedToHub(ctx context.Context, handled ...string) ([]ForwardedRequest, error)
}

// HandleForwardedRequests calls handle for each request waiting at the hub, and returns how many there were.
//
// If handle returns a [CallError], HandleForwardedRequests stops and leaves the request for the next call.
// Otherwise it removes the request, even if it was unreadable or refused. A failed removal is
// harmless: the request is handled again, and the network refuses the duplicate complaints.
func HandleForwardedRequests(ctx context.Context, node ForwardedRequestSource, handle func(*ForwardedRequest) error) (waiting int, err error) {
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
		if _, isCallError := errors.AsType[*CallError](err); isCallError {
			break // the request stays for the next call
		}
		if _, err := node.PassedToHub(ctx, request.ID); err != nil {
			return len(list), err
		}
	}
	return len(list), failures
}
