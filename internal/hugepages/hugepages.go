// Package hugepages allocates large tables in huge pages of memory, if the operating system offers
// them. A check reads a few random places of such a table. With ordinary pages, the processor must
// look up the address of nearly every place first, which takes longer than the read itself.
package hugepages

import "unsafe"

// pageBytes is the size of a huge page on amd64, and on arm64 with its usual settings.
const pageBytes = 2 << 20

// Make returns a slice of n zero elements, like make. A slice of at least two huge pages starts at
// the boundary of a page, or as soon after it as the size of an element allows.
func Make[T any](n int) []T {
	var element T
	size := int(unsafe.Sizeof(element))
	if n*size < 2*pageBytes {
		return make([]T, n)
	}
	table := make([]T, n+pageBytes/size+1)
	padding := int(-uintptr(unsafe.Pointer(&table[0])) % pageBytes)
	wholePages := (len(table)*size - padding) / pageBytes * pageBytes
	advise(unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(&table[0]), padding)), wholePages))
	first := (padding + size - 1) / size
	return table[first : first+n : first+n]
}
