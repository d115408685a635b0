//go:build guides

package node

import (
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// advanceClock moves the clock forward without making the node's data stale.
func (node *testNode) advanceClock(duration time.Duration) {
	node.at = node.at.Add(duration)
	node.checker.MarkViewComplete(node.at)
}

func (node *testNode) expectBrakeCounts(payments, stopped uint64) {
	node.t.Helper()
	got, err := node.rules.brake.GetBrake(node.t.Context(), nil)
	if err != nil {
		node.t.Fatal(err)
	}
	if got.State != "watching" || got.Payments != payments || got.Stopped != stopped {
		node.t.Errorf("got state %s, %d payments, %d stopped payers; want watching, %d, %d", got.State, got.Payments, got.Stopped, payments, stopped)
	}
}

// The brake is a safety mechanism: if a new rule set stops many regular payers, the brake reverts
// the offending rules to the previous set. A caller could try to trigger the brake with fake
// payments.
//
// Here a caller invents 50,000 payers and devices. Each payer makes one allowed payment, and one
// payment that only the new rule set denies. The brake must ignore all of them, because it counts
// only payers who had paid before the rule set became active.
func TestBrakeIgnoresFakePayers(t *testing.T) {
	node := newTestNode(t)
	node.activateDenyAboveRule(1000)
	for n := range 8 {
		node.checkPayment(500, newPayer(n), newShop(n))
	}
	node.advanceClock(time.Hour)
	node.activateDenyAboveRule(100)
	const payers = 50_000
	for n := range payers {
		subjects := []*apiv1.Subject{newPayer(1_000_000 + n), {Kind: "device", Role: "payer", Value: fmt.Sprint("device-", n)}}
		if n%2 == 0 {
			subjects = append(subjects, newShop(n%500))
		}
		if a, b := node.checkPayment(50, subjects...).Advice, node.checkPayment(500, subjects...).Advice; a != "allow" || b != "deny" {
			t.Fatalf("payer %d: got %s and %s, want allow and deny", n, a, b)
		}
	}
	node.expectBrakeCounts(0, 0)
	for n := range 8 {
		node.checkPayment(500, newPayer(n), newShop(n))
		node.checkPayment(50, newPayer(n), newShop(n))
	}
	node.expectBrakeCounts(16, 8)
	if braked := node.checker.BrakedRules(); len(braked) > 0 {
		t.Errorf("the rules %v are braked", braked)
	}
	node.advanceClock(time.Hour)
	node.activateDenyAboveRule(40) // the fake payers paid before this set, so they count now
	node.checkPayment(50, newPayer(1_000_000), newShop(1))
	node.expectBrakeCounts(1, 1)
}
