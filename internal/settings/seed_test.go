package settings

import (
	stdflag "flag"

	_ "pgregory.net/rapid" // defines the flag -rapid.seed
)

// Fix the seed, so that property tests are repeatable. Pass -rapid.seed=0 for a random seed.
func init() { _ = stdflag.Set("rapid.seed", "1") }
