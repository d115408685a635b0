package consensus

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// When raft fails to send entries to a server, it backs off for up to ten seconds, and the wait
// cannot be interrupted. A server that comes back would therefore serve stale data for a while.
// Heartbeats are retried much sooner, within half the heartbeat timeout. So while heartbeats to a
// server fail, the transport blocks any call that carries entries to it. Raft then sees no further
// failures, and its backoff stays short.

// outages tracks the servers that do not answer heartbeats.
type outages struct {
	mu       sync.Mutex
	byServer map[raft.ServerID]outage
}

// An outage lasts from the first failed heartbeat until the next successful heartbeat.
type outage struct {
	term  uint64        // term in which the last failed heartbeat was sent
	ended chan struct{} // closed when a heartbeat is answered
}

// record starts, extends or ends an outage, depending on the result of a heartbeat.
func (o *outages) record(id raft.ServerID, term uint64, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	existing, isDown := o.byServer[id]
	switch {
	case err == nil && isDown:
		close(existing.ended)
		delete(o.byServer, id)
	case err != nil && !isDown:
		if o.byServer == nil {
			o.byServer = map[raft.ServerID]outage{}
		}
		o.byServer[id] = outage{term, make(chan struct{})}
	case err != nil:
		o.byServer[id] = outage{term, existing.ended}
	}
}

// current returns a channel that is closed when the server's outage ends. It returns nil if there
// is no outage, or if the last failed heartbeat was sent in another term.
func (o *outages) current(id raft.ServerID, term uint64) <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if existing := o.byServer[id]; existing.term == term {
		return existing.ended
	}
	return nil
}

// isHeartbeat reports whether the request is a heartbeat, using the same test as raft.
func isHeartbeat(req *raft.AppendEntriesRequest) bool {
	return len(req.Entries) == 0 && req.PrevLogEntry == 0 && req.PrevLogTerm == 0 && req.LeaderCommitIndex == 0
}

// recheckInterval is how often waitUntilReachable checks whether the entries still need to be sent.
const recheckInterval = time.Second

var errEntriesNotSent = errors.New("the entries were not sent: this server is no longer the leader, or the target was removed")

// waitUntilReachable waits until the server answers heartbeats.
func (t *transport) waitUntilReachable(id raft.ServerID, term uint64) error {
	for {
		ended := t.outages.current(id, term)
		if ended == nil {
			return nil
		}
		recheck := time.NewTimer(recheckInterval)
		select {
		case <-ended:
		case <-recheck.C:
		case <-t.done:
			return raft.ErrTransportShutdown
		}
		recheck.Stop()
		if !t.canSendTo(id, term) {
			return quietError{errEntriesNotSent} // expected, so log at debug level only
		}
	}
}

// canSendTo reports whether this server is the leader in term and the target server is still a
// member of the cluster.
func (t *transport) canSendTo(id raft.ServerID, term uint64) bool {
	r := t.replica.Load()
	return r != nil && r.termIfLeader() == term && slices.ContainsFunc(t.knownServers(), func(s Server) bool { return s.ID == string(id) })
}
