package risk

// From this protocol version on, a listing that was lifted as an error can be reported again only
// with new evidence. Otherwise the next import of the same faulty list would bring it back.

const firstProtocolNeedingNewEvidence = 3

// refuseRepeated refuses a report that repeats l, if l was lifted as an error or ended by a
// complaint. The report is accepted if too little of l remains for a comparison; see cleared.go.
//
// A replay never refuses a report that the ledger accepted. The replay's index omits listings whose
// body is missing, so l may not be the listing that the report was originally compared with.
func (s *step) refuseRepeated(l *Listing, item *Item, body Body) error {
	bothOwn := l.Item.Origin.Kind == OriginOwn && item.Origin.Kind == OriginOwn // all of the reporter's own lists count as one source
	if s.recordedStatus != 0 && s.recordedStatus != Refused || s.net.Protocol < firstProtocolNeedingNewEvidence || l.State != LiftedError && !l.endsByComplaint() || l.Item.Origin != item.Origin && !bothOwn || body.Erased() {
		return nil
	}
	if l.clearedPhase() != 0 {
		content, err := DecodeListingBody(body.Data)
		if err != nil || l.lacksEvidenceOf(content) {
			return err
		}
		return repeatedError(l)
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
	return repeatedError(l)
}

func repeatedError(l *Listing) error {
	return refuse(Cleared, "reference", "listing %s with the same content was lifted as an error; give the reference or the date of new evidence", l.ID)
}

// refuseRepeatedBeside applies refuseRepeated to the subject's additional listings that have ended;
// see [ListingKey.Beside].
func (s *step) refuseRepeatedBeside(key ListingKey, item *Item, body Body) error {
	index, ok := s.State.(besideFinder)
	if !ok || s.net.Protocol < firstProtocolNeedingNewEvidence {
		return nil
	}
	ids, err := index.Beside(key)
	for i := 0; i < len(ids) && err == nil; i++ {
		l, isCurrent, loadErr := s.loadCurrent(ids[i])
		if err = loadErr; err == nil && l.record != nil && !isCurrent {
			err = s.refuseRepeated(l.Listing, item, body)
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

// hasNewEvidence reports whether b has a different reference or a later fraud date than earlier.
func (b *ListingBody) hasNewEvidence(earlier *ListingBody) bool {
	return b.Reference != "" && b.Reference != earlier.Reference || max(b.OccurredFrom, b.OccurredTo) > max(earlier.OccurredFrom, earlier.OccurredTo)
}
