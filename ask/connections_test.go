package ask

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// watchedConn reports when it is closed.
type watchedConn struct {
	net.Conn
	onClose func()
}

func (c *watchedConn) Close() error {
	c.onClose()
	return c.Conn.Close()
}

// countConnections returns the number of connections that a client with this configuration holds.
func countConnections(config *Config) *atomic.Int32 {
	var open atomic.Int32
	dial := config.dial
	config.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		open.Add(1)
		return &watchedConn{Conn: conn, onClose: sync.OnceFunc(func() { open.Add(-1) })}, nil
	}
	return &open
}

func TestSpareConnectionsCloseAfterABurst(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		const callers = 8
		network.nodes[0].delay = time.Millisecond
		config := network.newConfig()
		open := countConnections(&config)
		c := network.newClient(config)
		pay := func() {
			if _, _, err := checkPayment(t.Context(), c); err != nil {
				t.Error(err)
			}
		}
		var burst sync.WaitGroup
		for range callers {
			burst.Go(pay)
		}
		burst.Wait()
		if got := open.Load(); got < callers {
			t.Fatalf("the burst opened %d connections, want %d", got, callers)
		}
		for range 31 {
			pay()
			time.Sleep(time.Second)
		}
		if got := open.Load(); got != 1 {
			t.Errorf("one check a second keeps %d connections open, want 1", got)
		}
	})
}
