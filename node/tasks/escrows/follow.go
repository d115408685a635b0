package escrows

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// states returns the states of all escrows.
func (s *Service) states() (list []*escrow.State) {
	s.book.lock()
	defer s.book.mu.Unlock()
	for _, stored := range s.book.list() {
		list = append(list, stored.state)
	}
	return list
}

// syncAllWithListings suspends, resumes and ends escrows as their merchants' listings change. Each
// node does this independently.
func (s *Service) syncAllWithListings() error {
	var errs []error
	for _, state := range s.states() {
		errs = append(errs, s.syncWithListings(state))
	}
	return errors.Join(errs...)
}

// syncWithListingsByID is like syncAllWithListings, but for a single escrow. It prevents an API call
// from acting on an escrow whose listing has just ended.
func (s *Service) syncWithListingsByID(id string) error {
	s.book.lock()
	stored, err := s.book.findEscrow(id)
	if err != nil {
		s.book.mu.Unlock()
		return err
	}
	state := stored.state
	s.book.mu.Unlock()
	if s.Ready() != nil {
		return nil
	}
	return s.syncWithListings(state)
}

func (s *Service) syncWithListings(state *escrow.State) error {
	if state.End != nil && !s.withholdsOrders(state) {
		return nil
	}
	event, err := s.eventFromListings(state)
	if err != nil || event == nil {
		return err
	}
	if event.What == escrow.End {
		// While this node was down, the others may have resumed the escrow and suspended it anew.
		s.events.Refresh(context.Background()) // waits a second at most
	}
	return s.saveEvents(func() ([]*escrow.Event, error) {
		if stored := s.book.escrows[event.Escrow]; stored == nil || stored.state != state { // the escrow has changed meanwhile
			return nil, nil
		}
		return []*escrow.Event{event}, nil
	})
}

// eventFromListings returns a rekey, suspend, resume or end event if the merchant's listings require one.
// Otherwise it returns nil.
func (s *Service) eventFromListings(state *escrow.State) (*escrow.Event, error) {
	now := s.TrustedTime.DeletionTime(s.now()) // an end is final, so no deadline may pass by a wrong clock
	listings, size, err := s.Merchants.Listings(state.Tokens, now)
	if err != nil || size < state.LedgerSize {
		return nil, err
	}
	event := &escrow.Event{Escrow: state.Start.Escrow, LedgerSize: size}
	isJustified, isSuspended := listings.JustifiesEscrow(), state.SuspendedUntil != 0
	finding := listings.Finding(state)
	moved := slices.IndexFunc(listings.All, func(l *risk.ListingDetail) bool {
		return len(l.Body.FormerTokens) > 0 && uint32(l.Body.Epoch) > escrow.NewestToken(state.Tokens).GetEpoch()
	})
	switch {
	case moved >= 0 && state.End == nil: // so the escrow outlasts any number of keys
		body := &listings.All[moved].Body
		event.What, event.Acquirer, event.Tokens = escrow.Rekey, state.Acquirer, []*apiv1.AskedToken{{Epoch: uint32(body.Epoch), Token: body.Token[:]}}
	case state.End != nil && (isJustified || finding == ""): // a deadline has ended it, so only a finding still matters
		return nil, nil
	case isJustified && isSuspended:
		event.What = escrow.Resume
	case isJustified:
		return nil, nil
	case s.mustReenterMerchantNumber(state) && (isSuspended || !listings.AreSuspended()):
		// The merchant may still be listed. After a key rotation, the merchant number has a new
		// hash, and listings under the old hash are withdrawn. Wait until a person reenters the
		// number, so that the escrow gets the new hash.
		return nil, nil
	case finding != "":
		event.What, event.Reference = escrow.End, finding
	case !state.HasLastingSuspension:
		event.What, event.Reference, event.UntilMs = escrow.Suspend, escrow.ListingExpired, listings.Now+escrow.MaxSuspension.Milliseconds()
	case listings.Now < state.SuspendedUntil, s.withholdsOrders(state):
		return nil, nil
	case listings.AreSuspended():
		event.What, event.Reference = escrow.End, escrow.ListingSuspended
	default:
		event.What, event.Reference = escrow.End, listings.EndReason(state.Start.AtMs)
	}
	return event, nil
}

func (s *Service) withholdsOrders(state *escrow.State) bool {
	s.book.lock()
	defer s.book.mu.Unlock()
	stored, err := s.book.findEscrow(state.Start.Escrow)
	return err == nil && stored.cachedView().KeptOrders > 0
}

// saveRefundEvents stores events for the refunds that result from holds. A hold is a request from the
// buyer's institution not to pay out an order. A hold can end in a refund to the buyer.
func (s *Service) saveRefundEvents() error {
	return s.saveEvents(func() (events []*escrow.Event, err error) {
		for number := range s.book.ordersWithUnsavedRefunds {
			for _, e := range s.book.order(number).Unsaved {
				events = append(events, proto.CloneOf(e))
			}
		}
		return events, nil
	})
}

// removeExpired deletes the escrows that have ended, have no unsettled money, and have not changed
// for [escrow.Retention].
func (s *Service) removeExpired() error {
	if ids := s.expiredRecords(); len(ids) > 0 {
		return s.events.Remove(ids...)
	}
	return nil
}

func (s *Service) expiredRecords() (ids []string) {
	s.book.lock()
	defer s.book.mu.Unlock()
	isExpired, cutoff := map[string]bool{}, s.DeletionTime()-escrow.Retention.Milliseconds()
	for id, stored := range s.book.escrows {
		if stored.lastEventAt > cutoff || stored.state != nil && stored.state.End == nil {
			continue
		}
		isExpired[id] = true
		for _, o := range stored.orders {
			// A missing state means that a crash interrupted an earlier deletion.
			isExpired[id] = isExpired[id] && (o.Open == 0 || stored.state == nil)
		}
		if !isExpired[id] {
			delete(isExpired, id)
		}
	}
	if len(isExpired) == 0 {
		return nil
	}
	for id, e := range s.book.eventsByRecordID {
		if isExpired[e.Escrow] {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int {
		return deletionRank(s.book.eventsByRecordID[a]) - deletionRank(s.book.eventsByRecordID[b])
	})
	return ids
}

// deletionRank orders the deletion of an escrow's events, so that a crash may interrupt it anywhere.
func deletionRank(e *escrow.Event) int {
	switch e.What {
	case escrow.Start:
		// Without its start, an escrow does not exist. Without only its end, it would run again, and
		// without only a payout, an order would be due again.
		return 0
	case escrow.Add:
		// The other events of an order are found through this one.
		return 2
	}
	return 1
}
