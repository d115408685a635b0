package client

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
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
func (s *Sealer) PrepareAct(author *Author, c *apiv1.Complaint, answer risk.ComplaintAnswer, content ComplaintContent) (act PreparedAct, keyless []string, err error) {
	act.ComplaintAnswer = answer
	if act.Complaint, err = risk.ParseID(c.Id); err != nil {
		return act, nil, err
	}
	readers := []string{c.Reporter, c.Filer}
	if author.draftWriter != nil {
		for _, signer := range author.draftWriter.cosigners {
			readers = append(readers, signer.Reporter.String())
		}
	}
	act.Words, keyless, err = s.Seal(content, readers...) // Words is the encrypted content
	return act, keyless, err
}

// PrepareShare prepares an action that lets more institutions decrypt a complaint. It re-encrypts
// the content keys for our newest key, for the hub, and for the institutions in others.
// Institutions without a key are skipped.
func (s *Sealer) PrepareShare(p *Profile, c *apiv1.Complaint, others ...string) (act PreparedAct, err error) {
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
	act.Words, err = p.ShareContent(c, keys...)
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
func SendActs(ctx context.Context, sender Sender, list ...PreparedAct) (results []ActResult, size uint64, err error) {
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
		return problem.Errorf("only the reporter of the listing can answer, only the filer can send papers or cancel the complaint, and only the hub can decide")
	case risk.TooMany.String():
		return problem.Errorf("papers can be requested only once, and only before the answer is due; a complaint can be shared only a limited number of times")
	}
	return nil
}

// AcceptableComplaints returns the complaints in list that are not known to be refused. Each
// [Objection] holds a prepared complaint in its Complaining field.
func AcceptableComplaints(list []Objection) (complaints []PreparedComplaint) {
	for _, objection := range list {
		if objection.Refusal == "" {
			complaints = append(complaints, objection.Complaining)
		}
	}
	return complaints
}

// HubNode passes requests to the hub. [Client] implements HubNode.
type HubNode interface {
	PassToHub(ctx context.Context, r *ComplaintRequest) (node string, err error)
	Profile() *Profile
}

// FileComplaints files complaints in one of two ways.
//
// Normally it passes them to the hub (the network operator), which opens them on the institution's
// behalf so that the filer stays anonymous. node is then the hub node that received them.
//
// If direct is set, or the caller is the hub, it writes them to the ledger under the caller's own
// ID. size is then the new ledger size, and any refusals are recorded in list.
func FileComplaints(ctx context.Context, hub HubNode, author *Author, list []Objection, direct bool) (node string, size uint64, err error) {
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
func openComplaints(ctx context.Context, author Sender, list []Objection) (size uint64, err error) {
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
func HandleRequest(ctx context.Context, author *Author, text []byte) (result HandledRequest, err error) {
	request, list, err := ParseComplaintRequest(text, author.Network)
	if err != nil {
		return result, err
	}
	acts, err := request.PreparedActs()
	if err != nil {
		return result, err
	}
	if len(list) > 0 {
		opened := make([]Objection, len(list))
		for i := range list {
			opened[i].Complaining = list[i]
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
