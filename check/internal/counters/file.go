package counters

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/checkpoint"
	"github.com/risknet/risknet/rules"
)

type header struct {
	Shape  rules.CounterShape
	Since  int64
	Guests map[uint64]int64
	Note   json.RawMessage

	Positions   countlog.Positions // no shard has earlier ones
	From        int64
	LostUntil   int64
	IsConverted bool
	Old         oldLoss
	LiveSince   int64 // v0.10.0 had only Since
	Loads       []load
}

// Begin says that a store which is not in use yet has the records before some positions.
func (s *Store) Begin(positions countlog.Positions) {
	s.positions = positions
	for i := range s.shards {
		s.shards[i].positions = positions
	}
}

// SkipBefore says that such a store has what it needs of the records that were written before a time.
func (s *Store) SkipBefore(from int64) { s.from = from }

// Positions returns a copy of the positions with which the store was loaded or filled.
func (s *Store) Positions() countlog.Positions { return countlog.Positions{}.Advance(s.positions) }

// Write writes a live store while checks go on, and returns the positions from which a replay completes it. [Load]
// returns the note. pause calls a function while no record is half applied, with the positions of all applied ones.
func (s *Store) Write(w io.Writer, note any, pause func(func(countlog.Positions)) error) (_ countlog.Positions, err error) {
	h := header{Shape: s.shape, From: s.from, LostUntil: s.lostUntil.Load(), IsConverted: s.isConverted}
	if s.old.Until >= s.expiry(math.MaxInt64) {
		h.Old = s.old
	}
	if err = pause(func(applied countlog.Positions) { h.Positions = applied.Advance(s.positions) }); err != nil {
		return nil, err
	}
	s.guestsMu.RLock()
	h.Since, h.Guests = s.since.Load(), maps.Clone(s.guests)
	s.guestsMu.RUnlock()
	s.periods.mu.Lock()
	h.LiveSince, h.Loads = s.periods.liveSince.Load(), slices.Clone(s.periods.loads)
	s.periods.mu.Unlock()
	if h.Note, err = json.Marshal(note); err != nil {
		return nil, err
	}
	return h.Positions, checkpoint.Write(w, h, func(data []byte, i int) ([]byte, error) {
		var later []countlog.Position
		err := pause(func(applied countlog.Positions) {
			for run, offset := range applied.Advance(s.lock(uint64(i)).positions) {
				if offset > h.Positions[run] {
					later = append(later, countlog.Position{Run: run, Offset: offset})
				}
			}
		})
		defer s.shards[i].mu.Unlock()
		return s.shards[i].append(checkpoint.Append(data, later)), err
	})
}

func (sh *shard) append(data []byte) []byte {
	data = checkpoint.Append(sh.recent.append(data), []uint16{sh.currency})
	data = sh.sightings.Append(sh.totals.Append(sh.links.Append(sh.habits.Append(sh.tiles.Append(data)))))
	for _, b := range sh.lost {
		data = checkpoint.Append(checkpoint.Append(data, []int64{b.until}), b.cells)
	}
	return data
}

// Load reads what [Store.Write] has written, or v0.10.0.
func Load(r io.Reader, note any) (*Store, error) {
	var h header
	s := NewStore(h.Shape)
	err := checkpoint.Read(r, &h, func(data []byte, i int, version byte) bool {
		s.setShape(h.Shape)
		return h.Shape.Window.Millis >= stepsPerWindow && s.readShard(&s.shards[i], data, h.Positions, version)
	})
	if err == nil && json.Unmarshal(h.Note, note) != nil {
		err = checkpoint.ErrDamaged
	}
	if err != nil {
		return nil, err
	}
	s.positions, s.from, s.isConverted, s.old = h.Positions, h.From, h.IsConverted, h.Old
	s.since.Store(h.Since)
	s.periods.liveSince.Store(cmp.Or(h.LiveSince, h.Since))
	s.periods.loads = h.Loads
	s.lostUntil.Store(h.LostUntil)
	maps.Copy(s.guests, h.Guests)
	return s, nil
}

func (s *Store) readShard(sh *shard, data []byte, positions countlog.Positions, version byte) bool {
	var later []countlog.Position
	var times []int64
	ok := version < checkpoint.Version || checkpoint.Take(&data, &later)
	if !ok || !sh.recent.read(&data) {
		return false
	}
	if sh.positions = positions; len(later) > 0 {
		sh.positions = countlog.Positions{}.Advance(positions)
		for _, p := range later {
			sh.positions[p.Run] = p.Offset
		}
	}
	if version < checkpoint.Version {
		ok = s.readUnpackedTiles(sh, &data)
	} else {
		ok = sh.readTiles(&data) && sh.habits.Read(&data) && sh.links.Read(&data)
	}
	ok = ok && sh.totals.Read(&data) && sh.sightings.Read(&data)
	for ok && len(data) > 0 {
		var cells []bound
		if ok = checkpoint.Take(&data, &times) && len(times) == 1 && checkpoint.Take(&data, &cells) && len(cells) > 0; ok {
			sh.lost = append(sh.lost, bounds{times[0], cells})
		}
	}
	return ok
}

func (sh *shard) readTiles(data *[]byte) bool {
	var currency []uint16
	if !checkpoint.Take(data, &currency) || len(currency) != 1 {
		return false
	}
	sh.currency = currency[0]
	return sh.tiles.Read(data)
}
