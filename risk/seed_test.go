package risk

import (
	"flag"
	"strconv"

	_ "pgregory.net/rapid" // defines the flag -rapid.seed

	"github.com/risknet/risknet/internal/testkit/tier"
)

// Property tests draw the same values in each run; -rapid.seed=0 draws others.
func init() { _ = flag.Set("rapid.seed", "1") }

// Set the number of cases that each property test tries.
func init() { _ = flag.Set("rapid.checks", strconv.Itoa(tier.Count(20, 100))) }
