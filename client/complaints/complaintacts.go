package complaints

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// NeedsAuditor reports whether an auditor must cosign an action on a complaint. This is the case
// when the hub (the network operator) decides a complaint about its own listing.
func NeedsAuditor(c *apiv1.Complaint, act risk.ComplaintAct, hub string) bool {
	return c.Reporter == hub && slices.Contains([]risk.ComplaintAct{risk.Uphold, risk.Amend, risk.Overturn}, act)
}

// PrepareAct prepares an action on a complaint, such as a reply or a decision, and encrypts
// content. The readers are the listing's reporter, the complaint's filer, the hub, the acting
// institution, any cosigners, and [Sealer.Auditors]. keyless lists the readers that were left out
// because they have no encryption key.
func (s *Sealer) PrepareAct(
	author *client.Author, c *apiv1.Complaint, answer risk.ComplaintAnswer, content client.ComplaintContent,
) (act PreparedAct, keyless []string, err error) {
	act.ComplaintAnswer = answer
	if act.Complaint, err = risk.ParseID(c.Id); err != nil {
		return act, nil, err
	}
	readers := []string{c.Reporter, c.Filer}
	for _, signer := range author.Cosigners() {
		readers = append(readers, signer.Reporter.String())
	}
	act.Words, keyless, err = s.Seal(content, readers...) // Words is the encrypted content
	return act, keyless, err
}

// PrepareShare prepares an action that lets more institutions decrypt a complaint. It re-encrypts
// the content keys for our newest key, for the hub, and for the institutions in others.
// Institutions without a key are skipped.
func (s *Sealer) PrepareShare(p *client.Profile, c *apiv1.Complaint, others ...string) (act PreparedAct, err error) {
	act.Act = risk.ShareKeys
	if act.Complaint, err = risk.ParseID(c.Id); err != nil {
		return act, err
	}
	readers := append([]string{s.Own, s.Hub}, others...)
	slices.Sort(readers)
	var keys [][]byte
	for _, reader := range slices.Compact(readers) {
		if s.HasKey(reader) { // the hub may have no key yet
			keys = append(keys, s.keys[reader])
		}
	}
	act.Words, err = ShareContent(p, c, keys...)
	return act, err
}

// ActResult is the result of an action on a complaint.
type ActResult struct {
	PreparedAct
	Listing string // ID of the disputed listing
	Refusal string // empty if the action was accepted
}

// SendActs sends actions on complaints in as few commands as possible. size is the ledger size
// after the last command.
func SendActs(ctx context.Context, sender client.Sender, list ...PreparedAct) (results []ActResult, size uint64, err error) {
	for batch := range slices.Chunk(list, risk.MaxItems) {
		receipt, err := AnswerComplaints(ctx, sender, batch)
		if err != nil {
			return results, size, err
		}
		size = receipt.GetLeaf() + 1
		for i, outcome := range receipt.GetOutcomes() {
			results = append(results, ActResult{batch[i], outcome.Listing, outcome.Refusal})
		}
	}
	return results, size, nil
}

// ExplainActRefusal returns a bilingual explanation of why an action was refused. It returns nil
// for refusals that are not specific to actions.
func ExplainActRefusal(name string) error {
	switch name {
	case risk.NotPermitted.String():
		return problem.Errorf("only the listing's reporter can respond, only the filer can send documents or cancel the complaint, and only the hub can decide")
	case risk.TooMany.String():
		return problem.Errorf("documents can be requested only once, and only before the response is due; a complaint can be shared only a limited number of times")
	}
	return nil
}

// AcceptableComplaints returns the complaints in list that are not known to be refused. Each
// [Objection] holds a prepared complaint in its Complaining field.
func AcceptableComplaints(list []Objection) (complaints []PreparedComplaint) {
	for _, objection := range list {
		if objection.Refusal == "" {
			complaints = append(complaints, objection.PreparedComplaint)
		}
	}
	return complaints
}

// HubNode passes requests to the hub. [client.Client] implements HubNode.
type HubNode interface {
	PassToHub(ctx context.Context, r *client.ComplaintRequest) (node string, err error)
	Profile() *client.Profile
}

// FileComplaints files complaints in one of two ways.
//
// Normally it passes them to the hub (the network operator), which opens them on the institution's
// behalf so that the filer stays anonymous. node is then the hub node that received them.
//
// If direct is set, or the caller is the hub, it writes them to the ledger under the caller's own
// ID. size is then the new ledger size, and any refusals are recorded in list.
func FileComplaints(
	ctx context.Context, hub HubNode, author *client.Author, list []Objection, direct bool,
) (node string, size uint64, err error) {
	complaints := AcceptableComplaints(list)
	switch {
	case len(complaints) == 0:
		return "", 0, nil
	case direct || hub.Profile().Role() == identity.RoleHub:
		size, err = openComplaints(ctx, author, list)
	default:
		node, err = hub.PassToHub(ctx, NewComplaintRequest(author.Network, hub.Profile().Reporter, complaints))
	}
	return node, size, err
}

// openComplaints writes complaints to the ledger. For each refused complaint, it sets Refusal
// and clears Receipt, the complainant's lookup code.
func openComplaints(ctx context.Context, author client.Sender, list []Objection) (size uint64, err error) {
	receipt, err := Complain(ctx, author, AcceptableComplaints(list))
	if err != nil {
		return 0, err
	}
	outcomes := receipt.GetOutcomes()
	for i := range list {
		if list[i].Refusal != "" || len(outcomes) == 0 {
			continue
		}
		if refusal := outcomes[0].Refusal; refusal != "" {
			list[i].Refusal, list[i].Receipt = refusal, ""
		}
		outcomes = outcomes[1:]
	}
	return receipt.GetLeaf() + 1, nil
}

// HandledRequest is the result of [HandleRequest].
type HandledRequest struct {
	Opened     []Objection // without receipts; only the filer knows them
	Acts       []ActResult
	LedgerSize uint64 // zero if nothing was sent
}

// HandleRequest opens a request's complaints and then sends its actions. Only the hub calls it.
// If the actions fail, the result still includes the opened complaints.
func HandleRequest(ctx context.Context, author *client.Author, text []byte) (result HandledRequest, err error) {
	request, list, err := ParseComplaintRequest(text, author.Network)
	if err != nil {
		return result, err
	}
	acts, err := PreparedActs(request)
	if err != nil {
		return result, err
	}
	if len(list) > 0 {
		opened := make([]Objection, len(list))
		for i := range list {
			opened[i].PreparedComplaint = list[i]
		}
		if result.LedgerSize, err = openComplaints(ctx, author, opened); err != nil {
			return result, err
		}
		result.Opened = opened
	}
	if len(acts) > 0 {
		var size uint64
		result.Acts, size, err = SendActs(ctx, author, acts...)
		result.LedgerSize = max(result.LedgerSize, size)
	}
	return result, err
}

// PreparedActs converts the request's actions to the form that the hub sends.
func PreparedActs(r *client.ComplaintRequest) (list []PreparedAct, err error) {
	for i, answer := range r.Answers {
		var a PreparedAct
		if a.Complaint, err = client.ParseReceipt(answer.Receipt); err == nil {
			a.Act, err = risk.ParseComplaintAct(answer.Act)
		}
		if err == nil && a.Act != risk.SendPapers && a.Act != risk.Cancel {
			err = problem.Errorf("act: must be send_papers or cancel")
		}
		if err == nil {
			a.Words, err = parseBody(answer.Words, answer.Salt)
		}
		if err != nil {
			return nil, problem.Errorf("request: response %d: %w", i+1, err)
		}
		list = append(list, a)
	}
	return list, nil
}

// ValidateForwardedAct checks an action that the filer wants to pass to the hub. It returns an error
// if the complaint has ended, or if the action sends documents ("papers") that nobody requested.
func ValidateForwardedAct(c *apiv1.Complaint, act risk.ComplaintAct) error {
	state, err := risk.ParseComplaintState(c.State)
	switch {
	case err != nil: // a newer state; let the hub decide
		return nil
	case state.Closed():
		return problem.Errorf("receipt: the complaint is closed, so you can no longer send documents or cancel it")
	case act == risk.SendPapers && state != risk.AwaitingDocuments:
		return problem.Errorf("receipt: the reporter has not requested documents, so none can be sent; %s",
			problem.Remedy("to see who must act next and by when, run risknet complaint show --receipt",
				"the complaint's page shows who must act next and by when"))
	}
	return nil
}

// VerifyReceipt returns an error if receipt does not belong to the complaint.
func VerifyReceipt(c *apiv1.Complaint, receipt string) error {
	id, err := client.ParseReceipt(receipt)
	if err == nil && id.String() != c.Id {
		err = problem.Errorf("receipt: this number belongs to another complaint; check the digits")
	}
	return err
}

// PassAct forwards an action to the hub, for a complaint that the hub opened for us. The receipt
// authorizes the action. PassAct returns the name of the hub node that received the request.
func (s *Sealer) PassAct(
	ctx context.Context,
	hub HubNode,
	network risk.Hash,
	c *apiv1.Complaint,
	receipt string,
	act risk.ComplaintAct,
	content client.ComplaintContent,
) (node string, err error) {
	if err := errors.Join(VerifyReceipt(c, receipt), ValidateForwardedAct(c, act)); err != nil {
		return "", err
	}
	body, _, err := s.Seal(content, c.Reporter)
	if err != nil {
		return "", err
	}
	request := NewComplaintRequest(network, hub.Profile().Reporter, nil)
	request.Answers = []client.ForwardedAct{{Receipt: receipt, Act: act.String(), Words: body.Data, Salt: body.Salt[:]}}
	return hub.PassToHub(ctx, request)
}

// MaxComplaintRequestBytes is the maximum size of a request.
const MaxComplaintRequestBytes = 1 << 20

// NewComplaintRequest returns a request to open complaints.
func NewComplaintRequest(network risk.Hash, from string, list []PreparedComplaint) *client.ComplaintRequest {
	r := &client.ComplaintRequest{Version: 1, Network: network.String(), From: from}
	for i := range list {
		complaint := &list[i]
		r.Complaints = append(r.Complaints, client.ComplaintToOpen{
			ID:      complaint.Complaint.String(),
			Listing: complaint.Listing.String(),
			Ground:  complaint.Ground.String(),
			Words:   complaint.Words.Data,
			Salt:    complaint.Words.Salt[:],
		})
	}
	return r
}

// ParseComplaintRequest reads and validates a request. The request must be for the given network.
func ParseComplaintRequest(text []byte, network risk.Hash) (*client.ComplaintRequest, []PreparedComplaint, error) {
	r := &client.ComplaintRequest{}
	if err := json.Unmarshal(text, r); err != nil || r.Version != 1 {
		return nil, nil, problem.Errorf("request: the data is not a complaint request in a supported format; %s",
			problem.Remedy("create one with risknet complaint open --request FILE", "ask the institution for a new request"))
	}
	if r.Network != network.String() {
		return nil, nil, problem.Errorf("request: the request is for network %.16s, but this network is %.16s", r.Network, network)
	}
	if n := len(r.Complaints) + len(r.Answers); n == 0 || n > risk.MaxItems {
		return nil, nil, problem.Errorf("request: found %d complaints and responses in total; 1 to %d are allowed", n, risk.MaxItems)
	}
	var list []PreparedComplaint
	for i := range r.Complaints {
		complaint, err := parseComplaintToOpen(r.Complaints[i])
		if err != nil {
			return nil, nil, problem.Errorf("request: complaint %d: %w", i+1, err)
		}
		list = append(list, complaint)
	}
	return r, list, nil
}

func parseComplaintToOpen(c client.ComplaintToOpen) (complaint PreparedComplaint, err error) {
	if complaint.Complaint, err = risk.ParseID(c.ID); err != nil {
		return complaint, err
	}
	if complaint.Listing, err = risk.ParseItemID(c.Listing); err != nil {
		return complaint, err
	}
	if complaint.Ground, err = risk.ParseGround(c.Ground); err != nil {
		return complaint, err
	}
	complaint.Words, err = parseBody(c.Words, c.Salt)
	return complaint, err
}

func parseBody(content, salt []byte) (body risk.Body, err error) {
	if len(salt) != len(body.Salt) || len(content) > risk.MaxSealedTextBytes {
		return body, problem.Errorf("words: the encrypted text is damaged; ask for the file again")
	}
	return risk.Body{Salt: [16]byte(salt), Data: append([]byte{}, content...)}, nil
}

// ErrNothingToShare means that the profile cannot decrypt any step of the complaint.
var ErrNothingToShare = problem.Errorf("complaint: none of your profile's sealing_keys can decrypt any text of this complaint")

// ShareContent returns the body of a "share" step that lets readers decrypt the complaint. It
// re-encrypts only the content keys, so the new readers see the original, unaltered texts.
func ShareContent(p *client.Profile, c *apiv1.Complaint, readers ...[]byte) (risk.Body, error) {
	privateKeys, err := p.LoadSealingKeys()
	if err != nil {
		return risk.Body{}, err
	}
	share := &client.SharedKeys{}
	for _, step := range slices.Backward(c.Steps) {
		if len(step.Words) == 0 {
			continue
		}
		if key, err := sealed.ContentKey(step.Words, privateKeys...); err == nil && step.Act != risk.ShareKeys.String() {
			share.Keys = append(share.Keys, key)
		} else if text, err := sealed.Open(step.Words, privateKeys...); err == nil {
			earlierShare := &client.SharedKeys{}
			if json.Unmarshal(text, earlierShare) == nil {
				share.Keys = append(share.Keys, earlierShare.Keys...)
			}
		}
	}
	slices.SortFunc(share.Keys, bytes.Compare)
	share.Keys = slices.CompactFunc(share.Keys, bytes.Equal)
	if len(share.Keys) == 0 {
		return risk.Body{}, ErrNothingToShare
	}
	text, err := json.Marshal(share)
	if err != nil {
		return risk.Body{}, err
	}
	body, err := sealed.Seal(text, readers...)
	return risk.NewBody(body), err
}
