package risk

// From this protocol version on, a listing that was lifted as a false report
// can be reported again only with new evidence. Otherwise the next import of the same faulty list
// would bring it back.

const firstProtocolNeedingNewEvidence = 3

// refuseWithoutNewEvidence refuses a report that repeats l, if l was lifted as a false report or
// ended by a complaint. The report is accepted if the body of l or of the report is missing, so
// that they cannot be compared.
//
// A replay of the ledger never refuses a report that was originally accepted. s.recordedStatus
// holds the original result. The replay cannot repeat the comparison, because it cannot look up
// listings whose body has since been erased, and so may find a different l.
func (s *stateMachine) refuseWithoutNewEvidence(l *Listing, item *Item, body Body) error {
	bothOwn := l.Item.Origin.Kind == OriginOwn && item.Origin.Kind == OriginOwn // all of the reporter's own lists count as one source
	if s.recordedStatus != 0 && s.recordedStatus != Refused || s.net.Protocol < firstProtocolNeedingNewEvidence || l.State != LiftedError && !l.endsByComplaint() || l.Item.Origin != item.Origin && !bothOwn || body.Erased() {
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
	return refuse(Cleared, "reference", "listing %s with the same content was lifted as an error; give the reference or the date of new evidence", l.ID)
}

// refuseRepeatOfFalseParallelListing calls refuseWithoutNewEvidence for each ended parallel listing under key.
// A reporter can list one subject several times. All of these listings except the first are called
// parallel, and the method Beside returns them.
func (s *stateMachine) refuseRepeatOfFalseParallelListing(key ListingKey, item *Item, body Body) error {
	index, ok := s.State.(parallelFinder)
	if !ok || s.net.Protocol < firstProtocolNeedingNewEvidence {
		return nil
	}
	ids, err := index.Beside(key)
	for i := 0; i < len(ids) && err == nil; i++ {
		l, isCurrent, loadErr := s.loadCurrent(ids[i])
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

// hasNewEvidence reports whether b, compared with the earlier body, has a different reference
// number or a later fraud date.
func (b *ListingBody) hasNewEvidence(earlier *ListingBody) bool {
	return b.Reference != "" && b.Reference != earlier.Reference || max(b.OccurredFrom, b.OccurredTo) > max(earlier.OccurredFrom, earlier.OccurredTo)
}
