package usecase

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// ExtendListing postpones the end of one of the institution's own listings, and keeps its content.
type ExtendListing struct {
	Listing *apiv1.Listing
	Until   time.Time
}

// ExtendListingPlan is an extension that has passed the guards.
type ExtendListingPlan struct {
	Caveats
	request ExtendListing
}

// Plan refuses a listing that has ended or is another institution's. An extension is sent as a report, so
// it would list the subject anew.
func (r ExtendListing) Plan(ctx context.Context, node interface{ Profile() *client.Profile }) (*ExtendListingPlan, error) {
	if err := requireOwnAndCurrent(r.Listing, node.Profile()); err != nil {
		return nil, err
	}
	if _, err := client.Extend(ctx, unsentExtension{}, r.Listing, r.Until); err != nil {
		return nil, err
	}
	return &ExtendListingPlan{Caveats{NeedsSecondPerson: true}, r}, nil
}

// Apply sends the extension.
func (p *ExtendListingPlan) Apply(ctx context.Context, to client.Sender) error {
	_, err := client.Extend(ctx, to, p.request.Listing, p.request.Until)
	return err
}

// unsentExtension is a [client.Sender] that lets the command be built, and so validated.
type unsentExtension struct{}

func (unsentExtension) Do(context.Context, risk.Params, []risk.Item, []risk.Body) (*apiv1.Receipt, error) {
	return &apiv1.Receipt{}, nil
}
