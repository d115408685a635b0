package declared

import (
	"math"
	"slices"

	"github.com/risknet/risknet/rules"
)

// tile sums up some payments of one subject in one currency.
type tile struct {
	stamp        uint64 // the time of the last payment, above the currency
	sum, largest int64
	count        uint32
	span         uint32 // the whole seconds that the payments touch; 0 if they have the same time
}

const (
	currencyBits = 16
	second       = int64(1000)
	day          = 24 * 60 * 60 * second

	// A list has a tile for each payment until it has busyTiles, or longTiles if its window need not be exact. The
	// newest always stay apart, so that a repeated check can leave its own payment out.
	busyTiles, longTiles, apartTiles = 32, 16, 4
	maxExactWindow                   = 30 * day
	// Tiles are merged within an eighth of a sliding window.
	stepsPerWindow = 8
	// maxLead is how far a payment may be ahead of the clock. A later one was counted by a wrong clock.
	maxLead = 60 * second
)

func (t *tile) last() int64      { return int64(t.stamp >> currencyBits) }
func (t *tile) currency() uint16 { return uint16(t.stamp) }

// first is rounded down to a second, so repeated merging does not move it.
func (t *tile) first() int64 {
	if t.span == 0 {
		return t.last()
	}
	return (t.last()/second - int64(t.span) + 1) * second
}

func newTile(at, amount int64, currency uint16) tile {
	return tile{stamp: uint64(at)<<currencyBits | uint64(currency), sum: amount, largest: amount, count: 1}
}

func (t *tile) merge(other *tile) {
	first := min(t.first(), other.first())
	if t.stamp = max(t.stamp, other.stamp); first < t.last() {
		t.span = uint32(t.last()/second - first/second + 1)
	}
	t.sum, t.largest = addCapped(t.sum, other.sum), max(t.largest, other.largest)
	t.count += min(other.count, math.MaxUint32-t.count)
}

// addCapped adds two amounts that are not negative.
func addCapped(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }

// step returns the same number for times whose tiles may be merged.
func step(w *rules.Window, at int64) int64 {
	if w.Calendar != "" {
		return w.Start(at)
	}
	return at / (w.Millis / stepsPerWindow)
}

// pruneTiles drops the tiles before start, and merges those of a long list.
func pruneTiles(w *rules.Window, start int64, list []tile) []tile {
	list = slices.DeleteFunc(list, func(t tile) bool { return t.last() < start || t.count == 0 })
	if isExact := w.Calendar == "" && w.Millis <= maxExactWindow; len(list) < longTiles || isExact && len(list) < busyTiles {
		return list
	}
	kept, apart := list[:0], len(list)-apartTiles
	for _, t := range list[:apart] {
		own := step(w, t.last())
		i := len(kept) - 1 // tiles are mostly in the order of time
		for i >= 0 && (kept[i].currency() != t.currency() || step(w, kept[i].last()) != own) {
			i--
		}
		if i < 0 {
			kept = append(kept, t)
		} else {
			kept[i].merge(&t)
		}
	}
	return append(kept, list[apart:]...)
}

// findTile returns the tile that has a payment, or nil. A time that comes from a stored decision can differ a little.
func findTile(list []tile, e *entry, currency uint16) (found *tile) {
	nearest := maxLead
	for i := range slices.Backward(list) {
		t := &list[i]
		if t.currency() != currency || t.count == 0 || t.sum < e.amount || t.count == 1 && t.sum != e.amount {
			continue
		}
		distance := max(0, t.first()-e.at, e.at-t.last())
		if distance == 0 && t.count == 1 {
			return t
		}
		if distance < nearest {
			found, nearest = t, distance
		}
	}
	return found
}

func (t *tile) remove(amount int64) {
	t.count--
	t.sum -= amount
	t.largest = min(t.largest, t.sum)
}

// readTiles sums up the payments from start to latest, without own, which may be nil.
func readTiles(list []tile, e *Event, start, latest int64, own *entry, into *rules.Reading) {
	var ownTile *tile
	if own != nil {
		ownTile = findTile(list, own, e.Currency)
	}
	first, last := int64(math.MaxInt64), int64(0)
	for i := range list {
		t := list[i]
		if &list[i] == ownTile {
			t.remove(own.amount)
		}
		if t.count == 0 || t.last() < start || t.first() > latest {
			continue
		}
		into.Count += int64(t.count)
		first, last = min(first, t.first()), max(last, t.last())
		if t.currency() == e.Currency {
			into.Amount, into.Largest = addCapped(into.Amount, t.sum), max(into.Largest, t.largest)
		}
	}
	if into.Count > 0 {
		into.SinceFirst, into.SinceLast = max(0, e.At-first)/second, max(0, e.At-last)/second
	}
}
