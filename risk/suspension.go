package risk

// firstProtocolWithSuspensionUndo is the first protocol in which a suspension can be undone.
const firstProtocolWithSuspensionUndo = 4

// UndoMillis is the time within which a suspension can be undone: one day. It equals the longest
// time for which a signed command stays valid.
const UndoMillis = MaxCommandValidityMillis

// Suspension records when an institution was suspended, and its admission stage before that. The
// record is removed when the suspension is undone or the institution leaves the network. Its byte
// layout is:
//
//	key:   'S' | reporter 16
//	value: u8 stage | i64 at
type Suspension struct {
	Reporter ID
	From     Stage
	At       int64
}

func (u *Suspension) key() []byte { return keyOf(tableSuspension, u.Reporter[:]) }

func (u *Suspension) appendTo(dst []byte) []byte { return putI64(append(dst, uint8(u.From)), u.At) }

func (u *Suspension) read(r *reader) { u.From, u.At = Stage(r.u8()), r.i64() }

// LoadSuspension reads the record. It returns nil if the institution is not suspended, or was
// suspended before protocol 4.
func LoadSuspension(st State, reporter ID) (*Suspension, error) {
	u := &Suspension{Reporter: reporter}
	raw, err := (&stateMachine{State: st}).load(u.key(), u.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return u, nil
}

// saveSuspension saves or removes the [Suspension] when an institution moves to another stage.
func (s *stateMachine) saveSuspension(reporter ID, from, to Stage) error {
	if s.net.Protocol < firstProtocolWithSuspensionUndo {
		return nil
	}
	if to == StageSuspended {
		return s.save(nil, &Suspension{Reporter: reporter, From: from, At: s.now})
	}
	suspension, err := LoadSuspension(s, reporter)
	if err != nil || suspension == nil {
		return err
	}
	return s.Put(Change{Key: suspension.key(), Old: suspension.appendTo(nil)})
}

// validateReinstatement validates a command that undoes a suspension. The command is a [ChangeStage],
// as for every change of an institution's stage. The institution must return to its former stage
// within a day. Like the suspension itself, this needs signatures from several keys of the
// network's operator.
func (s *stateMachine) validateReinstatement(p *ChangeStage) error {
	suspension, err := LoadSuspension(s, p.Reporter)
	switch {
	case err != nil:
		return err
	case suspension == nil:
		return refuse(BadField, "to", "an institution that is %s cannot become %s; use %s", StageSuspended, p.To, joinStages(nextStages[StageSuspended]))
	case s.now > suspension.At+UndoMillis:
		return refuse(TooOld, "to", "the institution was suspended more than a day ago, so the suspension cannot be undone; the institution must apply again")
	case p.To != suspension.From:
		return refuse(BadField, "to", "the institution was %s before it was suspended, and can return only to that stage", suspension.From)
	case s.countHubSigners() < int(s.net.Threshold):
		return refuse(NeedsCosigner, "signers", "undoing a suspension needs %d hub keys, but only %d signed", s.net.Threshold, s.countHubSigners())
	case !p.Proof.IsZero() || p.Size > 0 || !p.Root.IsZero() || p.Purposes != 0: // these fields are only for admissions
		return refuse(BadField, "to", "the fields proof, size, root and purposes are not used to undo a suspension; leave them out")
	case hasControlCharacter(p.Comment):
		return refuse(BadField, "comment", "must be text on one line")
	}
	return nil
}

// Only the hub suspends and resumes listings. The one exception is the suspension of an import: it
// ends when an undo restores a version from before that import, because its reason is then gone.

// applyLatestSuspension makes next, a version that an undo restores, follow the hub's latest decision.
// restored holds all listings of its case that the undo restores.
func (u *listingUndo) applyLatestSuspension(next *Listing, restored []*listingWithHistory) {
	latest := findLatestVersion(restored)
	if latest.Cause.Leaf < u.From {
		return // the hub has done nothing since next was current
	}
	contentLeaf := uint64(0)
	for _, member := range restored {
		contentLeaf = max(contentLeaf, member.previous.Rev.Leaf, member.previous.ContentItem().Leaf)
	}
	isFromBeforeImport := contentLeaf < latest.SuspendedImport.From
	switch {
	case latest.State == Suspended && !isFromBeforeImport:
		next.State, next.Cause, next.SuspendedImport = Suspended, latest.Cause, latest.SuspendedImport
	case next.State == Suspended: // the hub has resumed it since
		next.State, next.Cause = Active, latest.Cause
	}
}

// findLatestVersion returns a listing of a case that has not ended. If the reporter has withdrawn the
// case, it returns the last version before that. Otherwise a withdrawal and an undo would end any
// suspension.
func findLatestVersion(members []*listingWithHistory) *Listing {
	latest := members[0].earlier[0]
	for _, member := range members {
		if !member.State.Terminal() {
			return member.Listing
		}
		if member.earlier[0].Leaf > latest.Leaf {
			latest = member.earlier[0]
		}
	}
	return &latest.Listing
}

// mergeSuspension suspends a case, because a report adds the suspended listing part to it. If the
// case has different suspensions, only the hub can end the result.
func (s *stateMachine) mergeSuspension(shared, part *Listing) {
	if shared.State != Suspended || s.net.Protocol < firstProtocolWithImportMarks {
		shared.State, shared.Cause, shared.SuspendedImport = Suspended, part.Cause, part.SuspendedImport
		return
	}
	if shared.SuspendedImport != part.SuspendedImport {
		shared.SuspendedImport = LeafRange{}
	}
	if part.Cause.Leaf > shared.Cause.Leaf {
		shared.Cause = part.Cause
	}
}
