package identity

import (
	"net"
	"slices"
	"sync"
	"time"
)

// HandshakeTimeout is how long a new connection may take to present its certificate. It does not
// apply to the Raft port, which has its own I/O timeout.
const HandshakeTimeout = 5 * time.Second

// limitListener limits the number of open connections. At the limit, it evicts the oldest
// unidentified connection, meaning one that has not presented a certificate yet. If all connections
// are identified, it closes the new one. Only one goroutine may call Accept.
type limitListener struct {
	net.Listener
	registry *connRegistry
	slots    chan struct{}

	mu           sync.Mutex
	unidentified []*trackedConn // oldest first; may include identified and closed ones
	prunedLength int            // len(unidentified) after the last pruning
}

func newLimitListener(l net.Listener, r *connRegistry, limit int) net.Listener {
	return &limitListener{Listener: l, registry: r, slots: make(chan struct{}, limit)}
}

func (l *limitListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if !l.takeSlot() && (!l.closeUnidentified() || !l.takeSlot()) {
			_ = conn.Close()
			continue
		}
		accepted := l.registry.trackAccepted(conn, func() { <-l.slots })
		l.addUnidentified(accepted)
		return accepted, nil
	}
}

func (l *limitListener) takeSlot() bool {
	select {
	case l.slots <- struct{}{}:
		return true
	default:
		return false
	}
}

// addUnidentified adds a new connection to the list, and occasionally prunes identified and closed
// connections.
func (l *limitListener) addUnidentified(c *trackedConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unidentified) > 2*l.prunedLength+16 {
		l.unidentified = slices.DeleteFunc(l.unidentified, func(c *trackedConn) bool { return !l.registry.isUnidentified(c) })
		l.prunedLength = len(l.unidentified)
	}
	l.unidentified = append(l.unidentified, c)
}

// closeUnidentified closes the oldest unidentified connection, and reports whether there was one.
func (l *limitListener) closeUnidentified() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.unidentified) > 0 {
		oldest := l.unidentified[0]
		l.unidentified = l.unidentified[1:]
		if l.registry.isUnidentified(oldest) {
			_ = oldest.Close()
			return true
		}
	}
	return false
}

// Close also closes the unidentified connections. Otherwise a graceful shutdown would have to wait
// for their handshakes to time out.
func (l *limitListener) Close() error {
	err := l.Listener.Close()
	for l.closeUnidentified() {
	}
	return err
}
