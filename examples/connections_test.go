//go:build examples

package examples

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

func TestPythonReadsResponsesLikeItsStandardLibrary(t *testing.T) {
	runToEnd(t, "python3", "-B", "testdata/connections/responses.py")
}

func TestPythonLendsAndClosesConnections(t *testing.T) {
	runToEnd(t, "python3", "-B", "testdata/connections/pools.py")
}

const burstConnections = 12

// burstServer answers no check until burstConnections of them are waiting.
type burstServer struct {
	address             string
	checks, connections atomic.Int32
}

func (n *network) startBurstServer() *burstServer {
	s := &burstServer{}
	burst, endBurst := context.WithCancel(n.t.Context())
	server := httptest.NewUnstartedServer(answerChecks(func(w http.ResponseWriter, r *http.Request, _ string) {
		if s.checks.Add(1) == burstConnections {
			endBurst()
		}
		select {
		case <-burst.Done():
			_, _ = io.WriteString(w, `{"advice": "allow"}`)
		case <-r.Context().Done():
		}
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		s.connections.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
	}
	certificate, err := tls.LoadX509KeyPair(n.path("net/nodes/n2/tls.pem"), n.path("net/nodes/n2/tls.key"))
	must(n.t, err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	n.t.Cleanup(server.Close)
	s.address = server.Listener.Addr().String()
	return s
}

func TestJavaClosesSpareConnectionsAfterABurst(t *testing.T) {
	installed.Require(t, "javac", javaJars)
	n := startNetwork(t)
	n.issueCertificate("java")
	server := n.startBurstServer()
	runToEnd(t, "javac", "-J"+quickJVM, "-d", binDir, "testdata/connections/Burst.java")
	client := exec.CommandContext(t.Context(), "java", quickJVM, "io.github.risknet.Burst", n.path("java"), server.address)
	client.Stderr = os.Stderr
	must(t, client.Start())
	t.Cleanup(func() { _ = client.Wait() }) // it was killed
	eventually(t, func() (string, bool) {
		checks, open := server.checks.Load(), server.connections.Load()
		// The next check may begin before the last one's connection is idle, so a few stay in use.
		return fmt.Sprintf("%d connections after %d checks", open, checks), checks > burstConnections && open > 0 && open <= 3
	})
}

// A paused node counts a check unless its connection is closed.
func TestJavaClosesTheConnectionOfAnAbandonedCheck(t *testing.T) {
	installed.Require(t, "javac", javaJars)
	n := startNetwork(t)
	n.issueCertificate("java")
	server := n.startBurstServer() // it never answers a single check
	runToEnd(t, "javac", "-J"+quickJVM, "-d", binDir, "testdata/connections/Abandon.java")
	client := exec.CommandContext(t.Context(), "java", quickJVM, "io.github.risknet.Abandon", n.path("java"), server.address)
	client.Stderr = os.Stderr
	input, err := client.StdinPipe()
	must(t, err)
	must(t, client.Start())
	t.Cleanup(func() { _ = client.Wait() }) // it was killed
	eventually(t, func() (string, bool) { return "no check", server.checks.Load() == 1 })
	must(t, input.Close())
	eventually(t, func() (string, bool) { return "an open connection", server.connections.Load() == 0 })
}
