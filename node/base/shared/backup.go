package shared

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
)

// snapshot describes the set for a backup: its records and tombstones, as a sibling would get them.
func (s *Set) snapshot() (owndata.Snapshot, error) {
	// The lock keeps a change of several records together, such as the steps of an escrow.
	s.writeLock.Lock()
	s.sweep(s.store.DeletionTime())
	changes, count := slices.Collect(s.allChanges()), s.Len()
	s.writeLock.Unlock()
	if s.kind.Count != nil {
		count = s.kind.Count()
	}
	slices.SortFunc(changes, func(a, b change) int {
		return cmp.Or(cmp.Compare(a.cursor, b.cursor), cmp.Compare(a.id, b.id))
	})
	stream := owndata.Messages("records", func(add func(owndata.Message) error) error {
		for part := range encodeParts(s.kind.Name, slices.Values(changes)) {
			if err := add(part); err != nil {
				return err
			}
		}
		return nil
	})
	return owndata.Snapshot{Count: int64(count), Streams: []owndata.Stream{stream}}, nil
}

// restore merges a backup like the records of a sibling, with one exception. If the backup is older
// than a tombstone lasts, a record that is missing here may have been removed. Such a record waits for
// the siblings, and comes back only if none of them has ever received it.
func (s *Set) restore(from *owndata.Restored) (isComplete bool, err error) {
	mayLackTombstones := from.MadeAtMs+s.kind.TombstoneRetention.Milliseconds() <= s.now()
	isComplete = true
	isUnwanted := func(c change) bool {
		if old, exists := s.find(c.id); exists {
			return !c.isNewer(old.stamp)
		}
		switch {
		case c.deleteTime(s.tombstoneRetention) <= s.store.DeletionTime():
			return true
		case c.isRemoved || !mayLackTombstones:
			return false
		case c.changedAt <= from.KnownUntilMs:
			return true
		}
		isComplete = isComplete && from.HasAllContacts
		return !from.HasAllContacts
	}
	err = from.ReadMessages(func(data []byte) error {
		changes, err := s.decodeRestored(data)
		if err != nil {
			return err
		}
		s.writeLock.Lock()
		defer s.writeLock.Unlock()
		return s.save(slices.DeleteFunc(changes, isUnwanted))
	})
	return isComplete, err
}

// decodeRestored decodes a part of a backup. Records that have expired become tombstones, so that their
// values never reach the disk again.
func (s *Set) decodeRestored(data []byte) ([]change, error) {
	part := &apiv1.RecordsPart{}
	if err := part.UnmarshalVT(data); err != nil {
		return nil, err
	}
	changes, err := decodePart(part)
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.cursor, b.cursor) })
	deletionTime := s.store.DeletionTime()
	for i := range changes {
		c := &changes[i]
		c.cursor = 0 // new cursors, in the old order, so that no reader misses a restored record
		if !c.isRemoved && !c.isCurrent(deletionTime) {
			tombstone := *c.stamp
			tombstone.isRemoved = true
			c.stamp, c.value = &tombstone, ""
		}
	}
	return changes, err
}
