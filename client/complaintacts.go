package client

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/risk"
)

// NeedsAuditor reports whether an auditor has to sign an act on a complaint together with the hub. An act is an
// answer, a decision or another step. The auditor is needed if the act decides about a listing that the hub has made
// itself.
func NeedsAuditor(c *apiv1.Complaint, act risk.ComplaintAct, hub string) bool {
	return c.Reporter == hub && slices.Contains([]risk.ComplaintAct{risk.Uphold, risk.Amend, risk.Overturn}, act)
}

// PrepareAct prepares an act on a complaint, and encrypts its words (its text and the list of its documents). The
// words can then be read by the reporter of the listing, the filer of the complaint, the hub, the acting institution,
// the institutions of all cosigners, and [Sealer.Auditors]. The result without lists the readers that have no
// sealing key, so they cannot read the words.
func (s *Sealer) PrepareAct(author *Author, c *apiv1.Complaint, answer risk.ComplaintAnswer, words Words) (act Answering, without []string, err error) {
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
	act.Words, without, err = s.Seal(words, readers...)
	return act, without, err
}

// PrepareShare prepares an act that makes the words of a complaint readable for more institutions. It
// encrypts the keys of the words for the newest key of the profile's institution, for the hub, and
// for the given institutions that have a key.
func (s *Sealer) PrepareShare(p *Profile, c *apiv1.Complaint, others ...string) (act Answering, err error) {
	act.Act = risk.Share
	if act.Complaint, err = risk.ParseID(c.Id); err != nil {
		return act, err
	}
	readers := append([]string{s.Own, s.Hub}, others...)
	slices.Sort(readers)
	var keys [][]byte
	for _, reader := range slices.Compact(readers) {
		if s.Has(reader) { // the hub may have no key yet
			keys = append(keys, s.keys[reader])
		}
	}
	act.Words, err = p.ShareWords(c, keys...)
	return act, err
}

// ActResult is the result of an act on a complaint.
type ActResult struct {
	Answering
	Listing string // id of the listing that the complaint is about
	Refusal string // empty if the act was accepted
}

// SendActs sends acts on complaints. Each command has as many acts as it can hold. The result size is
// the ledger size after the last command.
func SendActs(ctx context.Context, to Sender, list ...Answering) (acted []ActResult, size uint64, err error) {
	for part := range slices.Chunk(list, risk.MaxItems) {
		receipt, err := AnswerComplaints(ctx, to, part)
		if err != nil {
			return acted, size, err
		}
		size = receipt.GetLeaf() + 1
		for i, outcome := range receipt.GetOutcomes() {
			acted = append(acted, ActResult{part[i], outcome.Listing, outcome.Refusal})
		}
	}
	return acted, size, nil
}

// ExplainActRefusal explains in both languages why an act on a complaint was refused. It returns nil for refusals of
// new complaints, because callers explain these already.
func ExplainActRefusal(name string) error {
	switch name {
	case risk.NotPermitted.String():
		return bilingual.Errorf("仅名单报送机构可答复，仅申诉提交机构可补充材料或撤回申诉，仅清算机构可作出裁定",
			"only the reporter of the listing can answer, only the institution that filed the complaint can send papers or cancel it, and only the hub can decide")
	case risk.TooMany.String():
		return bilingual.Errorf("补充材料仅可要求一次，且须在答复期限之前；申诉内容的共享次数有限",
			"papers can be requested only once, and only before the answer is due; words can be shared only a few times")
	}
	return nil
}

// AcceptableComplaints returns the complaints that can be sent, because the network is not known to refuse
// them.
func AcceptableComplaints(list []Objection) (complaints []Complaining) {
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

// FileComplaints files complaints.
//
// An institution passes its complaints to the hub, and the hub opens them, so that no other
// institution learns which institution complains. The result node is then the name of the hub's
// node that has received them.
//
// The hub itself sends its complaints to the ledger. If direct is set, any other institution does
// so, too, under its own reporting id. The result size is then the size of the ledger, and the list
// has the reasons for which the network has refused complaints.
func FileComplaints(ctx context.Context, to HubNode, author *Author, list []Objection, direct bool) (node string, size uint64, err error) {
	complaints := AcceptableComplaints(list)
	switch {
	case len(complaints) == 0:
		return "", 0, nil
	case direct || to.Profile().Role() == identity.RoleHub:
		size, err = openComplaints(ctx, author, list)
	default:
		node, err = to.PassToHub(ctx, RequestOf(author.Network, to.Profile().Reporter, complaints))
	}
	return node, size, err
}

// openComplaints opens complaints, and adds the refusals of the network to the list. A refused complaint has no
// receipt.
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

// HandledRequest is the result of a request that an institution has passed to the hub.
type HandledRequest struct {
	Opened []Objection // without receipts, which only the institution has
	Acts   []ActResult
	Size   uint64 // ledger size; zero if nothing was sent
}

// HandleRequest opens the complaints of a request at the hub, and sends the acts of the request. If
// the acts fail, the result still has the complaints that were opened.
func HandleRequest(ctx context.Context, author *Author, text []byte) (out HandledRequest, err error) {
	request, list, err := ParseComplaintRequest(text, author.Network)
	if err != nil {
		return out, err
	}
	acts, err := request.Answerings()
	if err != nil {
		return out, err
	}
	if len(list) > 0 {
		opened := make([]Objection, len(list))
		for i := range list {
			opened[i].Complaining = list[i]
		}
		if out.Size, err = openComplaints(ctx, author, opened); err != nil {
			return out, err
		}
		out.Opened = opened
	}
	if len(acts) > 0 {
		var size uint64
		out.Acts, size, err = SendActs(ctx, author, acts...)
		out.Size = max(out.Size, size)
	}
	return out, err
}
