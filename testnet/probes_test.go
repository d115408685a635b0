//go:build guides

package testnet

import (
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// An isolated node must fail /readyz, so that load balancers avoid it. It must still pass /livez,
// so that the service manager does not restart it.
func TestIsolatedNodeIsAliveButNotReady(t *testing.T) {
	t.Parallel()
	const probe = "127.0.0.1:7005"
	var probeAddress atomic.Pointer[string] // a free port that replaces the configured one
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		shortElections(cfg)
		if cfg.Name == "n3" {
			cfg.Listen.Probe, cfg.Stale.MaxAge = probe, time.Second
		}
	}, Environment: func(string) node.Environment {
		return node.Environment{Listen: func(address string) (net.Listener, error) {
			if address != probe {
				return net.Listen("tcp", address)
			}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err == nil {
				actualAddress := l.Addr().String()
				probeAddress.Store(&actualAddress)
			}
			return l, err
		}}
	}})
	status := func(path string) int {
		response, err := http.Get("http://" + *probeAddress.Load() + path)
		n.must(err)
		n.must(response.Body.Close())
		return response.StatusCode
	}
	n.waitUntil("n3 is connected", func() bool { return status("/livez") == 200 && status("/readyz") == 200 })
	n.must(n.Kill("n1"))
	n.must(n.Kill("n2"))
	n.waitUntil("n3 is isolated", func() bool { return status("/readyz") == 503 })
	if code := status("/livez"); code != 200 {
		t.Errorf("/livez while n3 is isolated: got %d, want 200", code)
	}
	n.must(n.Start("n1"))
	n.waitUntil("n3 is connected again", func() bool { return status("/readyz") == 200 })
}
