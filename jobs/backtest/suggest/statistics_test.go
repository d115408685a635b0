package suggest

import (
	"math"
	"slices"
	"testing"

	"github.com/risknet/risknet/jobs/scorecard"
)

func TestChanceIsTheExactTail(t *testing.T) {
	single := func(count int) []victim { return slices.Repeat([]victim{{frauds: 1}}, count) }
	for name, c := range map[string]struct {
		count   int
		victims []victim
		rate    float64
		want    float64
	}{
		"no match is needed":        {0, single(5), 0.1, 1},
		"eight of ten coins":        {8, single(10), 0.5, 56.0 / 1024},
		"every payment matches":     {3, single(3), 1, 1},
		"more frauds, more chances": {2, []victim{{frauds: 1}, {frauds: 3}}, 0.5, 0.5 * 0.875},
		"the median of many":        {5001, single(10_001), 0.5, 0.5},
	} {
		if got := chanceOfAtLeast(c.count, c.victims, c.rate); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestOneCardWithManyFraudsWidensTheInterval(t *testing.T) {
	missed := slices.Repeat([]victim{{frauds: 1}}, 100)
	spread := fraudShareInterval(slices.Concat(missed, slices.Repeat([]victim{{frauds: 1, matched: 1}}, 100)))
	if math.Abs(spread.Low-0.43) > 0.01 || math.Abs(spread.High-0.57) > 0.01 {
		t.Errorf("100 of 200 payers: got %+v, want 43%% to 57%%", spread)
	}
	oneCard := fraudShareInterval(slices.Concat(missed, []victim{{frauds: 100, matched: 100}}))
	if oneCard.Low != 0 || oneCard.High < 0.7 {
		t.Errorf("100 of 200 frauds, all on one card: got %+v, want 0%% to over 70%%", oneCard)
	}
}

func TestIntervalIsUncertainEvenIfEveryVictimIsMatched(t *testing.T) {
	got := fraudShareInterval(slices.Repeat([]victim{{frauds: 1, matched: 1}}, 48))
	if math.Abs(got.Low-0.926) > 0.001 || got.High != 1 {
		t.Errorf("48 of 48 payers: got %+v, want 92.6%% to 100%%", got)
	}
}

// countsOf returns counts of frauds that have no payer.
func countsOf(frauds, good int) Counts {
	return Counts{
		Split:           scorecard.Split{Frauds: scorecard.Sum{Payments: frauds}, Good: scorecard.Sum{Payments: good}},
		DefraudedPayers: frauds,
	}
}

func TestRulesAreJudgedOnTheLaterPayments(t *testing.T) {
	for name, c := range map[string]struct {
		matched           Counts
		holds, overBudget bool
	}{
		"within the budget":               {matched: countsOf(10, 10), holds: true},
		"slightly over the budget":        {matched: countsOf(10, 11), holds: true, overBudget: true},
		"over twice the budget":           {matched: countsOf(30, 21), overBudget: true},
		"explained by chance":             {matched: countsOf(2, 10)},
		"one fraud and no false positive": {matched: countsOf(1, 0)},
	} {
		result := Result{Later: countsOf(50, 1000)}
		trial := result.Chosen()
		*trial = Trial{Budget: 0.01, Rules: []TriedRule{{}}, Together: c.matched}
		trial.assess(&result.Later)
		if err := result.Verify(); (err == nil) != c.holds || trial.IsOverBudget != c.overBudget {
			t.Errorf("%s: got error %v, and over budget = %t", name, err, trial.IsOverBudget)
		}
	}
}
