package escrow

import (
	"slices"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// Listings holds a merchant's listings (blacklist entries), and the other data that decides whether
// the merchant's money may be kept in escrow.
type Listings struct {
	All         []*risk.ListingDetail // listings under any of the merchant's tokens, in any state
	Policy      *risk.Policy
	IsProtected bool  // the hub shields the merchant from members' reports
	Now         int64 // Unix milliseconds
}

// counts reports whether a listing can justify an escrow. Its risk type must be one that endangers
// prepaid money. Even then, the listing does not count if it names a victim, is not meant for
// screening payments, or only advises observing. Nor does it count if a complaint keeps it from
// delaying money.
func counts(s *risk.ListingDetail, now int64) bool {
	return risk.EndangersPrepayments(s.Listing.Item.Code) && s.Body.Part != risk.PartVictim && s.Body.Purposes&risk.PurposeScreening != 0 &&
		s.Body.Action >= risk.StepUp && s.Listing.MayDelayMoneyAt(now)
}

// weigh returns the combined weight of the listings that can justify an escrow, computed as in a
// payment check. If withSuspended is set, it treats suspended listings as in force.
func (l *Listings) weigh(withSuspended bool) risk.Weight {
	var counted []*risk.ListingDetail
	for _, s := range l.All {
		if !counts(s, l.Now) {
			continue
		}
		if withSuspended && s.Listing.State == risk.Suspended {
			resumed := *s
			resumed.Listing.State = risk.Active
			s = &resumed
		}
		counted = append(counted, s)
	}
	return l.Policy.Weigh(l.Now, counted)
}

func (l *Listings) suffices(w risk.Weight) bool {
	return !w.Named && (w.Authority || w.Origins >= 2 && w.AtMost >= risk.StepUp && !l.IsProtected)
}

// PermitEscrow reports whether the listings justify an escrow. They do if an authority, or two
// independent sources (origins), report that the merchant endangers prepaid money.
func (l *Listings) PermitEscrow() bool { return l.suffices(l.weigh(false)) }

// ExpireAt returns the time at which so many listings will have expired that the rest no longer
// permit an escrow. It returns zero if the listings do not permit one now.
func (l *Listings) ExpireAt() int64 {
	if !l.PermitEscrow() {
		return 0
	}
	var expiries []int64
	for _, s := range l.All {
		if counts(s, l.Now) && s.ActiveAt(l.Now) {
			expiries = append(expiries, s.Listing.Item.Expiry)
		}
	}
	slices.Sort(expiries)
	later := *l
	for _, later.Now = range expiries {
		if !later.PermitEscrow() {
			return later.Now
		}
	}
	return 0
}

// AreSuspended reports whether the listings do not permit an escrow now, but would if the suspended
// ones were resumed.
func (l *Listings) AreSuspended() bool { return !l.PermitEscrow() && l.suffices(l.weigh(true)) }

// Code returns the risk type of the most severe listing that is in force and can justify an escrow, or zero.
func (l *Listings) Code() uint32 {
	var mostSevere *risk.Item
	for _, s := range l.All {
		if item := &s.Listing.Item; counts(s, l.Now) && s.ActiveAt(l.Now) && (mostSevere == nil || item.Level < mostSevere.Level || item.Level == mostSevere.Level && item.Code < mostSevere.Code) {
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
	w := l.weigh(false)
	switch {
	case l.suffices(w):
		return nil
	case l.AreSuspended():
		return bilingual.Errorf("清算机构已暂停该商户的名单记录；记录恢复后方可启动资金监管",
			"merchant: the hub has suspended one of its listings; an escrow can start when that listing is in force again")
	case w.Origins == 0:
		return bilingual.Errorf("该商户没有风险类型为 09、13 或 14 的有效报送；资金监管需要两个独立来源或有权机关的报送，请核对商户号",
			"merchant: no report in force with risk type 09, 13 or 14 advises a measure against it; an escrow needs two independent origins or an authority, so check the merchant's number")
	case w.Origins == 1 && !w.Authority:
		return bilingual.Errorf("仅有一个来源报送该商户（风险类型 09、13 或 14）；资金监管还需要第二个独立来源或有权机关的报送",
			"merchant: only one origin reports it with risk type 09, 13 or 14; an escrow needs a second independent origin, or an authority")
	case l.IsProtected && !w.Authority:
		return bilingual.Errorf("该商户受清算机构保护，只有有权机关的报送才能启动资金监管",
			"merchant: the hub protects it against reports of members; an escrow needs the report of an authority")
	}
	return bilingual.Errorf("现有报送的权重不足（置信度 %d/1000），或仅有名称；资金监管需要更可靠的报送或有权机关的报送",
		"merchant: its reports are too weak (confidence %d of 1000), or identify it only by name; an escrow needs a stronger report, or an authority", w.Confidence)
}

// EndReason returns why the listings no longer permit an escrow that started at startedAt. If
// several listings have ended since then, it returns the reason why the last of them ended.
func (l *Listings) EndReason(startedAt int64) string {
	reason, last := TooFewOrigins, startedAt
	for _, s := range l.All {
		if !risk.EndangersPrepayments(s.Listing.Item.Code) {
			continue
		}
		if endReason, at := listingEnd(s, l.Now); endReason != "" && at >= last {
			reason, last = endReason, at
		}
	}
	return reason
}

// listingEnd returns why and when a listing stopped justifying an escrow. The reason is empty if
// the listing has not stopped.
func listingEnd(s *risk.ListingDetail, now int64) (reason string, at int64) {
	l := &s.Listing
	switch state := l.StateAt(now); {
	case l.Dispute.Freed:
		return Complaint, max(l.EndedAt, l.ChangedAt)
	case l.IsLimitedToStepUpAt(now): // an answer to a complaint is overdue
		return Complaint, l.Dispute.Late
	case l.Dispute.Complaint != (risk.ID{}) && !counts(s, now):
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
