package hold

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestFilterHolds(t *testing.T) {
	held := &apiv1.Hold{Id: "held", State: partner.Held, AllowedBy: "amy"}
	partlyHeld := &apiv1.Hold{Id: "part", State: partner.PartlyHeld, AllowedBy: "amy"}
	asked := &apiv1.Hold{Id: "asked", State: partner.Asked, ToDo: partner.ToLookUpOrder}
	allowed := &apiv1.Hold{Id: "allowed", State: partner.Asked, ToDo: partner.ToHold, AllowedBy: "amy"}
	extended := &apiv1.Hold{Id: "longer", State: partner.Held, Longer: partner.Asked} // an extension was requested
	withdrawn := &apiv1.Hold{Id: "unwanted", State: partner.Held, AllowedBy: "amy", Withdrawn: true, ToDo: partner.ToRelease}
	for _, test := range []struct {
		command, want string
		open          []*apiv1.Hold
	}{
		{"release", "held", []*apiv1.Hold{held, asked}},
		{"return", "held", []*apiv1.Hold{asked, held}},
		{"notice", "held", []*apiv1.Hold{asked, held}},
		{"allow", "asked", []*apiv1.Hold{held, asked}},
		{"refuse", "asked", []*apiv1.Hold{held, asked}},
		{"allow", "longer", []*apiv1.Hold{held, extended}},
		{"allow", "asked", []*apiv1.Hold{allowed, asked}},
		{"refuse", "allowed asked", []*apiv1.Hold{allowed, asked}},
		{"place", "allowed", []*apiv1.Hold{held, allowed}},
		{"release", "held part", []*apiv1.Hold{held, partlyHeld, asked}},
		{"release", "held longer", []*apiv1.Hold{held, extended}},
		{"release", "unwanted", []*apiv1.Hold{held, withdrawn}},
		{"return", "held unwanted", []*apiv1.Hold{held, withdrawn}},
		{"release", "asked", []*apiv1.Hold{asked}},
		{partner.Extend, "held", []*apiv1.Hold{held, asked}},
		{partner.Withdraw, "held asked", []*apiv1.Hold{held, asked}},
		{partner.Withdraw, "asked", []*apiv1.Hold{withdrawn, asked}},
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
