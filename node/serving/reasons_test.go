package serving

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestListingsOfACaseShareOneReason(t *testing.T) {
	shop, phone, other := risk.ListingID{Leaf: 9, Item: 3}, risk.ListingID{Leaf: 9, Item: 1}, risk.ListingID{Leaf: 12}
	shopAndPhone := &risk.Case{Members: []risk.CaseMember{{Listing: shop, Kind: risk.KindMerchant}, {Listing: phone, Kind: risk.KindPhone}}}
	reasons := []risk.Reason{
		{Listing: shop, Kind: risk.KindMerchant, Role: risk.RolePayee, Advice: risk.Observe, Case: shopAndPhone},
		{Listing: other, Kind: risk.KindMerchant, Role: risk.RolePayee, Advice: risk.StepUp},
		{Rule: "large", Advice: risk.Limit, Subject: -1},
		{Listing: phone, Kind: risk.KindPhone, Role: risk.RolePayee, Advice: risk.StepUp, Subject: 1, Case: shopAndPhone},
	}
	got := reasonMessages(reasons, false)
	if len(got) != 3 || got[0].CaseId != "9.1" || got[0].Advice != "step_up" || len(got[0].Matched) != 2 {
		t.Fatalf("got %v, want 3 reasons, the first with 2 matches for case 9.1", got)
	}
	if m := got[0].Matched[1]; m.Kind != "phone" || m.Role != "payee" || m.Subject != 1 || m.Listing != "9.1" {
		t.Errorf("got second match %v, want the payee's phone", m)
	}
	if got[1].CaseId != "" || got[1].Matched != nil {
		t.Errorf("a listing without a case: got %v, want no case id and no matches", got[1])
	}
	if separate := reasonMessages(reasons, true); len(separate) != 4 || len(separate[3].Matched) != 1 || separate[3].CaseId != "9.1" {
		t.Errorf("separate reasons: got %v, want 4", separate)
	}
}
