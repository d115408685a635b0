//go:build guides

package suggest

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

func TestOtherBudgetsEqualARunWithThatBudget(t *testing.T) {
	t.Parallel()
	h := historyOf(t, madeUpRows(6))
	result := mustRun(t, h)
	for _, trial := range []Trial{result.Trials[0], result.Trials[2]} {
		own, err := Run(t.Context(), h, Options{Budget: trial.Budget, Delay: options.Delay})
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(*own.Chosen(), trial) {
			t.Errorf("budget %v: its row has\n%s\nbut its own run has\n%s", trial.Budget, trial.Source, own.Chosen().Source)
		}
	}
}

func TestLabelsOnlyInTheLastQuarterGiveRules(t *testing.T) {
	t.Parallel()
	var rows []row
	for seed := range uint64(3) {
		rows = append(rows, madeUpRows(seed)...)
	}
	for i := range rows {
		rows[i].isFraud = rows[i].isFraud && rows[i].second >= 75*86_400
	}
	result := mustRun(t, historyOf(t, rows))
	chosen := result.Chosen()
	if err := result.Verify(); err != nil || 10*chosen.Together.Frauds.Payments < 7*result.Later.Frauds.Payments {
		t.Errorf("%v: %d of %d later frauds match\n%s", err, chosen.Together.Frauds.Payments, result.Later.Frauds.Payments, chosen.Source)
	}
}

// shuffled returns the rows with their labels in a random order.
func shuffled(rows []row, seed uint64) []row {
	rows = slices.Clone(rows)
	rand.New(rand.NewPCG(seed, 1)).Shuffle(len(rows), func(i, j int) { rows[i].isFraud, rows[j].isFraud = rows[j].isFraud, rows[i].isFraud })
	return rows
}

func TestShuffledLabelsGiveNoRules(t *testing.T) {
	t.Parallel()
	rows := madeUpRows(3)
	var accepted []int
	for seed := 1; seed <= 100; seed++ {
		if mustRun(t, historyOf(t, shuffled(rows, uint64(seed)))).Verify() == nil {
			accepted = append(accepted, seed)
		}
	}
	t.Logf("seeds that gave rules: %v", accepted)
	if len(accepted) > 3 {
		t.Errorf("%d of 100 seeds gave rules, want at most 3", len(accepted))
	}
}
