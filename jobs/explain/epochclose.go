package explain

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// describeProtections returns a text if closing the epoch would end protections.
func describeProtections(ctx context.Context, node Node, epoch uint32) ([]Text, error) {
	protections, err := node.Protections(ctx)
	var ids []string
	for _, p := range protections {
		if p.Active && p.Epoch == epoch {
			ids = append(ids, p.Id)
		}
	}
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	return []Text{i18n.Textf("the protections of epoch %d would stop working: add each one again with risknet protect add, then run risknet protect end %s",
		epoch, strings.Join(ids, " "))}, nil
}

// remainingListings groups the listings that depend on an epoch by the way to get rid of them.
type remainingListings struct {
	suspended, disputed, capped, links, conformance lostListings
	byReporter                                      map[string]*lostListings
}

func findRemainingListings(ctx context.Context, node Node, epoch uint32) (*remainingListings, error) {
	r, now := &remainingListings{byReporter: map[string]*lostListings{}}, wallclock.Now()
	var links []*apiv1.Listing
	companies := map[string]bool{} // current listings in the epoch that can have links
	err := node.Export(ctx, true, func(l *apiv1.Listing) error {
		if _, isLink := listing.LinkSource(l, now); isLink {
			links = append(links, l)
			return nil
		}
		decision := listing.DecisionOf(l, now)
		if l.Epoch != epoch || decision != listing.Suspended && !client.InForce(l, now) {
			return nil
		}
		if l.Kind == risk.KindCompany.String() {
			companies[l.Id] = true
		}
		r.groupOf(l, decision).add(l)
		return nil
	})
	for _, l := range links {
		if source, _ := listing.LinkSource(l, now); l.Epoch == epoch || companies[source.String()] {
			r.links.add(l)
		}
	}
	return r, err
}

func (r *remainingListings) groupOf(l *apiv1.Listing, decision listing.Decision) *lostListings {
	switch {
	case decision == listing.Suspended:
		return &r.suspended
	case decision == listing.Disputed:
		return &r.disputed
	case decision == listing.Capped && l.Ruling == risk.RulingBinding:
		return &r.capped
	case admin.IsConformance(l):
		return &r.conformance
	}
	if r.byReporter[l.Reporter] == nil {
		r.byReporter[l.Reporter] = &lostListings{}
	}
	return r.byReporter[l.Reporter]
}

// describe returns a text with the fix for each group.
func (r *remainingListings) describe(
	ctx context.Context, node Node, institutionNames []client.NamedCommitmentOpening,
) (parts []Text, err error) {
	if r.suspended.count > 0 {
		parts = append(parts, i18n.Textf("%s suspended by the hub: run risknet list resume or risknet list lift, then ask the reporter to import again", r.suspended.text()))
	}
	if r.disputed.count > 0 {
		parts = append(parts, i18n.Textf("%s with an open complaint: wait until it is decided (risknet complaint list), then ask the reporter to import again", r.disputed.text()))
	}
	if r.capped.count > 0 {
		parts = append(parts, i18n.Textf("%s capped by a ruling: repeat each ruling with risknet complaint open --own --listing ID --ground wrong_facts and risknet complaint decide --uphold, then ask the reporter to import again", r.capped.text()))
	}
	if r.links.count > 0 {
		parts = append(parts, i18n.Textf("%s linked to a reported company: run risknet list lift, ask the company's reporter to import again, and record the link again", r.links.text()))
	}
	if r.conformance.count > 0 {
		parts = append(parts, i18n.Textf("%s from the conformance test: run risknet institution conformance --publish again to move them to the newer epoch", r.conformance.text()))
	}
	if len(r.byReporter) == 0 {
		return parts, nil
	}
	institutions, err := node.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	for _, reporter := range slices.Sorted(maps.Keys(r.byReporter)) {
		parts = append(parts, r.byReporter[reporter].describe(reporter, institutions, institutionNames))
	}
	return parts, nil
}
