package mistakes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
)

// RISKNET_MISTAKES_SEED is the first seed. With RISKNET_MISTAKES_TIME, further seeds are played for that long.
func TestOwnControlsNeverFailSilently(t *testing.T) {
	duration := readSetting(t, "RISKNET_MISTAKES_TIME", 0, time.ParseDuration)
	first := readSetting(t, "RISKNET_MISTAKES_SEED", 1, strconv.Atoi)
	counts := tally{}
	defer counts.log(t)
	start := time.Now()
	for seed := first; seed < first+tier.Count(1, 3) || time.Since(start) < duration; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			counts["sequences"]++
			if err := playControls(t, counts, func(g *controlGame) { g.playRandomSteps(seed) }); err != nil {
				t.Errorf("RISKNET_MISTAKES_SEED=%d\n%v", seed, err)
			}
		})
	}
}

// playRandomSteps goes on until each action has acted, and then repairs everything.
func (g *controlGame) playRandomSteps(seed int) {
	const minSteps, maxDraws = 35, 1000
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	var weighted, unplayed []string
	for _, action := range controlActions {
		unplayed = append(unplayed, action.name)
		weighted = append(weighted, slices.Repeat([]string{action.name}, action.weight)...)
	}
	for draws, steps := 0, 0; steps < minSteps || len(unplayed) > 0; draws++ {
		if draws == maxDraws {
			failf("each action is played", "these never acted: %q", unplayed)
		}
		names := weighted
		if steps > minSteps/2 && len(unplayed) > 0 && draws%2 == 0 { // waiting for a rare action would take long
			names = unplayed
		}
		next := controlStep{action: pick(random.Int(), names...), side: random.IntN(2), variant: random.Int()}
		if g.playStep(next) {
			steps++
			unplayed = slices.DeleteFunc(unplayed, func(name string) bool { return name == next.action })
		}
	}
	g.repair(nil, 0)
}
