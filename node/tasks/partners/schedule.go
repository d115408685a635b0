package partners

import (
	"maps"
	"sync"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// holdSchedule tracks the holds (payout stops) that may need attention as time passes, so that the
// node need not read all holds every second. The schedule is not persisted; it is rebuilt from
// the stored messages at startup.
type holdSchedule struct {
	mu         sync.Mutex
	endNotices map[string]int64 // by hold id: when to announce the hold's end, in Unix ms
	ownHolds   map[string]int64 // end times of the holds that this institution requested; 0 if open
	// earliestAdded is the earliest request time among the holds added to ownHolds since the last
	// pollOwnHolds call, or zero if none were added.
	earliestAdded int64
}

// record updates the schedule with the current state of a hold.
func (s *holdSchedule) record(h *apiv1.Hold, now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endNotices == nil {
		s.endNotices, s.ownHolds = map[string]int64{}, map[string]int64{}
	}
	delete(s.endNotices, h.Id)
	if noticeAt := partner.EndNoticeAt(h); noticeAt > now {
		s.endNotices[h.Id] = noticeAt
	}
	if h.Received || endedLongAgo(h, now) {
		return
	}
	if _, isKnown := s.ownHolds[h.Id]; !isKnown && (s.earliestAdded == 0 || h.AskedAtMs < s.earliestAdded) {
		s.earliestAdded = h.AskedAtMs
	}
	s.ownHolds[h.Id] = h.EndedAtMs
}

// takeDueNotices removes and returns the ids of the holds whose end notice is due.
func (s *holdSchedule) takeDueNotices(now int64) (ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, noticeAt := range s.endNotices {
		if noticeAt <= now {
			ids = append(ids, id)
			delete(s.endNotices, id)
		}
	}
	return ids
}

// pollOwnHolds reports whether any of the institution's own hold requests is open or has ended
// recently. It also returns earliestAdded, and resets it.
func (s *holdSchedule) pollOwnHolds(now int64) (hasOwnHolds bool, earliestAdded int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.ownHolds, func(_ string, end int64) bool { return end != 0 && now-end > maxEndedAge.Milliseconds() })
	earliestAdded, s.earliestAdded = s.earliestAdded, 0
	return len(s.ownHolds) > 0, earliestAdded
}
