package identity

import (
	"cmp"
	"net"
	"slices"
	"sync"
)

// ListenerGroup limits the connections of several listeners together. At the limit, the listener
// with the most connections gives one up, so callers of one port cannot lock out those of another.
// The zero value has no limit.
type ListenerGroup struct {
	mu        sync.Mutex
	listeners []*limitListener
	limit     int // 0 means no limit
}

// Listen is like [Credentials.Listen], but the connections also count toward the group's limit.
func (g *ListenerGroup) Listen(c *Credentials, l net.Listener, limit int) net.Listener {
	g.mu.Lock()
	defer g.mu.Unlock()
	listener := &limitListener{
		Listener: l, registry: &c.conns, group: g, limit: limit,
		open: map[*trackedConn]uint64{}, onRefusal: func(Refusal) {},
	}
	g.listeners = append(g.listeners, listener)
	return listener
}

// Connections returns the number of open connections.
func (g *ListenerGroup) Connections() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.countConnections()
}

func (g *ListenerGroup) countConnections() (count int) {
	for _, l := range g.listeners {
		count += l.countConnections()
	}
	return count
}

// SetLimit changes the limit, and closes the connections above it. Zero means no limit.
func (g *ListenerGroup) SetLimit(limit int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.limit = limit
	for limit > 0 && g.countConnections() > limit {
		if busiest := g.busiest(); !busiest.closeUnidentified(groupFull) {
			busiest.closeNewest()
		}
	}
}

func (g *ListenerGroup) busiest() *limitListener {
	return slices.MaxFunc(g.listeners, func(a, b *limitListener) int {
		return cmp.Compare(a.countConnections(), b.countConnections())
	})
}

// admit adds a new connection to a listener. It returns nil if there is no room for it.
func (g *ListenerGroup) admit(l *limitListener, conn net.Conn) net.Conn {
	g.mu.Lock()
	defer g.mu.Unlock()
	var refusal Refusal
	var hasRoom bool
	if l.countConnections() >= l.limit {
		refusal, hasRoom = listenerFull, l.closeUnidentified(listenerFull)
	} else {
		refusal, hasRoom = groupFull, g.makeRoom(l)
	}
	if !hasRoom {
		refusal.Address = conn.RemoteAddr()
		l.onRefusal(refusal)
		return nil
	}
	return l.add(conn)
}

// makeRoom reports whether the group's limit allows l one more connection. It closes another one if
// necessary.
func (g *ListenerGroup) makeRoom(l *limitListener) bool {
	if g.limit == 0 || g.countConnections() < g.limit {
		return true
	}
	busiest := g.busiest()
	if busiest.closeUnidentified(groupFull) {
		return true
	}
	if busiest.countConnections() > l.countConnections()+1 {
		busiest.closeNewest()
		return true
	}
	return l.closeUnidentified(groupFull)
}
