package web

import (
	"slices"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// OnboardingListings returns the listings in force that concern only onboarding, and accuse their subject.
func OnboardingListings(listings []*apiv1.Listing) []*apiv1.Listing {
	return slices.DeleteFunc(slices.Clone(listings), func(l *apiv1.Listing) bool {
		isInForce := slices.Contains(CurrentListingStates, l.State) && l.State != risk.Suspended.String()
		return !isInForce || !risk.IsOnboardingOnly(l.Purposes) || l.Role == risk.CaseRoleVictim.String()
	})
}

// OnboardingVerdict describes one or more [OnboardingListings]. It takes the place of "Allow", which an officer
// who looks up an applicant would read as "nothing is known".
func (l Locale) OnboardingVerdict(listings []*apiv1.Listing) Verdict {
	verdict := Verdict{Badge: l.Translate("Onboarding only"), Tone: "warn", Text: l.Translate("Listed for onboarding. Review the listing before you accept an application.")}
	if slices.ContainsFunc(listings, listing.IsTermination) {
		verdict.Badge = l.Translate("Terminated")
		verdict.Text = l.Translate("An acquirer has terminated a merchant with this identifier. Review the case before you accept an application.")
	}
	verdict.Explanation = Capitalize(l.Format(risk.OnboardingNote(listings[0].Kind)))
	return verdict
}
