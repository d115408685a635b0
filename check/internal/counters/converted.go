package counters

import (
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

// unnamedParties turns a subject into the key, in the same shard, of the counterparties of which only an estimate was
// saved. They cannot be recognized when they return, so a rule reads the larger of both numbers.
const unnamedParties = 0x756e6e616d6564 * shards

// AddParty adds a counterparty to a converted store. One that is not named only needs a number of its own.
func (s *Store) AddParty(subject uint64, party uint32, isNamed bool, at, now int64) {
	sh := s.lock(subject)
	defer sh.mu.Unlock()
	if !isNamed {
		subject ^= unnamedParties
	}
	if at >= s.expiry(now) {
		sh.sight(subject, convertedParty(party), at, s.expiry(now))
	}
}
