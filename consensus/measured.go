package consensus

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"
)

// maxHeld is the maximum size of all unanswered messages of one peer: one message of the maximum
// size, and the data that raft's transport reads ahead on the other connections.
const maxHeld = maxMessage + 4<<20

// callerConn measures the messages of a peer before they are decoded. Raft's transport reads them
// and writes the answers on one goroutine, which then closes the connection.
type callerConn struct {
	net.Conn
	door    *peerReceiver
	scanner scanner
	held    atomic.Int64 // bytes that the door counts
	since   time.Time    // start of the wait for the rest of a message
}

func (c *callerConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(c.deadline()); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	image := c.scanner.rest > 0
	if wrong := c.scanner.scan(p[:n]); wrong != nil {
		return 0, c.refuse(wrong)
	}
	if image { // an image is not kept in memory
		if n > 0 { // raft reads on after a timeout, and must not wait a second time
			c.since = time.Time{}
		}
		return n, err
	}
	c.held.Add(int64(n))
	if c.door.held.Add(int64(n)) > maxHeld {
		return 0, c.refuse(fmt.Errorf("messages: more than %d bytes are under way", maxHeld))
	}
	return n, err
}

// deadline limits the wait for the rest of a message or of an image. There is no limit for the time
// between two messages.
func (c *callerConn) deadline() time.Time {
	patience := 2 * c.door.t.ioTimeout
	switch {
	case c.scanner.rest > 0:
		patience *= 3
	case !c.scanner.inMessage:
		c.since = time.Time{}
		return time.Time{}
	case c.scanner.used < 2*MaxPayload: // on a slow line, the leader sends no larger message
		patience += transferTime(c.scanner.used, c.door.t.ioTimeout)
	}
	if c.since.IsZero() {
		c.since = time.Now()
	}
	return c.since.Add(patience)
}

func (c *callerConn) refuse(wrong error) error {
	c.door.t.log.Warn("a connection is closed", "peer", c.door.peer.Key(), "error", wrong)
	_ = c.Close()
	return wrong
}

// Write writes the answer to a message. The bytes that are left then belong to the next message. A
// peer that does not read its answers is disconnected.
func (c *callerConn) Write(p []byte) (int, error) {
	c.since = time.Time{}
	if err := c.SetWriteDeadline(time.Now().Add(2 * c.door.t.ioTimeout)); err != nil {
		return 0, err
	}
	if ahead := c.scanner.used; ahead < c.held.Load() {
		c.door.held.Add(ahead - c.held.Swap(ahead))
	}
	return c.Conn.Write(p)
}

func (c *callerConn) Close() error {
	c.door.open.leave(c)
	c.door.held.Add(-c.held.Swap(0))
	return c.Conn.Close()
}

// outboundConn measures the answers of another server.
type outboundConn struct {
	net.Conn
	scanner      scanner
	ioTimeout    time.Duration
	callDeadline time.Time // zero in a pipeline
}

func (c *outboundConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if wrong := c.scanner.scan(p[:n]); wrong != nil {
		return 0, errors.Join(wrong, c.Close())
	}
	return n, err
}
