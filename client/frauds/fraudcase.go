package frauds

import (
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// fraudCase is a subject with its frauds and our earlier reports about it.
type fraudCase struct {
	*fraudSubject
	fraudTimes, withdrawnTimes []int64 // payment times; the first are sorted
	withdrawnAt                int64   // of the latest withdrawal
	confirmedAt                int64   // of the latest fraud
	isPlace                    bool    // the newest fraud was at a terminal or in a shop
	// The dates of the findings without a decision. Their times come from the file, and may differ between runs.
	fraudMiddays, withdrawnMiddays []int64

	listings []*apiv1.Listing // ours on the same list, including ended ones
	// current is the listing that an automatic report would revise, or nil.
	current *apiv1.Listing
	// hasUndoneRaise is set if a report of these frauds was taken back with an undo.
	hasUndoneRaise bool
	// payee is nil if the payers are not counted.
	payee *payers.Payee
	sides blame.Sides
}

// openCase returns nil if the subject needs no report, whatever its payers are.
func (j *fraudJudge) openCase(ctx context.Context, s *fraudSubject) (*fraudCase, error) {
	searched, err := j.Client.DecisionSubject(ctx, s.lines[0].Field, s.value)
	if err != nil {
		return nil, err
	}
	listings, err := j.Client.ListingsOfSubject(ctx, j.keys, s.identifier)
	if err != nil {
		return nil, err
	}
	ended, err := j.findEndedUnderClosedKeys(ctx, searched, s)
	if err != nil {
		return nil, err
	}
	c := &fraudCase{fraudSubject: s, sides: findSides(listings)}
	frauds := j.evidence.fraudsOf(searched)
	c.addFrauds(frauds, j.evidence.middays)
	c.listings = append(slices.DeleteFunc(listings, j.isUnrelated), ended...)
	j.noteEarlierReports(c)
	for _, l := range c.listings {
		if j.isAutomatic() && j.wouldRevise(l) && (c.current == nil || l.Epoch > c.current.Epoch || l.Epoch == c.current.Epoch && l.Tier > c.current.Tier) {
			c.current = l
		}
	}
	if c.current == nil && !isConfirmedFraud(s.newestLine(true).payment) {
		return nil, nil
	}
	if ended := j.findEndedReport(c); ended != nil {
		s.leaveOut(alreadyReported(ended))
		return nil, nil
	}
	if hasPayers(s.SubjectField) {
		c.payee = j.evidence.newPayee(c, searched, frauds, c.judgedAt())
	}
	return c, nil
}

// isAccused reports whether the current listing is more than a suspicion.
func (c *fraudCase) isAccused() bool { return c.current.GetTier() > 0 }

// judgedAt returns when the subject was reported. If it is not accused, it returns when its last fraud became known.
func (c *fraudCase) judgedAt() int64 {
	if c.isAccused() || len(c.fraudTimes) == 0 {
		return max(c.current.GetSourceDateMs(), c.current.GetOccurredToMs())
	}
	return max(c.confirmedAt, slices.Max(c.fraudTimes))
}

// isUnrelated reports whether a listing is another institution's, on another list, or only an account's card.
func (j *fraudJudge) isUnrelated(l *apiv1.Listing) bool {
	return l.Reporter != j.Reporter.String() || l.List != j.template.Item.List.String() || client.IsAddedCard(l)
}

// findEndedUnderClosedKeys returns our lifted and expired listings under closed token keys, whose tokens our node
// has added to searched. It omits current listings and their predecessors: checks no longer find them, so their
// subject has to be reported again.
func (j *fraudJudge) findEndedUnderClosedKeys(ctx context.Context, searched *apiv1.Subject, s *fraudSubject) ([]*apiv1.Listing, error) {
	var closed []*apiv1.AskedToken
	for _, t := range searched.Tokens {
		scope := risk.Scope{Family: risk.Family(t.Scope.GetFamily()), Length: uint8(t.Scope.GetLength())}
		if t.Kind == "" && scope == s.identifier.Scope && j.isClosed(t.Epoch) {
			closed = append(closed, t)
		}
	}
	listings, err := j.Client.ListingsOf(ctx, searched.Kind, closed)
	if err != nil {
		return nil, err
	}
	listings = slices.DeleteFunc(listings, j.isUnrelated)
	return slices.DeleteFunc(slices.Clone(listings), func(l *apiv1.Listing) bool {
		return slices.ContainsFunc(listings, func(other *apiv1.Listing) bool {
			return !j.hasEnded(other) && other.Epoch >= l.Epoch && other.Code == l.Code
		})
	}), nil
}

func (j *fraudJudge) isClosed(epoch uint32) bool {
	return !slices.Contains(j.keys.Ring().Epochs(), risk.Epoch(epoch))
}

// addFrauds adds the frauds whose checks name the subject, and those whose rows do.
func (c *fraudCase) addFrauds(checked []*stored.Payment, middays map[*stored.Payment]int64) {
	all, newest := slices.Clone(checked), int64(0)
	for _, line := range c.lines {
		all = append(all, line.payment)
	}
	for _, p := range all {
		sale := payers.SaleOf(p)
		if middayMs, isLate := middays[p]; isLate && sale.IsFraud {
			c.fraudMiddays = append(c.fraudMiddays, middayMs)
		} else if isLate {
			c.withdrawnMiddays = append(c.withdrawnMiddays, middayMs)
		}
		if !sale.IsFraud {
			c.withdrawnTimes = append(c.withdrawnTimes, sale.AtMs)
			c.withdrawnAt = max(c.withdrawnAt, p.Finding().AtMs)
			continue
		}
		c.fraudTimes = append(c.fraudTimes, sale.AtMs)
		c.confirmedAt = max(c.confirmedAt, p.Finding().AtMs)
		if sale.AtMs > newest {
			newest, c.isPlace = sale.AtMs, hasPayers(c.SubjectField) && blame.HasPayers(c.Kind) && isCardPresent(p)
		}
	}
	slices.Sort(c.fraudTimes)
}

// isStored reports whether our nodes still have a confirmed or withdrawn fraud with this payment time.
func (c *fraudCase) isStored(paidAtMs int64) bool {
	return slices.Contains(c.fraudTimes, paidAtMs) || isOnAnyDay(paidAtMs, c.fraudMiddays) || c.isWithdrawn(paidAtMs)
}

func (c *fraudCase) isWithdrawn(paidAtMs int64) bool {
	return slices.Contains(c.withdrawnTimes, paidAtMs) || isOnAnyDay(paidAtMs, c.withdrawnMiddays) && !isOnAnyDay(paidAtMs, c.fraudMiddays)
}

func (j *fraudJudge) hasEnded(l *apiv1.Listing) bool {
	return listing.HasEnded(l, time.UnixMilli(j.now))
}

func (j *fraudJudge) hasDecision(l *apiv1.Listing) bool {
	return listing.DecisionOf(l, time.UnixMilli(j.now)) != listing.None
}

func (j *fraudJudge) isUnderNewestKey(l *apiv1.Listing) bool {
	return l.Epoch == uint32(j.keys.Ring().Newest())
}

// isAutomaticReport reports whether a listing comes from a run without --code and --tier.
func (j *fraudJudge) isAutomaticReport(l *apiv1.Listing) bool {
	return slices.ContainsFunc(j.automaticMarks, func(mark risk.ID) bool { return mark.String() == l.OriginRef })
}

// wouldRevise reports whether an automatic report would overwrite a listing. That can be an analyst's, if it
// names no list or has the origin that the user chose.
func (j *fraudJudge) wouldRevise(l *apiv1.Listing) bool {
	item := &j.template.Item
	origin, err := client.ListingOrigin(l)
	code := uint16(l.Code)
	if err != nil || j.hasEnded(l) || code != item.Code && code != blame.PlaceCode {
		return false
	}
	return origin == item.Origin || origin == client.UnnamedOrigin && item.Origin.Kind == risk.OriginOwn ||
		item.Origin == client.UnnamedOrigin && j.isAutomaticReport(l)
}

// covers reports whether a listing was made, or lifted, when all the frauds were known.
func (j *fraudJudge) covers(l *apiv1.Listing, c *fraudCase) bool {
	if !j.isAutomaticReport(l) || l.EndedAtMs != 0 || j.UserFields["found"] || j.hasUserDates() {
		return l.ChangedAtMs >= c.confirmedAt
	}
	// An outcome can be dated before the run that preceded it, so the listing's own dates are more exact.
	return l.FoundMs >= c.confirmedAt && (len(c.fraudTimes) == 0 || l.OccurredToMs >= slices.Max(c.fraudTimes))
}

// findEndedReport returns a listing that has expired or was lifted, and must not come back without a new fraud.
func (j *fraudJudge) findEndedReport(c *fraudCase) *apiv1.Listing {
	if c.current != nil {
		return nil
	}
	for _, l := range c.listings {
		wasMoved := slices.ContainsFunc(c.listings, func(other *apiv1.Listing) bool { return other.Epoch > l.Epoch && other.Code == l.Code })
		canBeRaised := !j.isAutomatic() && (j.isAutomaticReport(l) || l.EndedAtMs == 0 && l.Tier < uint32(j.template.Body.Tier))
		mayBeAutomatic := j.isAutomaticReport(l) || j.isClosed(l.Epoch) // a list's mark needs its key
		wasEnough := l.EndedAtMs != 0 || mayBeAutomatic || !j.isTooMild(l, c)
		if j.hasEnded(l) && j.covers(l, c) && wasEnough && !wasMoved && !canBeRaised {
			return l
		}
	}
	return nil
}

// findAnalystReport returns an analyst's listing that makes a report of this tier unnecessary.
func (j *fraudJudge) findAnalystReport(c *fraudCase, tier risk.Tier) *apiv1.Listing {
	for _, l := range c.listings {
		isComparable := !j.isAutomaticReport(l) && !j.hasEnded(l) && (j.isUnderNewestKey(l) || j.hasDecision(l))
		if isComparable && l.Tier >= uint32(tier) && !j.isTooMild(l, c) && j.covers(l, c) {
			return l
		}
	}
	return nil
}

// isTooMild reports whether a listing on another of our lists asks for milder advice than an automatic report, or
// for a shorter time. A complaint can cause both, and a second listing must not undo that.
func (j *fraudJudge) isTooMild(l *apiv1.Listing, c *fraudCase) bool {
	if origin, _ := client.ListingOrigin(l); !j.isAutomatic() || l.Complaint != "" || origin == j.template.Item.Origin {
		return false
	}
	advice, _ := risk.ParseAdvice(l.Advice)
	return advice < j.usualAdvice() || l.ExpiresAtMs-l.ReportedAtMs < j.lifetimes[j.codeOf(c)]-time.Hour.Milliseconds()
}
