package risk

import "slices"

// besideFinder is a [State] that can find all listings under a key. A reporter can list one subject
// several times, for different cases or sources. [State.Find] returns only the primary listing, and
// the others are stored "beside" it. This is a separate interface so that older implementations of
// State still compile.
type besideFinder interface {
	// Beside returns the listings stored beside the key's primary listing, sorted by id.
	Beside(ListingKey) ([]ListingID, error)
}

// storedListing is a listing with its encoded record.
type storedListing struct {
	*Listing
	record []byte
}

// loadCurrent reads a listing, and reports whether it exists and has not ended.
func (s *step) loadCurrent(id ListingID) (storedListing, bool, error) {
	l := &Listing{ID: id}
	raw, err := s.load(l.key(), l.read)
	return storedListing{l, raw}, err == nil && raw != nil && !l.StateAt(s.now).Terminal(), err
}

// findCases finds the current listings that a report continues, and sets the outcome of each
// identifier that has no such listing.
//
// The local slices are indexed like parts. candidates holds an identifier's current listings.
// isIndexed is true if the index has any listing for it. refusals is non-nil if the identifier
// repeats a report that turned out to be wrong.
func (s *step) findCases(parts []reportPart) error {
	candidates, isIndexed, refusals := make([][]storedListing, len(parts)), make([]bool, len(parts)), make([]*Error, len(parts))
	for i := range parts {
		id, isLinked, err := s.Find(parts[i].key)
		if err != nil {
			return err
		}
		if isIndexed[i] = isLinked; !isLinked {
			if refusals[i], err = splitRefusal(s.refuseRepeatedMistake(parts[i].key, &parts[i].item, parts[i].body)); err != nil {
				return err
			}
			continue
		}
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil {
			return err
		}
		if isCurrent {
			candidates[i] = []storedListing{l}
		} else if l.record != nil {
			if refusals[i], err = splitRefusal(s.refuseRepeated(l.Listing, &parts[i].item, parts[i].body)); err != nil {
				return err
			}
		}
	}
	// The first identifier is the subject of the case, so a repeated mistake about it refuses the
	// whole report. Any other identifier can belong to several cases, and may have been wrong in
	// only one of them.
	if refusals[0] != nil || !slices.Contains(refusals, nil) {
		return refusals[0]
	}
	currentListings, isAtLimit := slices.Clone(candidates), make([]bool, len(parts))
	for i := range parts {
		candidates[i] = s.filterBySource(candidates[i], &parts[i].item)
	}
	if chooseCases(parts, candidates) {
		return nil
	}
	for i := range parts {
		if !isIndexed[i] {
			continue
		}
		otherListings, indexedCount, err := s.loadBeside(parts[i].key)
		if err != nil {
			return err
		}
		candidates[i], isAtLimit[i] = slices.Concat(candidates[i], s.filterBySource(otherListings, &parts[i].item)), indexedCount >= MaxParallelListings
	}
	chooseCases(parts, candidates)
	if isIndexed[0] && parts[0].current == nil {
		if err := s.refuseRepeatedBeside(parts[0].key, &parts[0].item, parts[0].body); err != nil {
			return err
		}
	}
	for i := range parts {
		switch {
		case currentListings[i] == nil:
			parts[i].outcome = Outcome{Status: Created}
		case isAtLimit[i] && parts[i].current == nil:
			existing := slices.Concat(candidates[i], currentListings[i]) // listings from the same source come first
			if parts[i].item.Origin.Kind == OriginAuthority && len(candidates[i]) == 0 {
				return tooManySourcesError(MaxParallelListings)
			}
			parts[i].outcome = Outcome{Status: Shared, Target: existing[0].ID}
		default:
			parts[i].outcome = Outcome{Status: CreatedParallel}
		}
	}
	return nil
}

// loadBeside returns the current listings stored beside the key's primary listing. indexedCount
// also includes those that have ended.
//
// findCases skips this call if there is no primary listing. A primary listing is removed only half
// a year after it ends, and by then the listings beside it have usually ended too.
func (s *step) loadBeside(key ListingKey) (list []storedListing, indexedCount int, err error) {
	index, ok := s.State.(besideFinder)
	if !ok || s.net.Protocol < ItemAddIdentifier.Protocol() {
		return nil, 0, nil
	}
	ids, err := index.Beside(key)
	for _, id := range ids {
		l, isCurrent, err := s.loadCurrent(id)
		if err != nil {
			return nil, 0, err
		}
		if isCurrent {
			list = append(list, l)
		}
	}
	return list, len(ids), err
}

// chooseCases picks, from each identifier's candidates, the listings that a report continues. It
// reports whether it found a case with exactly the report's identifiers.
func chooseCases(parts []reportPart, candidates [][]storedListing) (isExact bool) {
	for i := range parts {
		parts[i].current, parts[i].record = nil, nil
	}
	var containedCases [][]CaseMember // cases whose identifiers are all in the report
	var containingCase []CaseMember   // the first case with all identifiers of the report
	for i := range candidates {
		for _, l := range candidates[i] {
			members, sharedCount := l.members(), 0
			for j := range candidates {
				if indexInCase(candidates[j], members) >= 0 {
					sharedCount++
				}
			}
			switch {
			case sharedCount == len(parts) && sharedCount == len(members):
				continueWith(parts, candidates, members)
				return true
			case sharedCount == len(members):
				containedCases = append(containedCases, members)
			case sharedCount == len(parts) && containingCase == nil:
				containingCase = members
			}
		}
	}
	if containingCase != nil {
		containedCases = [][]CaseMember{containingCase}
	}
	for _, members := range containedCases {
		continueWith(parts, candidates, members)
	}
	return false
}

// indexInCase returns the index of the first listing in list that is among members, or -1 if there
// is none.
func indexInCase(list []storedListing, members []CaseMember) int {
	return slices.IndexFunc(list, func(l storedListing) bool {
		return slices.ContainsFunc(members, func(m CaseMember) bool { return m.Listing == l.ID })
	})
}

// continueWith assigns the listings of a case to the report's identifiers. It skips identifiers
// that are already assigned to another case.
func continueWith(parts []reportPart, candidates [][]storedListing, members []CaseMember) {
	for i := range parts {
		if index := indexInCase(candidates[i], members); index >= 0 && parts[i].current == nil {
			parts[i].current, parts[i].record = candidates[i][index].Listing, candidates[i][index].record
		}
	}
}

// readRecordedParts is the replay counterpart of findCases. It takes the continued listings from
// the recorded outcomes, because during a replay of the ledger the index lacks the listings whose
// body was destroyed. It still validates the public fields of the items.
func (s *step) readRecordedParts(parts []reportPart) error {
	for i := range parts {
		p := &parts[i]
		p.outcome = s.recordedAt(int(p.id.Item))
		switch p.outcome.Status {
		case Created, CreatedParallel:
			continue
		case Unchanged, Extended, Revised, WasRenewed, Shared:
		case Refused:
			return refuse(p.outcome.Refusal, "outcome", "the report was refused because of earlier listings")
		default:
			return refuse(BadField, "outcome", "a report cannot have the outcome %s", p.outcome.Status)
		}
		l, isCurrent, err := s.loadCurrent(p.outcome.Target)
		if err != nil {
			return err
		}
		if !isCurrent || !l.canContinue(&p.item, s.cmd.Author) || p.outcome.Status != Shared && !s.sameSource(l.Listing, &p.item) {
			return refuse(BadField, "target", "listing %s has ended, or is about something else", p.outcome.Target)
		}
		if p.outcome.Status != Shared {
			p.current, p.record = l.Listing, l.record
		}
	}
	return nil
}
