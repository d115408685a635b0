package lookback

import (
	"time"

	"github.com/risknet/risknet/risk"
)

// FindPaid looks up tokens, which are hashed identifiers, in the journal of past checks. It returns
// the indexes of the tokens found in payments that were allowed to proceed. It also returns the
// time of the oldest check in the journal, or zero if the journal is empty.
func (k *Keeper) FindPaid(kind risk.Kind, tokens []risk.Token) (indexes []uint32, since time.Time, hasJournal bool, err error) {
	if k == nil {
		return nil, since, false, nil
	}
	oldest, err := k.journal.OldestNoteTime()
	if err == nil && oldest != 0 {
		since = time.UnixMilli(oldest)
		indexes, err = k.journal.FindPaidTokens(kind, tokens)
	}
	return indexes, since, true, err
}
