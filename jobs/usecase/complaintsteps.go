package usecase

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ComplaintAnswer answers or decides complaints. All get the same answer.
type ComplaintAnswer struct {
	Complaints []risk.ID
	Answer     risk.ComplaintAnswer // without its complaint
	Content    client.ComplaintContent
	// ThroughHub passes the answer to the hub, which has opened the complaint for this institution. It needs
	// one complaint and its Receipt.
	ThroughHub bool
	Receipt    string
	// SeenState is the state in which the user has seen the complaint. It is empty for scripts.
	SeenState string
}

// ComplaintSharing seals the texts of complaints again: for the institution's newest key, and for Readers.
type ComplaintSharing struct {
	Complaints []risk.ID // none means all open ones that the newest key cannot read
	Readers    []ComplaintReader
}

// ComplaintReader is an institution with which the hub shares texts.
type ComplaintReader struct{ Reporter, Name string }

// ComplaintStepsPlan is a valid [ComplaintAnswer] or [ComplaintSharing].
type ComplaintStepsPlan struct {
	Caveats
	Steps []ComplaintStep
	// NeedsAuditor is set if the hub decides about its own listing. Apply then needs an author that drafts.
	NeedsAuditor bool

	request ComplaintAnswer
	node    complaintAnswerer
	sealer  *complaints.Sealer
	keyless []string
}

// ComplaintStep is the part of a plan for one complaint.
type ComplaintStep struct {
	Complaint *apiv1.Complaint
	// WrongParty is set if the institution may not take the step. Such a step is not sent, because the ledger
	// records the author of a refused command too.
	WrongParty error

	share  complaints.PreparedAct
	sealer *complaints.Sealer // for an answer
}

// ComplaintStepsResult is the result of a [ComplaintStepsPlan].
type ComplaintStepsResult struct {
	Outcomes   []ComplaintOutcome // one for each step; none if HubNode is set
	HubNode    string             // the node that has received an answer for the hub
	LedgerSize uint64
	Warnings   Warnings // only those that the plan lacks
}

// ComplaintOutcome is the result of a step.
type ComplaintOutcome struct {
	Complaint string
	State     string // empty after a refusal, or if the complaint could not be read again
	Refusal   string // see [ComplaintStepRefusal]
	// Holds has the institution's holds on the orders of a merchant to whom it has conceded. It may be nil.
	Holds *apiv1.WithdrawConcededHoldsResponse
}

type complaintAnswerer interface {
	complaintSender
	silenceCounter
	WithdrawConcededHolds(ctx context.Context, complaint string) (*apiv1.WithdrawConcededHoldsResponse, error)
	Complaint(ctx context.Context, id string, minLedgerSize uint64) (*apiv1.Complaint, error)
	Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (string, error)
}

// ErrComplaintChanged means that somebody has answered since the user saw the complaint.
var ErrComplaintChanged = problem.Errorf("act: the complaint has changed since you opened the page; choose again")

// Plan reads the complaints, and tries whether the text can be sealed. It reads the profile's sealing keys.
func (r ComplaintAnswer) Plan(ctx context.Context, node complaintAnswerer) (*ComplaintStepsPlan, error) {
	sealer, err := complaints.NewSealer(ctx, node)
	if err != nil {
		return nil, err
	}
	plan := &ComplaintStepsPlan{request: r, node: node, sealer: sealer}
	for _, id := range r.Complaints {
		complaint, err := plan.read(ctx, id)
		if err != nil {
			return nil, err
		}
		if err := plan.addAnswer(complaint); err != nil {
			return nil, err
		}
	}
	plan.Warnings = slices.Concat(complaintContentWarnings(sealer, r.Content), complaintReaderWarnings(sealer, plan.keyless), plan.Warnings)
	plan.Warnings = append(plan.Warnings, silenceWarnings(ctx, node, plan.correction())...)
	// One person may contest a complaint and deal with its papers. Ending it needs two.
	plan.NeedsSecondPerson = !slices.Contains([]risk.ComplaintAct{risk.ConfirmListing, risk.AskPapers, risk.SendPapers}, r.Answer.Act)
	return plan, nil
}

func (p *ComplaintStepsPlan) read(ctx context.Context, id risk.ID) (*apiv1.Complaint, error) {
	complaint, err := p.node.Complaint(ctx, id.String(), 0)
	if err != nil {
		return nil, problem.Errorf("complaint %s: %w", id, err)
	}
	return complaint, nil
}

func (p *ComplaintStepsPlan) addAnswer(complaint *apiv1.Complaint) error {
	r := p.request
	if r.SeenState != "" && r.SeenState != complaint.State {
		return ErrComplaintChanged
	}
	step := ComplaintStep{Complaint: complaint}
	if !r.ThroughHub {
		step.WrongParty = complaints.ValidateComplaintParty(complaint, r.Answer.Act, p.sealer.Own, p.sealer.Hub)
	} else if err := r.validateForHub(complaint); err != nil {
		return err
	}
	sealer, reachesFiler := p.sealer.ForComplaint(p.node.Profile(), complaint)
	step.sealer = sealer
	p.Steps = append(p.Steps, step)
	needsAuditor := complaints.NeedsAuditor(complaint, r.Answer.Act, p.sealer.Hub)
	p.NeedsAuditor = p.NeedsAuditor || needsAuditor
	if step.WrongParty != nil {
		return nil
	}
	isFiler := r.Answer.Act == risk.SendPapers || r.Answer.Act == risk.Cancel
	if !reachesFiler && !isFiler && !r.Content.IsEmpty() {
		p.Warnings.add(ComplaintFilerCannotRead,
			i18n.Textf("if the hub opened complaint %s for another institution, that institution cannot read your text until the hub shares it", complaint.Id))
	}
	_, keyless, err := sealer.Seal(r.Content, complaint.Reporter, complaint.Filer)
	p.keyless = append(p.keyless, keyless...)
	if needsAuditor { // the auditor who signs is a further reader, and may be the only one with a key
		return nil
	}
	return err
}

func (r ComplaintAnswer) validateForHub(complaint *apiv1.Complaint) error {
	if r.Answer.Act != risk.SendPapers && r.Answer.Act != risk.Cancel {
		return problem.Usage.Errorf("receipt: with a receipt number, you can only send documents or withdraw the complaint; %s",
			problem.Remedy("use --send-papers or --cancel", "choose one of these responses"))
	}
	if err := complaints.VerifyReceipt(complaint, r.Receipt); err != nil {
		return err
	}
	return complaints.ValidateForwardedAct(complaint, r.Answer.Act)
}

// Plan seals the keys of the texts. It reads the profile's sealing keys.
func (r ComplaintSharing) Plan(ctx context.Context, node complaintAnswerer) (*ComplaintStepsPlan, error) {
	sealer, err := complaints.NewSealer(ctx, node)
	if err != nil {
		return nil, err
	}
	readers, err := r.readerIDs(sealer)
	if err != nil {
		return nil, err
	}
	plan := &ComplaintStepsPlan{node: node, sealer: sealer}
	plan.request.Answer.Act = risk.ShareKeys
	ids := r.Complaints
	if len(ids) == 0 {
		if ids, err = plan.findUnshared(ctx); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		var step ComplaintStep
		if step.Complaint, err = plan.read(ctx, id); err != nil {
			return nil, err
		}
		step.WrongParty = complaints.ValidateComplaintParty(step.Complaint, risk.ShareKeys, sealer.Own, sealer.Hub)
		if step.WrongParty == nil {
			if step.share, err = sealer.PrepareShare(node.Profile(), step.Complaint, readers...); err != nil {
				return nil, problem.Errorf("complaint %s: %w", id, err)
			}
		}
		plan.Steps = append(plan.Steps, step)
	}
	return plan, nil
}

func (r ComplaintSharing) readerIDs(sealer *complaints.Sealer) (ids []string, err error) {
	const maxReaders = complaints.MaxReaders - 2 // PrepareShare adds up to two readers of its own
	if len(r.Readers) > 0 && sealer.Own != sealer.Hub {
		return nil, problem.Usage.Errorf("with: only the hub can share complaint texts with other institutions")
	}
	if len(r.Readers) > maxReaders {
		return nil, problem.Usage.Errorf("with: got %d institutions; at most %d are allowed at a time", len(r.Readers), maxReaders)
	}
	for _, reader := range r.Readers {
		if !sealer.HasKey(reader.Reporter) {
			return nil, problem.Errorf("with: %s has no sealing key; ask that institution to create one with risknet key seal", reader.Name)
		}
		ids = append(ids, reader.Reporter)
	}
	if !sealer.HasKey(sealer.Own) {
		return nil, problem.Errorf("profile: your institution has no sealing key; create one with risknet key seal")
	}
	return ids, nil
}

// findUnshared returns the institution's open complaints that only an older key of its profile can read. It
// warns of those that no key can read.
func (p *ComplaintStepsPlan) findUnshared(ctx context.Context) (unshared []risk.ID, err error) {
	ids, err := p.findOpenComplaints(ctx)
	if err != nil {
		return nil, err
	}
	unreadable := 0
	for _, id := range ids {
		complaint, err := p.read(ctx, id)
		if err != nil {
			return nil, err
		}
		lacksKey, isUnreadable, err := p.node.Profile().KeyCoverage(complaint, p.sealer.Key(p.sealer.Own))
		if err != nil {
			return nil, err
		}
		if isUnreadable {
			unreadable++
		}
		if lacksKey {
			unshared = append(unshared, id)
		}
	}
	switch count := i18n.Count(unreadable, "open complaint"); {
	case unreadable == 1:
		p.Warnings.add(ComplaintUnreadable, i18n.Textf("%s has texts that your profile cannot decrypt: add your older keys to sealing_keys and try again, or ask the hub to share the texts with you", count))
	case unreadable > 1:
		p.Warnings.add(ComplaintUnreadable, i18n.Textf("%s have texts that your profile cannot decrypt: add your older keys to sealing_keys and try again, or ask the hub to share the texts with you", count))
	}
	return unshared, nil
}

func (p *ComplaintStepsPlan) findOpenComplaints(ctx context.Context) (ids []risk.ID, err error) {
	_, err = p.node.Complaints(ctx, &apiv1.ListComplaintsRequest{}, func(page *apiv1.ListComplaintsResponse) error {
		for _, complaint := range page.Complaints {
			id, err := risk.ParseID(complaint.Id)
			if err != nil {
				return err
			}
			if complaints.ValidateComplaintParty(complaint, risk.ShareKeys, p.sealer.Own, p.sealer.Hub) == nil {
				ids = append(ids, id)
			}
		}
		return nil
	})
	return ids, err
}

// Apply sends the steps that the institution may take. After a concession, it withdraws the institution's
// holds on the merchant's orders. An author that drafts makes it return a [client.AddedToDraftError].
func (p *ComplaintStepsPlan) Apply(ctx context.Context, author *client.Author) (result ComplaintStepsResult, err error) {
	r := p.request
	switch {
	case r.ThroughHub:
		result.HubNode, err = p.sealer.PassAct(ctx, p.node, author.Network, p.Steps[0].Complaint, r.Receipt, r.Answer.Act, r.Content)
		return result, err
	case len(p.Steps) == 0 && p.Warnings.Has(ComplaintUnreadable):
		return result, problem.Errorf("nothing was shared")
	}
	acts, keyless, err := p.seal(author)
	if err != nil {
		return result, err
	}
	result.Warnings = complaintReaderWarnings(p.sealer, keyless)
	sent, size, err := complaints.SendActs(ctx, author, acts...)
	if err != nil {
		return result, err
	}
	result.LedgerSize = size
	p.addOutcomes(ctx, &result, sent)
	return result, nil
}

// seal seals the answers for the author's cosigners too. It returns those of them who have no key.
func (p *ComplaintStepsPlan) seal(author *client.Author) (acts []complaints.PreparedAct, keyless []string, err error) {
	for _, step := range p.Steps {
		switch {
		case step.WrongParty != nil:
		case p.request.Answer.Act == risk.ShareKeys:
			acts = append(acts, step.share)
		default:
			act, readers, err := step.sealer.PrepareAct(author, step.Complaint, p.request.Answer, p.request.Content)
			if err != nil {
				return nil, nil, err
			}
			acts = append(acts, act)
			keyless = append(keyless, readers...)
		}
	}
	return acts, slices.DeleteFunc(keyless, func(reader string) bool { return slices.Contains(p.keyless, reader) }), nil
}

func (p *ComplaintStepsPlan) addOutcomes(ctx context.Context, result *ComplaintStepsResult, sent []complaints.ActResult) {
	refusals := map[string]string{}
	for _, act := range sent {
		refusals[act.Complaint.String()] = act.Refusal
	}
	for _, step := range p.Steps {
		outcome := ComplaintOutcome{Complaint: step.Complaint.Id, Refusal: refusals[step.Complaint.Id]}
		if step.WrongParty != nil {
			outcome.Refusal = risk.NotPermitted.String()
		}
		if outcome.Refusal == "" {
			now, _ := p.node.Complaint(ctx, outcome.Complaint, result.LedgerSize) // the step is done even if this fails
			outcome.State = now.GetState()
		}
		if p.request.Answer.Act == risk.Concede && outcome.State == risk.Conceded.String() {
			outcome.Holds = p.withdrawHolds(ctx, outcome.Complaint, &result.Warnings)
		}
		result.Outcomes = append(result.Outcomes, outcome)
	}
}

// withdrawHolds warns of a failure, which does not undo the concession. It then tries no further complaint.
func (p *ComplaintStepsPlan) withdrawHolds(ctx context.Context, complaint string, warnings *Warnings) *apiv1.WithdrawConcededHoldsResponse {
	if warnings.Has(ComplaintHoldsUnknown) {
		return nil
	}
	holds, err := p.node.WithdrawConcededHolds(ctx, complaint)
	if err != nil {
		cause := i18n.Pair("%s", "%[2]s", err.Error(), problem.ChineseAlone(err))
		warnings.addWithRemedy(ComplaintHoldsUnknown,
			i18n.Textf("cannot tell whether the holds on the merchant's orders were withdrawn: %s", cause),
			problem.Remedy("see risknet inbox tail", "check your inbox"))
		return nil
	}
	return holds
}
