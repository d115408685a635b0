package risk

import "slices"

// A replay applies the commands of a ledger again. By then, some bodies are missing. They were
// destroyed because the law demanded it, or nobody keeps them because their listing was revised,
// extended, lifted or removed.
//
// If an item has its body, and the listing that it meets has one too, the outcome is computed as it
// was the first time. If one of them is missing, the outcome in the leaf says what can no longer be
// computed, such as which listing the item met and whether the content was the same. The clear
// parts are still validated, and the state digest in the leaf shows whether the rest was true.

// recordedOutcome returns the recorded outcome of item i. If the leaf has too few outcomes, the
// item is refused.
func (s *stateMachine) recordedOutcome(i int) Outcome {
	if i < len(s.recorded) {
		return s.recorded[i]
	}
	return Outcome{Status: Refused, Refusal: Malformed}
}

func (s *stateMachine) replay(id ItemID, item *Item, body Body, recorded Outcome) (Outcome, error) {
	s.recordedRemains, s.recordedStatus = recorded.Left, recorded.Status
	switch {
	case body.Erased() && recorded.Status == Refused:
		return recorded, nil
	case item.Op != ItemPublish:
		return s.applyItem(id, item, body) // its body only has to be text
	case recorded.Status == TooManyListings:
		return s.replayTooManyListings(item, recorded)
	case body.Erased():
		return s.replayErased(id, item, recorded)
	}
	if recorded.Status == Unchanged || recorded.Status == Extended || hasReplacedBody(recorded.Status) {
		blind, err := s.replayWithoutBody(id, item, body, recorded)
		if err != nil || blind {
			return recorded, err
		}
	}
	if recorded.Status == CreatedAdditional && s.net.Protocol >= firstProtocolWithSources { // the index may lack the other listing
		if err := s.validatePublication(item); err != nil {
			return Outcome{}, err
		}
		key, err := s.readKey(item, body)
		if err != nil {
			return Outcome{}, err
		}
		return recorded, s.create(id, item, body, &key, true)
	}
	return s.publish(id, item, body)
}

// replayWithoutBody applies the recorded outcome of an item that met a listing whose body is missing, and
// reports whether it did. If the item has replaced this body, the listing is added to the index
// again.
func (s *stateMachine) replayWithoutBody(id ItemID, item *Item, body Body, recorded Outcome) (bool, error) {
	l, err := LoadListing(s, recorded.Target)
	if err != nil || l == nil {
		return false, err
	}
	kept, err := s.effectiveBody(l)
	beside := l.Case != nil && l.Case.Beside // the index may lack the first listing of its key
	if err != nil || !kept.Erased() && !beside {
		return false, err
	}
	key, err := s.readKey(item, body)
	if err != nil {
		return false, err
	}
	if _, err := s.applyRecorded(id, item, body, recorded); err != nil {
		return false, err
	}
	if !hasReplacedBody(recorded.Status) {
		return true, nil // without a body, the listing stays out of the index
	}
	return true, s.restoreIndexEntry(l, key.Token)
}

func (s *stateMachine) replayErased(id ItemID, item *Item, recorded Outcome) (Outcome, error) {
	switch beside := recorded.Status == CreatedAdditional && s.net.Protocol >= firstProtocolWithSources; {
	case recorded.Status == Created || beside:
		if err := s.validatePublication(item); err != nil {
			return Outcome{}, err
		}
		return recorded, s.create(id, item, Body{}, nil, beside)
	case recorded.Status == Unchanged || recorded.Status == Extended || hasReplacedBody(recorded.Status):
		return s.applyRecorded(id, item, Body{}, recorded)
	default:
		return Outcome{}, refuse(BadField, "outcome", "no publication is %s", recorded.Status)
	}
}

// hasReplacedBody reports whether an item with this status has replaced the body of a listing.
func hasReplacedBody(status Status) bool { return status == Revised || status == WasRenewed }

// applyRecorded applies a recorded outcome to its listing, if the clear part of the item allows this.
func (s *stateMachine) applyRecorded(id ItemID, item *Item, body Body, recorded Outcome) (Outcome, error) {
	if err := s.validatePublication(item); err != nil {
		return Outcome{}, err
	}
	l := &Listing{ID: recorded.Target}
	raw, err := s.load(l.key(), l.read)
	switch {
	case err != nil:
		return Outcome{}, err
	case raw == nil:
		return Outcome{}, refuse(NotFound, "target", "no listing %s", recorded.Target)
	case !l.mayHaveSameKey(item, s.cmd.Author) || !s.sameSource(l, item) && !s.canAssignSource(l, item):
		return Outcome{}, refuse(BadField, "target", "listing %s is about something else", recorded.Target)
	case l.StateAt(s.now).Terminal():
		return Outcome{}, refuse(Ended, "target", "listing %s has ended", recorded.Target)
	}
	same := slices.Equal(l.Item.appendContent(nil), item.appendContent(nil))
	switch {
	case recorded.Status == WasRenewed && !s.renewable(l, item):
		return Outcome{}, refuse(BadField, "outcome", "listing %s cannot be renewed by this item", recorded.Target)
	case hasReplacedBody(recorded.Status):
		return recorded, s.revise(l, raw, id, item, body, recorded.Status == WasRenewed)
	case !same || (recorded.Status == Extended) != l.extendedBy(item):
		return Outcome{}, refuse(BadField, "outcome", "the recorded outcome of listing %s is %s, but the item does not have this outcome", recorded.Target, recorded.Status)
	case recorded.Status == Extended:
		return recorded, s.extend(l, raw, item)
	default:
		return recorded, nil
	}
}

// mayHaveSameKey reports whether an item can have the same [ListingKey] as a listing, as far as the clear
// parts show.
func (l *Listing) mayHaveSameKey(item *Item, author ID) bool {
	return l.Item.Kind == item.Kind && l.Reporter == author && l.Item.List == item.List && l.Item.Code == item.Code
}
