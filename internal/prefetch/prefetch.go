// Package prefetch asks the processor to load memory into its cache before the program needs it. An
// ordinary read cannot do that, because the processor soon stops to wait for its result.
package prefetch

import "unsafe"

// Line starts to load the cache line that contains *p, and returns at once.
func Line[T any](p *T) { line(unsafe.Pointer(p)) }
