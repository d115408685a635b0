package escrow

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// RequireImmediateEnd reports whether an escrow that started at startedAt ends without a suspension.
// It does if a finding or the hub's protection leaves too few origins, even if all recent changes to
// the other listings are taken back. Any other loss of the listings may be a slip, and a payout
// cannot be reversed.
func (l *Listings) RequireImmediateEnd(startedAt int64) bool {
	hasFinding := slices.ContainsFunc(l.All, func(detail *risk.ListingDetail) bool {
		reason, endedAt := listingEnd(detail, l.Now)
		return risk.EndangersPrepayments(detail.Listing.Item.Code) && isFinding(reason) && endedAt >= startedAt
	})
	if !hasFinding && !l.IsProtected {
		return false
	}
	restored := l.withRecentChangesTakenBack().withoutExpiry(startedAt)
	// Confidence is left out, because a wrong policy can be rolled back.
	weight := restored.weigh(true)
	return !weight.Authority && (weight.Origins < 2 || l.IsProtected)
}

// HaveMerelyExpired reports whether the listings would justify the escrow that started at startedAt, if none had
// expired since. An expiry says nothing in the merchant's favor, so a person must decide about the withheld orders.
func (l *Listings) HaveMerelyExpired(startedAt int64) bool {
	return !l.JustifiesEscrow() && l.withoutExpiry(startedAt).JustifiesEscrow()
}

// withoutExpiry returns a copy of the listings in which none has expired after since.
func (l *Listings) withoutExpiry(since int64) *Listings {
	restored := *l
	restored.All = nil
	for _, original := range l.All {
		detail := *original
		if item := &detail.Listing.Item; item.Expiry > since {
			item.Expiry = max(item.Expiry, l.Now+1)
		}
		restored.All = append(restored.All, &detail)
	}
	return &restored
}

// isFinding reports whether an end reason means that a listing was found to be wrong. The hub's
// finding of abuse has the reason ListingLifted.
func isFinding(reason string) bool { return reason == Complaint || reason == ListingLifted }

// withRecentChangesTakenBack returns a copy of the listings without those that have a finding.
// Listings that were withdrawn, undone or revised within MaxSuspension are in force in the copy, and
// no reporter has lost weight.
func (l *Listings) withRecentChangesTakenBack() *Listings {
	restored := *l
	restored.All = nil
	for _, original := range l.All {
		if reason, _ := listingEnd(original, l.Now); isFinding(reason) {
			continue
		}
		detail := *original
		detail.Reputation = risk.Reputation{}
		if detail.Source != nil { // a link has the weight of its source
			source := *detail.Source
			source.Reputation = risk.Reputation{}
			detail.Source = &source
		}
		wasChanged := detail.Listing.State.Terminal() || detail.Listing.Revisions > 0
		if wasChanged && l.Now-detail.Listing.ChangedAt < MaxSuspension.Milliseconds() {
			// The earlier content is not known here, so assume the strongest.
			detail.Listing.State = risk.Active
			detail.Body = risk.ListingBody{Tier: risk.MaxTier, Action: risk.Deny, Purposes: risk.AllPurposes}
		}
		restored.All = append(restored.All, &detail)
	}
	return &restored
}

// ExpiryForDecision is like [Listings.ExpireAt], but also has a result while the escrow that started
// at startedAt is suspended. That result may be in the past. So a suspension does not move the date
// of the decision.
func (l *Listings) ExpiryForDecision(startedAt int64) int64 {
	if l.JustifiesEscrow() {
		return l.ExpireAt()
	}
	restored := l.withRecentChangesTakenBack()
	restored.Now = startedAt
	return restored.findExpiry(true)
}

// EndReason returns why the listings no longer permit an escrow that started at startedAt. If
// several listings have ended since then, the most recent one determines the reason.
func (l *Listings) EndReason(startedAt int64) string {
	reason, lastEndedAt := TooFewSources, startedAt
	for _, detail := range l.All {
		if !risk.EndangersPrepayments(detail.Listing.Item.Code) {
			continue
		}
		if endReason, endedAt := listingEnd(detail, l.Now); endReason != "" && endedAt >= lastEndedAt {
			reason, lastEndedAt = endReason, endedAt
		}
	}
	return reason
}

// listingEnd returns why and when a listing stopped justifying an escrow. The reason is empty if
// that has not happened.
func listingEnd(detail *risk.ListingDetail, now int64) (reason string, endedAt int64) {
	l := &detail.Listing
	switch state := l.StateAt(now); {
	case l.Dispute.Freed: // a complaint has ended the listing
		return Complaint, max(l.EndedAt, l.ChangedAt)
	case l.IsLimitedToStepUpAt(now): // an answer to a complaint is overdue
		return Complaint, l.Dispute.Late // when the answer became overdue
	case l.Dispute.Victim || !l.MayDelayMoneyAt(now): // the hub has weakened the listing
		return Complaint, l.ChangedAt
	case state == risk.Expired:
		return ListingExpired, l.Item.Expiry
	case state == risk.Withdrawn:
		return ListingWithdrawn, l.EndedAt
	case state == risk.Undone:
		return ListingUndone, l.EndedAt
	case state == risk.LiftedError:
		return ListingLifted, l.EndedAt
	}
	return "", 0
}
