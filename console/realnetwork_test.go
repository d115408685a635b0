package console_test

import (
	"io"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

// testNetwork is a network of real nodes. Its consoles wait for all nodes to catch up before
// handling a request, so every request sees the effects of all earlier ones.
type testNetwork struct {
	*testnet.Local
	t  *testing.T
	mu sync.Mutex // held while a node restarts
}

func newNetwork(t *testing.T, nodes int) *testNetwork {
	t.Helper()
	network, err := testnet.NewLocal(t.Context(), testnet.Options{Dir: t.TempDir(), Nodes: nodes, Voters: 1, Rules: industry.Source, Now: time.Now()}, slog.New(slog.NewTextHandler(io.Discard, nil)))
	t.Cleanup(func() {
		if network != nil {
			if err := network.Stop(); err != nil {
				t.Errorf("stop: %v", err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return &testNetwork{Local: network, t: t}
}

// serve starts a console whose profile is in directory.
func (n *testNetwork) serve(node console.Node, directory string) *console.Console {
	n.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		n.t.Fatal(err)
	}
	return startConsoleOnListener(n.t, node, directory, hookListener{listener, n.awaitSync})
}

// awaitSync waits until all nodes have caught up with the longest ledger.
func (n *testNetwork) awaitSync() {
	n.mu.Lock()
	defer n.mu.Unlock()
	var maxSize uint64
	for _, nodePlan := range n.Plan.Nodes {
		maxSize = max(maxSize, n.Node(nodePlan.Name).Head().Size)
	}
	deadline := time.Now().Add(await.Patience)
	for _, nodePlan := range n.Plan.Nodes {
		for n.Node(nodePlan.Name).Head().Size < maxSize {
			if time.Now().After(deadline) {
				n.t.Errorf("%s has not reached size %d", nodePlan.Name, maxSize)
				return
			}
			time.Sleep(time.Millisecond)
		}
	}
}

// hookListener is a listener whose connections call onRead after each read that returns data.
type hookListener struct {
	net.Listener
	onRead func()
}

func (l hookListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return hookConn{c, l.onRead}, err
}

type hookConn struct {
	net.Conn
	onRead func()
}

func (c hookConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.onRead()
	}
	return n, err
}
