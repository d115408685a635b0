package settings

import (
	stdflag "flag"

	_ "pgregory.net/rapid" // defines the flag -rapid.seed
)

// Property tests draw the same values in each run. To draw others, use -rapid.seed=0.
func init() { _ = stdflag.Set("rapid.seed", "1") }
