package suggest

import (
	"slices"
	"testing"
)

// The rule "score >= 1" matches all frauds, but also 1.1% of the good payments.
func TestARuleOverTheBudgetDoesNotHideANarrowerOne(t *testing.T) {
	score := &column{feature: &feature{}, thresholds: []int64{1, 2}}
	rows := &table{columns: []*column{score}}
	add := func(count int, bin uint8, worth float64) {
		for range count {
			score.bins, rows.worth = append(score.bins, bin), append(rows.worth, worth)
		}
	}
	for range 3 {
		add(989, 0, 0)
		add(2, 1, 0)
		add(9, 2, 0)
		add(10, 1, 1)
		add(20, 2, 1)
	}
	found, err := rows.search(t.Context(), 0.01)
	if err != nil || len(found) == 0 {
		t.Fatalf("got %d rules and error %v", len(found), err)
	}
	matched := rows.sum(rows.allRows().where(func(row int32) bool {
		return slices.ContainsFunc(found, func(r rule) bool { return r.matches(row) })
	}))
	if matched.good > 30 || matched.worth < 60 {
		t.Errorf("the rules match %+v, want at least 60 frauds and at most 30 good payments", matched)
	}
}
