package today

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

func TestPaymentsThatOwnRulesStopAreNotFoldedAway(t *testing.T) {
	for hasOwnRules, want := range map[bool][]string{
		false: {"checks", "stopped checks", "look-back", "False positives", "fold", "Stopped payments", "Amount denied"},
		true:  {"checks", "Stopped payments", "look-back", "False positives", "fold", "stopped checks", "Amount denied"},
	} {
		page := &paymentsView{StoppedChart: "chart", CountCaveat: "no final counts", Figures: []web.Stat{{Label: "checks"}, {Label: "stopped checks"}, {Label: "look-back"}}}
		page.addPaymentFigures(web.Locale{}, &stoppedSummary{hasOwnRules: hasOwnRules}, &apiv1.PaymentHour{}, "")
		var got []string
		for _, figure := range slices.Concat(page.Figures, []web.Stat{{Label: "fold"}}, page.MoreFigures) {
			got = append(got, figure.Label)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with own rules %t: got %q, want %q", hasOwnRules, got, want)
		}
	}
}
