package consensus

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// contact describes the last response that this server, as leader, received from a peer.
type contact struct {
	sentAt       time.Time // when the request was sent
	sequence     uint64    // sequence number of the request
	term         uint64
	lastLogIndex uint64 // last index of the other server's log
	succeeded    bool   // whether the response reported success

	// matched is the last index that the peer has confirmed in this term. Any later entries in the
	// peer's log may come from another leader and may be deleted.
	matched uint64
}

// peers records the last contact with each server. Raft tracks this too, but does not expose it.
// Raft's own leadership check is also unsuitable, because it counts nonvoters.
type peers struct {
	lastSequence atomic.Uint64
	mu           sync.Mutex
	seen         map[string]contact
	refused      map[string]time.Time // time of each server's last refusal; cleared when it accepts entries again
	appendTimes  map[string]appendTimes
	changed      chan struct{} // closed at the next change
	faults       faultLog
	transfers    transferGuard
}

func newPeers() *peers {
	return &peers{seen: make(map[string]contact), refused: make(map[string]time.Time),
		appendTimes: make(map[string]appendTimes), changed: make(chan struct{})}
}

// appendTimes has the round-trip times of the last two messages whose entries a server has stored.
type appendTimes struct {
	term           uint64
	last, previous time.Duration
}

func (p *peers) recordAppendTime(id string, request *raft.AppendEntriesRequest, took time.Duration) {
	if len(request.Entries) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.appendTimes[id] = appendTimes{term: request.Term, last: took, previous: p.appendTimes[id].last}
}

// storesFasterThan reports whether a server has recently stored entries of term in less than limit.
func (p *peers) storesFasterThan(id string, term uint64, limit time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	times := p.appendTimes[id]
	return times.term == term && max(times.last, times.previous) < limit
}

// nextSequence returns a new sequence number. Requests are ordered by these numbers, because the
// clock is not precise enough.
func (p *peers) nextSequence() uint64 { return p.lastSequence.Add(1) }

func (p *peers) recordContact(id string, c contact) {
	p.transfers.recordAck(id, c)
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.seen[id]
	if c.matched > 0 {
		delete(p.refused, id)
	}
	if c.term == before.term {
		c.matched = max(c.matched, before.matched)
	}
	if c.sequence < before.sequence {
		if c.term == before.term {
			before.matched = c.matched
			p.seen[id] = before
		}
		return
	}
	p.seen[id] = c
	close(p.changed)
	p.changed = make(chan struct{})
}

// recordRefusal records that a server refused one of our entries.
func (p *peers) recordRefusal(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refused[id] = time.Now()
}

// countRefusing returns how many of the given servers have refused entries within the last window.
func (p *peers) countRefusing(ids []string, window time.Duration) (count int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, id := range ids {
		if at, ok := p.refused[id]; ok && time.Since(at) < window {
			count++
		}
	}
	return count
}

// lastSeen returns the last contact with a server, and whether it was in the given term.
func (p *peers) lastSeen(id string, term uint64) (contact, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c, ok := p.seen[id]
	return c, ok && c.term == term
}

// lastSeenInAnyTerm returns the last contact with a server, regardless of the term.
func (p *peers) lastSeenInAnyTerm(id string) (contact, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c, ok := p.seen[id]
	return c, ok
}

// watch returns a channel that is closed at the next change.
func (p *peers) watch() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// countLeaderConfirmations returns how many of the given servers have confirmed this leader in
// term. It counts only responses to requests with a sequence number above since. The returned
// channel is closed when the count may have increased.
func (p *peers) countLeaderConfirmations(ids []string, term uint64, since uint64) (int, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := 0
	for _, id := range ids {
		if c := p.seen[id]; c.succeeded && c.term == term && c.sequence > since {
			count++
		}
	}
	return count, p.changed
}
