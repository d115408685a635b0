package exceptions

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
)

// snapshot describes the set for a backup. It counts the tokens that are in force.
func (s *replicatedSet) snapshot() (owndata.Snapshot, error) {
	set, now := s.currentSet(), s.Now().UnixMilli()
	var count int64
	for _, e := range set.All() {
		if e.InForce(now) {
			count++
		}
	}
	stream := owndata.Messages("records", func(add func(owndata.Message) error) error {
		return s.snapshotParts(set, s.DeletionTime())(func(part *apiv1.ExceptionsPart) error {
			if len(part.Groups)+len(part.Scopes) == 0 {
				return nil
			}
			return add(part)
		})
	})
	return owndata.Snapshot{Count: count, Streams: []owndata.Stream{stream}}, nil
}

// restore merges a backup like the exceptions of a sibling. It need not wait for the siblings, because
// a tombstone lasts at least as long as the exception that it removes.
func (s *replicatedSet) restore(from *owndata.Restored) (isComplete bool, err error) {
	return true, from.ReadMessages(func(data []byte) error {
		part := &apiv1.ExceptionsPart{}
		if err := part.UnmarshalVT(data); err != nil {
			return err
		}
		return s.merge(part)
	})
}
