package identity

import (
	"net"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
)

// HandshakeTimeout is how long a new connection may take to present its certificate. It does not
// apply to the Raft port, which has its own I/O timeout.
const HandshakeTimeout = 5 * time.Second

// acceptRetryInterval is how long Accept waits if the process has no file descriptor left.
const acceptRetryInterval = 50 * time.Millisecond

// limitListener limits the number of open connections. At the limit, it evicts the oldest
// unidentified connection, meaning one that has not presented a certificate yet. If all connections
// are identified, it closes the new one. Only one goroutine may call Accept.
type limitListener struct {
	net.Listener
	registry  *connRegistry
	group     *ListenerGroup
	limit     int
	onRefusal func(Refusal) // see WatchRefusals

	mu           sync.Mutex
	open         map[*trackedConn]uint64 // the value is the order of arrival
	accepted     uint64                  // number of connections so far
	unidentified []*trackedConn          // oldest first; may include identified and closed ones
	prunedLength int                     // len(unidentified) after the last pruning
}

// Accept outlasts a lack of file descriptors, because a server may stop for good at the first error.
func (l *limitListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if durable.IsUnavailable(err) {
			time.Sleep(acceptRetryInterval)
			continue
		}
		if err != nil {
			return nil, err
		}
		if admitted := l.group.admit(l, conn); admitted != nil {
			return admitted, nil
		}
		_ = conn.Close()
	}
}

func (l *limitListener) countConnections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.open)
}

// add tracks a new connection, and occasionally prunes identified and closed connections from the
// list of unidentified ones.
func (l *limitListener) add(conn net.Conn) *trackedConn {
	var c *trackedConn
	c = l.registry.trackAccepted(conn, func() { l.remove(c) })
	c.onRefusal = l.onRefusal
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unidentified) > 2*l.prunedLength+16 {
		l.unidentified = slices.DeleteFunc(l.unidentified, func(c *trackedConn) bool { return !l.registry.isUnidentified(c) })
		l.prunedLength = len(l.unidentified)
	}
	l.unidentified = append(l.unidentified, c)
	l.accepted++
	l.open[c] = l.accepted
	return c
}

func (l *limitListener) remove(c *trackedConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, c)
}

// closeNewest closes the newest connection, if there is one, because the group is full. The
// connections of other nodes are usually older.
func (l *limitListener) closeNewest() {
	var newest *trackedConn
	l.mu.Lock()
	for c, order := range l.open {
		if order > l.open[newest] {
			newest = c
		}
	}
	l.mu.Unlock()
	if newest != nil {
		reportRefusal(newest, groupFull)
		_ = newest.Close()
	}
}

// closeUnidentified closes the oldest unidentified connection, and reports whether there was one.
func (l *limitListener) closeUnidentified(why Refusal) bool {
	oldest := l.removeOldestUnidentified()
	if oldest == nil {
		return false
	}
	reportRefusal(oldest, why)
	_ = oldest.Close()
	return true
}

func (l *limitListener) removeOldestUnidentified() *trackedConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.unidentified) > 0 {
		oldest := l.unidentified[0]
		l.unidentified = l.unidentified[1:]
		if l.registry.isUnidentified(oldest) {
			return oldest
		}
	}
	return nil
}

// Close also closes the unidentified connections. Otherwise a graceful shutdown would have to wait
// for their handshakes to time out.
func (l *limitListener) Close() error {
	err := l.Listener.Close()
	for c := l.removeOldestUnidentified(); c != nil; c = l.removeOldestUnidentified() {
		_ = c.Close()
	}
	return err
}
