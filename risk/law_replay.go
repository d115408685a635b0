package risk

import "slices"

// A replay applies the commands of a ledger again. By then, some bodies (the erasable parts of
// items) are missing. They were either erased for legal reasons, or discarded when their listing
// was revised, extended, lifted or removed.
//
// If both the item and its target listing still have their bodies, the outcome is computed as
// usual. Otherwise the replay relies on the outcome recorded in the leaf (the ledger entry). That
// outcome shows which listing the item matched and whether the content changed. The fields outside
// the body are still validated, and the leaf's state digest verifies the resulting state.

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
		return s.applyItem(id, item, body) // its body is only a note, so a missing body is harmless
	case recorded.Status == TooManyListings:
		return s.replayTooManyListings(item, recorded)
	case body.Erased():
		return s.replayErasedItem(id, item, recorded)
	}
	if recorded.Status == Unchanged || recorded.Status == Extended || hasReplacedBody(recorded.Status) {
		applied, err := s.replayOnUnindexedTarget(id, item, body, recorded)
		if err != nil || applied {
			return recorded, err
		}
	}
	// Create an additional listing directly. The subject's first listing may be missing from the
	// index during a replay, and publish would then not treat the new one as additional.
	if recorded.Status == CreatedAdditional && s.net.Protocol >= firstProtocolWithSources {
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

// replayOnUnindexedTarget applies the recorded outcome if the index may not lead to the target
// listing. That happens if the target has no body, or is a parallel listing (see [ParallelFinder]).
// It reports whether it applied the outcome. If the item supplies a new body, the listing is added
// back to the index.
func (s *stateMachine) replayOnUnindexedTarget(id ItemID, item *Item, body Body, recorded Outcome) (bool, error) {
	l, err := LoadListing(s, recorded.Target)
	if err != nil || l == nil {
		return false, err
	}
	storedBody, err := s.effectiveBody(l)
	isParallel := l.Case != nil && l.Case.Beside // the primary listing may be missing from the index
	if err != nil || !storedBody.Erased() && !isParallel {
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

func (s *stateMachine) replayErasedItem(id ItemID, item *Item, recorded Outcome) (Outcome, error) {
	switch isParallel := recorded.Status == CreatedAdditional && s.net.Protocol >= firstProtocolWithSources; {
	case recorded.Status == Created || isParallel:
		if err := s.validatePublication(item); err != nil {
			return Outcome{}, err
		}
		return recorded, s.create(id, item, Body{}, nil, isParallel)
	case recorded.Status == Unchanged || recorded.Status == Extended || hasReplacedBody(recorded.Status):
		return s.applyRecorded(id, item, Body{}, recorded)
	default:
		return Outcome{}, refuse(BadField, "outcome", "a report cannot have the outcome %s", recorded.Status)
	}
}

// hasReplacedBody reports whether an item with this status has replaced the body of a listing.
func hasReplacedBody(status Status) bool { return status == Revised || status == WasRenewed }

// applyRecorded applies a recorded outcome to its listing. It first checks that the outcome is
// consistent with the item's fields outside the body.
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
	case !l.mayHaveSameKey(item, s.cmd.Author) || !s.sameSource(l, item) && !s.canFillMissingSource(l, item):
		return Outcome{}, refuse(BadField, "target", "listing %s does not match the item", recorded.Target)
	case l.StateAt(s.now).Terminal():
		return Outcome{}, refuse(Ended, "target", "listing %s has ended", recorded.Target)
	}
	isContentUnchanged := slices.Equal(l.Item.appendContent(nil), item.appendContent(nil))
	switch {
	case recorded.Status == WasRenewed && !s.mayRenew(l, item):
		return Outcome{}, refuse(BadField, "outcome", "listing %s cannot be renewed by this item", recorded.Target)
	case hasReplacedBody(recorded.Status):
		return recorded, s.revise(l, raw, id, item, body, recorded.Status == WasRenewed)
	case !isContentUnchanged || (recorded.Status == Extended) != l.extendedBy(item):
		return Outcome{}, refuse(BadField, "outcome", "the recorded outcome of listing %s is %s, but the item produces a different outcome", recorded.Target, recorded.Status)
	case recorded.Status == Extended:
		return recorded, s.extend(l, raw, item)
	default:
		return recorded, nil
	}
}

// mayHaveSameKey reports whether the item and the listing have the same [ListingKey], ignoring the
// token, which is in the body.
func (l *Listing) mayHaveSameKey(item *Item, author ID) bool {
	return l.Item.Kind == item.Kind && l.Reporter == author && l.Item.List == item.List && l.Item.Code == item.Code
}
