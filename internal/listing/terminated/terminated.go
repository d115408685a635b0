// Package terminated recognizes the terminations of merchants in the API's messages. It is separate from package
// onboarding, because the core imports that package and must not know the API.
package terminated

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/listing/onboarding"
	"github.com/risknet/risknet/risk"
)

// IsListing reports whether a listing belongs to the case of a terminated merchant.
func IsListing(l *apiv1.Listing) bool {
	return l.Origin == risk.OriginOwn.String() && l.OriginRef == onboarding.TerminationOrigin.Ref.String() && onboarding.IsOnly(l.Purposes)
}

// IsOwnListing reports whether a listing is a reporter's termination, and has not ended.
func IsOwnListing(l *apiv1.Listing, reporter string) bool {
	state, err := risk.ParseListingState(l.State)
	return IsListing(l) && strings.EqualFold(l.Reporter, reporter) && err == nil && !state.Terminal()
}

// IsEntry reports whether an inbox entry is about a termination. An older node that updates the entry changes only
// its purposes, not the flag.
func IsEntry(e *apiv1.InboxEntry) bool { return e.IsTermination && onboarding.IsOnly(e.Purposes...) }
