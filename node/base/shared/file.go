package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordfile"
)

const (
	// targetPartSize is the approximate size of a RecordsPart, the unit in which records are stored
	// and replicated. The last record may overshoot it.
	targetPartSize = 512 << 10
	// recordOverhead is the approximate size of a record on disk, excluding its ID and value.
	recordOverhead = 16
	// minCompactBytes is the size below which a file is not compacted. It is small so that removed
	// values do not linger on disk.
	minCompactBytes = 64 << 10
)

// encodeParts packs changes into parts. Within a part, records with the same stamp (the metadata of
// a change) form one group.
func encodeParts(kind string, changes iter.Seq[change]) iter.Seq[*apiv1.RecordsPart] {
	return func(yield func(*apiv1.RecordsPart) bool) {
		part, groups, size := &apiv1.RecordsPart{Kind: kind}, map[*stamp]*apiv1.RecordGroup{}, 0
		for c := range changes {
			g := groups[c.stamp]
			if g == nil {
				g = &apiv1.RecordGroup{ChangedAtMs: c.changedAt, ChangedBy: c.processID, EndsAtMs: c.endsAt, Removed: c.isRemoved}
				groups[c.stamp], part.Groups, size = g, append(part.Groups, g), size+2*recordOverhead
			}
			g.Ids, g.Cursors = append(g.Ids, []byte(c.id)), append(g.Cursors, c.cursor)
			if !c.isRemoved {
				g.Values = append(g.Values, []byte(c.value))
			}
			if size += len(c.id) + len(c.value) + recordOverhead; size < targetPartSize {
				continue
			}
			if !yield(part) {
				return
			}
			part, groups, size = &apiv1.RecordsPart{Kind: kind}, map[*stamp]*apiv1.RecordGroup{}, 0
		}
		if len(part.Groups) > 0 {
			yield(part)
		}
	}
}

// decodePart decodes a part from a file or from another node.
func decodePart(part *apiv1.RecordsPart) (changes []change, err error) {
	for _, g := range part.Groups {
		if !g.Removed && len(g.Values) != len(g.Ids) || len(g.Cursors) != len(g.Ids) && len(g.Cursors) != 0 {
			return nil, fmt.Errorf("%s: a group has %d ids, %d values and %d cursors", part.Kind, len(g.Ids), len(g.Values), len(g.Cursors))
		}
		sharedStamp := &stamp{changedAt: g.ChangedAtMs, processID: g.ChangedBy, endsAt: g.EndsAtMs, isRemoved: g.Removed}
		for i, id := range g.Ids {
			c := change{string(id), storedRecord{stamp: sharedStamp}}
			if !g.Removed {
				c.value = string(g.Values[i])
			}
			if len(g.Cursors) > 0 {
				c.cursor = g.Cursors[i]
			}
			changes = append(changes, c)
		}
	}
	return changes, nil
}

// load reads the file at startup. It skips damaged records, which are later restored from the
// institution's other nodes.
func (s *Set) load() error {
	s.nextSweep, s.tombstoneRetention = math.MaxInt64, s.kind.TombstoneRetention
	var version uint64 // the cursor of the newest record; the head of the file would outlast its loss
	damage, err := recordfile.Read(s.path, func(data []byte) error {
		part := &apiv1.RecordsPart{}
		if err := part.UnmarshalVT(data); err != nil {
			return err
		}
		changes, err := decodePart(part)
		if err != nil {
			return err
		}
		for i := range changes {
			version = max(version, changes[i].cursor)
		}
		s.cursor = max(s.cursor, part.Cursor, version)
		s.add(changes)
		return nil
	})
	if err != nil {
		return err
	}
	if damage == recordfile.DamagedInside {
		version = min(version, 1) // any record may be missing
		s.store.Log.Warn("a shared records file is damaged; lost records will be restored from this institution's other nodes if possible", "file", s.path)
	}
	s.sweep(s.store.DeletionTime())
	s.store.OwnData.SetVersion(s.kind.Name, version)
	return nil
}

// encodeChanges encodes changes for appending to the file.
func (s *Set) encodeChanges(changes []change) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for part := range encodeParts(s.kind.Name, func(yield func(change) bool) {
			for _, c := range changes {
				if !yield(c) {
					return
				}
			}
		}) {
			if !yield(encode(part)) {
				return
			}
		}
	}
}

func encode(part *apiv1.RecordsPart) []byte {
	data, err := part.MarshalVT()
	if err != nil {
		panic(err) // cannot happen
	}
	return data
}

// compact rewrites the file with one version of each record. The caller must hold s.writeLock.
func (s *Set) compact() error {
	newFile, err := recordfile.Create(s.path, func(yield func([]byte) bool) {
		if !yield(encode(&apiv1.RecordsPart{Kind: s.kind.Name, Cursor: s.cursor})) {
			return
		}
		for part := range encodeParts(s.kind.Name, s.newestLast()) {
			if !yield(encode(part)) {
				return
			}
		}
	})
	if newFile == nil {
		return err
	}
	oldFile := s.file
	s.file, s.compactAboveBytes = newFile, minCompactBytes
	return errors.Join(err, oldFile.Close())
}

// newestLast yields all changes. A file that loses its end then loses the newest one, which shows in its version.
func (s *Set) newestLast() iter.Seq[change] {
	return func(yield func(change) bool) {
		var newest *change
		for c := range s.allChanges() {
			if newest == nil {
				newest = new(c)
				continue
			}
			if c.cursor > newest.cursor {
				c, *newest = *newest, c
			}
			if !yield(c) {
				return
			}
		}
		if newest != nil {
			yield(*newest)
		}
	}
}

// Import migrates records from the one-file-per-record layout of older releases, and then removes
// dir. It skips files that parse rejects, and never overwrites a newer record.
func (s *Set) Import(dir string, parse func(name string, data []byte) (Record, error)) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.kind.Name, err)
	}
	var records []Record
	for _, entry := range entries {
		data, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return fmt.Errorf("%s: %w", s.kind.Name, err)
		}
		record, err := parse(entry.Name(), data)
		if err != nil {
			s.store.Log.Warn("discarding an unreadable file from an older release", "kind", s.kind.Name, "file", entry.Name(), "error", err)
			continue
		}
		record.ChangedAt = max(1, record.ChangedAt)
		records = append(records, record)
	}
	s.writeLock.Lock()
	defer s.writeLock.Unlock()
	if err := s.save(s.toChanges(records)); err != nil {
		return fmt.Errorf("%s: %w", s.kind.Name, err)
	}
	// If we crash here, the next start repeats the import, which is harmless.
	return os.RemoveAll(dir)
}
