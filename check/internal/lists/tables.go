package lists

import (
	"unsafe"

	"github.com/risknet/risknet/internal/sys/hugepages"
)

// minSlabTable keeps a small counter from taking a slab. The shards of a large one replace their tables at about
// the same time, at the latest in a sweep, so a slab is rarely kept alive by a single table.
const minSlabTable = 128 << 10

// Make returns an empty hash table for a shard.
func Make[T any](memory *hugepages.Slab[T], length int) []T {
	var element T
	if length*int(unsafe.Sizeof(element)) >= minSlabTable && memory != nil {
		return memory.Make(length)
	}
	table := make([]T, length)
	clear(table) // or the first search would map the system's page of zeros, and the first write would fault again
	return table
}
