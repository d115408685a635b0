// Package prefetch asks the processor to load memory into its cache before the program needs it.
// An ordinary early read would not do, because the processor would soon stall waiting for the
// result. A prefetch does not block.
package prefetch

import "unsafe"

const lineBytes = 64

// Line starts to load the cache line that contains *p, and returns at once.
func Line[T any](p *T) { line(unsafe.Pointer(p)) }

// Slice is like [Line] for all elements of s.
func Slice[T any](s []T) {
	start, bytes := unsafe.Pointer(unsafe.SliceData(s)), len(s)*int(unsafe.Sizeof(s[0]))
	for offset := 0; offset < bytes; offset += lineBytes {
		line(unsafe.Add(start, offset))
	}
}

// List collects cache lines, and then loads them together. A prefetch does wait for the translation of its address,
// which is slow in a virtual machine. Translations overlap only if no lock and little other work lies between them.
// The lines are loaded for writing, or a lock would wait again until the other cores have dropped their copies.
// The zero value is an empty list.
type List struct {
	count     int
	addresses [192]uintptr // a prefetch of a stale address does no harm
}

// Add adds the cache line that contains *p.
func Add[T any](l *List, p *T) { l.add(uintptr(unsafe.Pointer(p))) }

// AddSlice adds each cache line of s.
func AddSlice[T any](l *List, s []T) {
	l.AddRange(unsafe.Pointer(unsafe.SliceData(s)), len(s)*int(unsafe.Sizeof(s[0])))
}

// AddRange adds each cache line of some bytes.
func (l *List) AddRange(start unsafe.Pointer, bytes int) {
	end := uintptr(start) + uintptr(bytes)
	for address := uintptr(start) &^ (lineBytes - 1); address < end; address += lineBytes {
		l.add(address)
	}
}

// add ignores the address if the list is full.
func (l *List) add(address uintptr) {
	if l.count < len(l.addresses) {
		l.addresses[l.count] = address
		l.count++
	}
}

// Flush starts to load the lines, and empties the list. It reports whether there were any.
func (l *List) Flush() bool {
	if l.count == 0 {
		return false
	}
	lines(&l.addresses[0], l.count)
	l.count = 0
	return true
}
