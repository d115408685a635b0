//go:build !guides

package store

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag rapid.checks
)

// Without the tag guides, a property test tries 10 cases instead of 100.
func init() { _ = flag.Set("rapid.checks", "10") }
