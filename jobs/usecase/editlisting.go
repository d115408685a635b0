package usecase

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// EditListing changes some fields of one of the institution's own listings, and keeps the others.
type EditListing struct {
	Listing     *apiv1.Listing
	Values      map[string]string // see [client.NewListingEdit]
	OnlyExtends bool              // refuses anything but a later end
}

// EditListingPlan is an edit that has passed the guards.
type EditListingPlan struct {
	Caveats
	*client.ListingEdit
	CanUndo bool

	savesDates bool
}

type editNode interface {
	networkReader
	Profile() *client.Profile
}

// Plan refuses a listing that has ended or is another institution's. An edit is sent as a report, so
// it would list the subject anew.
func (r EditListing) Plan(ctx context.Context, node editNode) (*EditListingPlan, error) {
	if err := requireOwnAndCurrent(r.Listing, node.Profile()); err != nil {
		return nil, err
	}
	edit, err := client.NewListingEdit(r.Listing, r.Values)
	switch {
	case err != nil:
		return nil, err
	case r.OnlyExtends && !edit.IsExtension:
		return nil, problem.Errorf("expires: the listing already lasts that long; choose a later date, or edit the listing to shorten it")
	case len(edit.Changes) == 0 && !edit.IsExtension:
		return nil, problem.Errorf("listing: it has these values already; change at least one field")
	case r.Listing.VerifiesFromMs != 0 && !edit.IsExtension: // its end is then the complaint's deadline
		return nil, problem.Errorf("listing: a complaint about it is open; respond to the complaint first")
	}
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	plan := &EditListingPlan{Caveats: Caveats{NeedsSecondPerson: true}, ListingEdit: edit}
	plan.savesDates = network.Protocol >= risk.FirstProtocolSavingDates
	if plan.CanUndo = plan.savesDates || !edit.IsExtension; !plan.CanUndo {
		plan.Warnings.addLastingExtension()
	}
	isNewEvidence := func(c client.FieldChange) bool { return c.Field == "reference" && c.After != "" }
	isRuled := r.Listing.Ruling == risk.RulingBinding || r.Listing.Ruling == risk.RulingRepeated
	if isRuled && slices.ContainsFunc(edit.Changes, isNewEvidence) {
		plan.Warnings.add(WarnEndsRuling, i18n.Textf("a new case number counts as new evidence, so the hub's limit on this listing ends, and it may stop payments again"))
	}
	return plan, nil
}

// Apply sends the edit, and returns its range of the ledger.
func (p *EditListingPlan) Apply(ctx context.Context, to client.Sender) (risk.LeafRange, error) {
	return p.Send(ctx, to, p.savesDates)
}

// WarnEndsRuling means that an edit supersedes the hub's ruling on a complaint.
const WarnEndsRuling WarningKind = "ends ruling"

// WarnLastingExtension means that the network's protocol cannot undo an extension.
const WarnLastingExtension WarningKind = "lasting extension"

func (w *Warnings) addLastingExtension() {
	w.add(WarnLastingExtension, i18n.Textf("an extension cannot be undone until the hub raises the protocol to 13"))
}
