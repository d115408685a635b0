package lookback

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// A case is a group of listings created by one report. Here it covers a shop and its phone.
func TestListingsOfOneCaseAreMerged(t *testing.T) {
	shop, phone, unrelated := risk.ListingID{Leaf: 9, Item: 3}, risk.ListingID{Leaf: 9, Item: 1}, risk.ListingID{Leaf: 12}
	sharedCase := &risk.Case{Members: []risk.CaseMember{{Listing: shop, Kind: risk.KindMerchant}, {Listing: phone, Kind: risk.KindPhone}}}
	listings := appendListings(nil, &risk.Verdict{Reasons: []risk.Reason{{Listing: shop, Advice: risk.Observe, Case: sharedCase}, {Listing: unrelated, Advice: risk.StepUp},
		{Rule: "large", Advice: risk.Limit, Subject: -1}, {Listing: phone, Advice: risk.StepUp, Subject: 1, Case: sharedCase}}})
	if len(listings) != 2 || listings[0].Advice != risk.StepUp {
		t.Errorf("got %v, want two listings, the first with advice step_up", listings)
	}
}
