// Package hugepages allocates large tables in huge memory pages, if the operating system supports
// them. A payment check reads a few random locations in such a table. With ordinary pages, nearly
// every one of these reads misses the processor's address translation cache (TLB), and the miss
// takes longer than the read itself.
package hugepages

import (
	"runtime"
	"sync/atomic"
	"unsafe"
)

// pageBytes is the size of a huge page on amd64, and on arm64 with its usual settings.
const pageBytes = 2 << 20

var heapBytes atomic.Int64

// HeapBytes returns how much of the heap the tables in huge pages take.
func HeapBytes() uint64 { return uint64(heapBytes.Load()) }

// Make returns a slice of n zero elements, like make. If the slice is at least two huge pages long,
// it starts at a page boundary, or as soon after one as the element size allows.
func Make[T any](n int) []T {
	var element T
	size := int(unsafe.Sizeof(element))
	if n*size < 2*pageBytes {
		return make([]T, n)
	}
	table := make([]T, n+pageBytes/size+1)
	bytes := int64(len(table) * size)
	heapBytes.Add(bytes)
	runtime.AddCleanup(&table[0], func(bytes int64) { heapBytes.Add(-bytes) }, bytes)
	padding := int(-uintptr(unsafe.Pointer(&table[0])) % pageBytes)
	wholePages := (len(table)*size - padding) / pageBytes * pageBytes
	advise(unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(&table[0]), padding)), wholePages))
	first := (padding + size - 1) / size
	return table[first : first+n : first+n]
}
