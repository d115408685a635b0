package risk

import "slices"

// UndoPreview predicts the result of a series of [Undo] commands, with the code that applies them.
//
// A large undo does not fit into one transaction. So each command runs on a state whose changes are
// discarded, and the preview keeps only what later commands depend on: the reporter's reputation, and
// the state of each changed listing.
type UndoPreview struct {
	reporter      ID
	from          uint64      // see [Undo.From]
	before, after *Reputation // nil until the first command
	changed       map[ListingID]ListingState
	hasSwept      bool // lapsed complaints are charged in after
}

// Apply returns the outcomes that author's undo would have at now, after the undos of earlier calls.
// It writes to scratch, which the caller must discard. ledgerSize is the size of scratch's ledger. Apply
// assumes that enough keys sign. An error of type [*Error] means that the network would refuse the command.
func (p *UndoPreview) Apply(scratch State, author ID, undo *Undo, ledgerSize uint64, now int64) ([]Outcome, error) {
	if p.changed == nil {
		p.reporter, p.from, p.changed = undo.Reporter, undo.From, map[ListingID]ListingState{}
	}
	if undo.Reporter != p.reporter || undo.From != p.from {
		return nil, refuse(BadField, "reporter", "all commands of a preview must have the same reporter and range")
	}
	state := &previewState{State: scratch, preview: p}
	s := &stateMachine{State: state, leaf: ledgerSize}
	if err := s.loadTime(now); err != nil {
		return nil, err
	}
	state.now = s.now
	if s.net == nil {
		return nil, refuse(WrongNetwork, "network", "no network has been founded here; found or join one first")
	}
	s.cmd = &Command{Author: author, Params: undo, Signers: slices.Repeat([]Signer{{Reporter: author}}, int(s.net.Threshold))}
	if err := s.validateProtocol(); err != nil {
		return nil, err
	}
	if err := s.authorize(); err != nil {
		return nil, err
	}
	reputation := s.loadReputation(p.reporter)
	if p.before == nil {
		p.before = new(*reputation)
	} else {
		*reputation = *p.after
	}
	outcomes, err := p.applyUndo(s, *undo)
	// The first command also charges the complaints that have lapsed. An undo that changes nothing sends none.
	isChange := func(o Outcome) bool { return o.Status != Refused && o.Status != Unchanged }
	if err == nil && !p.hasSwept && slices.ContainsFunc(outcomes, isChange) {
		p.hasSwept, err = true, s.sweepComplaints(s.now)
	}
	if err != nil {
		return nil, err
	}
	p.after = reputation
	return outcomes, s.saveReputations()
}

// applyUndo leaves out the listings that an earlier command has restored with their case. Their records
// in the scratch state still have the versions that the undo consumes.
func (p *UndoPreview) applyUndo(s *stateMachine, undo Undo) ([]Outcome, error) {
	if err := undo.validate(s); err != nil {
		return nil, err
	}
	ids := undo.Listings
	outcomes := make([]Outcome, len(ids))
	undo.Listings = nil
	for i, id := range ids {
		if state, isChanged := p.changed[id]; isChanged && !state.Terminal() {
			outcomes[i] = Outcome{Status: Unchanged, Target: id}
		} else {
			undo.Listings = append(undo.Listings, id)
		}
	}
	if len(undo.Listings) == 0 {
		return outcomes, nil
	}
	if err := undo.apply(s); err != nil {
		return nil, err
	}
	for i := range outcomes {
		if outcomes[i].Status == 0 {
			outcomes[i], s.outcomes = s.outcomes[0], s.outcomes[1:]
		}
		if err := s.refineEnded(&outcomes[i], ids[i]); err != nil {
			return nil, err
		}
	}
	return outcomes, nil
}

// refineEnded replaces the refusal Ended by TooOld if the listing was merely withdrawn, and no earlier
// version is kept. The ledger has Ended for both, but a withdrawn listing may be reported again.
func (s *stateMachine) refineEnded(outcome *Outcome, id ListingID) error {
	if outcome.Refusal != Ended {
		return nil
	}
	l, err := LoadListing(s, id)
	if err == nil && l != nil && l.State == Withdrawn && !l.endsByComplaint() && l.erasurePhase() == 0 {
		outcome.Refusal = TooOld
	}
	return err
}

// Reputations returns the reporter's reputation before and after the undos. Both are zero before the
// first call of Apply.
func (p *UndoPreview) Reputations() (before, after Reputation) {
	if p.after == nil {
		return before, after
	}
	return *p.before, *p.after
}

// Update gives a listing the state and the content that it would have after the undos. st is the state
// from which the listing was read.
func (p *UndoPreview) Update(st State, detail *ListingDetail) error {
	state, isChanged := p.changed[detail.Listing.ID]
	if !isChanged {
		return nil
	}
	if detail.Listing.State = state; state.Terminal() {
		return nil
	}
	s := &stateMachine{State: st}
	versions, _, err := s.loadEarlierVersions(&detail.Listing, p.from)
	if err != nil || len(versions) == 0 {
		return err
	}
	restored := versions[len(versions)-1].Listing
	body, err := s.effectiveBody(&restored)
	if err != nil || body.Erased() {
		return err
	}
	restored.State, restored.Dispute = state, detail.Listing.Dispute
	detail.Listing = restored
	return detail.Body.decode(body.Data)
}

// previewState adds the changes of a preview's earlier commands to a state. It hides the earlier
// versions that have expired at now, because any command removes them, also one of the undo itself.
type previewState struct {
	State
	preview *UndoPreview
	now     int64
}

func (st *previewState) Put(change Change) error {
	if change.Key[0] == tableListing && change.New != nil {
		st.preview.changed[ParseListingRecordKey(change.Key)] = ListingState(change.New[listingStateOffset])
	}
	return st.State.Put(change)
}

func (st *previewState) Record(key []byte) ([]byte, error) {
	raw, err := st.State.Record(key)
	if err == nil && raw != nil && key[0] == tableEarlierVersion {
		return st.hideIfExpired(key, raw)
	}
	if err != nil || raw == nil || key[0] != tableListing {
		return raw, err
	}
	if state, isChanged := st.preview.changed[ParseListingRecordKey(key)]; isChanged {
		raw = slices.Clone(raw)
		raw[listingStateOffset] = byte(state)
	}
	return raw, nil
}

func (st *previewState) hideIfExpired(key, raw []byte) ([]byte, error) {
	version, err := ReadEarlierVersion(key, raw)
	if err != nil || version.Until <= st.now {
		return nil, err
	}
	return raw, nil
}

// Beside implements parallelFinder.
func (st *previewState) Beside(key ListingKey) ([]ListingID, error) {
	if index, ok := st.State.(parallelFinder); ok {
		return index.Beside(key)
	}
	return nil, nil
}
