package escrows

import (
	"errors"
	"strings"
	"time"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// endNoticePeriod keeps old escrows out of the inbox. An escrow that ended longer ago than this gets
// no entry about its end.
const endNoticePeriod = 7 * 24 * time.Hour

// updateEntries creates, updates and closes the inbox entries of all escrows. Each call compares
// the entries with the current state of the escrows, so an update missed because of a crash is made
// on the next call.
func (s *Service) updateEntries() error {
	s.book.lock()
	var views []*apiv1.Escrow
	for _, stored := range s.book.list() {
		views = append(views, s.view(stored))
	}
	s.book.mu.Unlock()
	var errs []error
	now := s.now()
	for _, v := range views {
		// KeptOrders counts the orders whose money is still withheld.
		errs = append(errs,
			s.setDecisionTask(v, now),
			s.setTask("escrow-expiring-", v, escrow.ExpiresSoon(v, now), &apiv1.InboxEntry{What: "escrow_expiring", Count: v.KeptOrders, DueMs: v.ExpiresAtMs}),
			s.setTask("escrow-due-", v, v.ToDoOrders > 0, &apiv1.InboxEntry{What: "escrow_due", Count: v.ToDoOrders}),
			s.setTask("escrow-key-", v, v.NeedsMerchant, &apiv1.InboxEntry{What: "escrow_needs_merchant"}),
			s.setTask("escrow-suspended-", v, v.SuspendedUntilMs != 0, &apiv1.InboxEntry{What: "escrow_suspended", DueMs: v.SuspendedUntilMs}),
			s.addEndedEntry(v, now))
	}
	return errors.Join(errs...)
}

// setDecisionTask maintains the entry that asks a person to decide about the orders.
//
// A decision that is due early, because of an expiry or a suspension, has an entry with another id. Stored
// entries and siblings use both ids.
func (s *Service) setDecisionTask(v *apiv1.Escrow, now int64) error {
	task := &apiv1.InboxEntry{What: "escrow_decide", Count: v.KeptOrders, DueMs: v.DecideByMs}
	if escrow.WaitsForPerson(v) {
		task.Reason = escrow.Suspended
	}
	usualDueMs := v.StartedAtMs + escrow.DecideAfter.Milliseconds()
	isPostponed := v.Words != ""
	isEarly := !isPostponed && v.DecideByMs < usualDueMs
	needsDecision := escrow.NeedsDecision(v, now)

	return errors.Join(
		s.setTask("escrow-decide-early-", v, needsDecision && isEarly, task),
		s.setTask("escrow-decide-", v, needsDecision && !isEarly, task))
}

// setTask opens an inbox entry for a pending task, and closes the entry when the task is gone. If a
// person closes the entry too early, it is reopened a day later. It is reopened immediately if the
// task's count grows or the task requires a decision.
func (s *Service) setTask(prefix string, v *apiv1.Escrow, hasTask bool, task *apiv1.InboxEntry) error {
	id := prefix + v.Id
	old := s.Inbox.Get(id)
	if !hasTask {
		return s.closeEntry(old)
	}
	now := s.now()
	// closeEntry resets SinceMs to zero. Closing an entry manually leaves SinceMs unchanged.
	isNewTask := old.GetSinceMs() == 0 || old.DueMs != task.DueMs
	isOverdue := task.DueMs != 0 && now >= task.DueMs
	needsAction := isNewTask || old.State == inbox.StateDone && (task.Count > old.Count || escrow.WaitsForDecision(task)) ||
		(isOverdue || old.State == inbox.StateDone) && now-old.AtMs >= (24*time.Hour).Milliseconds()
	if !needsAction && old.Count == task.Count && old.Reason == task.Reason {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if isNewTask {
			e.SinceMs = now
		}
		e.What, e.Count, e.DueMs, e.Reason = task.What, task.Count, task.DueMs, task.Reason
		describeEscrow(e, v)
		return needsAction
	})
}

func describeEscrow(e *apiv1.InboxEntry, v *apiv1.Escrow) {
	e.Escrow, e.Kind, e.Token, e.Code = v.Id, risk.KindMerchant.String(), v.Token, v.Code
}

// closeEntry closes an entry whose task no longer exists. The entry may be nil.
func (s *Service) closeEntry(old *apiv1.InboxEntry) error {
	if old.GetSinceMs() == 0 {
		return nil
	}
	return s.Inbox.Put(old.Id, func(e *apiv1.InboxEntry) bool {
		e.State, e.SinceMs, e.DueMs = inbox.StateDone, 0, 0
		return false
	})
}

// addEndedEntry creates an inbox entry for an escrow that ended because the merchant's listing
// ended. A person closes the entry after informing the merchant.
func (s *Service) addEndedEntry(v *apiv1.Escrow, now int64) error {
	id := "escrow-ended-" + v.Id
	old := s.Inbox.Get(id)
	if v.State != escrow.Ended && old != nil && old.State != inbox.StateDone { // it withholds orders again
		return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
			e.State = inbox.StateDone
			return false
		})
	}
	isRecentEnd := v.State == escrow.Ended && now-v.EndedAtMs <= endNoticePeriod.Milliseconds()
	if !isRecentEnd || v.EndReason == escrow.ByManualDecision || old.GetReason() == v.EndReason {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		e.What, e.Reason = "escrow_ended", v.EndReason
		describeEscrow(e, v)
		return true
	})
}

// candidate is a listed merchant of this institution that may need an escrow.
type candidate struct {
	token *apiv1.AskedToken
	// evaluatedAt is when the listings were last read. It is reset to zero when they change.
	evaluatedAt int64
	code        uint32 // risk type if the listings permit an escrow, else zero
}

// evaluationInterval is how often the listings of a candidate are reread. A listing can change
// over time without any command, for example by expiring.
const evaluationInterval = time.Minute

// updateEscrowSuggestions suggests an escrow in the inbox when one of the institution's merchants becomes
// eligible. Every new listing of such a merchant updates the merchant's inbox entry, so only
// changed entries need to be read.
func (s *Service) updateEscrowSuggestions() error {
	changed, _ := s.Inbox.After(s.inboxCursor, 2*inbox.MaxEntries, nil)
	for _, e := range changed {
		s.inboxCursor = max(s.inboxCursor, e.Cursor)
		if e.Kind == risk.KindMerchant.String() && e.Token != nil && isAboutOwnSubject(e) {
			// An entry's id has the merchant's first token, and outlasts a key rotation.
			id, token := "escrow-possible-"+e.Id[strings.LastIndexByte(e.Id, '-')+1:], e.Token
			if known := s.escrowCandidates[id]; known != nil && known.token.Epoch > token.Epoch {
				token = known.token
			}
			s.escrowCandidates[id] = &candidate{token: token}
		}
	}
	var errs []error
	for id, c := range s.escrowCandidates {
		errs = append(errs, s.updateSuggestion(id, c))
	}
	return errors.Join(errs...)
}

// isAboutOwnSubject reports whether e concerns a merchant or customer of this institution.
// Entries about payments do not qualify, because the payee may be another institution's merchant.
func isAboutOwnSubject(e *apiv1.InboxEntry) bool {
	return strings.HasPrefix(e.What, "subject_") || e.What == "escrow_possible"
}

func (s *Service) updateSuggestion(id string, c *candidate) error {
	tokens, now := []*apiv1.AskedToken{c.token}, s.now()
	if now-c.evaluatedAt >= evaluationInterval.Milliseconds() || now < c.evaluatedAt {
		listings, _, err := s.Merchants.Listings(tokens, now)
		if err != nil {
			return err
		}
		if c.evaluatedAt, c.code = now, 0; listings.JustifiesEscrow() {
			c.code = listings.WorstRiskCode()
		}
	}
	old := s.Inbox.Get(id)
	if c.code == 0 || s.isOpenOrEndedManually(tokens) {
		if err := s.closeEntry(old); err != nil {
			return err
		}
		delete(s.escrowCandidates, id) // added again when the merchant's entry changes
		return nil
	}
	if old.GetSinceMs() != 0 {
		if old.State == inbox.StateDone { // a person has decided against an escrow
			delete(s.escrowCandidates, id)
		}
		if old.Token.GetEpoch() >= c.token.Epoch {
			return nil
		}
		return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
			e.Token = c.token
			return false
		})
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		e.What, e.Kind, e.Token, e.Code, e.SinceMs = "escrow_possible", risk.KindMerchant.String(), c.token, c.code, now
		return true
	})
}

// isOpenOrEndedManually reports whether a merchant's latest escrow is still open, or was ended
// manually.
func (s *Service) isOpenOrEndedManually(tokens []*apiv1.AskedToken) bool {
	s.book.mu.Lock()
	defer s.book.mu.Unlock()
	var last *escrow.State
	for _, stored := range s.book.escrows {
		if state := stored.state; state != nil && state.IsAbout(tokens) && (last == nil || state.Start.AtMs > last.Start.AtMs) {
			last = state
		}
	}
	// End.Reference is the reason why the escrow ended.
	return last != nil && (last.End == nil || last.End.Reference == escrow.ByManualDecision)
}
