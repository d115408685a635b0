package main

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

func TestCommandChoosesTheHoldThatItCanChange(t *testing.T) {
	heldHold := &apiv1.Hold{Id: "held", State: partner.Held, AllowedBy: "amy"}
	partlyHeldHold := &apiv1.Hold{Id: "part", State: partner.PartlyHeld, AllowedBy: "amy"}
	askedHold := &apiv1.Hold{Id: "asked", State: partner.Asked, ToDo: partner.ToLookUp}
	allowedHold := &apiv1.Hold{Id: "allowed", State: partner.Asked, ToDo: partner.ToHold, AllowedBy: "amy"}
	extendedHold := &apiv1.Hold{Id: "longer", State: partner.Held, Longer: partner.Asked}
	withdrawnHold := &apiv1.Hold{Id: "unwanted", State: partner.Held, AllowedBy: "amy", Withdrawn: true, ToDo: partner.ToRelease}
	for _, test := range []struct {
		command, want string
		open          []*apiv1.Hold
	}{
		{"release", "held", []*apiv1.Hold{heldHold, askedHold}},
		{"return", "held", []*apiv1.Hold{askedHold, heldHold}},
		{"notice", "held", []*apiv1.Hold{askedHold, heldHold}},
		{"allow", "asked", []*apiv1.Hold{heldHold, askedHold}},
		{"refuse", "asked", []*apiv1.Hold{heldHold, askedHold}},
		{"allow", "longer", []*apiv1.Hold{heldHold, extendedHold}},
		{"allow", "asked", []*apiv1.Hold{allowedHold, askedHold}},
		{"refuse", "allowed asked", []*apiv1.Hold{allowedHold, askedHold}},
		{"place", "allowed", []*apiv1.Hold{heldHold, allowedHold}},
		{"release", "held part", []*apiv1.Hold{heldHold, partlyHeldHold, askedHold}},
		{"release", "held longer", []*apiv1.Hold{heldHold, extendedHold}},
		{"release", "unwanted", []*apiv1.Hold{heldHold, withdrawnHold}},
		{"return", "held unwanted", []*apiv1.Hold{heldHold, withdrawnHold}},
		{"release", "asked", []*apiv1.Hold{askedHold}},
		{partner.Extend, "held", []*apiv1.Hold{heldHold, askedHold}},
		{partner.Withdraw, "held asked", []*apiv1.Hold{heldHold, askedHold}},
		{partner.Withdraw, "asked", []*apiv1.Hold{withdrawnHold, askedHold}},
	} {
		var ids []string
		for _, h := range filterHolds(test.open, test.command) {
			ids = append(ids, h.Id)
		}
		if got := strings.Join(ids, " "); got != test.want {
			t.Errorf("%s: got %s, want %s", test.command, got, test.want)
		}
	}
}
