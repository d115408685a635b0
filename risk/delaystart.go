package risk

import "cmp"

// One report that prepaid money is in danger delays a merchant's settlement for [FirstDelayMillis]. The reporter must
// not be able to restart this period. The dates of a listing cannot prevent a restart, because a new listing replaces
// an ended one in the index, and a revision replaces the body. So from protocol 8 on, a listing has the start of its
// delay in [Listing.DelayFrom]. It is never set to a later time, and a new listing takes it from the listing that it
// replaces. Listings with other keys stay in the index, and [DelayEnd] compares them.
//
// The start depends on the body, which a replay may lack. So the outcome of the item has it too.

// delayMark begins [Listing.DelayFrom] in a listing's record. It differs from cleanMark, and the
// flags of a [Case] are smaller.
const delayMark = 0x81

// delayFollows is added to the status of an outcome if [Outcome.DelayFrom] follows the status.
const delayFollows = 0x80

func appendDelayStart(dst []byte, from int64) []byte {
	if from == 0 {
		return dst
	}
	return putI64(append(dst, delayMark), from)
}

// readDelayStart reads the bytes of appendDelayStart.
func readDelayStart(r *reader) int64 {
	if len(r.rest) == 0 || r.rest[0] != delayMark {
		return 0
	}
	r.u8()
	return readDelayTime(r)
}

func readDelayTime(r *reader) int64 {
	from := r.i64()
	if r.err == nil && (from <= 0 || from > MaxTimeMillis) {
		r.fail("has a delay that starts at the impossible time %d", from)
	}
	return from
}

// earlierStart returns the earlier of two times, of which zero means none.
func earlierStart(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// canStartDelay reports whether an item with this status wrote the content of a listing.
func (s Status) canStartDelay() bool {
	return s == Created || s == CreatedParallel || hasReplacedBody(s)
}

// findDelayStarts finds the start of the delay for each of the n items of a report. Call it before
// the report is applied, because the report may replace the earlier listings in the index.
func (s *step) findDelayStarts(first ItemID, n int) (err error) {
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
			s.delayStarts[i] = s.recordedAt(i).DelayFrom
		} else {
			s.delayStarts[i], err = s.findDelayStart(report, s.cmd.Items[i].Kind, s.entry.Signed.Bodies[i])
		}
	}
	return err
}

// findDelayStart returns the start of the delay for one identifier of a report, or zero.
func (s *step) findDelayStart(report *Item, kind Kind, body Body) (int64, error) {
	var content ListingBody
	if isValid := kind.Valid() && content.decode(body.Data) == nil; !isValid {
		return 0, nil // the item is refused later
	}
	from := int64(0)
	if s.policy.mayBeCredible(&content) {
		from = min(max(s.now, content.Effective), MaxTimeMillis)
	}
	id, linked, err := s.Find(ListingKey{Kind: kind, Token: content.Token, Reporter: s.cmd.Author, List: report.List, Code: report.Code})
	if err != nil || !linked {
		return from, err
	}
	previous, err := LoadListing(s, id)
	if err != nil || previous == nil {
		return from, err
	}
	return earlierStart(from, previous.DelayFrom), nil
}

// mayBeCredible reports whether a report can lead to step_up by itself. A mere suspicion cannot, so it does not use
// up the delay of a later, proven report. The replicated state depends on the result, so this function must stay the
// same even if [Policy.Weigh] changes.
func (p *Policy) mayBeCredible(b *ListingBody) bool {
	tier := b.Tier
	if b.Part == PartLinked {
		tier = 0
	}
	return b.Part != PartVictim && b.Action >= StepUp && b.Category != CategoryName && p.Tiers[tier] >= p.StepUp
}

// startDelay gives a listing the start that findDelayStarts has found for an item.
func (s *step) startDelay(l *Listing, id ItemID) {
	if s.delayStarts != nil {
		l.DelayFrom = earlierStart(l.DelayFrom, s.delayStarts[id.Item])
	}
}

// recordDelayStarts writes the starts into the outcomes of the command.
func (s *step) recordDelayStarts() {
	for i := range s.outcomes {
		out := &s.outcomes[i]
		if out.DelayFrom = 0; s.delayStarts != nil && out.Status.canStartDelay() {
			out.DelayFrom = s.delayStarts[i]
		}
	}
}

// delayStartAfterUndo returns the start of the delay that a listing has after an undo. An undo puts an ended listing
// back into the index, possibly replacing a later listing whose delay has already elapsed. So the delay of such a
// listing counts as started.
func (l *Listing) delayStartAfterUndo(now int64) int64 {
	if l.DelayFrom == 0 && EndangersPrepayments(l.Item.Code) && l.StateAt(now).Terminal() {
		return l.ReportedAt
	}
	return l.DelayFrom
}
