package identity

import (
	"net"
	"syscall"
	"testing"
)

// queueListener accepts the connections and errors that a test has queued.
type queueListener struct {
	net.Listener
	next []any
}

func (l *queueListener) Accept() (net.Conn, error) {
	if len(l.next) == 0 {
		return nil, net.ErrClosed
	}
	next := l.next[0]
	l.next = l.next[1:]
	if err, ok := next.(error); ok {
		return nil, err
	}
	return next.(net.Conn), nil
}

// groupMember is a listener of a group.
type groupMember struct {
	queue    queueListener
	listener *limitListener
}

func newGroupMember(g *ListenerGroup) *groupMember {
	m := &groupMember{}
	m.listener = g.Listen(&Credentials{}, &m.queue, 100).(*limitListener)
	return m
}

// connect offers connections whose callers identify themselves, and returns how many are accepted.
func (m *groupMember) connect(count int) (accepted int) {
	for range count {
		near, _ := net.Pipe()
		m.queue.next = append(m.queue.next, near)
		if conn, err := m.listener.Accept(); err == nil {
			conn.(*trackedConn).registered = true
			m.listener.registry.inbound = map[Fingerprint]int{}
			accepted++
		}
	}
	return accepted
}

func TestListenersShareTheirLimit(t *testing.T) {
	var group ListenerGroup
	api, raft := newGroupMember(&group), newGroupMember(&group)
	group.SetLimit(20)
	if got := api.connect(50); got != 20 {
		t.Errorf("one listener has accepted %d connections, want the whole limit of 20", got)
	}
	if got := raft.connect(4); got != 4 || group.Connections() != 20 {
		t.Errorf("the other listener has accepted %d of 4 connections, and %d are open", got, group.Connections())
	}
	if got := api.connect(1); got != 0 {
		t.Error("the busier listener has taken a connection back")
	}

	group.SetLimit(10)
	if api, raft := api.listener.countConnections(), raft.listener.countConnections(); api != 6 || raft != 4 {
		t.Errorf("under a lower limit, %d and %d connections are open, want 6 and 4", api, raft)
	}
}

func TestListenerOutlastsALackOfDescriptors(t *testing.T) {
	m := newGroupMember(&ListenerGroup{})
	m.queue.next = []any{&net.OpError{Op: "accept", Err: syscall.EMFILE}}
	if m.connect(1) != 1 {
		t.Error("Accept has returned the error, so its server would stop")
	}
}
