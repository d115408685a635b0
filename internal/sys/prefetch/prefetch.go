// Package prefetch asks the processor to load memory into its cache before the program needs it.
// An ordinary early read would not do, because the processor would soon stall waiting for the
// result. A prefetch does not block.
package prefetch

import "unsafe"

// Line starts to load the cache line that contains *p, and returns at once.
func Line[T any](p *T) { line(unsafe.Pointer(p)) }
