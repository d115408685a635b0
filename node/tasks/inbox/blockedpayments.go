package inbox

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/store"
)

// blockedPaymentEvents returns inbox events for payments that passed before the institution blocked their payee
// privately. A private list can be large, so the blocks of one hour share an entry, as those of an import do. Its range
// in the ledger is empty, so there is nothing to share or undo.
func blockedPaymentEvents(view *check.View, alerts []store.Alert) (events []event) {
	for i := range alerts {
		alert := &alerts[i]
		if alert.Listing != store.OwnBlock || alert.What != store.Listed || alert.WasDenied {
			continue
		}
		// Each node raises the alert at its own time, but all have the same time for the block.
		id := importPaymentsEntryID("private", cmp.Or(view.OwnBlockSince(check.Key{Kind: alert.Kind, Token: alert.Token}, alert.At), alert.At))
		events = append(events, event{id: id, payments: 1, mayRepeat: alert.MayRepeat, change: func(e *apiv1.InboxEntry) bool {
			if e.State == StateDone {
				e.Payments = 0
			}
			e.What, e.TransactionId, e.UndoFrom, e.UndoTo = "payments_passed", alert.Transaction, alert.Size, alert.Size
			e.Payments++
			return true
		}})
	}
	return events
}
