package inbox

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Turning a rule off can release thousands of stopped payments. There must be one entry per rule
// change.
func TestReleasedPaymentsShareEntryPerRuleChange(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	addAlerts := func(change, cause string, payments int) {
		for range payments {
			inbox.alerts = append(inbox.alerts, store.Alert{Cursor: uint64(len(inbox.alerts) + 1), What: store.PaymentCanGoOn, Cause: store.Cause(cause), RulesChange: change, RulesVersion: 7,
				Transaction: "T-1", Then: risk.Deny, Now: risk.Allow})
		}
		requireNoError(t, inbox.updateEntries(t.Context()))
	}
	addAlerts("rules-7-ab", "rule_off", 30)
	addAlerts("rules-7-ab", "rule_off", 1)
	addAlerts("rules-8-cd", "rules_replaced", 2)
	openEntries, _ := inbox.After(0, MaxEntries, []string{StateNew})
	if len(openEntries) != 2 || openEntries[0].Payments != 31 || openEntries[1].Payments != 2 || openEntries[0].RulesVersion != 7 {
		t.Fatalf("got entries %v, want two, with 31 and 2 payments", openEntries)
	}
	if got := inbox.entryState(openEntries[0].Id) + ", " + inbox.entryState(openEntries[1].Id); got != "payments_can_go_on new rule_off, payments_can_go_on new rules_replaced" {
		t.Error(got)
	}
	_, err := inbox.Handle(openEntries[0].Id, StateDone, "Li", "")
	requireNoError(t, err)
	addAlerts("rules-7-ab", "rule_off", 3)
	if e := inbox.Get(openEntries[0].Id); e.State != StateNew || e.Payments != 3 {
		t.Errorf("got %v, want a reopened entry with 3 payments", e)
	}
}
