package declared

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"slices"
	"unsafe"

	"github.com/risknet/risknet/rules"
)

// A saved store is the magic and a series of frames: a header in JSON, and then each shard. A frame is its length and
// its CRC-32C, in four bytes each, and its data. A shard's tables are written as they lie in memory, each after its
// length and capacity, but its tiles are unpacked. All numbers are little-endian, like every platform for which risknet
// is built.
const magic = "rncount\x02"

var (
	byteOrder  = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	errDamaged = errors.New("the counter is damaged, or was written by a newer release")
)

type header struct {
	Shape  rules.CounterShape
	Since  int64
	Guests map[uint64]int64
	Note   json.RawMessage
}

// Write writes the store while checks go on. [Load] returns the note. If isSaved is set, the store then counts as
// unchanged.
func (s *Store) Write(w io.Writer, note any, isSaved bool) (err error) {
	h := header{Shape: s.shape, Since: s.since.Load()}
	s.guestsMu.RLock()
	h.Guests = maps.Clone(s.guests)
	s.guestsMu.RUnlock()
	if h.Note, err = json.Marshal(note); err != nil {
		return err
	}
	data, err := json.Marshal(h)
	if err == nil {
		_, err = io.WriteString(w, magic)
	}
	for i := 0; err == nil; i++ {
		prefix := byteOrder.AppendUint32(nil, uint32(len(data)))
		if _, err = w.Write(byteOrder.AppendUint32(prefix, crc32.Checksum(data, castagnoli))); err == nil {
			_, err = w.Write(data)
		}
		if i == shards {
			break
		}
		sh := s.lock(uint64(i))
		data, sh.isChanged = sh.append(data[:0]), sh.isChanged && !isSaved
		sh.mu.Unlock()
	}
	return err
}

func (sh *shard) append(data []byte) []byte {
	data = appendTable(data, []int64{sh.recent.floor, sh.recent.evictedUntil})
	data = appendTable(data, sh.recent.entries)
	data = appendLists(appendLists(appendLists(data, sh.savedTiles()), &sh.totals), &sh.sightings)
	for _, b := range sh.lost {
		data = appendTable(appendTable(data, []int64{b.until}), b.cells)
	}
	return data
}

// savedTile is a tile in a file.
type savedTile struct {
	stamp        uint64 // the time above the currency
	sum, largest int64
	count, span  uint32
}

func (sh *shard) savedTiles() *lists[savedTile] {
	saved := &lists[savedTile]{heads: slices.Clone(sh.tiles.heads)}
	all := make([]savedTile, 0, sh.tiles.items.capacity())
	for i, h := range saved.heads {
		if h.key == 0 {
			continue
		}
		first := len(all)
		for _, t := range (tileList{sh.tiles.of(&h), sh.currency}).all() {
			all = append(all, savedTile{uint64(t.last)<<currencyBits | uint64(t.currency), t.sum, t.largest, t.count, t.span})
		}
		if len(all) == first { // a key needs a place
			all = append(all, savedTile{})
		}
		saved.heads[i] = head{h.key, place(first), uint16(len(all) - first), uint16(len(all) - first)}
	}
	saved.items.chunks = [][]savedTile{slices.Clip(all)}
	return saved
}

func (sh *shard) readTiles(data *[]byte) bool {
	var saved lists[savedTile]
	if !readLists(data, &saved) {
		return false
	}
	keepAll := func(_ uint64, list []word) []word { return list }
	if saved.used > 0 {
		sh.tiles.reserve(saved.used) // the keys come in the order of their slots, and would crowd a smaller table
	}
	for _, h := range saved.heads {
		for _, t := range saved.of(&h) {
			if t.count > 0 {
				sh.addTile(h.key, tile{int64(t.stamp >> currencyBits), t.sum, t.largest, t.count, t.span, uint16(t.stamp)}, keepAll)
			}
		}
	}
	return true
}

// bytesOf returns the memory of a table whose elements have neither pointers nor padding.
func bytesOf[T any](table []T) []byte {
	var element T
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(table))), len(table)*int(unsafe.Sizeof(element)))
}

func appendTable[T any](data []byte, table []T) []byte {
	data = byteOrder.AppendUint32(byteOrder.AppendUint32(data, uint32(len(table))), uint32(cap(table)))
	return append(data, bytesOf(table)...)
}

// readTable returns false if data is too short.
func readTable[T any](data *[]byte, into *[]T) bool {
	var element T
	if len(*data) < 8 {
		return false
	}
	length, capacity := int(byteOrder.Uint32(*data)), int(byteOrder.Uint32((*data)[4:]))
	if *data = (*data)[8:]; length*int(unsafe.Sizeof(element)) > len(*data) || capacity < length {
		return false
	}
	*into = make([]T, length, min(capacity, 2*length+minSpare))
	*data = (*data)[copy(bytesOf(*into), *data):]
	return true
}

// appendLists writes the heads, the number of chunks, and the chunks. Free places are lost until the next rebuild.
func appendLists[T any](data []byte, l *lists[T]) []byte {
	data = appendTable(appendTable(data, l.heads), []uint8{uint8(len(l.items.chunks))})
	for _, chunk := range l.items.chunks {
		data = appendTable(data, chunk)
	}
	return data
}

func readLists[T any](data *[]byte, l *lists[T]) bool {
	var chunks []uint8
	if !readTable(data, &l.heads) || !readTable(data, &chunks) || len(chunks) != 1 {
		return false
	}
	l.items.chunks = make([][]T, chunks[0])
	for i := range l.items.chunks {
		if !readTable(data, &l.items.chunks[i]) {
			return false
		}
	}
	return l.isValid()
}

func (sh *shard) read(data []byte) bool {
	var times []int64
	if !readTable(&data, &times) || len(times) != 2 || !readTable(&data, &sh.recent.entries) {
		return false
	}
	sh.recent.floor = max(times[0], times[1])
	sh.recent.fit(math.MinInt64, len(sh.recent.entries)) // so that the places of the entries are no part of the format
	ok := sh.readTiles(&data) && readLists(&data, &sh.totals) && readLists(&data, &sh.sightings)
	for ok && len(data) > 0 {
		var cells []bound
		if ok = readTable(&data, &times) && len(times) == 1 && readTable(&data, &cells) && len(cells) > 0; ok {
			sh.lost = append(sh.lost, bounds{times[0], cells})
		}
	}
	return ok
}

// readFrame reuses frame, which grows only as data arrives.
func readFrame(r io.Reader, frame *bytes.Buffer) error {
	var prefix [8]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return errors.Join(errDamaged, err)
	}
	frame.Reset()
	_, err := io.CopyN(frame, r, int64(byteOrder.Uint32(prefix[:])))
	if err != nil || crc32.Checksum(frame.Bytes(), castagnoli) != byteOrder.Uint32(prefix[4:]) {
		return errors.Join(errDamaged, err)
	}
	return nil
}

// Load reads what [Store.Write] has written.
func Load(r io.Reader, note any) (*Store, error) {
	var start [len(magic)]byte
	if _, err := io.ReadFull(r, start[:]); err != nil || string(start[:]) != magic {
		return nil, errors.Join(errDamaged, err)
	}
	var frame bytes.Buffer
	if err := readFrame(r, &frame); err != nil {
		return nil, err
	}
	var h header
	if json.Unmarshal(frame.Bytes(), &h) != nil || json.Unmarshal(h.Note, note) != nil || h.Shape.Window.Millis < stepsPerWindow {
		return nil, errDamaged
	}
	s := NewStore(h.Shape)
	s.since.Store(h.Since)
	maps.Copy(s.guests, h.Guests)
	for i := range s.shards {
		if err := readFrame(r, &frame); err != nil {
			return nil, err
		}
		if !s.shards[i].read(frame.Bytes()) {
			return nil, errDamaged
		}
	}
	return s, nil
}
