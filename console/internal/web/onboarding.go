package web

import (
	"slices"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// StartsLater reports whether a current listing is not in force yet. Its state does not show that.
func StartsLater(l *apiv1.Listing) bool {
	return slices.Contains(CurrentListingStates, l.State) && l.EffectiveMs > wallclock.Now().UnixMilli()
}

// ListingStateText returns a listing's state for display.
func (l Locale) ListingStateText(listing *apiv1.Listing) string {
	if StartsLater(listing) && listing.State != risk.Suspended.String() {
		return l.Translate("not in force until %s", FormatTime(listing.EffectiveMs))
	}
	return l.TermLabel(listing.State)
}

// OnboardingListings returns the listings in force that concern only onboarding, and accuse their subject.
func OnboardingListings(listings []*apiv1.Listing) []*apiv1.Listing {
	return slices.DeleteFunc(slices.Clone(listings), func(l *apiv1.Listing) bool {
		isInForce := slices.Contains(CurrentListingStates, l.State) && l.State != risk.Suspended.String() && !StartsLater(l)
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
