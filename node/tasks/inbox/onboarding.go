package inbox

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// concernOnlyOnboarding reports whether no listing in force has another purpose than onboarding.
func concernOnlyOnboarding(listings []risk.ListingDetail, now int64) bool {
	return !slices.ContainsFunc(listings, func(detail risk.ListingDetail) bool {
		return detail.ActiveAt(now) && detail.Body.Part != risk.CaseRoleVictim && detail.Body.Purposes != risk.PurposeOnboarding
	})
}

// markOnboardingOnly sets the purposes of an entry about watched subjects. It reports whether they have widened.
func markOnboardingOnly(e *apiv1.InboxEntry, isOnly bool) (hasWidened bool) {
	wasOnly := len(e.Purposes) > 0
	e.Purposes = nil
	if isOnly {
		e.Purposes = purposeNames(risk.PurposeOnboarding)
	}
	return wasOnly && !isOnly
}

func hasTermination(listings []risk.ListingDetail, now int64) bool {
	return slices.ContainsFunc(listings, func(detail risk.ListingDetail) bool {
		return detail.ActiveAt(now) && detail.Report().Listing.Item.Origin == risk.TerminationOrigin
	})
}
