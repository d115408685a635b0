// Package prefetch asks the processor to load memory into its cache before the program needs it.
// An ordinary early read would not do, because the processor would soon stall waiting for the
// result. A prefetch does not block.
package prefetch

import "unsafe"

// Line starts to load the cache line that contains *p, and returns at once.
func Line[T any](p *T) { line(unsafe.Pointer(p)) }

// Range is like [Line] for each cache line of some bytes, which must not be zero.
func Range(start unsafe.Pointer, bytes int) {
	const lineBytes = 64
	line(start)
	for offset := lineBytes - int(uintptr(start)%lineBytes); offset < bytes; offset += lineBytes {
		line(unsafe.Add(start, offset))
	}
}
