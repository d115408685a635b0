package rulesets

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

func TestPrecisionNeedsTwentyFindings(t *testing.T) {
	for name, c := range map[string]struct {
		good              *apiv1.Count
		precision, counts string
	}{
		"20 findings":      {&apiv1.Count{Payments: 4}, "80%", "16 of 20"},
		"19 findings":      {&apiv1.Count{Payments: 3}, "", "16 of 19"},
		"a withheld count": {&apiv1.Count{Payments: 40, Few: 1}, "", ""},
	} {
		var row ruleRow
		row.setHits(web.Locale{}, &apiv1.RuleHits{Live: &apiv1.Tally{
			All: &apiv1.Count{Payments: 200}, ConfirmedFraud: &apiv1.Count{Payments: 4}, ChargedBack: &apiv1.Count{Payments: 12}, ConfirmedGood: c.good,
		}})
		if row.Precision != c.precision || row.Known != c.counts {
			t.Errorf("%s: got %q and %q, want %q and %q", name, row.Precision, row.Known, c.precision, c.counts)
		}
	}
}
