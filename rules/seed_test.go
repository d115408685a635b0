package rules

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag -rapid.seed
)

// Property tests draw the same values in each run. With -rapid.seed=0 they draw new ones.
func init() { _ = flag.Set("rapid.seed", "1") }
