package risk

// A reporter can list the same subject from several sources, such as the lists of two
// authorities and its own investigation. From protocol 3 on, each source gets a separate listing,
// and a report updates only a listing from the same source. So the subject stays listed if one
// authority drops it.
//
// [State.Find] returns the subject's primary listing. The reporter's other listings of the subject,
// with the same list and risk code, are called parallel listings.

// firstProtocolWithSources is the first protocol that separates the listings of different sources.
const firstProtocolWithSources = 3

// sameSource reports whether l and item have the same source. Before protocol 3, all sources count
// as the same.
func (s *stateMachine) sameSource(l *Listing, item *Item) bool {
	return s.net.Protocol < firstProtocolWithSources || l.Item.Origin == item.Origin
}

// canFillMissingSource reports whether item may update l and supply the source name that l lacks.
//
// A reporter can keep several lists of its own ([OriginOwn]). Older programs did not record the
// list's name in [Origin.Ref]. The first report that names a list may update such a listing, unless
// the listing is part of a [Case].
func (s *stateMachine) canFillMissingSource(l *Listing, item *Item) bool {
	return s.net.Protocol >= firstProtocolWithSources && item.Origin.Kind == OriginOwn && l.Item.Origin == Origin{Kind: OriginOwn} && item.Origin != l.Item.Origin &&
		(l.Case == nil || len(l.Case.Members) == 0)
}

// findListingToUpdate returns the current listing that a report updates. If there is none, it
// returns the report's outcome instead, which is normally [Created] or [CreatedAdditional].
//
// If the subject already has too many listings, no listing is created. The outcome is then
// [TooManyListings], and its target is the primary listing. A report from an authority is refused
// instead, so that the reporter does not assume it was recorded.
func (s *stateMachine) findListingToUpdate(key ListingKey, item *Item, body Body) (*storedListing, Outcome, error) {
	id, isIndexed, err := s.Find(key)
	if err != nil {
		return nil, Outcome{}, err
	}
	out := Outcome{Status: Created}
	var listingWithoutSource *storedListing // fallback if no listing has the report's source
	if isIndexed {
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil || isCurrent && s.sameSource(l.Listing, item) {
			return &l, Outcome{}, err
		}
		if l.record != nil && !isCurrent {
			// If the ended listing was a false report, it must not simply be reported again.
			if err := s.refuseWithoutNewEvidence(l.Listing, item, body); err != nil {
				return nil, Outcome{}, err
			}
		}
		if isCurrent && s.canFillMissingSource(l.Listing, item) {
			listingWithoutSource = &l
		}
		if isCurrent {
			out.Status = CreatedAdditional
		}
	} else if item.Origin.Kind != OriginAuthority {
		// A parallel listing can outlive the primary listing, but that is likely only with
		// authorities' lists. For other sources we do not search for parallel listings, because
		// that would more than double the time to add a listing.
		return nil, out, s.refuseRepeatedFalseReport(key, item, body)
	}
	parallelListings, parallelCount, err := s.loadParallelListings(key)
	if err != nil {
		return nil, Outcome{}, err
	}
	for i := range parallelListings {
		if s.sameSource(parallelListings[i].Listing, item) {
			return &parallelListings[i], Outcome{}, nil
		}
		if listingWithoutSource == nil && s.canFillMissingSource(parallelListings[i].Listing, item) {
			listingWithoutSource = &parallelListings[i]
		}
	}
	if listingWithoutSource != nil {
		return listingWithoutSource, Outcome{}, nil
	}
	if parallelCount > len(parallelListings) { // some parallel listings have ended
		if err := s.refuseRepeatOfParallelListing(key, item, body); err != nil {
			return nil, Outcome{}, err
		}
	}
	if out.Status == CreatedAdditional && parallelCount >= MaxParallelListings {
		if item.Origin.Kind == OriginAuthority {
			return nil, Outcome{}, tooManySourcesError(parallelCount)
		}
		out = Outcome{Status: TooManyListings, Target: id}
	}
	return nil, out, nil
}

func tooManySourcesError(parallelCount int) error {
	return refuse(TooMany, "origin", "the subject has %d listings from other sources already, which is the limit for one risk code; report it under another risk code", parallelCount+1)
}

// replayTooManyListings validates a recorded [TooManyListings] outcome when the ledger is replayed,
// as far as this is possible without the report's body.
func (s *stateMachine) replayTooManyListings(item *Item, recorded Outcome) (Outcome, error) {
	if err := s.validatePublication(item); err != nil {
		return Outcome{}, err
	}
	l, isCurrent, err := s.loadCurrent(recorded.Target)
	if err == nil && (!isCurrent || !l.mayHaveSameKey(item, s.cmd.Author) || s.sameSource(l.Listing, item) || s.canFillMissingSource(l.Listing, item)) {
		err = refuse(BadField, "target", "listing %s has ended, or does not match the report", recorded.Target)
	}
	return recorded, err
}

// filterBySource returns the listings that have the same source as item.
func (s *stateMachine) filterBySource(list []storedListing, item *Item) (matching []storedListing) {
	for _, l := range list {
		if s.sameSource(l.Listing, item) {
			matching = append(matching, l)
		}
	}
	return matching
}
