package risk

import (
	"cmp"
	"time"
)

// FirstProtocolWithSettlement is the first protocol version in which a single report can delay a
// settlement. This version also introduced the exception that [Measures.Advice] describes.
const FirstProtocolWithSettlement = 8

// FirstProtocolWithDuties is the first protocol version in which no reason can remove another's duty, and each
// listing's cap applies to all rules that depend on it.
const FirstProtocolWithDuties = 11

// MaxUnconfirmedDelayMillis is the length of the initial delay of a settlement. The delay lasts longer only
// if an independent source confirms the report about the payee, or if an authority is its source.
const MaxUnconfirmedDelayMillis = int64(72 * time.Hour / time.Millisecond)

// A payer sees this warning if the merchant is reported as likely to keep prepaid money without
// delivering. The report may be false, so the sentence accuses nobody.
const (
	PayerWarning   = "Before you pay in advance, please make sure that this merchant can deliver the goods or services."
	PayerWarningZH = "预付款项前，请先确认该商户能够正常提供商品或服务。"
)

// IsAboutMoney reports whether the advice says what to do with the payee's money.
func (a Advice) IsAboutMoney() bool { return a == DelaySettlement || a == HoldFunds }

// payeeKinds is a bit set of the kinds of identifiers that can belong only to a payee.
const payeeKinds = 1<<KindMerchant | 1<<KindCompany | 1<<KindStore | 1<<KindTerminal | 1<<KindMiniProgram | 1<<KindAgent

// IsOnPayeesSide reports whether an identifier in a payment belongs to the payee. Some kinds, such
// as a merchant, belong to the payee even if the caller specified no role.
func IsOnPayeesSide(kind Kind, role Role) bool {
	return role == RolePayee || role == RoleOther && payeeKinds>>kind&1 == 1
}

// Prepayments says how to protect money that is prepaid to a payee. It is derived from the payee's
// listings; see [EndangersPrepayments].
type Prepayments struct {
	WarnsPayer bool
	Delays     bool  // the settlement is delayed
	Until      int64 // end of the delay, in Unix milliseconds; zero if the reports are confirmed
}

// DelayEnd returns the time at which the settlement delay caused by l ends, unless an independent
// source confirms l. It returns zero if the delay has not yet started at time now.
//
// others contains the listings of all the payee's identifiers, including ended listings. Some of
// them may be based on the same information as l. The delay then counts from the earliest start
// among these, so that repeating a report does not prolong the delay.
func DelayEnd(l *Listing, others []*ListingDetail, now int64) int64 {
	from := l.DelayFrom
	if from == 0 || from > now {
		return 0
	}
	// A link is a listing that extends another listing, its source, to a merchant's new number. If
	// l is a link, the report behind it is its source.
	report := l
	for _, s := range others {
		if s.Source != nil && s.Listing.ID == l.ID {
			report = &s.Source.Listing
		}
	}
	for _, s := range others {
		if report.mayRepeat(&s.Report().Listing) {
			from = earlierStart(from, s.Listing.DelayFrom)
		}
	}
	return from + MaxUnconfirmedDelayMillis
}

// mayRepeat reports whether l may be based on the same information as other. A listing copied from
// another list may repeat any report.
func (l *Listing) mayRepeat(other *Listing) bool {
	origin := l.Item.Origin
	return l.Reporter == other.Reporter || origin.Kind == OriginCopy || origin.Kind == OriginAuthority && origin == other.Item.Origin
}

// Measures works out which measures to advise for a payment, from each [Reason] of its check. It
// keeps the advice about the payer separate from the advice about the payee's money. The zero value
// is ready to use.
type Measures struct {
	strictest, payer, money Advice
	prepayments             Prepayments
}

// AddReason adds the advice of a reason. For appliesToPayer, see [Reason.AppliesToPayer].
func (m *Measures) AddReason(advice Advice, appliesToPayer bool) {
	m.strictest = max(m.strictest, advice)
	if appliesToPayer {
		m.payer = max(m.payer, advice)
	}
	if advice.IsAboutMoney() {
		m.money = max(m.money, advice)
	}
}

// AddPrepayments adds the result for one identifier of the payee. Of several delays, the one that
// ends last applies.
func (m *Measures) AddPrepayments(p Prepayments) {
	total := &m.prepayments
	total.WarnsPayer = total.WarnsPayer || p.WarnsPayer
	if p.Delays && (!total.Delays || total.Until != 0 && (p.Until == 0 || p.Until > total.Until)) {
		total.Delays, total.Until = true, p.Until
	}
}

// Advice returns the strictest advice of the reasons, with one exception. The advice
// delay_settlement or hold_funds lets the payment proceed, so it must not hide a step_up or limit
// that concerns the payer. In that case Advice returns the payer's advice, and only
// [Measures.Settlement] returns the advice for the money.
//
// Nodes use it only up to protocol 10. Clients up to v0.6.0 use it under every protocol.
func (m *Measures) Advice() Advice {
	if m.strictest.IsAboutMoney() && (m.payer == StepUp || m.payer == Limit) {
		return m.payer
	}
	return max(Allow, m.strictest)
}

// Settlement returns the advice for the payee's money, or zero. If the advice has a fixed end, it
// also returns that time.
func (m *Measures) Settlement() (advice Advice, until int64) {
	if m.money == 0 && m.prepayments.Delays {
		return DelaySettlement, m.prepayments.Until
	}
	return m.money, 0
}

// WarnsPayer reports whether the payer should be shown [PayerWarning].
func (m *Measures) WarnsPayer() bool { return m.prepayments.WarnsPayer }

// EndangersPrepayments reports whether a risk code means that a merchant may keep prepaid money and
// never deliver. These codes are 09 (fraudulent closure), 13 (takes part in fraud) and 14 (bankrupt
// or closed).
func EndangersPrepayments(code uint16) bool { return code == 9 || code == 13 || code == 14 }

// If a merchant is reported for putting customers' prepayments at risk, its settlement is delayed
// for [MaxUnconfirmedDelayMillis]. Reporting the merchant again must not restart this delay. A new
// report overwrites the listing's dates, so the delay cannot be computed from them.
//
// Instead, from protocol 8 on, a listing stores the start of its delay in [Listing.DelayFrom]. The
// start never moves to a later time, and a new listing inherits it from the listing that it
// replaces. If several listings apply, [DelayEnd] uses the earliest start.
//
// The start depends on the report's body, which may have been erased by the time the ledger is
// replayed. So the start is also recorded in the ledger, in the item's outcome.

// delayMarker is the byte that precedes [Listing.DelayFrom] in a listing's record. It differs from
// the other bytes that can appear there: cleanMarker, suspendedImportMarker, and the flags of a [Case].
const delayMarker = 0x81

// outcomeHasDelayFlag is a flag in the status byte of an encoded outcome. It means that
// [Outcome.DelayFrom] comes next.
const outcomeHasDelayFlag = 0x80

func appendDelayStart(dst []byte, from int64) []byte {
	if from == 0 {
		return dst
	}
	return putI64(append(dst, delayMarker), from)
}

// readDelayStart reads what appendDelayStart wrote.
func readDelayStart(r *reader) int64 {
	if !r.skipMarker(delayMarker) {
		return 0
	}
	return readDelayTime(r)
}

func readDelayTime(r *reader) int64 {
	from := r.i64()
	if r.err == nil && (from <= 0 || from > MaxTimeMillis) {
		r.fail("invalid delay start time %d", from)
	}
	return from
}

// earlierStart returns the earlier of two times, ignoring a time that is zero.
func earlierStart(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// canStartDelay reports whether an item with this status created a listing or replaced its body.
func (s Status) canStartDelay() bool {
	return s == Created || s == CreatedAdditional || hasReplacedBody(s)
}

// findDelayStarts finds the start of the delay for each of the n items of a report. Call it before
// the report is applied, because the report may replace the earlier listings in the index.
func (s *stateMachine) findDelayStarts(first ItemID, n int) (err error) {
	report := &s.cmd.Items[first.Item]
	if report.Op != ItemPublish || !EndangersPrepayments(report.Code) || s.net.Protocol < FirstProtocolWithSettlement {
		return nil
	}
	if s.delayStarts == nil {
		s.delayStarts = make([]int64, len(s.cmd.Items))
		if s.policy, err = LoadPolicy(s); err != nil {
			return err
		}
	}
	for i := int(first.Item); i < int(first.Item)+n && err == nil; i++ {
		if s.recorded != nil {
			s.delayStarts[i] = s.recordedOutcome(i).DelayFrom
		} else {
			s.delayStarts[i], err = s.findDelayStart(report, s.cmd.Items[i].Kind, s.entry.Signed.Bodies[i])
		}
	}
	return err
}

// findDelayStart returns the start of the delay for one identifier of a report, or zero.
func (s *stateMachine) findDelayStart(report *Item, kind Kind, body Body) (int64, error) {
	var content ListingBody
	if isValid := kind.Valid() && s.validatePlainToken(Scope{}, body) == nil && content.decode(body.Data) == nil; !isValid {
		return 0, nil // the item is refused later
	}
	from := int64(0)
	if s.policy.mayBeCredible(&content) {
		from = min(max(s.now, content.Effective), MaxTimeMillis)
	}
	id, found, err := s.Find(ListingKey{Kind: kind, Token: content.Token, Reporter: s.cmd.Author, List: report.List, Code: report.Code})
	if err != nil || !found {
		return from, err
	}
	previous, err := LoadListing(s, id)
	if err != nil || previous == nil {
		return from, err
	}
	return earlierStart(from, previous.DelayFrom), nil
}

// mayBeCredible reports whether b is strong enough to lead to [StepUp] by itself. A weaker report
// must not start the delay, because a delay is never restarted. It might already be over when a
// report with evidence arrives.
//
// The replicated state depends on the result, so this function must stay the same even if
// [Policy.Weigh] changes.
func (p *Policy) mayBeCredible(b *ListingBody) bool {
	tier := b.Tier
	if b.Part == CaseRoleLinked {
		tier = 0
	}
	return b.Part != CaseRoleVictim && b.Action >= StepUp && b.Category != CategoryName && p.Tiers[tier] >= p.StepUp
}

// startSettlementDelay sets l.DelayFrom to the start that findDelayStarts found for the item,
// unless l has an earlier start.
func (s *stateMachine) startSettlementDelay(l *Listing, id ItemID) {
	if s.delayStarts != nil {
		l.DelayFrom = earlierStart(l.DelayFrom, s.delayStarts[id.Item])
	}
}

// recordDelayStarts copies the start of each item's delay into the item's outcome.
func (s *stateMachine) recordDelayStarts() {
	for i := range s.outcomes {
		out := &s.outcomes[i]
		if out.DelayFrom = 0; s.delayStarts != nil && out.Status.canStartDelay() {
			out.DelayFrom = s.delayStarts[i]
		}
	}
}

// delayStartAfterUndo returns the listing's delay start after an [Undo], the command that reverts a
// reporter's changes. An undo can bring back a listing that has ended, and that must not start a
// fresh delay. So if an ended listing has no delay start, its report time is used.
func (l *Listing) delayStartAfterUndo(now int64) int64 {
	if l.DelayFrom == 0 && EndangersPrepayments(l.Item.Code) && l.StateAt(now).Terminal() {
		return l.ReportedAt
	}
	return l.DelayFrom
}
