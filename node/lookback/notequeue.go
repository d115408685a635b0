package lookback

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Programs written for v0.3.0 do not call [Keeper.UseLog]. Their keeper writes a note for each check.
// A node does not use this file.

// maxQueuedNotes is the capacity of the queue. A note takes about 1 kB.
const maxQueuedNotes = 8192

func (k *Keeper) queueNote(q *check.Query, v *risk.Verdict) (dropped bool) {
	if !slices.ContainsFunc(q.Subjects, func(s check.Subject) bool { return len(s.Asked) > 0 }) {
		return false
	}
	note := &store.PaymentNote{}
	fillNote(note, q, v)
	note.At = k.Now().UnixMilli()
	select {
	case k.queue <- note:
		return false
	default:
		return true
	}
}

// writeQueuedNotes writes the queued notes and examines them, because a search may have missed them meanwhile.
// Journal.Write rewinds the cursor, so a crash in between causes a full search at the next start.
func (k *Keeper) writeQueuedNotes() error {
	if len(k.queue) == 0 {
		return nil
	}
	k.reviewMu.Lock()
	defer k.reviewMu.Unlock()
	notes := make([]*store.PaymentNote, len(k.queue))
	for i := range notes {
		notes[i] = <-k.queue
	}
	if k.writeError() != nil {
		k.CountDropped(uint64(len(notes)))
		return nil
	}
	cursor := k.journal.Cursor()
	if err := k.journal.Write(notes, k.DeletionTime()); err != nil {
		k.CountDropped(uint64(len(notes)))
		return err
	}
	ids := make([]uint64, len(notes))
	for i, note := range notes {
		ids[i] = note.ID
	}
	if err := k.journal.SearchNotes(ids, k.newExaminer().examine); err != nil {
		return err
	}
	return k.journal.SetCursor(cursor)
}
