package usecase

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Warnings about the texts of complaints, and about their results.
const (
	ComplaintEmptyPaper      WarningKind = "complaint_empty_paper"
	ComplaintAuditorReads    WarningKind = "complaint_auditor_reads"
	ComplaintReaderHasNoKey  WarningKind = "complaint_reader_has_no_key"
	ComplaintFilerCannotRead WarningKind = "complaint_filer_cannot_read"
	ComplaintUnreadable      WarningKind = "complaint_unreadable"
	ComplaintHoldsUnknown    WarningKind = "complaint_holds_unknown"
	ComplaintRefused         WarningKind = "complaint_refused"
)

// MaxComplaintsPerBatch is how many complaints of maximum length fit in one command or request. The
// factor 3/4 accounts for base64 encoding.
const MaxComplaintsPerBatch = complaints.MaxComplaintRequestBytes * 3 / 4 / (risk.MaxSealedTextBytes + 256)

// ComplaintRoute is the way by which complaints reach the ledger.
type ComplaintRoute int

// The routes. The hub's own complaints go straight to the ledger unless they go into a file.
const (
	ComplaintThroughHub ComplaintRoute = iota // the hub opens them in its name, so nobody learns who filed them
	ComplaintUnderOwnID
	ComplaintInFile // the caller gives the plan's complaints to the hub, and does not apply the plan
)

// ComplaintOpening is a person's objection. It becomes one complaint for each listing.
type ComplaintOpening struct {
	Listings []risk.ListingID
	Ground   risk.Ground
	Content  client.ComplaintContent
	Route    ComplaintRoute
}

// ComplaintOpeningPlan has the sealed complaints with their receipts. Only one goroutine may use it.
type ComplaintOpeningPlan struct {
	Caveats
	// Complaints includes those that the network would refuse. Apply adds further refusals.
	Complaints []complaints.Objection

	route  ComplaintRoute
	node   complaintSender
	result ComplaintsOpened
}

// ComplaintsOpened is the result of a [ComplaintOpening].
type ComplaintsOpened struct {
	Complaints []complaints.Objection // those that were sent or refused
	HubNode    string                 // the node that has received them; empty if they went straight to the ledger
	LedgerSize uint64                 // zero if nothing entered the ledger
}

type complaintSender interface {
	client.SealingNode
	complaints.HubNode
	CurrentListings(ctx context.Context, ids ...risk.ListingID) ([]risk.ListingID, error)
	LookupReporters(ctx context.Context, ids ...risk.ListingID) ([]string, error)
}

// Plan seals the complaints and makes their receipts.
func (r ComplaintOpening) Plan(ctx context.Context, node complaintSender) (*ComplaintOpeningPlan, error) {
	if err := ValidateComplaintFiler(node.Profile()); err != nil {
		return nil, err
	}
	listings, err := r.distinctListings(ctx, node)
	if err != nil {
		return nil, err
	}
	plan := &ComplaintOpeningPlan{route: r.Route, node: node}
	var sealer *complaints.Sealer
	var keyless []string
	for batch := range slices.Chunk(listings, MaxComplaintsPerBatch) {
		if sealer, err = complaints.NewSealer(ctx, node, batch...); err != nil {
			return nil, err
		}
		complaints, err := sealer.PrepareComplaints(batch, r.Ground, r.Content, func(reader string) { keyless = append(keyless, reader) })
		if err != nil {
			return nil, err
		}
		plan.Complaints = append(plan.Complaints, complaints...)
	}
	plan.Warnings = slices.Concat(complaintContentWarnings(sealer, r.Content), complaintReaderWarnings(sealer, keyless))
	hasRefusals := len(complaints.AcceptableComplaints(plan.Complaints)) < len(plan.Complaints)
	plan.NeedsConfirmation = hasRefusals || len(keyless) > 0 || plan.Warnings.Has(ComplaintEmptyPaper)
	return plan, nil
}

// ValidateComplaintFiler returns an error if the profile cannot open complaints, so that nobody hands out
// a receipt for one.
func ValidateComplaintFiler(profile *client.Profile) error {
	if profile.Role() == identity.RoleAuditor {
		return problem.Errorf("profile: an auditor cannot open complaints; ask the institution that stopped the payment")
	}
	return nil
}

// distinctListings follows moves, and returns at least one listing. If there are several, it fails on an unknown one, so that a
// list with a typo opens nothing.
func (r ComplaintOpening) distinctListings(ctx context.Context, node complaintSender) (listings []risk.ListingID, err error) {
	current, err := node.CurrentListings(ctx, r.Listings...)
	if err != nil {
		return nil, err
	}
	isSeen := map[risk.ListingID]bool{}
	for _, id := range current {
		if !isSeen[id] {
			listings = append(listings, id)
		}
		isSeen[id] = true
	}
	switch {
	case len(listings) == 0:
		return nil, problem.Errorf("listing: required; specify at least one")
	case r.Route == ComplaintInFile && len(listings) > MaxComplaintsPerBatch:
		return nil, problem.Usage.Errorf("request: a file can contain at most %d complaints; specify fewer listings, or omit --request",
			MaxComplaintsPerBatch)
	case r.Route == ComplaintInFile, len(listings) == 1:
		return listings, nil
	}
	if _, err := node.LookupReporters(ctx, listings...); err != nil {
		return nil, err
	}
	return listings, nil
}

// Apply sends the complaints in batches. After an error, the result has the earlier batches, and another
// call sends the rest with the same receipts.
func (p *ComplaintOpeningPlan) Apply(ctx context.Context, author *client.Author) (ComplaintsOpened, error) {
	unsent := p.Complaints[len(p.result.Complaints):]
	for batch := range slices.Chunk(unsent, MaxComplaintsPerBatch) {
		hubNode, size, err := complaints.FileComplaints(ctx, p.node, author, batch, p.route == ComplaintUnderOwnID)
		if err != nil {
			return p.result, err
		}
		p.result.Complaints = append(p.result.Complaints, batch...)
		p.result.HubNode = cmp.Or(hubNode, p.result.HubNode)
		p.result.LedgerSize = max(size, p.result.LedgerSize)
	}
	return p.result, nil
}

var emptyPaperHash = fmt.Sprintf("%x", sha256.Sum256(nil))

func complaintContentWarnings(sealer *complaints.Sealer, content client.ComplaintContent) (warnings Warnings) {
	for _, paper := range content.Papers {
		if paper.SHA256 == emptyPaperHash {
			warnings.add(ComplaintEmptyPaper, i18n.Textf("document %s is empty; check that it is the right file", paper.Name))
		}
	}
	if len(sealer.Auditors) > 0 && !content.IsEmpty() {
		warnings.add(ComplaintAuditorReads, i18n.Textf("the auditor (%s) can also read the text", strings.Join(sealer.Auditors, ", ")))
	}
	return warnings
}

// complaintReaderWarnings warns once of each reader in keyless, which has reporting ids.
func complaintReaderWarnings(sealer *complaints.Sealer, keyless []string) (warnings Warnings) {
	for _, reader := range slices.Compact(slices.Sorted(slices.Values(keyless))) {
		switch {
		case reader == sealer.Own:
			warnings.addWithRemedy(ComplaintReaderHasNoKey,
				i18n.Textf("you have no sealing key, so you will not be able to read this text later"),
				problem.Remedy("see risknet key seal", "create your key on the Complaints page"))
		case reader == sealer.Hub:
			warnings.add(ComplaintReaderHasNoKey, i18n.Textf("the hub has no sealing key, so it cannot read the text"))
		case sealer.HasKey(sealer.Hub):
			warnings.add(ComplaintReaderHasNoKey, i18n.Textf("institution %s has no sealing key, so it has to ask the hub for the text", reader))
		default:
			warnings.add(ComplaintReaderHasNoKey, i18n.Textf("institution %s has no sealing key, so it cannot read the text", reader))
		}
	}
	return warnings
}

// ComplaintRefusal explains why the network refuses to open a complaint. name is that of a [risk.Refusal].
func ComplaintRefusal(name string) Warning {
	refusal := Warning{Kind: ComplaintRefused}
	switch name {
	case risk.AlreadyExists.String():
		refusal.Text = i18n.Textf("a complaint about this listing is already open")
		refusal.Remedy = new(problem.Remedy("see risknet complaint list --listing", "find it on the Complaints page"))
	case risk.TooMany.String():
		refusal.Text = i18n.Textf("either too many of your complaints are open, or the last complaint about this listing was closed less than 90 days ago and nothing new was reported")
	case risk.Ended.String():
		refusal.Text = i18n.Textf("it has already ended")
	case risk.NotPermitted.String():
		refusal.Text = i18n.Textf("the listing is either your own (lift it instead) or an authority's (only the authority can change it)")
	case risk.NotFound.String():
		refusal.Text = i18n.Textf("not found in the network")
	case risk.BadField.String():
		refusal.Text = i18n.Textf("the complaint's state does not allow this action")
		refusal.Remedy = new(problem.Remedy("see risknet complaint show", "look at the complaint again"))
	case risk.NeedsCosigner.String():
		refusal.Text = i18n.Textf("the complaint is about one of the hub's own listings, so an auditor must also sign")
	default:
		refusal.Text = i18n.Pair(name, client.RefusalInChinese(name))
	}
	return refusal
}

// ComplaintStepRefusal is like [ComplaintRefusal], but for a later step of a complaint.
func ComplaintStepRefusal(name string) Warning {
	if err := complaints.ExplainActRefusal(name); err != nil {
		return Warning{Kind: ComplaintRefused, Text: i18n.Textf("%v", err)}
	}
	return ComplaintRefusal(name)
}
