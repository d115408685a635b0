package lists

import (
	"unsafe"

	"github.com/risknet/risknet/internal/sys/prefetch"
)

const (
	usualProbes = 4  // how many heads the search for a new key reads
	usualChunks = 12 // the newest chunks, which have nearly all items
)

// WarmHead adds the memory that the search for a key will read.
func (l *Table[T]) WarmHead(key uint64, lines *prefetch.List) {
	if len(l.heads) > 0 {
		lines.AddRange(unsafe.Pointer(&l.heads[l.home(key)]), usualProbes*int(unsafe.Sizeof(head{})))
		prefetch.AddSlice(lines, l.items.chunks[max(0, len(l.items.chunks)-usualChunks):])
	}
}

// WarmList follows WarmHead. It includes the place of the next item.
func (l *Table[T]) WarmList(key uint64, lines *prefetch.List) {
	h := l.find(key)
	if h == nil {
		return
	}
	if h.key != 0 {
		prefetch.AddSlice(lines, l.items.at(h.place, int(min(h.length+1, h.capacity))))
	}
	if h.length == h.capacity {
		if next, hasRoom := l.items.next(h.nextCapacity(1)); hasRoom {
			prefetch.AddSlice(lines, l.items.at(next, int(h.length)+1))
		}
	}
}
