package counters

import (
	"math"
	"math/bits"
	"slices"
	"sort"
	"sync"

	"github.com/risknet/risknet/rules"
)

// Party is the hash of a counterparty. Zero means none.
//
// Earlier releases saved only the lowest six bits. Such a counterparty lacks fullParty, and stands
// for the first counterparty with these bits that pays again.
type Party uint32

const (
	fullParty     = 1 << 31
	shortPartyBit = 1 << 6 // keeps a short hash from being zero
)

// PartyOf returns the Party for the hash of a subject, or 0 for 0.
func PartyOf(subject uint64) Party {
	if subject == 0 {
		return 0
	}
	return Party(mixBits(subject)) | fullParty
}

func (a Party) matches(b Party) bool {
	return a == b || a&b&fullParty == 0 && (a^b)%shortPartyBit == 0 && a != 0 && b != 0
}

// partyList counts the counterparties of a subject that is not busy exactly.
type partyList struct {
	parties [4 * busyPayments]Party
	times   [4 * busyPayments]int64 // of each one's newest payment
	length  int
	// seen spares most new counterparties the search. Its word is chosen by the bits of a short hash.
	seen [shortPartyBit]uint32
}

func (l *partyList) isFull() bool { return l.length == len(l.parties) }

func (l *partyList) add(party Party, at int64) {
	if party == 0 {
		return
	}
	word, bit := &l.seen[party%shortPartyBit], uint32(1)<<(party/shortPartyBit%32)
	if party&fullParty == 0 {
		bit = math.MaxUint32
	}
	mayBeKnown := *word&bit != 0
	*word |= bit
	for i := 0; mayBeKnown && i < l.length; i++ {
		if known := l.parties[i]; known.matches(party) {
			l.parties[i] = max(known, party) // the full hash
			l.times[i] = max(l.times[i], at)
			return
		}
	}
	if !l.isFull() {
		l.parties[l.length], l.times[l.length] = party, at
		l.length++
	}
}

func (l *partyList) countSince(from int64) (count int64) {
	for _, at := range l.times[:l.length] {
		if at >= from {
			count++
		}
	}
	return count
}

// partyCounter counts the counterparties of a busy subject in any window. Its times are in Unix
// seconds.
//
// The newest counterparties are listed, which is exact as long as one of them is outside the window.
// For larger numbers, each counterparty stamps its time on one cell of a sketch (Flajolet and Martin,
// Probabilistic Counting Algorithms for Data Base Applications, 1985). Each row gets half as many
// counterparties as the row before. The estimate is the number of counterparties for which the
// stamped cells are to be expected. Its standard error is 0.69/√columns, or 8% (Lang, Back to the
// Future: an Even More Nearly Optimal Cardinality Estimation Algorithm, 2017).
type partyCounter struct {
	newest [exactParties + 2]partyTimes // one to see that the list is not full, one for a repeated check
	// tallies spare most checks the counting of the cells. They are not saved.
	tallies     [rules.Windows]cellTally
	latestStamp uint32 // no cell is later, if there is a tally
	cells       [sketchRows * sketchColumns]uint32
}

// cellTally is the number of cells from a time on. It holds for all times from first to oldest, because no cell lies
// between them. The zero value holds for none.
type cellTally struct{ first, oldest, cells uint32 }

// restamp follows the change of a cell.
func (t *cellTally) restamp(old, stamp uint32) {
	if t.first == 0 {
		return
	}
	if old >= t.first {
		t.cells--
	}
	if stamp >= t.first {
		t.cells++
		t.oldest = min(t.oldest, stamp)
	}
}

type partyTimes struct {
	party        Party
	last, before uint32 // its two newest payments
}

const (
	exactParties  = 16
	sketchColumns = 72
	sketchRows    = 13
)

func toSeconds(at int64) uint32 { return uint32(max(1, at/second)) }

// cell returns the index of the counterparty's cell in a sketch.
func (a Party) cell() int {
	hash := mixBits(mixBits(uint64(a)))
	row := min(bits.TrailingZeros32(uint32(hash)), sketchRows-1)
	return row*sketchColumns + int(hash>>32*sketchColumns>>32)
}

func (c *partyCounter) add(party Party, at, now int64) {
	if party == 0 {
		return
	}
	stamp, latest := toSeconds(at), toSeconds(now+maxLead)
	cell := &c.cells[party.cell()]
	if *cell < stamp || *cell > latest {
		for w := range c.tallies {
			c.tallies[w].restamp(*cell, stamp)
		}
		*cell, c.latestStamp = stamp, max(c.latestStamp, stamp)
	}
	for i := range c.newest {
		if c.newest[i].last > latest { // stamped by a wrong clock
			c.newest[i] = partyTimes{}
		}
	}
	if known := c.find(party); known == nil {
		c.replaceOldest(partyTimes{party: party, last: stamp})
	} else {
		known.party = max(known.party, party)
		known.before = max(known.before, min(known.last, stamp))
		known.last = max(known.last, stamp)
	}
}

func (c *partyCounter) find(party Party) *partyTimes {
	i := slices.IndexFunc(c.newest[:], func(t partyTimes) bool { return t.party.matches(party) })
	if i < 0 {
		return nil
	}
	return &c.newest[i]
}

func (c *partyCounter) replaceOldest(t partyTimes) {
	oldest := &c.newest[0]
	for i := range c.newest {
		if c.newest[i].last < oldest.last {
			oldest = &c.newest[i]
		}
	}
	if oldest.last <= t.last {
		*oldest = t
	}
}

// merge adds the counterparties of other.
func (c *partyCounter) merge(other *partyCounter) {
	c.tallies = [rules.Windows]cellTally{}
	for i, stamp := range other.cells {
		c.cells[i] = max(c.cells[i], stamp)
	}
	for _, t := range other.newest {
		if known := c.find(t.party); known == nil {
			c.replaceOldest(t)
		} else if known.last < t.last {
			*known = t
		}
	}
}

// count returns the number of counterparties in a window that lies between two times. It leaves out a payment with
// the counterparty own in the tick that begins at ownAt.
func (c *partyCounter) count(window int, from, to int64, own Party, ownAt int64) int64 {
	first, last := toSeconds(from), toSeconds(to)
	listed := int64(0)
	for _, t := range c.newest {
		if t.party == own && toSeconds(ownAt) <= t.last && t.last <= toSeconds(ownAt+tickMillis) {
			t.last = t.before
		}
		if first <= t.last && t.last <= last {
			listed++
		}
	}
	if listed <= exactParties {
		return listed
	}
	return max(listed, int64(partyEstimates()[c.countCells(&c.tallies[window], first, last)]))
}

// countCells returns the number of cells with first <= stamp <= last.
func (c *partyCounter) countCells(t *cellTally, first, last uint32) uint32 {
	if first < t.first || first > t.oldest {
		c.tally(t, first)
	}
	if c.latestStamp <= last {
		return t.cells
	}
	cells := uint32(0) // for a row of a file, or after the clock was set back
	for _, stamp := range &c.cells {
		cells += uint32((uint64(stamp-first) - uint64(last-first) - 1) >> 63)
	}
	return cells
}

// tally counts the cells from first on. It has no branches, because the stamps are in no order.
func (c *partyCounter) tally(t *cellTally, first uint32) {
	var earlier, latest uint32
	gap := math.MaxUint32 - first
	for _, stamp := range &c.cells {
		earlier += uint32((uint64(stamp) - uint64(first)) >> 63)
		gap = min(gap, stamp-first) // that of an earlier stamp wraps around, and is larger
		latest = max(latest, stamp)
	}
	*t = cellTally{first: first, oldest: first + gap, cells: uint32(len(c.cells)) - earlier}
	c.latestStamp = latest
}

// maxEstimate is the estimate for a full sketch.
const maxEstimate = 1 << 22

// partyEstimates maps a number of stamped cells to a number of counterparties.
var partyEstimates = sync.OnceValue(func() *[sketchRows*sketchColumns + 1]int32 {
	var estimates [sketchRows*sketchColumns + 1]int32
	for stamped := range estimates {
		estimates[stamped] = int32(sort.Search(maxEstimate, func(parties int) bool {
			return expectedCells(parties) >= float64(stamped)
		}))
	}
	return &estimates
})

// expectedCells returns how many cells a number of counterparties stamps on average.
func expectedCells(parties int) (cells float64) {
	for row := range sketchRows {
		share := math.Ldexp(1.0/sketchColumns, -min(row+1, sketchRows-1))
		// The conversions forbid fused multiply-add, with which processors would differ.
		missed := 1.0
		for factor, n := 1-share, parties; n > 0; n >>= 1 {
			if n&1 == 1 {
				missed = float64(missed * factor)
			}
			factor = float64(factor * factor)
		}
		cells += float64(sketchColumns * (1 - missed))
	}
	return cells
}
