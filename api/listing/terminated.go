package listing

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// IsTermination reports whether a listing belongs to the case of a terminated merchant.
func IsTermination(l *apiv1.Listing) bool {
	return l.Origin == risk.OriginOwn.String() && l.OriginRef == risk.TerminationOrigin.Ref.String() && risk.IsOnboardingOnly(l.Purposes)
}

// IsOwnTermination reports whether a listing is a reporter's termination, and has not ended.
func IsOwnTermination(l *apiv1.Listing, reporter string) bool {
	state, err := risk.ParseListingState(l.State)
	return IsTermination(l) && strings.EqualFold(l.Reporter, reporter) && err == nil && !state.Terminal()
}

// IsAboutTermination reports whether an inbox entry is about a termination. An older node that updates the entry changes only
// its purposes, not the flag.
func IsAboutTermination(e *apiv1.InboxEntry) bool {
	return e.IsTermination && risk.IsOnboardingOnly(e.Purposes...)
}
