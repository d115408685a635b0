//go:build guides

package mistakes

import (
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// RISKNET_MISTAKES_TIME is the duration of the test, and RISKNET_MISTAKES_SEED its first seed. Each
// further sequence has the next seed.
func TestRandomMistakesStayHarmless(t *testing.T) {
	duration := readSetting(t, "RISKNET_MISTAKES_TIME", 30*time.Second, time.ParseDuration)
	seed := readSetting(t, "RISKNET_MISTAKES_SEED", 1, strconv.Atoi)
	counts := tally{}
	start := time.Now()
	defer counts.log(t)
	for ; counts["sequences"] == 0 || time.Since(start) < duration; seed++ {
		setFlag("rapid.seed", strconv.Itoa(seed))
		s := &search{t: t, seed: seed, counts: counts, start: start, passed: map[string]bool{}}
		rapid.Check(quietT{t}, s.try)
	}
}

// quietT drops the log of rapid, which has a line for each drawn bit.
type quietT struct{ *testing.T }

func (quietT) Logf(string, ...any) {}
func (quietT) Log(...any)          {}
