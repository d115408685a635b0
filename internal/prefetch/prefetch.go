// Package prefetch asks the processor to load memory into its cache before the program needs it.
// Reading the memory early is no substitute, because the processor soon stalls until an ordinary
// read completes.
package prefetch

import "unsafe"

// Line starts to load the cache line that contains *p, and returns at once.
func Line[T any](p *T) { line(unsafe.Pointer(p)) }
