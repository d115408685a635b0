package risk

import "slices"

// parallelFinder is a [State] that can find all listings under a key. A reporter can list one
// subject several times, for different cases or sources. [State.Find] returns only the primary
// listing. The others are called parallel listings. This is a separate interface so that older
// implementations of State still compile.
type parallelFinder interface {
	// Beside returns the parallel listings under the key, sorted by id.
	Beside(ListingKey) ([]ListingID, error)
}

// storedListing is a listing with its encoded record.
type storedListing struct {
	*Listing
	record []byte
}

// loadCurrent reads a listing, and reports whether it exists and has not ended.
func (s *stateMachine) loadCurrent(id ListingID) (storedListing, bool, error) {
	l := &Listing{ID: id}
	raw, err := s.load(l.key(), l.read)
	return storedListing{l, raw}, err == nil && raw != nil && !l.StateAt(s.now).Terminal(), err
}

// findCases finds the cases that a report updates. A case is the group of listings from one earlier
// report. parts has one element per identifier. findCases sets each part's current field to the
// listing to update. If there is none, it sets the part's outcome to [Created],
// [CreatedAdditional] or [TooManyListings]. The last means that the identifier already has too
// many listings, so no new one is created.
//
// The whole report is refused if its first identifier (the subject) repeats a false report. The
// other identifiers are not decisive, because they may also belong to correct cases.
func (s *stateMachine) findCases(parts []reportIdentifier) error {
	candidates := make([][]storedListing, len(parts)) // the current listings of each part
	isIndexed := make([]bool, len(parts))             // the index has a listing for the part
	refusals := make([]*Error, len(parts))            // set if the part repeats a false report
	for i := range parts {
		id, found, err := s.Find(parts[i].key)
		if err != nil {
			return err
		}
		if isIndexed[i] = found; !found {
			if refusals[i], err = splitRefusal(s.refuseRepeatedFalseReport(parts[i].key, &parts[i].item, parts[i].body)); err != nil {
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
			if refusals[i], err = splitRefusal(s.refuseWithoutNewEvidence(l.Listing, &parts[i].item, parts[i].body)); err != nil {
				return err
			}
		}
	}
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
		otherListings, indexedCount, err := s.loadParallelListings(parts[i].key)
		if err != nil {
			return err
		}
		candidates[i], isAtLimit[i] = slices.Concat(candidates[i], s.filterBySource(otherListings, &parts[i].item)), indexedCount >= MaxParallelListings
	}
	chooseCases(parts, candidates)
	if isIndexed[0] && parts[0].current == nil {
		if err := s.refuseRepeatOfParallelListing(parts[0].key, &parts[0].item, parts[0].body); err != nil {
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
			parts[i].outcome = Outcome{Status: TooManyListings, Target: existing[0].ID}
		default:
			parts[i].outcome = Outcome{Status: CreatedAdditional}
		}
	}
	return nil
}

// loadParallelListings returns the current parallel listings under the key. indexedCount also includes the
// ones that have ended.
//
// findCases skips this call if there is no primary listing. A primary listing is removed only half
// a year after it ends, and by then the parallel listings have usually ended too.
func (s *stateMachine) loadParallelListings(key ListingKey) (list []storedListing, indexedCount int, err error) {
	index, ok := s.State.(parallelFinder)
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

// chooseCases picks, from each identifier's candidates, the listing that the report updates. It
// reports whether it found a case with exactly the report's identifiers.
func chooseCases(parts []reportIdentifier, candidates [][]storedListing) (isExact bool) {
	for i := range parts {
		parts[i].current, parts[i].record = nil, nil
	}
	var subsetCases [][]CaseMember // cases whose identifiers are all in the report
	var supersetCase []CaseMember  // the first case with all identifiers of the report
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
				assignCaseListings(parts, candidates, members)
				return true
			case sharedCount == len(members):
				subsetCases = append(subsetCases, members)
			case sharedCount == len(parts) && supersetCase == nil:
				supersetCase = members
			}
		}
	}
	if supersetCase != nil {
		subsetCases = [][]CaseMember{supersetCase}
	}
	for _, members := range subsetCases {
		assignCaseListings(parts, candidates, members)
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

// assignCaseListings assigns the listings of a case to the report's identifiers. It skips identifiers
// that are already assigned to another case.
func assignCaseListings(parts []reportIdentifier, candidates [][]storedListing, members []CaseMember) {
	for i := range parts {
		if index := indexInCase(candidates[i], members); index >= 0 && parts[i].current == nil {
			parts[i].current, parts[i].record = candidates[i][index].Listing, candidates[i][index].record
		}
	}
}

// readRecordedParts is used instead of findCases in a ledger replay. During a replay, the index
// lacks the listings whose body was destroyed, so readRecordedParts takes the listings from the
// recorded outcomes. It still verifies that they match the items.
func (s *stateMachine) readRecordedParts(parts []reportIdentifier) error {
	for i := range parts {
		p := &parts[i]
		p.outcome = s.recordedOutcome(int(p.id.Item))
		switch p.outcome.Status {
		case Created, CreatedAdditional:
			continue
		case Unchanged, Extended, Revised, WasRenewed, TooManyListings:
		case Refused:
			return refuse(p.outcome.Refusal, "outcome", "the report was refused because of earlier listings")
		default:
			return refuse(BadField, "outcome", "a report cannot have the outcome %s", p.outcome.Status)
		}
		l, isCurrent, err := s.loadCurrent(p.outcome.Target)
		if err != nil {
			return err
		}
		if !isCurrent || !l.mayHaveSameKey(&p.item, s.cmd.Author) || p.outcome.Status != TooManyListings && !s.sameSource(l.Listing, &p.item) {
			return refuse(BadField, "target", "listing %s has ended, or does not match the item", p.outcome.Target)
		}
		if p.outcome.Status != TooManyListings {
			p.current, p.record = l.Listing, l.record
		}
	}
	return nil
}
