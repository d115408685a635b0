package partners

import (
	"cmp"
	"errors"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/node/tasks/messages"
)

// A hold stops the payout for a purchase order. Holds that were requested together for one merchant
// form a group, and share their inbox entries.

// maxEndedAge keeps old holds and warnings out of the inbox. If they ended longer ago than this,
// they get no new entry.
const maxEndedAge = 7 * 24 * time.Hour

// endedLongAgo reports whether a hold ended more than maxEndedAge ago. If its money was returned
// later, the return counts as the end.
func endedLongAgo(h *apiv1.Hold, now int64) bool {
	return h.EndedAtMs != 0 && now-max(h.EndedAtMs, h.ReturnedAtMs) > maxEndedAge.Milliseconds()
}

// updateInboxEntries creates or updates the inbox entries of holds and warnings that have changed.
func (s *Service) updateInboxEntries(changedThreads []string) error {
	s.entryLock.Lock()
	defer s.entryLock.Unlock()
	var errs []error
	groups := map[string]bool{}
	for _, threadID := range changedThreads {
		t := s.messageStore.Thread(threadID, s.Institution())
		now := s.Now().UnixMilli()
		errs = append(errs, s.reportConflicts(t.Messages))
		if h := partner.HoldOf(t.Messages, now); h != nil {
			errs = append(errs, s.updateHoldEntryAndReminder(t, h))
			for _, relatedThread := range s.messageStore.ThreadsOfOrder(h.Order, s.Institution(), func(first *apiv1.PartnerMessage) bool { return partner.GroupOf(first) != "" }) {
				other := partner.HoldOf(relatedThread.Messages, now)
				groups[other.Group] = true
				if other.Id != h.Id && other.IsOpen() && h.Held > 0 {
					// Money was held for this order, so the other request may now need an entry
					// separate from its group; see wasHeldBefore.
					errs = append(errs, s.updateHoldEntryAndReminder(relatedThread, other))
				}
			}
		} else if partner.WarningOf(t.Messages, now) != nil {
			errs = append(errs, s.updateWarningEntry(s.viewWarning(t)))
		}
	}
	for group := range groups {
		errs = append(errs, s.updateGroupEntries(group))
	}
	return errors.Join(errs...)
}

// updateHoldEntryAndReminder updates the inbox entries about a single hold, as opposed to those about its
// group.
func (s *Service) updateHoldEntryAndReminder(t messages.Thread, h *partner.HoldState) error {
	hold := s.viewHold(t)
	s.schedule.record(hold, s.Now().UnixMilli())
	err := s.updateHoldEntry(hold, h.WaitsForPerson())
	if usesGroupEntries(hold) {
		return err
	}
	return errors.Join(err, s.updateExpiryReminder(hold.Id, []*apiv1.Hold{hold}, 0))
}

// updateOpenEntries permits the holds that qualify for automatic approval, and updates the
// entries of all open holds and warnings. This completes the work of a process that was killed just
// after storing a message.
func (s *Service) updateOpenEntries() error {
	var openIDs []string
	var errs []error
	now := s.Now().UnixMilli()
	for _, t := range s.messageStore.ThreadsAfter(0, s.Institution(), partner.IsOpening) {
		errs = append(errs, s.reportConflicts(t.Messages))
		if h := partner.HoldOf(t.Messages, now); h != nil && h.IsOpen() {
			openIDs = append(openIDs, t.About)
		} else if h != nil {
			s.schedule.record(h.ViewFor(s.Institution()), now)
		} else if w := partner.WarningOf(t.Messages, now); w != nil && w.EndedAtMs == 0 {
			openIDs = append(openIDs, t.About)
		}
	}
	return errors.Join(errors.Join(errs...), s.permitHoldsWithinLimits(openIDs), s.updateInboxEntries(openIDs))
}

// holdEntryKind returns the kind of inbox entry that a hold needs, or "" if nobody has to act.
func holdEntryKind(hold *apiv1.Hold, waitsForPerson bool) (kind string) {
	switch {
	case hold.Received && hold.State == partner.Asked && waitsForPerson:
		kind = "hold_asked"
	case hold.Received && (hold.ToDo == partner.ToHold || hold.ToDo == partner.ToExtend) && hold.AllowedBy != automaticApprover: // automatically permitted holds need no entry
		kind = "hold_allowed"
	case hold.Received && waitsForPerson:
		kind = "hold_longer"
	case hold.Received && hold.ToDo == partner.ToRelease:
		kind = "hold_withdrawn"
	case hold.Received && hold.State == partner.Expired:
		kind = "hold_expired"
	case hold.Received || hold.State == partner.Asked: // nobody here has to act
	case hold.EndedAtMs != 0 && hold.Held != 0:
		kind = "hold_ended"
	case hold.State == partner.Lapsed && !hold.Withdrawn:
		kind = "hold_lapsed"
	case !hold.Withdrawn:
		kind = "hold_answered"
	}
	return kind
}

// entryDeadline returns the deadline of a hold's inbox entry of the given kind, or 0 if it has none.
func entryDeadline(hold *apiv1.Hold, kind string) int64 {
	switch {
	case kind == "hold_asked", kind == "hold_allowed" && hold.Held == 0:
		return hold.AnswerByMs
	case hold.EndedAtMs == 0:
		return hold.HeldUntilMs
	}
	return 0
}

// updateHoldEntry updates a hold's inbox entry, and closes the entry as soon as nobody has to act.
// For a hold that uses its group's entries, no entry is created, but an existing one is updated.
// Older releases created such entries.
func (s *Service) updateHoldEntry(hold *apiv1.Hold, waitsForPerson bool) error {
	id, kind := "hold-"+hold.Id, holdEntryKind(hold, waitsForPerson)
	if endedLongAgo(hold, s.Now().UnixMilli()) && s.Inbox.Get(id) == nil {
		return nil // e.g. an old hold that was copied after a disk replacement
	}
	if hold.Received && (hold.State == partner.Refused && partner.IsAskerError(hold.Reason) || s.Inbox.Get("not-theirs-"+hold.Partner) != nil) {
		s.partnersToRecount.Store(hold.Partner, nil)
	}
	if (kind == "" || usesGroupEntries(hold)) && s.Inbox.Get(id) == nil {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if kind == "" {
			e.State, e.DueMs, e.Outcome, e.Reason = inbox.StateDone, 0, hold.State, hold.Reason
			return false
		}
		hasNewState, amount := e.What != kind || e.Outcome != hold.State, cmp.Or(hold.Held, hold.Amount)
		hasChangedDetails := !hold.Received && (hold.Longer != partner.Asked && e.Longer != hold.Longer || e.Amount != amount)
		needsAction := hasNewState || hasChangedDetails || e.State == inbox.StateDone && partner.WaitsForAnswer(e) // reopen an entry that an earlier answer closed
		e.What, e.Outcome, e.Partner, e.Hold, e.Order, e.Code = kind, hold.State, hold.Partner, hold.Id, hold.Order, hold.Code
		e.Amount, e.Currency, e.DueMs, e.Longer = amount, hold.Currency, entryDeadline(hold, kind), hold.Longer
		e.Reason = hold.Reason
		return needsAction
	})
}

// updateMistakenRequestEntries maintains one inbox entry for each partner that has requested holds
// by mistake. A request is mistaken if the order does not exist, or if the payer is not the
// partner's customer. The number of such requests is in the field NotTheirs.
func (s *Service) updateMistakenRequestEntries() error {
	var errs []error
	for name := range s.partnersToRecount.Range {
		s.partnersToRecount.Delete(name)
		record := s.partnerSummary(name.(string))
		errs = append(errs, s.Inbox.Put("not-theirs-"+record.Institution, func(e *apiv1.InboxEntry) bool {
			needsAction := record.Received.NotTheirs > e.Count && e.State != inbox.StateNew
			if e.What, e.Partner, e.Count = "holds_not_theirs", record.Institution, record.Received.NotTheirs; e.Count == 0 { // the refusals were corrected
				e.State = inbox.StateDone
			}
			return needsAction
		}))
	}
	return errors.Join(errs...)
}

func (s *Service) updateWarningEntry(warning *apiv1.OrderWarning) error {
	kind := ""
	switch {
	case warning.Received && warning.EndedAtMs == 0:
		kind = "warning_received"
	case !warning.Received && (warning.State == partner.Confirmed || warning.State == partner.NotConfirmed):
		kind = "warning_answered"
	}
	id := "warning-" + warning.Id
	if warning.EndedAtMs != 0 && s.Now().UnixMilli()-warning.EndedAtMs > maxEndedAge.Milliseconds() && s.Inbox.Get(id) == nil {
		return nil
	}
	if kind == "" && s.Inbox.Get(id) == nil {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if kind == "" {
			e.State, e.Outcome = inbox.StateDone, warning.State
			return false
		}
		needsAction := e.What != kind
		e.Count = uint32(len(warning.Orders))
		e.What, e.Outcome, e.Partner, e.Warning, e.Order, e.Code = kind, warning.State, warning.Partner, warning.Id, warning.Orders[0], warning.Code
		return needsAction
	})
}
