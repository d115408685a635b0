package shared

import (
	"cmp"
	"fmt"
	"iter"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordfile"
)

// Record is one record of a [Set]. Times are Unix milliseconds.
type Record struct {
	ID        string
	Value     string
	IsRemoved bool  // a tombstone; Value is empty
	EndsAt    int64 // expiry time; zero means never
	// ChangedAt is the time of the last change. When writing, zero means now. A write with a time
	// older than the stored record's is ignored.
	ChangedAt int64
	// IsDerived marks a change that every node of the institution computes independently. Such a
	// change must not overwrite a newer edit that has yet to arrive from another node. So it gets the
	// old version's timestamp plus one, rather than the current time. If two nodes derive different
	// values, all nodes keep the same one of them.
	IsDerived bool
	// Cursor is a node-local sequence number that increases with each change. When writing, zero
	// means the next number.
	Cursor uint64
}

// Set holds the records of one [Kind]. It is safe for concurrent use.
type Set struct {
	store *Store
	kind  Kind
	path  string

	writeLock         sync.Mutex       // held during a change, including disk I/O
	file              *recordfile.File // nil until the first change after startup
	compactAboveBytes int64            // minimum file size for compaction
	cursor            uint64           // the highest cursor of any record so far

	recordTable // has its own lock, never held during disk I/O
}

// maxValueBytes is the maximum size of a value. The limit leaves room for the other records in the
// same write batch.
const maxValueBytes = recordfile.MaxRecord - 2*targetPartSize

// Get returns a record. It returns false if the record does not exist, was removed or has expired.
func (s *Set) Get(id string) (Record, bool) {
	record, ok := s.find(id)
	if !ok || !record.isCurrent(s.now()) {
		return Record{}, false
	}
	return record.toRecord(id), true
}

// All yields all live records in no particular order. A record that changes concurrently may appear
// in its old or its new version.
func (s *Set) All() iter.Seq[Record] { return s.currentAt(s.now) }

// Retained is like [Set.All], but includes the records that have expired only by a clock that may be
// ahead. Use it to fill a cache, because such records come back without a call of [Kind.OnChange].
func (s *Set) Retained() iter.Seq[Record] { return s.currentAt(s.store.DeletionTime) }

func (s *Set) currentAt(clock func() int64) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		now := clock()
		for c := range s.allChanges() {
			if c.isCurrent(now) && !yield(c.toRecord(c.id)) {
				return
			}
		}
	}
}

// Put adds or replaces records.
func (s *Set) Put(records ...Record) error {
	return s.Change(func() ([]Record, error) { return records, nil })
}

// Remove removes records. It writes a tombstone even for an unknown ID, in case another node has
// the record.
func (s *Set) Remove(ids ...string) error {
	records := make([]Record, len(ids))
	for i, id := range ids {
		records[i] = Record{ID: id, IsRemoved: true}
	}
	return s.Put(records...)
}

// Change calls build and durably saves the records that it returns. Other changes are blocked
// meanwhile, so build can safely read the set first. An error from build is returned unchanged. All
// other errors are gRPC statuses.
func (s *Set) Change(build func() ([]Record, error)) error {
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	s.sweep(s.store.DeletionTime())
	records, err := build()
	if err != nil {
		return err
	}
	changes := s.toChanges(records)
	err = s.validateLimits(changes)
	if status.Code(err) == codes.ResourceExhausted {
		s.sweep(s.now()) // a full set cannot wait until the clock is trusted
		err = s.validateLimits(changes)
	}
	if err != nil {
		return err
	}
	if err := s.save(changes); err != nil {
		return env.InternalError(fmt.Errorf("%s: %w", s.kind.Name, err))
	}
	return nil
}

func (s *Set) now() int64 { return s.store.Now().UnixMilli() }

// toChanges stamps records and drops no-op writes. If an ID occurs more than once, the last record
// wins.
func (s *Set) toChanges(records []Record) (changes []change) {
	lastIndex := make(map[string]int, len(records))
	for i := range records {
		lastIndex[records[i].ID] = i
	}
	now, stamps := s.now(), map[stamp]*stamp{}
	for i := range records {
		record := &records[i]
		old, exists := s.find(record.ID)
		if lastIndex[record.ID] != i || exists && old.isRemoved == record.IsRemoved && old.value == record.Value && (record.IsRemoved || old.endsAt == record.EndsAt) {
			continue
		}
		newStamp := stamp{changedAt: cmp.Or(record.ChangedAt, now), processID: s.store.processID, endsAt: record.EndsAt, isRemoved: record.IsRemoved}
		if exists && record.ChangedAt == 0 {
			newStamp.changedAt = max(now, old.changedAt+1) // another node's clock may be ahead
		}
		if record.IsDerived {
			newStamp = s.derivedStamp(record, old.stamp, now)
		}
		if exists && !newStamp.isNewer(old.stamp) {
			continue
		}
		if stamps[newStamp] == nil {
			stamps[newStamp] = &newStamp
		}
		c := change{record.ID, storedRecord{stamp: stamps[newStamp], value: record.Value, cursor: record.Cursor}}
		if record.IsRemoved {
			c.value = ""
		}
		changes = append(changes, c)
	}
	return changes
}

// derivedStamp returns the stamp of a derived change. old is nil if the record is new.
//
// Checksums cover only stamps, as in v0.3.0, so the stamp has to differ if the content does. A hash of
// the content takes the place of the process id. It has 32 bits, so a person's change wins a tie.
func (s *Set) derivedStamp(record *Record, old *stamp, now int64) stamp {
	derived := stamp{changedAt: 1, endsAt: record.EndsAt, isRemoved: record.IsRemoved}
	if old != nil {
		derived.changedAt = old.changedAt + 1
	}
	content := hashID(record.Value)
	if record.IsRemoved {
		// The retention cannot count from changedAt, which is no time here. All releases keep a
		// tombstone until the end of the day of endsAt.
		derived.endsAt = (now + s.kind.TombstoneRetention.Milliseconds()) / dayMillis * dayMillis
		content = 0
	}
	derived.processID = mix(content^uint64(derived.endsAt)) >> 32
	return derived
}

// validateLimits returns an error if the changes would exceed the Kind's limits, or the limit on
// records including tombstones.
func (s *Set) validateLimits(changes []change) error {
	after := s.currentTotals()
	before := after
	for i := range changes {
		c := &changes[i]
		if len(c.value) > maxValueBytes {
			return rpcerror.Errorf(problem.Invalid, "%s: a record has %d bytes; at most %d are allowed", s.kind.Name, len(c.value), maxValueBytes)
		}
		if old, exists := s.find(c.id); exists {
			after.add(c.id, &old, -1)
		}
		after.add(c.id, &c.storedRecord, 1)
	}
	if after.liveRecords > max(before.liveRecords, s.kind.MaxRecords) || after.valueBytes > max(before.valueBytes, s.kind.MaxBytes) {
		return rpcerror.Errorf(problem.TooMuch, "%s: this change would result in %d records totaling %d bytes; the limit is %d records and %d bytes", s.kind.Name, after.liveRecords, after.valueBytes, s.kind.MaxRecords, s.kind.MaxBytes)
	}
	if limit := max(2*s.kind.MaxRecords, guaranteedCapacity); after.allRecords > max(before.allRecords, limit) {
		return rpcerror.Errorf(problem.TooMuch, "%s: this change would result in %d records, but the limit is %d; removed records count too, because they are retained for offline nodes. Try again tomorrow", s.kind.Name, after.allRecords, limit)
	}
	return nil
}

// guaranteedCapacity is the number of records, including tombstones, that any set may store, even
// if its Kind.MaxRecords is small.
const guaranteedCapacity = 100_000

// save writes changes to the disk, and then to memory. The caller must hold s.writeLock.
func (s *Set) save(changes []change) error {
	if len(changes) == 0 {
		return nil
	}
	for i := range changes { // cursors are never reused, even if the write fails
		if changes[i].cursor == 0 {
			changes[i].cursor = s.cursor + 1
		}
		s.cursor = max(s.cursor, changes[i].cursor)
	}
	if s.file == nil {
		if err := s.compact(); err != nil {
			return err
		}
	}
	for data := range s.encodeChanges(changes) {
		if err := s.file.Append(data); err != nil {
			return err
		}
	}
	// If we crash here, some of the changes may survive although they were never acknowledged.
	fault.Point("node: shared records written, not synced")
	if err := s.file.Sync(); err != nil {
		return err
	}
	s.add(changes)
	if s.file.Size() > max(s.compactAboveBytes, 3*int64(s.currentTotals().diskBytes)) {
		if err := s.compact(); err != nil {
			s.compactAboveBytes = 2 * s.file.Size() // the old file is intact; retry later
			s.store.Log.Warn("failed to compact a shared records file; the old file stays in use", "kind", s.kind.Name, "error", err)
		}
	}
	if s.kind.OnChange != nil {
		records := make([]Record, len(changes))
		for i := range changes {
			records[i] = changes[i].toRecord(changes[i].id)
		}
		s.kind.OnChange(records)
	}
	s.store.OwnData.SetVersion(s.kind.Name, s.cursor)
	return nil
}
