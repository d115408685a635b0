package suggest

import (
	"testing"
	"time"

	"github.com/risknet/risknet/jobs/scorecard"
)

func TestTheSplitFollowsTheLabelCounts(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		firstFraudDay, lastFraudDay int
		delay                       time.Duration
		wantDay                     int
	}{
		"labels throughout":            {0, 199, 0, 120},
		"labels in the last quarter":   {150, 199, 0, 175},
		"a delay moves it further":     {140, 199, 10 * day, 175},
		"twenty payers come first":     {170, 199, 0, 190},
		"ten payers remain":            {150, 199, 100 * day, 190},
		"it is never moved to earlier": {0, 99, 0, 120},
	} {
		var rows []row // one payer a day
		for i := range 200 {
			rows = append(rows, row{second: i * 86_400, payer: i, isFraud: c.firstFraudDay <= i && i <= c.lastFraudDay})
		}
		h := historyOf(t, rows)
		got := chooseSplit(h, c.delay)
		if gotDay := int((got.laterFrom - h.Payments[0].At) / day.Milliseconds()); gotDay != c.wantDay {
			t.Errorf("%s: split on day %d, want %d", name, gotDay, c.wantDay)
		}
		if got.labelledFrom > h.Payments[0].At && got.knownLabel(&h.Payments[0]) != scorecard.Neither {
			t.Errorf("%s: a payment before the first fraud counts as good", name)
		}
	}
}
