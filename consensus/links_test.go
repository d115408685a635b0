package consensus

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// messageKind tells raft's requests apart, so that a test can hold up some of them.
type messageKind int32

const (
	otherMessage messageKind = iota // such as a pre-vote or a transfer of leadership
	voteMessage
	heartbeatMessage
	entriesMessage
	imageMessage
	messageKinds
)

// kindOf recognises a request by the names of its fields, which msgpack sends along.
func kindOf(request []byte) messageKind {
	has := func(text string) bool { return bytes.Contains(request, []byte(text)) }
	switch {
	case has("LeadershipTransfer"):
		return voteMessage
	case has("SnapshotVersion"):
		return imageMessage
	case has("PrevLogEntry\x00"):
		return heartbeatMessage
	case has("PrevLogEntry"):
		return entriesMessage
	}
	return otherMessage
}

// A hold blocks for as long as a message is held up, or until ctx is done.
type hold func(ctx context.Context, kind messageKind)

// holdKind holds up messages of one kind until release is closed. If it is nil, they never arrive.
func holdKind(held messageKind, release <-chan struct{}) hold {
	return func(ctx context.Context, kind messageKind) {
		if kind != held {
			return
		}
		select {
		case <-release:
		case <-ctx.Done():
		}
	}
}

// linkFaults affect the calls of one server to another. No message is changed.
type linkFaults struct {
	isCut       bool
	holdRequest hold
	holdAnswer  hold // gets the kind of the connection's last request
}

// links connects the servers of a test through faulty links.
type links struct {
	ctx context.Context // done at the end of the test

	mu     sync.Mutex
	usual  linkFaults
	byName map[string]linkFaults // by linkName
}

// withFaultyLinks is like withFakeNetwork, but the servers use links and the timeouts of a node.
func withFaultyLinks(t *testing.T, test func(t *testing.T, n *network, l *links)) {
	t.Helper()
	withFakeNetwork(t, func(t *testing.T, n *network) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		l := &links{ctx: ctx, byName: map[string]linkFaults{}}
		n.editConfig = l.connect
		test(t, n, l)
	})
}

func linkName(fromID, toAddress string) string { return fromID + ">" + toAddress }

func (l *links) set(from, to *testServer, faults linkFaults) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byName[linkName(from.ID, to.Address)] = faults
}

func (l *links) setAll(faults linkFaults) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.usual = faults
	clear(l.byName)
}

func (l *links) faultsOf(name string) linkFaults {
	l.mu.Lock()
	defer l.mu.Unlock()
	if faults, isSet := l.byName[name]; isSet {
		return faults
	}
	return l.usual
}

func (l *links) connect(c *Config) {
	dial, id := c.Dial, c.ID
	likeANode(c)
	c.Dial = func(ctx context.Context, to string) (net.Conn, error) {
		conn, err := dial(ctx, to)
		if err != nil {
			return nil, err
		}
		link := &linkConn{Conn: conn, links: l, name: linkName(id, to), queue: make(chan []byte, 64)}
		link.closed, link.close = context.WithCancel(l.ctx)
		go link.send()
		return link, nil
	}
}

// linkConn is the caller's end of a connection. As with TCP, a request may still arrive after the
// caller has given up and closed the connection.
type linkConn struct {
	net.Conn
	links       *links
	name        string
	queue       chan []byte
	lastRequest atomic.Int32 // a messageKind
	closed      context.Context
	close       context.CancelFunc
}

func (c *linkConn) Write(request []byte) (int, error) {
	if c.links.faultsOf(c.name).isCut {
		return 0, errors.New("the link is cut")
	}
	c.lastRequest.Store(int32(kindOf(request)))
	select {
	case c.queue <- slices.Clone(request):
		return len(request), nil
	case <-c.closed.Done():
		return 0, net.ErrClosed
	}
}

// send delivers the requests in order, and closes the pipe after the last one.
func (c *linkConn) send() {
	defer c.close()
	defer c.Conn.Close()
	for c.closed.Err() == nil || len(c.queue) > 0 {
		select {
		case request := <-c.queue:
			if hold := c.links.faultsOf(c.name).holdRequest; hold != nil {
				hold(c.links.ctx, kindOf(request))
			}
			if _, err := c.Conn.Write(request); err != nil {
				return
			}
		case <-c.closed.Done():
		}
	}
}

func (c *linkConn) Read(answer []byte) (int, error) {
	n, err := c.Conn.Read(answer)
	if hold := c.links.faultsOf(c.name).holdAnswer; hold != nil && err == nil {
		hold(c.closed, messageKind(c.lastRequest.Load()))
	}
	return n, err
}

func (c *linkConn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

func (*linkConn) SetWriteDeadline(time.Time) error { return nil }

func (c *linkConn) Close() error {
	c.close()
	_ = c.SetReadDeadline(time.Now()) // wakes a reader; it fails if the pipe is closed already
	return nil
}
