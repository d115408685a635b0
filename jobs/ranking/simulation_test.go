//go:build guides

package ranking_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/jobs/ranking"
)

// simulate adds a merchant whose trade peaks at one hour of the day, and stops twelve hours later. It leaves out
// the undisputed payments that no search would read.
func (n *fakeNode) simulate(random *rand.Rand, merchant string, payments, disputes int, opened, closed time.Duration) {
	peak := random.Float64()
	var ages []time.Duration
	for len(ages) < payments {
		age := closed + time.Duration(random.Int64N(int64(opened-closed)))
		if 2*random.Float64() < 1+math.Cos(2*math.Pi*(age.Hours()/24-peak)) {
			ages = append(ages, age)
		}
	}
	for _, age := range ages[:disputes] {
		record(n.pay(merchant, 1, age), "charged_back", age/2)
	}
	for _, age := range slices.Sorted(slices.Values(ages[disputes:]))[:min(payments-disputes, activity.MaxAnswers+1)] {
		n.pay(merchant, 1, age)
	}
}

func TestBadMerchantsOutrankSteadyOnesOfAnySize(t *testing.T) {
	for seed := range uint64(2) {
		n, random := &fakeNode{}, rand.New(rand.NewPCG(seed, 149))
		bad := 0
		for _, size := range []int{50, 500, 2000, 10_000, 30_000, 100_000} {
			n.simulate(random, fmt.Sprint("good", size), size, size*19/10_000, 28*day, 0)
			age := day + time.Duration(random.Int64N(int64(20*day)))
			for name, life := range map[string][2]time.Duration{"bad": {28 * day, 0}, "badnew": {age, 0}, "badclosed": {28 * day, age}} {
				own := rand.New(rand.NewPCG(seed, uint64(size+len(name)))) // the order of a map is not seeded
				n.simulate(own, fmt.Sprint(name, size), size, max(10, size/50), life[0], life[1])
				bad++
			}
		}
		for _, kept := range []time.Duration{28 * day, 7 * day, 2 * day} {
			n.coverage.KeptFromMs = ago(kept)
			table, err := ranking.Disputed(t.Context(), n, now)
			if err != nil {
				t.Fatal(err)
			}
			for i, row := range table.Rows {
				if strings.HasPrefix(nameOf(row), "bad") != (i < bad) {
					t.Errorf("seed %d, %s kept: %s is at rank %d with %s, and there are %d bad merchants", seed, kept, nameOf(row), i+1, row.ShareText(), bad)
				}
			}
			t.Logf("seed %d, %s kept: the last bad merchant has %s, and the first good one %s", seed, kept, table.Rows[bad-1].ShareText(), table.Rows[bad].ShareText())
		}
	}
}
