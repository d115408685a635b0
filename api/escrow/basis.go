package escrow

import (
	"slices"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Listings holds a merchant's listings, and the other data that decides whether
// the merchant's money may be kept in escrow. A listing is one institution's entry
// about the merchant in the shared risk lists.
type Listings struct {
	All         []*risk.ListingDetail // listings under any of the merchant's tokens, in any state
	Policy      *risk.Policy
	IsProtected bool  // whether the hub (the network's operator) shields the merchant from members' reports
	Now         int64 // Unix milliseconds
}

// canJustifyEscrow reports whether a listing can justify an escrow. The reported risk must endanger
// prepaid money. The listing must also accuse its subject (not mark it as a victim), apply to
// payment screening, and advise at least extra verification (step-up). Finally, it must still allow
// delaying the merchant's money, which a complaint can rule out.
func canJustifyEscrow(detail *risk.ListingDetail, now int64) bool {
	return risk.EndangersPrepayments(detail.Listing.Item.Code) && detail.Body.Part != risk.CaseRoleVictim && detail.Body.Purposes&risk.PurposeScreening != 0 &&
		detail.Body.Action >= risk.StepUp && detail.Listing.MayDelayMoneyAt(now)
}

// weigh returns the combined weight of the listings that can justify an escrow, computed as in a
// payment check. If withSuspended is set, it treats suspended listings as in force.
func (l *Listings) weigh(withSuspended bool) risk.Weight {
	var eligible []*risk.ListingDetail
	for _, detail := range l.All {
		if !canJustifyEscrow(detail, l.Now) {
			continue
		}
		if withSuspended && detail.Listing.State == risk.Suspended {
			resumed := *detail
			resumed.Listing.State = risk.Active
			detail = &resumed
		}
		eligible = append(eligible, detail)
	}
	return l.Policy.Weigh(l.Now, eligible)
}

func (l *Listings) isEnoughForEscrow(weight risk.Weight) bool {
	// weight.Named is set if the listings identify the merchant only by name.
	// weight.AtMost is the strictest advice that they allow.
	return !weight.Named && (weight.Authority || weight.Origins >= 2 && weight.AtMost >= risk.StepUp && !l.IsProtected)
}

// JustifiesEscrow reports whether the listings justify an escrow. They do if an authority, or two
// independent sources (origins), report that the merchant endangers prepaid money.
func (l *Listings) JustifiesEscrow() bool { return l.isEnoughForEscrow(l.weigh(false)) }

// ExpireAt returns the time when so many listings will have expired that the rest no longer justify
// an escrow. It returns zero if the listings do not justify one now.
func (l *Listings) ExpireAt() int64 {
	if !l.JustifiesEscrow() {
		return 0
	}
	return l.findExpiry(false)
}

// findExpiry returns the first expiry after l.Now at which the remaining listings do not justify an
// escrow, or zero. If withSuspended is set, it treats suspended listings as in force.
func (l *Listings) findExpiry(withSuspended bool) int64 {
	var expiries []int64
	for _, detail := range l.All {
		isCounted := detail.ActiveAt(l.Now) || withSuspended && detail.Listing.StateAt(l.Now) == risk.Suspended
		if isCounted && canJustifyEscrow(detail, l.Now) {
			expiries = append(expiries, detail.Listing.Item.Expiry)
		}
	}
	slices.Sort(expiries)
	later := *l
	for _, later.Now = range expiries {
		if !later.isEnoughForEscrow(later.weigh(withSuspended)) {
			return later.Now
		}
	}
	return 0
}

// AreSuspended reports whether the listings do not permit an escrow now, but would if the suspended
// ones were resumed.
func (l *Listings) AreSuspended() bool {
	return !l.JustifiesEscrow() && l.isEnoughForEscrow(l.weigh(true))
}

// WorstRiskCode returns the risk type of the most severe listing that is in force and can justify an escrow, or zero.
func (l *Listings) WorstRiskCode() uint32 {
	var mostSevere *risk.Item
	for _, detail := range l.All {
		if item := &detail.Listing.Item; canJustifyEscrow(detail, l.Now) && detail.ActiveAt(l.Now) && (mostSevere == nil || item.Level < mostSevere.Level || item.Level == mostSevere.Level && item.Code < mostSevere.Code) {
			mostSevere = item
		}
	}
	if mostSevere == nil {
		return 0
	}
	return uint32(mostSevere.Code)
}

// ValidateForEscrow returns an error that says why the listings do not permit an escrow, or nil if they do.
func (l *Listings) ValidateForEscrow() error {
	weight := l.weigh(false)
	switch {
	case l.isEnoughForEscrow(weight):
		return nil
	case l.AreSuspended():
		return problem.Errorf("merchant: the hub has suspended one of this merchant's listings; an escrow can start when that listing is in force again")
	case weight.Origins == 0:
		return problem.Errorf("merchant: this merchant has no listing in force that advises action for risk type 09, 13 or 14; an escrow needs reports from two independent sources or from an authority; check the merchant number")
	case weight.Origins == 1 && !weight.Authority:
		return problem.Errorf("merchant: only one source has reported this merchant for risk type 09, 13 or 14; an escrow needs a report from a second independent source or from an authority")
	case l.IsProtected && !weight.Authority:
		return problem.Errorf("merchant: the hub protects this merchant against members' reports; an escrow needs a report from an authority")
	}
	return problem.Errorf("merchant: the reports are too weak (confidence %d of 1000), or identify the merchant only by name; an escrow needs a stronger report or a report from an authority", weight.Confidence)
}
