package loop

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimedChunksFollowTheCostOfSlowItems(t *testing.T) {
	const ms = time.Millisecond
	costing := func(cost time.Duration, count int) []time.Duration {
		return slices.Repeat([]time.Duration{cost}, count)
	}
	for name, c := range map[string]struct {
		items []time.Duration
		want  []int
	}{
		"none":                  {nil, nil},
		"only fast items":       {costing(0, 2_500), []int{1_000, 1_000, 500}},
		"cheap slow items":      {costing(ms, 350), []int{1, 3, 7, 15, 31, 63, 100, 100, 30}},
		"expensive slow items":  {costing(300*ms, 16), []int{1, 3, 4, 4, 4}},
		"one fills the limit":   {costing(3*time.Second, 3), []int{1, 1, 1}},
		"the node slows down":   {slices.Concat(costing(ms, 1), costing(600*ms, 7)), []int{1, 3, 2, 2}},
		"a few among fast ones": {slices.Repeat(append(costing(0, 499), ms), 4), []int{999, 1_000, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var sizes []int
			var seen []time.Duration
			for chunk := range TimedChunks(c.items, 1_000, 3*time.Second, func(cost time.Duration) bool { return cost > 0 }) {
				sizes, seen = append(sizes, len(chunk)), append(seen, chunk...)
				for _, cost := range chunk {
					time.Sleep(cost)
				}
			}
			if !slices.Equal(sizes, c.want) || !slices.Equal(seen, c.items) {
				t.Errorf("%s: got chunks of %v, want %v", name, sizes, c.want)
			}
		})
	}
}
