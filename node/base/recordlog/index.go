package recordlog

import (
	"math"
	"slices"
)

// blockBytes is the approximate size of a block in bytes. A scan reads one block at a time.
const blockBytes = 64 << 10

// block is a run of consecutive records: their byte range and their time range.
type block struct {
	start, end     uint32
	oldest, newest int64
}

// index is the in-memory index of one segment.
type index struct {
	summary
	keyList
	// secondKeys repeats the second key of each record. It is much shorter, so a search in it stays in the CPU's cache.
	secondKeys keyList
	blocks     []block
	lastBlock  []block // in a snapshot, a copy of the only block that can still change
}

// keyList is append-only, so a snapshot taken under the log's lock can be read without the lock.
type keyList struct {
	keys     []uint64
	starts   []uint32  // starts[i] is the offset of the record with keys[i]
	keyTable *keyTable // nil until the first snapshot
}

func (x *keyList) addKey(key uint64, start int64) {
	if key != 0 {
		x.keys, x.starts = append(x.keys, key), append(x.starts, uint32(start))
	}
}

// emptied returns an empty list with room for as many keys.
func (x *keyList) emptied() keyList {
	return keyList{keys: make([]uint64, 0, len(x.keys)), starts: make([]uint32, 0, len(x.keys))}
}

// summary holds the number and the time range of a segment's records.
type summary struct {
	records        int
	oldest, newest int64 // valid only if records > 0
}

func (x *index) add(start, end int64, timestamp int64, keys []uint64) {
	if x.records == 0 {
		x.oldest, x.newest = math.MaxInt64, math.MinInt64
	}
	x.records++
	x.oldest, x.newest = min(x.oldest, timestamp), max(x.newest, timestamp)
	for _, key := range keys {
		x.addKey(key, start)
	}
	if len(keys) > 1 {
		x.secondKeys.addKey(keys[1], start)
	}
	if n := len(x.blocks); n == 0 || start-int64(x.blocks[n-1].start) >= blockBytes {
		x.blocks = append(x.blocks, block{start: uint32(start), oldest: timestamp, newest: timestamp})
	}
	last := &x.blocks[len(x.blocks)-1]
	last.end, last.oldest, last.newest = uint32(end), min(last.oldest, timestamp), max(last.newest, timestamp)
}

// snapshot returns a copy that can be read while records are added.
func (x *index) snapshot() *index {
	if x.keyTable == nil {
		x.keyTable, x.secondKeys.keyTable = &keyTable{}, &keyTable{}
	}
	copied := *x
	if n := len(x.blocks); n > 0 {
		copied.blocks, copied.lastBlock = x.blocks[:n-1:n-1], []block{x.blocks[n-1]}
	}
	return &copied
}

func (x *keyList) find(key uint64, limit int) ([]uint32, error) {
	var offsets []uint32
	insertedCount := 0
	if x.keyTable != nil {
		offsets, insertedCount = x.keyTable.find(x.keys, key, limit)
		for i, entryIndex := range offsets {
			offsets[i] = x.starts[entryIndex]
		}
	}
	for i, k := range x.keys[insertedCount:] {
		if k == key && len(offsets) < limit {
			offsets = append(offsets, x.starts[insertedCount+i])
		}
	}
	return offsets, nil
}

func (x *index) allBlocks() ([]block, error) { return slices.Concat(x.blocks, x.lastBlock), nil }
