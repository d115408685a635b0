package risk

// A reporter can list the same subject from several sources, such as the lists of two authorities
// and its own investigation. From protocol 3 on, each source gets a separate listing, and a report
// continues only a listing from the same source. So the subject stays listed if one authority drops
// it.
//
// [State.Find] returns the subject's primary listing. Further listings are stored "beside" it; see
// [ListingKey.Beside].

// firstProtocolWithSources is the first protocol that separates the listings of different sources.
const firstProtocolWithSources = 3

// sameSource reports whether l and item have the same source. Before protocol 3, all sources count
// as the same.
func (s *step) sameSource(l *Listing, item *Item) bool {
	return s.net.Protocol < firstProtocolWithSources || l.Item.Origin == item.Origin
}

// takesOver reports whether item may continue l although their sources differ. Older programs left
// [Origin.Ref] empty if the source was one of the reporter's own lists. Such a listing is adopted
// by the first report that names one of those lists, unless the listing is part of a [Case].
func (s *step) takesOver(l *Listing, item *Item) bool {
	return s.net.Protocol >= firstProtocolWithSources && item.Origin.Kind == OriginOwn && l.Item.Origin == Origin{Kind: OriginOwn} && item.Origin != l.Item.Origin &&
		(l.Case == nil || len(l.Case.Members) == 0)
}

// findListingToContinue returns the current listing that a report continues. If there is none, it
// returns the report's outcome instead, which is normally [Created] or [CreatedParallel].
//
// If the subject already has too many listings, the outcome is [Shared], and no listing is created.
// A report from an authority is refused in that situation, so that the reporter does not assume it
// was recorded.
func (s *step) findListingToContinue(key ListingKey, item *Item, body Body) (*storedListing, Outcome, error) {
	id, isIndexed, err := s.Find(key)
	if err != nil {
		return nil, Outcome{}, err
	}
	out := Outcome{Status: Created}
	var unnamedListing *storedListing // fallback if no listing has the report's source
	if isIndexed {
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil || isCurrent && s.sameSource(l.Listing, item) {
			return &l, Outcome{}, err
		}
		if l.record != nil && !isCurrent {
			if err := s.refuseRepeated(l.Listing, item, body); err != nil {
				return nil, Outcome{}, err
			}
		}
		if isCurrent && s.takesOver(l.Listing, item) {
			unnamedListing = &l
		}
		if isCurrent {
			out.Status = CreatedParallel
		}
	} else if item.Origin.Kind != OriginAuthority {
		// The primary listing may have been removed while a listing beside it is still current.
		// That is likely only with authorities' lists. Other sources skip the search for such a
		// listing, because it would take longer than all other work for a new listing.
		return nil, out, s.refuseRepeatedMistake(key, item, body)
	}
	otherListings, besideCount, err := s.loadBeside(key)
	if err != nil {
		return nil, Outcome{}, err
	}
	for i := range otherListings {
		if s.sameSource(otherListings[i].Listing, item) {
			return &otherListings[i], Outcome{}, nil
		}
		if unnamedListing == nil && s.takesOver(otherListings[i].Listing, item) {
			unnamedListing = &otherListings[i]
		}
	}
	if unnamedListing != nil {
		return unnamedListing, Outcome{}, nil
	}
	if besideCount > len(otherListings) {
		if err := s.refuseRepeatedBeside(key, item, body); err != nil {
			return nil, Outcome{}, err
		}
	}
	if out.Status == CreatedParallel && besideCount >= MaxParallelListings {
		if item.Origin.Kind == OriginAuthority {
			return nil, Outcome{}, tooManySourcesError(besideCount)
		}
		out = Outcome{Status: Shared, Target: id}
	}
	return nil, out, nil
}

func tooManySourcesError(besideCount int) error {
	return refuse(TooMany, "origin", "the subject has %d listings from other sources already; use another code", besideCount+1)
}

// replayShared validates a recorded [Shared] outcome, as far as this is possible without a body.
func (s *step) replayShared(item *Item, recorded Outcome) (Outcome, error) {
	if err := s.validatePublication(item); err != nil {
		return Outcome{}, err
	}
	l, isCurrent, err := s.loadCurrent(recorded.Target)
	if err == nil && (!isCurrent || !l.canContinue(item, s.cmd.Author) || s.sameSource(l.Listing, item) || s.takesOver(l.Listing, item)) {
		err = refuse(BadField, "target", "listing %s has ended, or is about something else", recorded.Target)
	}
	return recorded, err
}

// filterBySource returns the listings that have the same source as item.
func (s *step) filterBySource(list []storedListing, item *Item) (matching []storedListing) {
	for _, l := range list {
		if s.sameSource(l.Listing, item) {
			matching = append(matching, l)
		}
	}
	return matching
}
