package risk

import "slices"

// Witness is an institution that has had undisputed payers at a reported payee. Without witnesses, a scam with
// two victims looks the same as an honest shop with two victims and many satisfied payers elsewhere.
type Witness struct {
	Reporter ID
	At       int64 // network time of its newest [Testimony]
	Until    int64 // when the testimony lapses
}

const witnessesPerAccuser = 10

// IsOutnumbered reports whether a payee has so many witnesses that its accusers may be due to chance.
// Two accusers outweigh ten witnesses, and each further accuser ten more.
func IsOutnumbered(accusers, witnesses int) bool {
	return witnesses > witnessesPerAccuser*max(1, accusers-1)
}

// Accuses reports whether a listing, while it is in force, is more than a suspicion against its subject.
func (s *ListingDetail) Accuses() bool { return s.Body.Part != CaseRoleVictim && s.Corroborates() }

// LoadWitnesses reads the witnesses for all listings of one token, and attaches them to each of the listings.
// It omits institutions that are not live.
func LoadWitnesses(st State, listings []ListingDetail) error {
	var merged []Witness
	for i := range listings {
		if !listings[i].Listing.hasWitnesses {
			continue
		}
		record := &witnessRecord{target: listings[i].Listing.ID}
		if _, err := (&stateMachine{State: st}).load(record.key(), record.read); err != nil {
			return err
		}
		for _, witness := range record.list {
			merged = mergeWitness(merged, witness)
		}
	}
	// Cancelled testimony is dropped here too, because callers may weigh only some of the listings.
	for i := range listings {
		merged = slices.DeleteFunc(merged, func(w Witness) bool { return listings[i].cancels(w, w.At) })
	}
	if len(merged) == 0 {
		return nil
	}
	live := merged[:0]
	for _, witness := range merged {
		institution, err := LoadInstitution(st, witness.Reporter)
		if err != nil {
			return err
		}
		if institution != nil && institution.Stage == StageLive {
			live = append(live, witness)
		}
	}
	for i := range listings {
		listings[i].witnesses = &live
	}
	return nil
}

// cancels reports whether a listing is the witness's own accusation, and is either in force or newer than the testimony.
func (s *ListingDetail) cancels(w Witness, now int64) bool {
	return s.Report().Listing.Reporter == w.Reporter && s.Accuses() && (s.ActiveAt(now) || s.Listing.ChangedAt >= w.At)
}

func (w Witness) isInForce(now int64, all []*ListingDetail) bool {
	return w.At <= now && now < w.Until && !slices.ContainsFunc(all, func(s *ListingDetail) bool { return s.cancels(w, now) })
}

// VisitWitnesses calls visit once for each institution whose testimony for a subject is in force. The slice all
// holds the subject's listings, which have different tokens during a key rotation.
func VisitWitnesses(now int64, all []*ListingDetail, visit func(Witness)) {
	visited := make([]*[]Witness, 0, 2*MaxLiveEpochs) // on the stack
	for _, s := range all {
		if s.witnesses == nil || slices.Contains(visited, s.witnesses) {
			continue
		}
		for _, witness := range *s.witnesses {
			isRepeat := slices.ContainsFunc(visited, func(list *[]Witness) bool {
				i, isKnown := findWitness(*list, witness.Reporter)
				return isKnown && (*list)[i].isInForce(now, all)
			})
			if !isRepeat && witness.isInForce(now, all) {
				visit(witness)
			}
		}
		visited = append(visited, s.witnesses)
	}
}
