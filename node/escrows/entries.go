package escrows

import (
	"errors"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/node/inbox"
	"github.com/risknet/risknet/risk"
)

// maxEndedAge limits how late the inbox may announce that an escrow has ended.
const maxEndedAge = 7 * 24 * time.Hour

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
		errs = append(errs,
			s.setTask("escrow-decide-", v, escrow.NeedsDecision(v, now), &apiv1.InboxEntry{What: "escrow_decide", Count: v.KeptOrders, DueMs: v.DecideByMs}),
			s.setTask("escrow-expiring-", v, escrow.ExpiresSoon(v, now), &apiv1.InboxEntry{What: "escrow_expiring", Count: v.KeptOrders, DueMs: v.ExpiresAtMs}),
			s.setTask("escrow-due-", v, v.ToDoOrders > 0, &apiv1.InboxEntry{What: "escrow_due", Count: v.ToDoOrders}),
			s.setTask("escrow-key-", v, v.NeedsMerchant, &apiv1.InboxEntry{What: "escrow_needs_merchant"}),
			s.setTask("escrow-suspended-", v, v.State == escrow.Suspended, &apiv1.InboxEntry{What: "escrow_suspended", DueMs: v.SuspendedUntilMs}),
			s.addEndedEntry(v, now))
	}
	return errors.Join(errs...)
}

// setTask keeps an inbox entry open while its task exists, and closes it afterwards. If a person
// closes the entry while the task still exists, the entry is reopened a day later. It is reopened
// at once if the task's count grows, or if the task is to make a decision.
func (s *Service) setTask(prefix string, v *apiv1.Escrow, hasTask bool, task *apiv1.InboxEntry) error {
	id := prefix + v.Id
	old := s.Inbox.Get(id)
	if !hasTask {
		return s.closeEntry(old)
	}
	now := s.now()
	// SinceMs is zero if closeEntry closed the entry because its task had gone. It stays set if a
	// person closed the entry.
	isNewTask := old.GetSinceMs() == 0 || old.DueMs != task.DueMs
	isOverdue := task.DueMs != 0 && now >= task.DueMs
	needsAction := isNewTask || old.State == inbox.StateDone && (task.Count > old.Count || escrow.WaitsForDecision(task)) ||
		(isOverdue || old.State == inbox.StateDone) && now-old.AtMs >= (24*time.Hour).Milliseconds()
	if !needsAction && old.Count == task.Count {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		if isNewTask {
			e.SinceMs = now
		}
		e.What, e.Count, e.DueMs = task.What, task.Count, task.DueMs
		describeEscrow(e, v)
		return needsAction
	})
}

func describeEscrow(e *apiv1.InboxEntry, v *apiv1.Escrow) {
	e.Escrow, e.Kind, e.Token, e.Code = v.Id, risk.KindMerchant.String(), v.Token, v.Code
}

// closeEntry closes an entry whose task does not exist any more. The entry may be nil.
func (s *Service) closeEntry(old *apiv1.InboxEntry) error {
	if old.GetSinceMs() == 0 {
		return nil
	}
	return s.Inbox.Put(old.Id, func(e *apiv1.InboxEntry) bool {
		e.State, e.SinceMs, e.DueMs = inbox.StateDone, 0, 0
		return false
	})
}

// addEndedEntry creates an inbox entry for an escrow that ended because the merchant's blacklist
// entry (listing) ended. A person closes the entry after informing the merchant.
func (s *Service) addEndedEntry(v *apiv1.Escrow, now int64) error {
	id := "escrow-ended-" + v.Id
	// ByManualDecision means that a person ended the escrow.
	if v.State != escrow.Ended || v.EndReason == escrow.ByManualDecision || now-v.EndedAtMs > maxEndedAge.Milliseconds() || s.Inbox.Get(id) != nil {
		return nil
	}
	return s.Inbox.Put(id, func(e *apiv1.InboxEntry) bool {
		e.What, e.Reason = "escrow_ended", v.EndReason
		describeEscrow(e, v)
		return true
	})
}

// candidate is a merchant that may need an escrow: the institution watches it, and it is listed.
type candidate struct {
	token *apiv1.AskedToken
	// evaluatedAt is when its listings were last read; zero if they have changed since.
	evaluatedAt int64
	code        uint32 // risk type if the listings permit an escrow, else zero
}

// evaluationInterval is how often the listings of a candidate are reread. Rereading is needed
// because the mere passage of time can change a listing.
const evaluationInterval = time.Minute

// updateSuggestions creates an inbox entry that suggests an escrow when the listings of a
// watched merchant begin to permit one. To find such merchants, it reads only the inbox entries
// that have changed. That suffices because each new listing of a watched merchant changes the
// merchant's entry.
func (s *Service) updateSuggestions() error {
	changed, _ := s.Inbox.After(s.inboxCursor, 2*inbox.MaxEntries, nil)
	for _, e := range changed {
		s.inboxCursor = max(s.inboxCursor, e.Cursor)
		if e.Kind == risk.KindMerchant.String() && e.Token != nil && isAboutWatchedSubject(e) {
			s.candidates[fmt.Sprintf("escrow-possible-%x", e.Token.Token)] = &candidate{token: e.Token}
		}
	}
	var errs []error
	for id, c := range s.candidates {
		errs = append(errs, s.updateSuggestion(id, c))
	}
	return errors.Join(errs...)
}

// isAboutWatchedSubject reports whether e concerns a merchant or customer of this institution.
// Entries about payments do not qualify. They can concern another institution's merchant that one
// of our customers has paid.
func isAboutWatchedSubject(e *apiv1.InboxEntry) bool {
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
		delete(s.candidates, id) // the next change of the merchant's entry adds it again
		return nil
	}
	if old.GetSinceMs() != 0 {
		if old.State == inbox.StateDone { // a person has decided against an escrow
			delete(s.candidates, id)
		}
		return nil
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
	// The Reference of an end event holds the reason for the end.
	return last != nil && (last.End == nil || last.End.Reference == escrow.ByManualDecision)
}
