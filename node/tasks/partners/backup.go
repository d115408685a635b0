package partners

import (
	"math"
	"slices"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
)

// snapshot describes the messages for a backup. It counts holds, warnings and acceptances.
func (s *Service) snapshot() (owndata.Snapshot, error) {
	stored, _, _ := s.messageStore.MessagesAfter(0, math.MaxInt, "", "")
	threads := s.messageStore.ThreadsAfter(0, s.Institution(), func(*apiv1.PartnerMessage) bool { return true })
	stream := owndata.Messages("messages", func(add func(owndata.Message) error) error {
		for _, message := range stored {
			if err := add(message); err != nil {
				return err
			}
		}
		return nil
	})
	return owndata.Snapshot{Count: int64(len(threads)), Streams: []owndata.Stream{stream}}, nil
}

// restore adds the messages of a backup. An acceptance approves holds by itself, and may have been
// withdrawn since, so it waits until the restore is confirmed.
func (s *Service) restore(from *owndata.Restored) (isComplete bool, err error) {
	var stored []*apiv1.KeptMessage
	threadIDs, threads := map[*apiv1.KeptMessage]string{}, map[string][]partner.Message{}
	err = from.ReadMessages(func(data []byte) error {
		kept, message := &apiv1.KeptMessage{}, &apiv1.PartnerMessage{}
		if err := kept.UnmarshalVT(data); err != nil {
			return err
		}
		encoded := kept.GetSigned().GetMessage()
		if err := message.UnmarshalVT(encoded); err != nil {
			return err
		}
		stored, threadIDs[kept] = append(stored, kept), message.About
		threads[message.About] = append(threads[message.About], partner.Message{PartnerMessage: message, Encoded: encoded})
		return nil
	})
	if err != nil {
		return false, err
	}
	isComplete = true
	isLeftOut := map[string]bool{}
	for id, thread := range threads {
		slices.SortFunc(thread, partner.Compare)
		mustWait := thread[0].What == partner.AllowInAdvance && !from.IsConfirmed
		isComplete = isComplete && !mustWait
		isLeftOut[id] = mustWait || isPastRetention(thread, s.DeletionTime())
	}
	stored = slices.DeleteFunc(stored, func(kept *apiv1.KeptMessage) bool { return isLeftOut[threadIDs[kept]] })
	for batch := range slices.Chunk(stored, maxCopiesPerCall) {
		// Run makes the inbox entries of open holds and warnings when the node starts.
		if _, err := s.messageStore.Put(batch...); err != nil {
			return false, err
		}
	}
	return isComplete, nil
}

// isPastRetention reports whether a hold or warning ended so long ago that the nodes have deleted it.
func isPastRetention(thread []partner.Message, now int64) bool {
	var endedAt int64
	if hold := partner.HoldOf(thread, now); hold != nil {
		endedAt = hold.EndedAtMs
	} else if warning := partner.WarningOf(thread, now); warning != nil {
		endedAt = warning.EndedAtMs
	}
	return endedAt != 0 && endedAt+partner.Retention.Milliseconds() < now
}
