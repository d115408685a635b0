package partners

import (
	"cmp"
	"errors"
	"slices"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
)

// A hold stops the payout for a purchase order. Holds that were requested together for one merchant
// form a group, and share their inbox entries.

// usesGroupEntries reports whether a hold is covered by the inbox entries of its group. A hold gets
// separate entries once the police or a court request an extension. h.Longer is the state of that
// request, and is empty if there is none.
func usesGroupEntries(h *apiv1.Hold) bool { return h.Group != "" && h.Longer == "" }

func selectHolds(holds []*apiv1.Hold, isWanted func(*apiv1.Hold) bool) []*apiv1.Hold {
	return slices.DeleteFunc(slices.Clone(holds), func(h *apiv1.Hold) bool { return !isWanted(h) })
}

// updateGroupEntries creates or updates a group's inbox entry, and the entry that warns of its
// holds ending soon.
func (s *Service) updateGroupEntries(group string) error {
	allHolds := s.holdsOfGroup(group)
	holds := selectHolds(allHolds, usesGroupEntries)
	kind, relevantHolds := groupEntryKind(holds)
	id, now := "holds-"+group, s.Now().UnixMilli()
	reminderErr := s.updateExpiryReminder(group, holds, len(allHolds))
	isOld := !slices.ContainsFunc(relevantHolds, func(h *apiv1.Hold) bool { return !endedLongAgo(h, now) })
	if s.Inbox.Get(id) == nil && (kind == "" || isOld) {
		return reminderErr
	}
	return errors.Join(reminderErr, s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if kind == "" {
			e.State, e.DueMs = inbox.StateDone, 0
			e.Outcome, e.Reason = commonState(holds)
			return false
		}
		previousKind, previousCount, previousOutcome := e.What, e.Count, e.Outcome
		fillEntryFromHolds(e, kind, relevantHolds, len(allHolds))
		for _, h := range relevantHolds {
			if due := entryDeadline(h, kind); due != 0 {
				e.DueMs = min(cmp.Or(e.DueMs, due), due)
			}
		}
		hasNewOutcome := !relevantHolds[0].Received && e.Outcome != previousOutcome
		return previousKind != kind || e.Count > previousCount || hasNewOutcome || e.State == inbox.StateDone && partner.WaitsForAnswer(e)
	}))
}

// groupEntryKind returns the kind of inbox entry that a group needs, and the holds that the entry
// is about. The kind is empty if nobody has to act. The institution that received the requests sees
// its most urgent task. The requester is notified when all requests have been answered, and again
// when all holds have ended.
func groupEntryKind(holds []*apiv1.Hold) (kind string, relevantHolds []*apiv1.Hold) {
	if len(holds) == 0 {
		return "", nil
	}
	if holds[0].Received {
		for _, kind := range []string{"hold_asked", "hold_allowed", "hold_withdrawn", "hold_expired"} {
			if relevantHolds := selectHolds(holds, func(h *apiv1.Hold) bool { return holdEntryKind(h, h.ToDo == partner.ToLookUpOrder) == kind }); len(relevantHolds) > 0 {
				return kind, relevantHolds
			}
		}
		return "", nil
	}
	isHeld := func(h *apiv1.Hold) bool { return h.Held != 0 && h.EndedAtMs == 0 }
	// The first step that matches any hold decides. An empty kind means that it is too early to notify.
	for _, step := range []struct {
		kind    string
		matches func(*apiv1.Hold) bool
	}{
		{"", func(h *apiv1.Hold) bool { return h.State == partner.Asked }},
		{"hold_answered", func(h *apiv1.Hold) bool { return isHeld(h) && !h.Withdrawn }},
		{"", isHeld},
		{"hold_ended", func(h *apiv1.Hold) bool { return h.Held != 0 }},
		{"hold_lapsed", func(h *apiv1.Hold) bool { return h.State == partner.Lapsed && !h.Withdrawn }},
		{"hold_answered", func(h *apiv1.Hold) bool { return !h.Withdrawn }},
	} {
		if relevantHolds := selectHolds(holds, step.matches); len(relevantHolds) > 0 {
			return step.kind, relevantHolds
		}
	}
	return "", nil
}

// commonState returns the state and the reason shared by all holds. Each result is empty unless it
// is the same for every hold.
func commonState(holds []*apiv1.Hold) (state, reason string) {
	for i, h := range holds {
		if i == 0 {
			state, reason = h.State, h.Reason
		}
		if h.State != state {
			return "", ""
		}
		if h.Reason != reason {
			reason = ""
		}
	}
	return state, reason
}

// fillEntryFromHolds fills in an entry about a single hold or part of a group. groupSize is the size of
// the whole group.
func fillEntryFromHolds(e *apiv1.InboxEntry, kind string, holds []*apiv1.Hold, groupSize int) {
	first := holds[0]
	e.What, e.Partner, e.Code, e.DueMs = kind, first.Partner, first.Code, 0
	e.Amount, e.Currency = partner.Sum(holds)
	e.Outcome, e.Reason = commonState(holds)
	if !usesGroupEntries(first) {
		e.Hold, e.Order = first.Id, first.Order
		return
	}
	e.Group, e.GroupSize, e.Count = first.Group, uint32(groupSize), uint32(len(holds))
	if len(first.MerchantTokens) > 0 {
		e.Kind, e.Token = "merchant", first.MerchantTokens[0]
	}
}

// updateExpiryReminder creates the inbox entry that warns of holds ending soon, and closes it when no
// such hold is left.
func (s *Service) updateExpiryReminder(holdOrGroupID string, holds []*apiv1.Hold, groupSize int) error {
	id, now := "ending-"+holdOrGroupID, s.Now().UnixMilli()
	// The holds of a group were placed one after another, so they end at slightly different times.
	// Once the reminder for one hold is due, include all of them, so that the entry is not reopened
	// for each order.
	endingHolds := selectHolds(holds, func(h *apiv1.Hold) bool { return partner.EndNoticeAt(h) != 0 })
	if !slices.ContainsFunc(endingHolds, func(h *apiv1.Hold) bool { return partner.EndNoticeAt(h) <= now }) {
		endingHolds = nil
	}
	if len(endingHolds) == 0 && s.Inbox.Get(id) == nil {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if len(endingHolds) == 0 {
			e.State, e.DueMs, e.HoursLeft = inbox.StateDone, 0, 0
			e.Outcome, e.Reason = commonState(holds)
			return false
		}
		isFirstNotice := e.DueMs == 0
		fillEntryFromHolds(e, "hold_ending", endingHolds, groupSize)
		e.DueMs = slices.MinFunc(endingHolds, func(a, b *apiv1.Hold) int { return cmp.Compare(a.HeldUntilMs, b.HeldUntilMs) }).HeldUntilMs
		return isFirstNotice
	})
}
