//go:build guides

package mistakes

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/internal/quicktests"
)

func TestMain(m *testing.M) {
	// These defaults of rapid can be overridden on the command line.
	setFlag("rapid.checks", "1")
	setFlag("rapid.steps", "90")
	setFlag("rapid.shrinktime", "1m")
	setFlag("rapid.nofailfile", "true")
	os.Exit(quicktests.New(m).Run())
}

func setFlag(name, value string) {
	if err := flag.Set(name, value); err != nil {
		panic(err)
	}
}

// RISKNET_MISTAKES_TIME is the duration of the test, and RISKNET_MISTAKES_SEED its first seed. Each
// further sequence has the next seed.
func TestRandomMistakesStayHarmless(t *testing.T) {
	duration := readSetting(t, "RISKNET_MISTAKES_TIME", 30*time.Second, time.ParseDuration)
	seed := readSetting(t, "RISKNET_MISTAKES_SEED", 1, strconv.Atoi)
	counts := tally{}
	start := time.Now()
	defer func() {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			t.Logf("%7d %s", counts[name], name)
		}
	}()
	for ; counts["sequences"] == 0 || time.Since(start) < duration; seed++ {
		setFlag("rapid.seed", strconv.Itoa(seed))
		s := &search{t: t, seed: seed, counts: counts, start: start, passed: map[string]bool{}}
		rapid.Check(quietT{t}, s.try)
	}
}

func readSetting[T any](t *testing.T, name string, fallback T, parse func(string) (T, error)) T {
	text := os.Getenv(name)
	if text == "" {
		return fallback
	}
	value, err := parse(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return value
}

// quietT drops the log of rapid, which has a line for each drawn bit.
type quietT struct{ *testing.T }

func (quietT) Logf(string, ...any) {}
func (quietT) Log(...any)          {}

// tally counts how often an action or an invariant was exercised.
type tally map[string]int
