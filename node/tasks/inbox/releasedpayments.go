package inbox

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/store"
)

// releasedPaymentEvents returns inbox events for stopped payments that may proceed after a rule
// change. All payments released by one rule change share an entry, even if
// different nodes found them.
func releasedPaymentEvents(alerts []store.Alert) (events []event) {
	for i := range alerts {
		alert := &alerts[i]
		if alert.What != store.PaymentCanGoOn {
			continue
		}
		// change returns true to flag the entry for a person's attention.
		events = append(events, event{id: "payments-" + alert.RulesChange, payments: 1, mayRepeat: alert.MayRepeat, change: func(e *apiv1.InboxEntry) bool {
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
