package figures

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag
)

// Fix the seed so that property tests are repeatable. Use -rapid.seed=0 for a random seed.
func init() { _ = flag.Set("rapid.seed", "1") }
