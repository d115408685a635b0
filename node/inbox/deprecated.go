package inbox

import apiv1 "github.com/risknet/risknet/api/v1"

// This file keeps the names of earlier releases working.

// Deprecated: Use [ColleagueConflictError].
type OtherError = ColleagueConflictError

// Deprecated: Use [StateDone].
const Done = StateDone

// Deprecated: Use [Retention].
const Keep = Retention

// Deprecated: Use [DoneRetention].
const KeepDone = DoneRetention

// Deprecated: Use [MaxEntries].
const Most = MaxEntries

// Deprecated: Use [StateNew].
const New = StateNew

// Deprecated: Use [StateClaimed].
const Taken = StateClaimed

// Deprecated: Use [Box.HandleRequest].
func (b *Box) Follow(req *apiv1.HandleEntryRequest) (e *apiv1.InboxEntry, err error) {
	return b.HandleRequest(req)
}

// Deprecated: Use [Box.SaveReadPosition].
func (b *Box) See(size, alertCursor uint64) error { return b.SaveReadPosition(size, alertCursor) }

// Deprecated: Use [Box.ReadPosition].
func (b *Box) Seen() (size, alertCursor uint64) { return b.ReadPosition() }
