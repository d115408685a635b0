package risk

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag -rapid.seed
)

// Property tests draw the same values in each run; -rapid.seed=0 draws others.
func init() { _ = flag.Set("rapid.seed", "1") }
