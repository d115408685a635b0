//go:build examples

package examples

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// relay is a TCP proxy between the example programs and a node. After a call to drop, it discards
// the data of existing connections without closing them, so neither side notices. New connections
// still work.
type relay struct {
	node    string
	delay   atomic.Int64                // of the node's data, in nanoseconds
	dropped atomic.Pointer[atomic.Bool] // flag shared by all connections opened since the last drop

	mu   sync.Mutex
	open []net.Conn
}

// startRelay returns a relay and its address.
func startRelay(t *testing.T, node string) (*relay, string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &relay{node: node}
	r.dropped.Store(new(atomic.Bool))
	t.Cleanup(func() {
		_ = listener.Close()
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, conn := range r.open {
			_ = conn.Close()
		}
	})
	go func() {
		for {
			clientConn, err := listener.Accept()
			if err != nil {
				return
			}
			go r.connect(clientConn)
		}
	}()
	return r, listener.Addr().String()
}

func (r *relay) drop() { r.dropped.Swap(new(atomic.Bool)).Store(true) }

func (r *relay) connect(clientConn net.Conn) {
	isDropped := r.dropped.Load()
	nodeConn, err := net.Dial("tcp", r.node)
	if err != nil {
		_ = clientConn.(*net.TCPConn).SetLinger(0) // so that the program sees a refused connection
		_ = clientConn.Close()
		return
	}
	r.mu.Lock()
	r.open = append(r.open, clientConn, nodeConn)
	r.mu.Unlock()
	go forward(nodeConn, clientConn, isDropped, new(atomic.Int64))
	go forward(clientConn, nodeConn, isDropped, &r.delay)
}

// forward delays data like a long link: an answer is equally late however many reads it takes.
func forward(to, from net.Conn, isDropped *atomic.Bool, delay *atomic.Int64) {
	type segment struct {
		data []byte
		due  time.Time
	}
	inTransit := make(chan segment, 64)
	go func() {
		defer close(inTransit)
		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if n > 0 && !isDropped.Load() {
				inTransit <- segment{slices.Clone(buffer[:n]), time.Now().Add(time.Duration(delay.Load()))}
			}
			if err != nil {
				return
			}
		}
	}()
	for s := range inTransit {
		time.Sleep(time.Until(s.due))
		_, _ = to.Write(s.data)
	}
	if !isDropped.Load() {
		_ = to.Close()
	}
}

// startHangingUp starts a server that resets each connection after its first byte, and returns its address.
func startHangingUp(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.(*net.TCPConn).SetLinger(0)
			_ = conn.Close()
		}
	}()
	return listener.Addr().String()
}
