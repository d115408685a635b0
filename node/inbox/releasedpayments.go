package inbox

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/store"
)

// releasedEvents returns inbox events for payments that a check stopped, and that a later rule
// change allows to proceed. All payments released by one rule change share an entry, even if
// different nodes found them.
func releasedEvents(alerts []store.Alert) (events []event) {
	for i := range alerts {
		alert := &alerts[i]
		if alert.What != store.PaymentCanGoOn {
			continue
		}
		// The function updates the entry. It returns true because a person must see the update.
		events = append(events, event{id: "payments-" + alert.RulesChange, payments: 1, change: func(e *apiv1.InboxEntry) bool {
			if e.State == StateDone {
				e.Payments = 0
			}
			e.What, e.Reason, e.RulesVersion, e.TransactionId = "payments_can_go_on", string(alert.Cause), alert.RulesVersion, alert.Transaction
			e.Payments++
			return true
		}})
	}
	return events
}
