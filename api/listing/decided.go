package listing

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Decision says what restricts a listing. The API does not show the terms on which a complaint was closed,
// so Capped and Cleared include some listings whose complaint had no effect.
type Decision uint8

// The decisions.
const (
	None      Decision = iota
	Suspended          // by the hub
	Disputed           // a complaint is open
	Capped             // a ruling may have limited its advice
	Cleared            // ended, and a new report may need new evidence
)

// DecisionOf returns the decision about a listing.
func DecisionOf(l *apiv1.Listing, now time.Time) Decision {
	hadComplaint := l.Complaint != ""
	switch {
	case l.State == risk.LiftedError.String():
		return Cleared
	case l.State == risk.Undone.String():
		return None
	case HasEnded(l, now) && hadComplaint:
		return Cleared
	case HasEnded(l, now):
		return None
	case l.State == risk.Suspended.String():
		return Suspended
	case l.VerifiesFromMs != 0:
		return Disputed
	case l.Ruling == risk.RulingRepeated || l.Ruling == risk.RulingSuperseded:
		return None // the ruling moves with the listing
	case hadComplaint && (l.Advice != risk.Deny.String() || l.Role == risk.CaseRoleVictim.String()):
		return Capped
	}
	return None
}

// HasEnded reports whether a listing was lifted or has expired.
func HasEnded(l *apiv1.Listing, now time.Time) bool {
	return l.EndedAtMs != 0 || l.ExpiresAtMs <= now.UnixMilli()
}

// maxReportDelay is how long after a removal a report may still stem from an older copy of the list.
const maxReportDelay = 7 * 24 * time.Hour

// FollowsRemoval reports whether a listing is about something that happened after its source removed the subject.
func FollowsRemoval(l *apiv1.Listing, removedAt int64, now time.Time) bool {
	fraud := min(max(l.OccurredFromMs, l.OccurredToMs), now.UnixMilli()) // today's date lasts until midnight
	return fraud > removedAt || l.ReportedAtMs > removedAt+maxReportDelay.Milliseconds()
}

// LinkSource returns the listing that a current link depends on. ok is false for any other listing.
func LinkSource(l *apiv1.Listing, now time.Time) (source risk.ListingID, ok bool) {
	if l.Origin != risk.OriginLink.String() || HasEnded(l, now) {
		return source, false
	}
	ref, err := risk.ParseID(l.OriginRef)
	return risk.Origin{Kind: risk.OriginLink, Ref: ref}.LinkSource(), err == nil
}
