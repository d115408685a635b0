package escrow

import (
	"slices"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// Listings has the data that decides whether a merchant can have an escrow.
type Listings struct {
	All         []*risk.ListingDetail // of all tokens of the merchant, in every state
	Policy      *risk.Policy
	IsProtected bool  // the hub protects the merchant against reports of members
	Now         int64 // Unix milliseconds
}

// counts reports whether a listing can be a reason for an escrow. Its risk type must endanger prepaid money. Listings
// of victims do not count. Nor does a listing that is not meant for screening payments, that only advises observing,
// or that the hub has barred from delaying money after a complaint.
func counts(s *risk.ListingDetail) bool {
	limit := s.Listing.Dispute.AtMost
	return risk.EndangersPrepayments(s.Listing.Item.Code) && s.Body.Part != risk.PartVictim && s.Body.Purposes&risk.PurposeScreening != 0 &&
		s.Body.Action >= risk.StepUp && (limit == 0 || limit >= risk.DelaySettlement)
}

// weigh weighs the listings that count, as a check does. If withSuspended is set, it treats suspended listings as in
// force.
func (l *Listings) weigh(withSuspended bool) risk.Weight {
	var counted []*risk.ListingDetail
	for _, s := range l.All {
		if !counts(s) {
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

// PermitEscrow reports whether two independent origins or an authority report that the merchant endangers prepaid
// money.
func (l *Listings) PermitEscrow() bool { return l.suffices(l.weigh(false)) }

// ExpireAt returns the first expiry of a listing after which the others do not permit an escrow. It returns zero if the
// listings do not permit one now.
func (l *Listings) ExpireAt() int64 {
	if !l.PermitEscrow() {
		return 0
	}
	var expiries []int64
	for _, s := range l.All {
		if counts(s) && s.ActiveAt(l.Now) {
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

// AreSuspended reports whether only a suspension keeps the listings from permitting an escrow.
func (l *Listings) AreSuspended() bool { return !l.PermitEscrow() && l.suffices(l.weigh(true)) }

// Code returns the risk type of the most severe listing that is in force and can justify an escrow, or zero.
func (l *Listings) Code() uint32 {
	var mostSevere *risk.Item
	for _, s := range l.All {
		if item := &s.Listing.Item; counts(s) && s.ActiveAt(l.Now) && (mostSevere == nil || item.Level < mostSevere.Level || item.Level == mostSevere.Level && item.Code < mostSevere.Code) {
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
			"merchant: the hub has suspended a listing of it; an escrow can start when that listing is in force again")
	case w.Origins == 0:
		return bilingual.Errorf("该商户没有风险类型为 09、13 或 14 的有效报送；资金监管需要两个独立来源或有权机关的报送，请核对商户号",
			"merchant: no report of risk type 09, 13 or 14 is in force about it that advises a measure; an escrow needs two independent origins or an authority, so check the merchant's number")
	case w.Origins == 1 && !w.Authority:
		return bilingual.Errorf("仅有一个来源报送该商户（风险类型 09、13 或 14）；资金监管还需要第二个独立来源或有权机关的报送",
			"merchant: only one origin reports it with risk type 09, 13 or 14; an escrow needs a second independent origin, or an authority")
	case l.IsProtected && !w.Authority:
		return bilingual.Errorf("该商户受清算机构保护，只有有权机关的报送才能启动资金监管",
			"merchant: the hub protects it against reports of members; an escrow needs the report of an authority")
	}
	return bilingual.Errorf("现有报送的权重不足（置信度 %d/1000），或仅有名称；资金监管需要更可靠的报送或有权机关的报送",
		"merchant: its reports weigh too little (confidence %d of 1000), or have only a name; an escrow needs a stronger report, or an authority", w.Confidence)
}

// EndReason returns why the listings no longer permit an escrow that started at startedAt. If several listings have
// ended since then, it returns the reason for the latest.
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

// endOf returns why and since when a listing does not count. The reason is empty if it still counts.
func listingEnd(s *risk.ListingDetail, now int64) (reason string, at int64) {
	l := &s.Listing
	switch state := l.StateAt(now); {
	case l.Dispute.Freed:
		return Complaint, max(l.EndedAt, l.ChangedAt)
	case l.Dispute.Ends != 0 && l.IsLimitedToStepUpAt(now): // the reporter has not answered
		return Complaint, l.Dispute.Late
	case l.Dispute.Complaint != (risk.ID{}) && !counts(s):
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
