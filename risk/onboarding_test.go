package risk

import "testing"

func TestOnlyOnboardingListingsKeepTheirWeight(t *testing.T) {
	for _, c := range []struct {
		what     string
		protocol uint32
		purposes Purpose
		code     uint16
		want     uint16
	}{
		{"onboarding only", 12, PurposeOnboarding, 12, 500},
		{"a risk type whose cases end after four weeks", 12, PurposeOnboarding, codeSkimming, 500},
		{"protocol 11", 11, PurposeOnboarding, 12, 250},
		{"protocol 11 ends the case", 11, PurposeOnboarding, codeSkimming, 0},
		{"a second purpose", 12, PurposeOnboarding | PurposeAML, 12, 250},
		{"another purpose", 12, PurposeInvestigation, 12, 250},
		{"all purposes", 12, AllPurposes, 12, 250},
	} {
		listing := testReport{by: "a", tier: 2, code: c.code, kind: KindPerson}.listingDetail()
		listing.Body.Purposes, listing.Body.Action = c.purposes, StepUp
		got := DefaultPolicy().WeighUnder(c.protocol, foundingTime+4*365*day, []*ListingDetail{listing})
		if got.Confidence != c.want || (got.AtMost == StepUp) != (c.want == 500) {
			t.Errorf("%s: got %v after four years, want confidence %d", c.what, &got, c.want)
		}
	}
}
