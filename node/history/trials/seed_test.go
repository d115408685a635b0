package trials

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag rapid.seed
)

// Fix the seed so that property tests are reproducible. Pass -rapid.seed=0 for random values.
func init() { _ = flag.Set("rapid.seed", "1") }
