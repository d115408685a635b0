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
	"github.com/risknet/risknet/risk"
)

// MaxReaders is the largest number of institutions for which the words of a complaint can be
// encrypted at a time.
const MaxReaders = sealed.MaxReaders

// Sealer encrypts the words of complaints for the hub, for the profile's own institution, for the reporter of a
// listing, and for auditors.
type Sealer struct {
	Hub, Own string // reporting ids
	// Reporters has the reporter of each listing for which the Sealer was made, in the order of the
	// listings. Refusals has for each listing the reason why the network would refuse a complaint
	// about it. The reason is empty if the network would accept the complaint.
	Reporters, Refusals []string
	// Auditors has the reporting ids of the auditors that can read the words too, at most [MaxComplaintAuditors].
	// An auditor supervises the hub, so it must be able to read complaints without asking the hub.
	Auditors []string

	keys map[string][]byte
}

// SealingNode returns the public keys with which words are encrypted. [Client] implements SealingNode.
type SealingNode interface {
	SealingKeys(ctx context.Context, listings ...risk.ListingID) (keys map[string][]byte, reporters []string, err error)
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	Profile() *Profile
}

// refusingNode returns the reasons why the network would refuse complaints. [Client] implements refusingNode.
type refusingNode interface {
	ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error)
}

// NewSealer fetches the sealing keys, and the reporters of the given listings.
func NewSealer(ctx context.Context, node SealingNode, listings ...risk.ListingID) (*Sealer, error) {
	keys, reporters, err := node.SealingKeys(ctx, listings...)
	if err == nil && len(reporters) != len(listings) {
		err = errors.New("endpoint: the node does not know complaints; update it")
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
	if refuser, ok := node.(refusingNode); ok && len(listings) > 0 {
		refusals, err := refuser.ComplaintRefusals(ctx, listings...)
		if err != nil {
			return nil, err
		}
		copy(s.Refusals, refusals) // an older node returns none
	}
	return s, nil
}

// Has reports whether an institution has a sealing key.
func (s *Sealer) Has(reporter string) bool { return s.keys[reporter] != nil }

// Key returns the sealing key of an institution, or nil.
func (s *Sealer) Key(reporter string) []byte { return s.keys[reporter] }

// Seal encrypts words for the hub, the own institution, the given readers and the auditors. The result without lists
// the readers that have no sealing key.
func (s *Sealer) Seal(w Words, readers ...string) (body risk.Body, without []string, err error) {
	return Seal(w, s.keys, s.withAuditors(append([]string{s.Hub, s.Own}, readers...))...)
}

// Objection is a complaint before it is sent, with the receipt for the listed subject. If the
// network would refuse the complaint, there is no receipt, and Refusal has the reason.
type Objection struct {
	Complaining
	Receipt, Refusal string
}

// Object prepares a complaint about each listing for which the Sealer was made. It calls addMissing
// for each reader that has no sealing key.
func (s *Sealer) Object(ids []risk.ListingID, ground risk.Ground, w Words, addMissing func(reporter string)) (list []Objection, err error) {
	for i, id := range ids {
		if s.Refusals[i] != "" {
			list = append(list, Objection{Complaining: Complaining{Filing: risk.Filing{Listing: id}}, Refusal: s.Refusals[i]})
			continue
		}
		receipt, complaint := NewReceipt()
		body, without, err := s.Seal(w, s.Reporters[i])
		for _, reader := range without {
			addMissing(reader)
		}
		if err != nil {
			return nil, err
		}
		list = append(list, Objection{Complaining: Complaining{Filing: risk.Filing{Listing: id, Complaint: complaint, Ground: ground}, Words: body}, Receipt: receipt})
	}
	return list, nil
}

// ErrNoListing means that no listing was a reason for the answer, so there is nothing to complain
// about.
var ErrNoListing = errors.New("decision: no listing is among its reasons; your own rules or exceptions have stopped the payment, see risknet decision show")

// ListingsBehind returns the listings that were reasons for an answer.
func ListingsBehind(d *apiv1.Decision) (ids []risk.ListingID, err error) {
	var names []string
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" {
			names = append(names, r.Listing)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		id, err := risk.ParseItemID(name)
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

// PaperOf describes a document by its name and the hash of its content. The holder is the
// institution or office where others can ask for the document.
func PaperOf(name string, content io.Reader, holder string) (Paper, error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return Paper{}, fmt.Errorf("paper: %w", err)
	}
	return Paper{Name: name, SHA256: fmt.Sprintf("%x", sum.Sum(nil)), Holder: holder}, nil
}

// ReceiptText returns the digits of a receipt in groups, which are easier to copy by hand.
func ReceiptText(digits string) string {
	var parts []string
	for part := range slices.Chunk([]byte(digits), 8) {
		parts = append(parts, string(part))
	}
	return strings.Join(parts, "-")
}

// ParseReceipt reads a receipt in any of the forms that people write, and returns the id of its
// complaint.
func ParseReceipt(text string) (risk.ID, error) {
	digits := strings.ToLower(strings.NewReplacer("-", "", " ", "", "－", "", "—", "", "–", "", "\u00a0", "", "　", "").Replace(strings.TrimSpace(norm.NFKC.String(text))))
	receipt, err := risk.ParseID(digits)
	if err != nil {
		return risk.ID{}, errors.New("receipt: has 32 digits from 0 to 9 and a to f, in four groups; copy all of them")
	}
	return risk.ComplaintID(receipt), nil
}

// ActsOn returns the acts (answers, decisions and other steps) that an institution can do on a complaint in its
// current state. The parameter canAnswer is true if the reporter of the listing is live and so can answer. If the
// reporter cannot answer, the hub decides without an answer.
func ActsOn(c *apiv1.Complaint, institution, hub string, canAnswer bool) (acts []risk.ComplaintAct) {
	state, err := risk.ParseComplaintState(c.State)
	if err != nil || state.Closed() || institution == "" {
		return nil
	}
	hasAskedForPapers := slices.ContainsFunc(c.Steps, func(s *apiv1.ComplaintStep) bool { return s.Act == risk.AskPapers.String() })
	isUnanswered := state == risk.Open || state == risk.MorePapers
	if institution == c.Reporter && canAnswer {
		if acts = append(acts, risk.Concede); isUnanswered {
			acts = append(acts, risk.Confirm)
		}
		if state == risk.Open && !hasAskedForPapers && !c.Late {
			acts = append(acts, risk.AskPapers)
		}
	}
	if institution == hub && (!isUnanswered || !canAnswer) {
		acts = append(acts, risk.Uphold, risk.Amend, risk.Overturn)
	}
	if institution == c.Filer {
		if state == risk.MorePapers && canAnswer {
			acts = append(acts, risk.SendPapers)
		}
		acts = append(acts, risk.Cancel)
	}
	return acts
}

// PassedNode returns the requests that institutions have passed to the hub. [Client] implements
// PassedNode.
type PassedNode interface {
	PassedToHub(ctx context.Context, handled ...string) ([]PassedRequest, error)
}

// OpenPassed calls handle for each request that waits at the hub's node, and returns the number of
// these requests. If handle returns the error of a call to a node, OpenPassed stops, and the
// request stays at the node. Otherwise it removes the request, even if the request could not be
// read or the network has refused it. If the removal fails, the next call of OpenPassed handles the
// request again, and the network refuses it because the complaints are already open.
func OpenPassed(ctx context.Context, node PassedNode, handle func(*PassedRequest) error) (waiting int, err error) {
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
			failures = errors.Join(failures, fmt.Errorf("request %.12s of %s: %w", request.ID, strings.Join(strings.Fields(request.Institution), " "), err))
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
