package hugepages

import (
	"slices"
	"testing"
	"unsafe"
)

func TestMakeReturnsZeroedPageAlignedSlice(t *testing.T) {
	type oddSize [1_600]byte
	for _, n := range []int{0, 1, 2 * pageBytes / 1_600, 2*pageBytes/1_600 + 1, 10_000} {
		table := Make[oddSize](n)
		if len(table) != n || cap(table) != n || slices.ContainsFunc(table, func(e oddSize) bool { return e != oddSize{} }) {
			t.Errorf("got length %d and capacity %d, want %d zero elements", len(table), cap(table), n)
		}
	}
	table := Make[uint32](1 << 20)
	if offset := uintptr(unsafe.Pointer(&table[0])) % pageBytes; offset != 0 {
		t.Errorf("the table starts %d bytes after a page boundary, want 0", offset)
	}
}
