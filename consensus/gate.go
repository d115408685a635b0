package consensus

import (
	"context"
	"errors"
	"net"
	"sync"
)

// Dialer opens a connection to a server's address. It authenticates both ends.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// errGateDisconnected is the error of a dial through a cut gate.
var errGateDisconnected = errors.New("the gate is cut")

// Gate is a switch for a server's connections. While it is cut, accepted connections are closed at
// once, dials fail and no connection stays open, as if the cable was pulled. The zero Gate is open.
// Several listeners and dialers can share a gate, and any goroutine can switch it.
type Gate struct {
	mu   sync.Mutex
	cut  bool
	open map[*gatedConn]struct{}
}

// Cut closes all connections that came through the gate, and allows no new ones.
func (g *Gate) Cut() {
	g.mu.Lock()
	g.cut = true
	g.mu.Unlock()
	g.closeAll()
}

// Heal allows new connections.
func (g *Gate) Heal() {
	g.mu.Lock()
	g.cut = false
	g.mu.Unlock()
}

// IsCut reports whether the gate is cut.
func (g *Gate) IsCut() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.cut
}

// Listener returns a listener whose connections go through the gate.
func (g *Gate) Listener(l net.Listener) net.Listener { return gatedListener{l, g} }

// Dialer returns a dialer whose connections go through the gate.
func (g *Gate) Dialer(dial Dialer) Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		if g.IsCut() {
			return nil, errGateDisconnected
		}
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		if gated := g.admit(conn); gated != nil {
			return gated, nil
		}
		return nil, errGateDisconnected
	}
}

// admit registers a connection. If the gate is cut, it closes the connection and returns nil.
func (g *Gate) admit(conn net.Conn) net.Conn {
	gated := &gatedConn{Conn: conn, gate: g}
	g.mu.Lock()
	cut := g.cut
	if !cut {
		if g.open == nil {
			g.open = make(map[*gatedConn]struct{})
		}
		g.open[gated] = struct{}{}
	}
	g.mu.Unlock()
	if cut {
		conn.Close()
		return nil
	}
	return gated
}

func (g *Gate) closeAll() {
	g.mu.Lock()
	open := g.open
	g.open = nil
	g.mu.Unlock()
	for conn := range open {
		conn.Conn.Close()
	}
}

type gatedListener struct {
	net.Listener
	gate *Gate
}

// Accept skips connections that arrive while the gate is cut.
func (l gatedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if gated := l.gate.admit(conn); gated != nil {
			return gated, nil
		}
	}
}

type gatedConn struct {
	net.Conn
	gate *Gate
}

// NetConn returns the connection without the gate.
func (c *gatedConn) NetConn() net.Conn { return c.Conn }

func (c *gatedConn) Close() error {
	c.gate.mu.Lock()
	delete(c.gate.open, c)
	c.gate.mu.Unlock()
	return c.Conn.Close()
}
