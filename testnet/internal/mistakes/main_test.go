package mistakes

import (
	"flag"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	_ "pgregory.net/rapid" // defines the flags that TestMain sets

	"github.com/risknet/risknet/internal/testkit/quicktests"
)

const (
	day = 24 * time.Hour
	// lag is how long the nodes may take to follow a step. The inbox notices an expiry once a minute.
	lag = 90 * time.Second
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

// tally counts how often an action or an invariant was exercised.
type tally map[string]int

func (counts tally) log(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%7d %s", counts[name], name)
	}
}
