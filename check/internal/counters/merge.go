package counters

import (
	"cmp"
	"math"
	"slices"
	"sync"

	"github.com/risknet/risknet/rules"
)

// A merged tile makes a sliding window too long if the window begins within it. So tiles are merged only if every such
// window is busy, because of the payments that follow them. Calendar windows stay exact.
const (
	busyDay, busyWindow = 32, 128
	// Tiles are merged within an eighth of a sliding window.
	stepsPerWindow = 8
)

// unpackedLists keeps a check from allocating.
var unpackedLists = sync.Pool{New: func() any { return new([]tile) }}

// prune drops the tiles before start, and merges those of a busy subject. It returns a prefix of the words.
func (l tileList) prune(w *rules.Window, start int64) []word {
	kept, count := l.words[:0], 0
	for words, t := range l.all() {
		if t.last >= start {
			kept, count = append(kept, words...), count+1
		}
	}
	if l.words = kept; count <= busyDay {
		return kept
	}
	buffer := unpackedLists.Get().(*[]tile)
	defer unpackedLists.Put(buffer)
	tiles := (*buffer)[:0]
	for _, t := range l.all() {
		tiles = append(tiles, t)
	}
	*buffer, kept = tiles, kept[:0]
	slices.SortFunc(tiles, func(a, b tile) int { return cmp.Compare(a.last, b.last) })
	for busy := 0; len(tiles) > 0; {
		length := 1
		if w.Calendar != "" || tiles[0].last >= start+maxLead { // or it would return to the window
			length, busy = mergeable(w, tiles, busy)
		}
		mergeByCurrency(tiles[:length], l.usual)
		for _, t := range tiles[:length] {
			if width := t.width(l.usual); t.count > 0 {
				kept = kept[:len(kept)+width]
				t.pack(kept[len(kept)-width:])
			}
		}
		tiles, busy = tiles[length:], busy-length
	}
	return kept
}

// mergeable returns how many of the first tiles may be merged, and at least 1. The tiles are in the order of time. busy
// is the index at which the search for a day with busyDay payments continues, and is returned for the next call.
func mergeable(w *rules.Window, tiles []tile, busy int) (length, _ int) {
	for end := stepEnd(w, tiles[0].last); length < len(tiles) && tiles[length].last < end; length++ {
		busy = max(busy, length+1)
		for busy+busyDay <= len(tiles) && w.Calendar == "" && tiles[busy+busyDay-1].last-tiles[busy].last >= day {
			busy++
		}
		last := min(busy+busyDay-1, length+busyWindow) // the payment with which the subject is busy
		if last >= len(tiles) || w.Calendar == "" && tiles[last].last-tiles[0].first() >= w.Millis {
			break
		}
	}
	return max(1, length), busy
}

// stepEnd returns the end of the period around a time in which tiles may be merged.
func stepEnd(w *rules.Window, at int64) int64 {
	if w.Calendar != "" {
		return w.Start(w.Start(at) + w.Millis)
	}
	step := w.Millis / stepsPerWindow
	return at - at%step + step
}

// mergeByCurrency sets the count of each absorbed tile to zero. It merges nothing that would then take more words.
func mergeByCurrency(tiles []tile, usual uint16) {
	slices.SortFunc(tiles, func(a, b tile) int { return cmp.Compare(a.currency, b.currency) })
	for len(tiles) > 0 {
		length, words := 0, 0
		for ; length < len(tiles) && tiles[length].currency == tiles[0].currency; length++ {
			words += tiles[length].width(usual)
		}
		for i := 1; i < length && words >= mergedWords; i++ {
			tiles[0].absorb(&tiles[i])
		}
		tiles = tiles[length:]
	}
}

func (t *tile) absorb(other *tile) {
	first := min(t.first(), other.first())
	if t.last = max(t.last, other.last); first < t.last {
		t.span = uint32(t.last/second - first/second + 1)
	}
	t.sum, t.largest = addCapped(t.sum, other.sum), max(t.largest, other.largest)
	t.count, other.count = t.count+min(other.count, math.MaxUint32-t.count), 0
}
