package lookback

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// These helpers fill a journal as v0.3.0 did, with a note for each check.

func (node *testNode) queueNote(caller *identity.Identity, q *check.Query, v *risk.Verdict) {
	hasTokens := slices.ContainsFunc(q.Subjects, func(s check.Subject) bool { return len(s.Asked) > 0 })
	if caller.Institution != node.env.Institution() || !hasTokens {
		return
	}
	note := &store.PaymentNote{}
	fillNote(note, q, v)
	note.At = node.now().UnixMilli()
	node.queuedNotes = append(node.queuedNotes, note)
}

// writeQueuedNotes writes the queued notes and examines them, because a search may have missed them meanwhile.
func (node *testNode) writeQueuedNotes() error {
	notes, k := node.queuedNotes, node.keeper
	if len(notes) == 0 {
		return nil
	}
	node.queuedNotes = nil
	cursor := k.journal.Cursor() // Write rewinds it
	if err := k.journal.Write(notes, k.DeletionTime()); err != nil {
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
