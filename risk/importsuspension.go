package risk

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
