package counters

import (
	"iter"
	"math"

	"github.com/risknet/risknet/rules"
)

// tile sums up some payments of one subject in one currency.
type tile struct {
	last         int64 // the time of the last payment
	sum, largest int64
	count        uint32
	span         uint32 // the whole seconds that the payments touch; 0 if they have the same time
	currency     uint16
}

const (
	second = int64(1000)
	day    = 24 * 60 * 60 * second
	// maxLead is how far a payment may be ahead of the clock. A later one was counted by a wrong clock.
	maxLead = 60 * second
)

func newTile(at, amount int64, currency uint16) tile {
	return tile{last: at, sum: amount, largest: amount, count: 1, currency: currency}
}

// first is rounded down to a second, so repeated merging does not move it.
func (t *tile) first() int64 {
	if t.span == 0 {
		return t.last
	}
	return (t.last/second - int64(t.span) + 1) * second
}

func (t *tile) remove(amount int64) {
	t.count--
	t.sum -= amount
	t.largest = min(t.largest, t.sum)
}

// addCapped adds two amounts that are not negative.
func addCapped(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }

// word is a part of a packed tile. The first word of a tile has its time above dataBits bits:
//
//	words  data                           other words
//	1      the amount                                                   in the shard's usual currency
//	2      isWide, the currency           the amount                    any other payment
//	4      isWide, isMerged, the currency sum; largest; count and span  several payments
//
// A zero word is free.
type word uint64

const (
	dataBits = 21
	isWide   = 1 << 20 // above 10,485 yuan
	isMerged = 1 << 16
	maxTime  = 1<<(64-dataBits) - 1 // in 2248

	mergedWords = 4
)

// width returns the words that a tile needs.
func (t *tile) width(usual uint16) int {
	switch {
	case t.count > 1 || t.span > 0:
		return mergedWords
	case t.currency != usual || uint64(t.sum) >= isWide:
		return 2
	}
	return 1
}

// pack writes a tile into at least as many words as it needs.
func (t *tile) pack(words []word) {
	words[0] = word(min(max(1, t.last), maxTime)) << dataBits
	switch {
	case t.count == 0:
		clear(words)
	case len(words) == 1:
		words[0] |= word(t.sum)
	case len(words) == 2:
		words[0], words[1] = words[0]|isWide|word(t.currency), word(t.sum)
	default:
		words[0], words[1] = words[0]|isWide|isMerged|word(t.currency), word(t.sum)
		words[2], words[3] = word(t.largest), word(t.count)<<32|word(t.span)
	}
}

// unpackWide returns the first tile of a list, which has isWide, and its width.
func unpackWide(list []word) (t tile, width int) {
	w, at := list[0], int64(list[0]>>dataBits)
	if w&isMerged == 0 {
		return newTile(at, int64(list[1]), uint16(w)), 2
	}
	return tile{at, int64(list[1]), int64(list[2]), uint32(list[3] >> 32), uint32(list[3]), uint16(w)}, mergedWords
}

// tileList holds the tiles of one subject, in no order.
type tileList struct {
	words []word
	usual uint16 // the currency
}

func (sh *shard) tilesOf(subject uint64) tileList {
	return tileList{sh.tiles.Get(subject), sh.currency}
}

// all yields each tile with its words.
func (l tileList) all() iter.Seq2[[]word, tile] {
	return func(yield func([]word, tile) bool) {
		for rest := l.words; len(rest) > 0; {
			t, width := newTile(int64(rest[0]>>dataBits), int64(rest[0]%isWide), l.usual), 1
			if rest[0]&isWide != 0 {
				t, width = unpackWide(rest)
			}
			if rest[0] != 0 && !yield(rest[:width], t) {
				return
			}
			rest = rest[width:]
		}
	}
}

// find returns the tile that has a payment, and its words, or nil. A time that comes from a stored decision can differ
// a little.
func (l tileList) find(e *entry, currency uint16) (words []word, found tile) {
	nearest := maxLead
	for packed, t := range l.all() {
		if t.currency != currency && e.amount != 0 || t.sum < e.amount || t.count == 1 && t.sum != e.amount {
			continue
		}
		distance := max(0, t.first()-e.at, e.at-t.last)
		if distance == 0 && t.count == 1 {
			return packed, t
		}
		if distance < nearest {
			words, found, nearest = packed, t, distance
		}
	}
	return words, found
}

func (l tileList) remove(e *entry, currency uint16) {
	if words, t := l.find(e, currency); words != nil {
		t.remove(e.amount)
		t.pack(words)
	}
}

// read sums up the payments from start to latest, without own, which may be nil.
func (l tileList) read(e *Event, start, latest int64, own *entry, into *rules.Reading) {
	var ownWords []word
	if own != nil {
		ownWords, _ = l.find(own, e.Currency)
	}
	first, last := int64(math.MaxInt64), int64(0)
	for words, t := range l.all() {
		if ownWords != nil && &words[0] == &ownWords[0] {
			t.remove(own.amount)
		}
		if t.count == 0 || t.last < start || t.first() > latest {
			continue
		}
		into.Count += int64(t.count)
		first, last = min(first, t.first()), max(last, t.last)
		if t.currency == e.Currency {
			into.Amount, into.Largest = addCapped(into.Amount, t.sum), max(into.Largest, t.largest)
		}
	}
	if into.Count > 0 {
		into.SinceFirst, into.SinceLast = max(0, e.At-first)/second, max(0, e.At-last)/second
	}
}
