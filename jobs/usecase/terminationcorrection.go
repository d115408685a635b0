package usecase

import (
	"context"
	"fmt"
	"slices"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// TerminationNode is the node that a [TerminationCorrection] needs.
type TerminationNode interface {
	listingFinder
	Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (string, error)
}

// TerminationCorrection makes a termination replace the institution's earlier ones of the same merchant number.
// As a part of the [Import], it ends them last, so that the owner is listed at all times and one undo restores them.
type TerminationCorrection struct {
	// Earlier has the merchant's listing in each earlier case.
	Earlier []*apiv1.Listing

	termination risk.Termination
	node        TerminationNode
	isNamed     map[string]bool // by id, the listings of the termination's identifiers
}

// PlanTerminationCorrection returns an error if an earlier case must not be replaced.
func PlanTerminationCorrection(ctx context.Context, node TerminationNode, t risk.Termination) (*TerminationCorrection, error) {
	c := &TerminationCorrection{termination: t, node: node}
	var err error
	if c.Earlier, err = c.readCases(ctx); err != nil {
		return nil, err
	}
	return c, c.refuseLinked(ctx)
}

// readCases sets c.isNamed, and returns the merchant's listing in each of its cases.
func (c *TerminationCorrection) readCases(ctx context.Context) (cases []*apiv1.Listing, err error) {
	c.isNamed = map[string]bool{}
	for kind, value := range c.termination.Identifiers {
		if value == "" {
			continue
		}
		listings, err := findOwnListings(ctx, c.node, kind, value)
		if err != nil {
			return nil, err
		}
		for _, l := range listings {
			c.isNamed[l.Id] = true
			if kind == risk.KindMerchant && listing.IsTermination(l) {
				cases = append(cases, l)
			}
		}
	}
	for _, l := range cases {
		if err := refuseDecided(l); err != nil {
			return nil, err
		}
	}
	return cases, nil
}

// refuseDecided needs only one listing of a case, because they all share its complaint and its ruling.
func refuseDecided(l *apiv1.Listing) error {
	switch {
	case l.VerifiesFromMs != 0:
		return problem.Errorf("merchant: a complaint about its termination (listing %s) is open, and replacing the case would concede it; respond to the complaint first", l.Id)
	case l.State == risk.Suspended.String():
		return problem.Errorf("merchant: the hub has suspended its termination (listing %s), and a new case would bypass that; wait for the hub's decision", l.Id)
	case l.Ruling == risk.RulingBinding || l.Ruling == risk.RulingRepeated:
		return problem.Errorf("merchant: the hub has capped its termination (listing %s), and a new case would bypass the ruling; to remove a wrong identifier, lift its listing alone", l.Id)
	}
	return nil
}

// refuseLinked searches the listings of all merchants, because a listing does not name its links.
func (c *TerminationCorrection) refuseLinked(ctx context.Context) error {
	for _, earlier := range c.Earlier {
		i := slices.IndexFunc(earlier.Identifiers, func(m *apiv1.CaseListing) bool { return m.Kind == risk.KindCompany.String() })
		if i < 0 {
			continue
		}
		filter := &apiv1.FindListingsRequest{Kind: earlier.Kind, Code: &earlier.Code, Ended: true}
		_, err := c.node.Find(ctx, filter, func(page *apiv1.FindListingsResponse) error {
			for _, l := range page.Listings {
				if source, isLink := listing.LinkSource(l, wallclock.Now()); isLink && source.String() == earlier.Identifiers[i].Listing {
					return problem.Errorf("merchant: the hub has linked another merchant to its termination (listing %s), and replacing the case would end the link; to remove a wrong identifier, lift its listing alone", earlier.Id)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// EarlierValues describes the earlier cases. It changes if they do.
func (c *TerminationCorrection) EarlierValues() (text string) {
	for _, l := range c.Earlier {
		text += fmt.Sprintln(l.Id, len(l.Identifiers), client.ListingFields(l))
	}
	return text
}

// Dropped returns the identifiers of a case that the termination does not name. It leaves out the card that was
// added for an account, which ends with that account.
func (c *TerminationCorrection) Dropped(l *apiv1.Listing) []*apiv1.CaseListing {
	return slices.DeleteFunc(namedMembers(l), func(m *apiv1.CaseListing) bool { return c.isNamed[m.Listing] })
}

func namedMembers(l *apiv1.Listing) []*apiv1.CaseListing {
	if len(l.Identifiers) == 0 {
		return []*apiv1.CaseListing{{Listing: l.Id, Kind: l.Kind}}
	}
	return slices.DeleteFunc(slices.Clone(l.Identifiers), (*apiv1.CaseListing).GetAddedCard)
}

// lift lifts all that the earlier cases list beyond the imported termination, and returns the number of listings.
func (c *TerminationCorrection) lift(ctx context.Context, to client.Sender) (int, error) {
	cases, err := c.readCases(ctx)
	if err != nil || len(cases) == 0 {
		return 0, err
	}
	current := slices.MaxFunc(cases, c.compareAsCurrent)
	ending := c.Dropped(current)
	for _, other := range slices.DeleteFunc(cases, func(l *apiv1.Listing) bool { return l == current }) {
		ending = append(ending, namedMembers(other)...)
	}
	if len(ending) == 0 {
		return 0, nil
	}
	ids := make([]risk.ListingID, len(ending))
	for i, member := range ending {
		if ids[i], err = risk.ParseItemID(member.Listing); err != nil {
			return 0, err
		}
	}
	// The network counts early withdrawals as the reporter's errors, but not lifts with this reason.
	lift := &LiftPlan{IDs: ids, Reason: risk.LiftKeepingCase, note: "It was replaced by a corrected termination."}
	if _, err := lift.Apply(ctx, to, nil); err != nil {
		return 0, problem.Errorf("the termination is reported, but the earlier case has not ended: %w; send the form again", err)
	}
	return len(ids), nil
}

// compareAsCurrent orders cases by how well they match the termination. The import has created or continued the best.
func (c *TerminationCorrection) compareAsCurrent(a, b *apiv1.Listing) int {
	score := func(l *apiv1.Listing) []int64 {
		hasCode := int64(0)
		if l.Code == uint32(c.termination.Code) {
			hasCode = 1
		}
		dropped := int64(len(c.Dropped(l)))
		return []int64{int64(l.Epoch), hasCode, int64(len(namedMembers(l))) - dropped, -dropped, l.ChangedAtMs}
	}
	return slices.Compare(score(a), score(b))
}
