package partners

import (
	"maps"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

// holdSchedule tracks the holds that can need attention without a new message, so that the node need not read all
// holds every second. It is only in memory. The node fills it from the stored messages when it starts.
type holdSchedule struct {
	mu         sync.Mutex
	endNotices map[string]int64 // by hold id: when to announce the hold's end, in Unix ms
	ownHolds   map[string]int64 // end times of the holds that this institution requested; 0 if open
	// earliestAdded is the time of the earliest request that was added to ownHolds since takeOwnHolds was called.
	// It is zero if none was added.
	earliestAdded int64
}

// record records the present state of a hold.
func (p *holdSchedule) record(h *apiv1.Hold, now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.endNotices == nil {
		p.endNotices, p.ownHolds = map[string]int64{}, map[string]int64{}
	}
	delete(p.endNotices, h.Id)
	if at := partner.EndNoticeAt(h); at > now {
		p.endNotices[h.Id] = at
	}
	if h.Received || endedLongAgo(h, now) {
		return
	}
	if _, isKnown := p.ownHolds[h.Id]; !isKnown && (p.earliestAdded == 0 || h.AskedAtMs < p.earliestAdded) {
		p.earliestAdded = h.AskedAtMs
	}
	p.ownHolds[h.Id] = h.EndedAtMs
}

// takeDueNotices removes and returns the ids of the holds whose end notice is due.
func (p *holdSchedule) takeDueNotices(now int64) (ids []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, at := range p.endNotices {
		if at <= now {
			ids = append(ids, id)
			delete(p.endNotices, id)
		}
	}
	return ids
}

// takeOwnHolds reports whether the institution has asked for holds that are open or ended recently. It also returns
// earliestAdded, and resets it.
func (p *holdSchedule) takeOwnHolds(now int64) (hasOwnHolds bool, earliestAdded int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.ownHolds, func(_ string, end int64) bool { return end != 0 && now-end > maxEndedAge.Milliseconds() })
	earliestAdded, p.earliestAdded = p.earliestAdded, 0
	return len(p.ownHolds) > 0, earliestAdded
}
