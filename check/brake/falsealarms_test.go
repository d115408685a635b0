package brake

import (
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/risknet/risknet/internal/testkit/tier"
)

// harmlessDay describes a day on which a rule set stays within its bound. The bound, or stop
// limit, is the share of payments that the set may stop.
type harmlessDay struct {
	name          string
	shareOfBound  func(hour float64) float64 // fraction of the bound in use, at most 1
	merchantShare float64                    // share of payments to one rightly blocked merchant
}

var harmlessDays = []harmlessDay{
	{name: "at the bound", shareOfBound: func(float64) float64 { return 1 }},
	{name: "half of the bound", shareOfBound: func(float64) float64 { return 0.5 }},
	{name: "a twentieth of the bound", shareOfBound: func(float64) float64 { return 0.05 }},
	{name: "nothing at night, the bound by day", shareOfBound: func(hour float64) float64 {
		if hour < 7 {
			return 0
		}
		return 1
	}},
	{name: "oscillating between zero and the bound", shareOfBound: func(hour float64) float64 {
		return 0.5 + 0.5*math.Sin(hour/24*6*math.Pi)
	}},
	{name: "at the bound, and a merchant with 5% of all payments", shareOfBound: func(float64) float64 { return 1 }, merchantShare: 0.05},
	{name: "half of the bound, and a merchant with 30% of all payments", shareOfBound: func(float64) float64 { return 0.5 }, merchantShare: 0.3},
}

// tripsBrake simulates the day and reports whether the brake tripped, that is, whether a rule was
// blamed for stopping too many payments. For speed, tripsBrake does not simulate every payment. It
// draws the number of payments that pass before the next one that may be stopped.
func (d harmlessDay) tripsBrake(rng *rand.Rand, stopLimit uint32, payments float64) bool {
	counter := newTestCounter(stopLimit)
	bound := float64(stopLimit) / 1e6
	stopShare := bound + d.merchantShare
	for paymentNumber := 0.0; ; {
		skipped := math.Floor(math.Log(1-rng.Float64()) / math.Log1p(-stopShare))
		paymentNumber += skipped + 1
		if paymentNumber > payments {
			return false
		}
		counter.addPassed(uint64(skipped))
		payee, rule := rng.Uint64(), "new-rule"
		if rng.Float64()*stopShare < d.merchantShare {
			payee, rule = 1, "merchant-rule"
		} else if rng.Float64() >= d.shareOfBound(24*paymentNumber/payments) {
			counter.addPassed(1)
			continue
		}
		if counter.Add(rng.Uint64(), payee, []string{rule}) != nil {
			return true
		}
	}
}

// To simulate 50 payments a second, run with RISKNET_BRAKE_PAYMENTS=4320000 and -timeout 1h. That
// takes ten minutes on one core, and produced no false alarm in 10,000 days.
func TestRuleSetWithinItsBoundDoesNotTripTheBrake(t *testing.T) {
	days := tier.Count(1_000, 10_000)
	payments := 10_000.0
	if text := os.Getenv("RISKNET_BRAKE_PAYMENTS"); text != "" {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		payments = float64(n)
	}
	bounds := []uint32{onePercent, 1_000, 50_000}
	falseAlarms := 0
	for n := range days {
		dayType, bound := harmlessDays[n%len(harmlessDays)], bounds[n/len(harmlessDays)%len(bounds)]
		if dayType.tripsBrake(newRandom(uint64(n)), bound, payments) {
			falseAlarms++
			t.Logf("braked on day %d: %s, bound %d millionths", n, dayType.name, bound)
		}
	}
	t.Logf("%d false alarms in %d days of %.0f payments", falseAlarms, days, payments)
	if falseAlarms > 1 {
		t.Errorf("got %d false alarms in %d days, want at most 1", falseAlarms, days)
	}
}
