package inbox

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// NoteUnmatchedOutcome counts an outcome that was accepted while a sibling was down, and then fit no payment.
// transactionID may be empty.
func (k *Keeper) NoteUnmatchedOutcome(transactionID string) error {
	return k.Put("outcomes-"+k.Config.Name, func(e *apiv1.InboxEntry) bool {
		if e.State == StateDone {
			e.Count, e.TransactionId = 0, ""
		}
		e.What, e.Count, e.TransactionId = "outcomes_unmatched", e.Count+1, cmp.Or(transactionID, e.TransactionId)
		return true
	})
}
