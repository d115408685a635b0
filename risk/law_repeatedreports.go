package risk

// Since protocol 3, a listing that was lifted as a false report can be reported again only with new
// evidence. Otherwise the next import of the same faulty list would bring it back.

const firstProtocolNeedingNewEvidence = 3

// refuseWithoutNewEvidence refuses a report that repeats l, if l was lifted as a false report or
// ended by a complaint. If either body is missing, the two cannot be compared and the report is
// accepted.
//
// A ledger replay may find a different l, because it cannot look up listings that have since been
// erased. So it skips the comparison for a report that was originally accepted.
func (s *stateMachine) refuseWithoutNewEvidence(l *Listing, item *Item, body Body) error {
	bothOwn := l.Item.Origin.Kind == OriginOwn && item.Origin.Kind == OriginOwn // all of the reporter's own lists count as one source
	differentSource := l.Item.Origin != item.Origin && !bothOwn
	wasAccepted := s.recordedStatus != 0 && s.recordedStatus != Refused // only in a replay
	if wasAccepted || s.net.Protocol < firstProtocolNeedingNewEvidence || l.State != LiftedError && !l.endsByComplaint() || differentSource || body.Erased() {
		return nil
	}
	if l.erasurePhase() != 0 { // the body of l was erased; compare with the hashes that were kept
		content, err := DecodeListingBody(body.Data)
		if err != nil || l.isNewEvidence(content) {
			return err
		}
		return repeatedReportError(l)
	}
	storedBody, err := s.effectiveBody(l)
	if err != nil || storedBody.Erased() {
		return err
	}
	storedContent, err := DecodeListingBody(storedBody.Data)
	if err != nil {
		return err
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil || content.hasNewEvidence(storedContent) {
		return err
	}
	return repeatedReportError(l)
}

func repeatedReportError(l *Listing) error {
	return refuse(Cleared, "reference", "listing %s with the same content was lifted as an error; provide the reference or the date of new evidence", l.ID)
}

// refuseRepeatOfParallelListing calls refuseWithoutNewEvidence for each ended parallel listing
// under key. If a reporter lists one subject several times, every listing after the first is a
// parallel listing.
func (s *stateMachine) refuseRepeatOfParallelListing(key ListingKey, item *Item, body Body) error {
	index, ok := s.State.(parallelFinder)
	if !ok || s.net.Protocol < firstProtocolNeedingNewEvidence {
		return nil
	}
	parallelIDs, err := index.Beside(key)
	for i := 0; i < len(parallelIDs) && err == nil; i++ {
		l, isCurrent, loadErr := s.loadCurrent(parallelIDs[i])
		if err = loadErr; err == nil && l.record != nil && !isCurrent {
			err = s.refuseWithoutNewEvidence(l.Listing, item, body)
		}
	}
	return err
}

// splitRefusal returns a refusal as its first result, and any other error as its second.
func splitRefusal(err error) (*Error, error) {
	if refusal, ok := err.(*Error); ok {
		return refusal, nil
	}
	return nil, err
}

// hasNewEvidence reports whether b has a new reference number or a later fraud date than the
// earlier body.
func (b *ListingBody) hasNewEvidence(earlier *ListingBody) bool {
	return b.Reference != "" && b.Reference != earlier.Reference || max(b.OccurredFrom, b.OccurredTo) > max(earlier.OccurredFrom, earlier.OccurredTo)
}
