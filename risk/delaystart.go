package risk

import "cmp"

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
