package audit

import (
	"flag"
	"strconv"

	_ "pgregory.net/rapid" // defines the flag

	"github.com/risknet/risknet/internal/testkit/tier"
)

// Fix the seed so that property tests are repeatable. Use -rapid.seed=0 for a random seed.
func init() { _ = flag.Set("rapid.seed", "1") }

// Set the number of cases that each property test tries.
func init() { _ = flag.Set("rapid.checks", strconv.Itoa(tier.Count(5, 100))) }
