package shared

import (
	"cmp"
	"iter"
	"math"
	"sync"
	"time"
)

// stamp is the metadata shared by records that were changed together. changedAt and processID
// uniquely identify a version of a record.
type stamp struct {
	changedAt int64
	processID uint64
	endsAt    int64
	isRemoved bool
}

// isNewer reports whether s supersedes other. Stamps are totally ordered, so all nodes agree even if
// their clocks differ.
func (s *stamp) isNewer(other *stamp) bool {
	return cmp.Or(cmp.Compare(s.changedAt, other.changedAt), cmp.Compare(s.processID, other.processID)) > 0
}

// storedRecord is a record in memory, without its id.
type storedRecord struct {
	*stamp
	value  string
	cursor uint64 // node-local sequence number of the record's last change
}

func (record *storedRecord) isCurrent(now int64) bool {
	return !record.isRemoved && (record.endsAt == 0 || now < record.endsAt)
}

func (record *storedRecord) toRecord(id string) Record {
	return Record{ID: id, Value: record.value, IsRemoved: record.isRemoved, EndsAt: record.endsAt, ChangedAt: record.changedAt, Cursor: record.cursor}
}

// change is a version of a record, with its ID.
type change struct {
	id string
	storedRecord
}

const dayMillis = int64(24 * time.Hour / time.Millisecond)

// deleteTime returns when the tombstone of a removed or expired record can be dropped. It rounds up
// to midnight, so that tombstones trigger at most one sweep a day.
func (s *stamp) deleteTime(tombstoneRetention time.Duration) int64 {
	if !s.isRemoved && s.endsAt == 0 {
		return math.MaxInt64
	}
	return (max(s.endsAt, s.changedAt+tombstoneRetention.Milliseconds())/dayMillis + 1) * dayMillis
}

// nextSweep returns when sweep next needs to process the record.
func (s *stamp) nextSweep(tombstoneRetention time.Duration) int64 {
	if !s.isRemoved && s.endsAt != 0 {
		return s.endsAt
	}
	return s.deleteTime(tombstoneRetention)
}

// totals holds size statistics. allRecords includes tombstones, and liveRecords does not.
type totals struct {
	allRecords, liveRecords int
	valueBytes              int // size of the values of live records
	diskBytes               int // estimated size of all records on disk
}

func (t *totals) add(id string, record *storedRecord, sign int) {
	t.allRecords += sign
	t.diskBytes += sign * (len(id) + len(record.value) + recordOverhead)
	if !record.isRemoved {
		t.liveRecords += sign
		t.valueBytes += sign * len(record.value)
	}
}

// recordTable holds records in buckets, by the hash of their IDs. Each bucket has an incrementally
// updated checksum, so two nodes can compare their records without reading them.
type recordTable struct {
	mu                 sync.RWMutex
	buckets            [1 << bucketBits]map[string]storedRecord
	sums               [1 << bucketBits]uint64
	totals             totals
	nextSweep          int64 // sweep has nothing to do before this time
	tombstoneRetention time.Duration
}

const bucketBits = 10

// hashID hashes a record ID. It must never change between releases, or the checksums of nodes with
// different releases would never match, and the nodes would keep copying the same records.
func hashID(id string) uint64 {
	h := uint64(0xcbf29ce484222325) // FNV-1a
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 0x100000001b3
	}
	return mix(h)
}

// mix is the finalizer of MurmurHash3.
func mix(h uint64) uint64 {
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

func bucketIndex(hash uint64) int { return int(hash >> (64 - bucketBits)) }

// checksum returns a record's contribution to its bucket's checksum.
func (s *stamp) checksum(hash uint64) uint64 { return mix(mix(hash^uint64(s.changedAt)) ^ s.processID) }

func (m *recordTable) find(id string) (storedRecord, bool) {
	bucket := bucketIndex(hashID(id))
	m.mu.RLock()
	defer m.mu.RUnlock()
	record, ok := m.buckets[bucket][id]
	return record, ok
}

func (m *recordTable) currentTotals() totals {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.totals
}

// Len returns the number of live records. It may include records that have just expired.
func (m *recordTable) Len() int { return m.currentTotals().liveRecords }

func (m *recordTable) add(changes []change) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range changes {
		c := &changes[i]
		hash := hashID(c.id)
		bucket := bucketIndex(hash)
		if m.buckets[bucket] == nil {
			m.buckets[bucket] = map[string]storedRecord{}
		}
		if old, exists := m.buckets[bucket][c.id]; exists {
			m.sums[bucket] -= old.checksum(hash)
			m.totals.add(c.id, &old, -1)
		}
		m.buckets[bucket][c.id] = c.storedRecord
		m.sums[bucket] += c.checksum(hash)
		m.totals.add(c.id, &c.storedRecord, 1)
		m.nextSweep = min(m.nextSweep, c.nextSweep(m.tombstoneRetention))
	}
}

// copyBucket returns a copy of a bucket, so that the caller can use it without holding the lock.
func (m *recordTable) copyBucket(bucket int) []change {
	m.mu.RLock()
	defer m.mu.RUnlock()
	changes := make([]change, 0, len(m.buckets[bucket]))
	for id, record := range m.buckets[bucket] {
		changes = append(changes, change{id, record})
	}
	return changes
}

// allChanges yields all records, including tombstones.
func (m *recordTable) allChanges() iter.Seq[change] {
	return func(yield func(change) bool) {
		for bucket := range m.buckets {
			for _, c := range m.copyBucket(bucket) {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// sweep turns expired records into tombstones, and drops old tombstones.
func (m *recordTable) sweep(now int64) {
	m.mu.Lock()
	isDue := m.nextSweep <= now
	if isDue {
		m.nextSweep = math.MaxInt64
	}
	m.mu.Unlock()
	for bucket := range m.buckets {
		if isDue {
			m.sweepBucket(bucket, now)
		}
	}
}

func (m *recordTable) sweepBucket(bucket int, now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, record := range m.buckets[bucket] {
		if !record.isRemoved && record.nextSweep(m.tombstoneRetention) <= now {
			m.totals.add(id, &record, -1)
			tombstone := *record.stamp
			tombstone.isRemoved = true
			record.stamp, record.value = &tombstone, ""
			m.totals.add(id, &record, 1)
			m.buckets[bucket][id] = record
		}
		if next := record.nextSweep(m.tombstoneRetention); next > now {
			m.nextSweep = min(m.nextSweep, next)
			continue
		}
		m.totals.add(id, &record, -1)
		m.sums[bucket] -= record.checksum(hashID(id))
		delete(m.buckets[bucket], id)
	}
}

// bucketChecksums returns the checksums to send to other nodes. For a small set, it combines
// neighboring buckets into fewer checksums. The number of checksums is always a power of two. It
// returns nil for an empty set.
func (m *recordTable) bucketChecksums(now int64) []uint64 {
	m.sweep(now)
	m.mu.RLock()
	defer m.mu.RUnlock()
	n := 1
	for n < min(m.totals.allRecords, len(m.sums)) {
		n *= 2
	}
	if m.totals.allRecords == 0 {
		return nil
	}
	return fold(m.sums[:], n)
}

// fold reduces sums to n checksums by adding neighbors.
func fold(sums []uint64, n int) []uint64 {
	folded := make([]uint64, n)
	for i, sum := range sums {
		folded[i*n/len(sums)] += sum
	}
	return folded
}
