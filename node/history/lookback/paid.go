package lookback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// maxPaidSearch is the time after which FindPaid leaves out older checks.
const maxPaidSearch = 5 * time.Second

// FindPaid looks up tokens, which are hashed identifiers, in the journal of past checks. It returns
// the indexes of the tokens found in payments that were allowed to proceed. It also returns the
// time of the oldest check that it searched, or zero if there is none.
func (k *Keeper) FindPaid(kind risk.Kind, tokens []risk.Token) (indexes []uint32, since time.Time, hasJournal bool, err error) {
	if k == nil {
		return nil, since, false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxPaidSearch)
	defer cancel()
	indexes, oldest, logErr := k.checks.FindPaid(ctx, k.expiredBefore(), tokens)
	inNotes, notesErr := k.journal.FindPaidTokens(kind, tokens)
	oldestNote, err := k.journal.OldestNoteTime()
	if oldest = cmp.Or(oldest, oldestNote); oldest != 0 {
		since = time.UnixMilli(oldest)
	}
	indexes = append(indexes, inNotes...)
	slices.Sort(indexes)
	return slices.Compact(indexes), since, true, errors.Join(logErr, notesErr, err)
}
