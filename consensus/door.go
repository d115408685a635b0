package consensus

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Peer is the other end of a connection, as identified by its certificate.
type Peer interface {
	// Key is the same for all connections of a peer.
	Key() string
	// SpeaksFor returns an error if the peer is not allowed to act as this server.
	SpeaksFor(server string) error
}

// anonymousPeer is the only peer if the caller does not distinguish peers.
type anonymousPeer struct{}

func (anonymousPeer) Key() string            { return "" }
func (anonymousPeer) SpeaksFor(string) error { return nil }

// The maximum numbers of connections that are not identified yet, of peers, and of
// connections of each peer.
const (
	maxUnknown = 1024
	maxDoors   = 256
	maxPerDoor = 16
)

var errTooMany = errors.New("too many connections")

// inboundRouter accepts connections, and gives each to the door of its peer. So it is known which peer has
// sent a message; raft's transport does not tell.
type inboundRouter struct {
	t                *transport
	listener         net.Listener
	peer             func(ctx context.Context, conn net.Conn) (Peer, error)
	handshakeTimeout time.Duration // time in which a caller must identify itself
	unknown          limitedConns

	mu   sync.Mutex
	open map[string]*peerReceiver
}

// accept accepts connections until the listener is closed.
func (d *inboundRouter) accept() {
	for {
		conn, err := d.listener.Accept()
		if err != nil {
			return
		}
		d.unknown.enter(conn, maxUnknown)
		d.t.work.Go(func() {
			err := d.admit(conn)
			d.unknown.leave(conn)
			if err != nil {
				d.t.log.Debug("a connection is refused", "error", err)
				_ = conn.Close() // the caller gets no reason
			}
		})
	}
}

// admit finds out who calls and which server is meant. A silent caller delays no others, and is
// disconnected soon.
func (d *inboundRouter) admit(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(d.handshakeTimeout)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), d.handshakeTimeout)
	defer cancel()
	peer, err := d.peer(ctx, conn)
	if err != nil {
		return err
	}
	wanted, err := readPreface(conn)
	if err == nil {
		err = d.t.checkAddressee(wanted)
	}
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	if err != nil {
		return err
	}
	door, err := d.doorOf(peer)
	if err != nil {
		return err
	}
	return door.connect(conn)
}

func (d *inboundRouter) doorOf(peer Peer) (*peerReceiver, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if one := d.open[peer.Key()]; one != nil {
		return one, nil
	}
	if len(d.open) >= maxDoors && !d.shutIdle() {
		return nil, errTooMany
	}
	one := newDoor(d.t, peer)
	d.open[peer.Key()] = one
	return one, nil
}

// shutIdle closes a door without connections, to make room for another one. A connection that
// arrives at this moment is closed, and its peer tries again.
func (d *inboundRouter) shutIdle() bool {
	for key, one := range d.open {
		if one.open.empty() {
			delete(d.open, key)
			_ = one.raft.Close() // the only possible error is that it is closed already
			return true
		}
	}
	return false
}

// close stops the transports of the doors. The connections belong to the transport.
func (d *inboundRouter) close() error {
	err := d.listener.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, one := range d.open {
		err = errors.Join(err, one.raft.Close())
	}
	return err
}

// limitedConns is a limited set of connections. If it is full, a new connection replaces the oldest
// one. So nobody can keep others out with many silent connections.
type limitedConns struct {
	mu   sync.Mutex
	list []net.Conn // the oldest first
}

func (c *limitedConns) enter(conn net.Conn, most int) {
	c.mu.Lock()
	var oldest net.Conn
	if len(c.list) >= most {
		oldest = c.list[0]
		c.list = slices.Delete(c.list, 0, 1)
	}
	c.list = append(c.list, conn)
	c.mu.Unlock()
	if oldest != nil {
		_ = oldest.Close() // its reader gets an error
	}
}

func (c *limitedConns) empty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.list) == 0
}

func (c *limitedConns) leave(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := slices.Index(c.list, conn); at >= 0 {
		c.list = slices.Delete(c.list, at, at+1)
	}
}

// peerReceiver receives the messages of one peer. It uses raft's transport only for receiving.
type peerReceiver struct {
	t     *transport
	peer  Peer
	conns chan net.Conn
	open  limitedConns
	held  atomic.Int64 // bytes of unanswered messages
	shut  chan struct{}
	once  sync.Once
	raft  *raft.NetworkTransport
}

func newDoor(t *transport, peer Peer) *peerReceiver {
	d := &peerReceiver{t: t, peer: peer, conns: make(chan net.Conn), shut: make(chan struct{})}
	d.raft = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: d, Timeout: t.ioTimeout, Logger: t.log, MsgpackUseNewTimeFormat: true})
	d.raft.SetHeartbeatHandler(func(rpc raft.RPC) { t.heartbeat(d, rpc) })
	t.work.Go(func() { t.receiveLoop(d) })
	return d
}

// connect gives a connection to raft's transport.
func (d *peerReceiver) connect(conn net.Conn) error {
	measured := &callerConn{Conn: conn, door: d, scanner: scanner{limits: ofRequests}}
	d.open.enter(measured, maxPerDoor)
	select {
	case d.conns <- measured:
		return nil
	case <-d.shut:
		d.open.leave(measured)
		return net.ErrClosed
	}
}

// Accept, Close, Addr and Dial implement raft's StreamLayer.
func (d *peerReceiver) Accept() (net.Conn, error) {
	select {
	case conn := <-d.conns:
		return conn, nil
	case <-d.shut:
		return nil, net.ErrClosed
	}
}

func (d *peerReceiver) Close() error {
	d.once.Do(func() { close(d.shut) })
	return nil
}

func (d *peerReceiver) Addr() net.Addr { return address("") }

func (d *peerReceiver) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, errors.New("a door leads in")
}
