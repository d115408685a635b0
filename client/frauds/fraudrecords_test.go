package frauds

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestMovedReportDoesNotAdoptTheCapAsItsAdvice(t *testing.T) {
	var j fraudJudge
	j.template.Body.Action = risk.Deny
	for want, l := range map[string]*apiv1.Listing{
		"deny":    {Advice: "observe", Tier: 2, Ruling: risk.RulingRepeated},
		"step_up": {Advice: "observe", Tier: 1, Ruling: risk.RulingRepeated},
		"observe": {Advice: "observe", Tier: 2},
	} {
		if got := j.recordOfListing(l).advice; got != want {
			t.Errorf("%v moves with advice %s, want %s", l, got, want)
		}
	}
}
