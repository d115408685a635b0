package counters

import (
	"math/bits"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/lists"
	"github.com/risknet/risknet/rules"
)

// This file takes the contents that releases up to v0.10.0 have saved.

// unpackedTile is a tile in a declared counter's file of v0.10.0.
type unpackedTile struct {
	stamp        uint64 // the time above 16 bits of currency
	sum, largest int64
	count, span  uint32
}

func (s *Store) readUnpackedTiles(sh *shard, data *[]byte) bool {
	var saved lists.Table[unpackedTile]
	if !saved.Read(data) {
		return false
	}
	if saved.Keys() > 0 {
		sh.tiles.Reserve(saved.Keys()) // the keys come in the order of their slots, and would crowd a smaller table
	}
	for key, list := range saved.All() {
		for _, t := range list {
			if t.count > 0 {
				s.addTile(sh, key, tile{int64(t.stamp >> 16), t.sum, t.largest, t.count, t.span, uint16(t.stamp)}, 0)
			}
		}
	}
	return true
}

// NewConverted returns an empty store for what the built-in counters had up to a time.
func NewConverted(shape rules.CounterShape, until int64) *Store {
	s := NewStore(shape)
	s.isConverted = true
	s.eachShard(func(sh *shard) { sh.recent.floor = until })
	return s
}

// Payments are some payments of a subject between two times.
type Payments struct {
	First, Last, Sum int64
	Count            uint32
	Currency         uint16
}

// AddPayments adds them to a converted store.
func (s *Store) AddPayments(subject uint64, p Payments, now int64) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	switch t := (tile{p.Last, p.Sum, p.Sum, p.Count, 0, p.Currency}); {
	case p.Count == 0 || p.Sum < 0 || p.Last < s.expiry(now):
	case s.hasTotals:
		s.addTotal(sh, subject, total{p.Sum, p.Count, p.Currency, periodOf(&s.shape.Window, p.Last)}, now)
	default:
		t.absorb(&tile{last: p.First})
		s.addTile(sh, subject, t, now)
	}
}

// AddHabit adds a habit to a converted store.
func (s *Store) AddHabit(subject uint64, h Habit, now int64) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	sh.addHabit(subject, h, s.expiry(now))
}

// convertedParty spreads the 31 bits that were saved of a counterparty.
func convertedParty(party uint32) uint32 { return max(1, uint32(mix(uint64(party<<1)))) }

// UnnamedParties turns a subject into the key, in the same shard, of the counterparties of which only an estimate was
// saved, which counts like payments, or a short hash. They cannot be recognized when they return, so a rule reads the
// largest of these numbers.
const UnnamedParties = 0x756e6e616d6564 * shards

// AddParty adds a counterparty to a converted store.
func (s *Store) AddParty(subject uint64, party uint32, isNamed bool, at, now int64) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	if !isNamed {
		subject ^= UnnamedParties
	}
	if at >= s.expiry(now) {
		sh.sight(subject, convertedParty(party), at, s.expiry(now))
	}
}

// OldBounds has the upper bounds of the payments that were evicted before the conversion. The subjects were divided into
// parts by their hashes. The keys are the number of parts, which has followed the memory, and the index.
type OldBounds map[uint64]map[uint64][]OldSketch

// OldSketch is a count-min sketch of one period.
type OldSketch struct {
	Last    int64 // the time of its newest payment
	IsCount bool
	Cells   [256]uint16 // ten digits below their exponent
}

// SetLost tells a converted store which payments it lacks.
func (s *Store) SetLost(until int64, bounds OldBounds) {
	s.old = oldLoss{until, bounds}
	s.lostUntil.Store(until)
}

type oldLoss struct {
	Until  int64
	Bounds OldBounds
}

// addTo adds what a subject may have lost since a time.
func (old *oldLoss) addTo(lost *Lost, e *Event, start int64) {
	subject := unmix(e.Subject) // see Key
	for parts, byIndex := range old.Bounds {
		index, _ := bits.Mul64(attempts.MixBits(subject), parts)
		for i := range byIndex[index] {
			if k := &byIndex[index][i]; k.Last >= start && k.IsCount {
				lost.Count += k.read(subject, 0)
			} else if k.Last >= start {
				lost.Amount = addCapped(lost.Amount, k.read(subject, e.Currency))
			}
		}
	}
}

func (k *OldSketch) read(subject uint64, currency uint16) int64 {
	const digits, maxExponent = 10, 47
	hash := attempts.MixBits(attempts.MixHashes(subject, uint64(currency)))
	bound := min(k.Cells[byte(hash)], k.Cells[byte(hash>>8)], k.Cells[byte(hash>>16)])
	return int64(bound%(1<<digits)) << min(bound>>digits, maxExponent)
}

// unmix is the inverse of mix.
func unmix(h uint64) uint64 {
	h = (h ^ h>>31 ^ h>>62) * 0x319642b2d24d8ec3
	h = (h ^ h>>27 ^ h>>54) * 0x96de1b173f119089
	return h ^ h>>30 ^ h>>60
}

// has reports whether a tile has the time of an event.
func (l tileList) has(e *Event) bool {
	for _, t := range l.all() {
		if t.first() <= e.At && e.At <= t.last {
			return true
		}
	}
	return false
}
