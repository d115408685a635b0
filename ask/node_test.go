package ask

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/testnet/sim"
)

// testNetwork runs nodes of the institution "acme" with in-memory connections and fake time.
type testNetwork struct {
	t     *testing.T
	ca    *identity.Authority
	net   *sim.Switch
	nodes []*testNode
}

// testNode is a fake node that returns a canned response to every check.
type testNode struct {
	address   string
	abandoned atomic.Int32 // checks whose connection was closed during the delay

	mu               sync.Mutex
	status           int // HTTP status of answers; zero means 200
	answer           string
	ready            bool
	isCutOff         bool   // it decides from its last good copy
	nonCheckResponse string // response to all other methods
	requests         []string
	callerCerts      map[string]bool // serial numbers of the callers' certificates
	delay            time.Duration   // per check; checks are served one at a time
	busy             chan struct{}   // semaphore that serialises checks
}

const allowAnswer = `{"advice":"allow","decisionId":"d1","responseCode":"00"}`

func newTestNode(address string) *testNode {
	return &testNode{address: address, answer: allowAnswer, ready: true, nonCheckResponse: `{}`, callerCerts: map[string]bool{}, busy: make(chan struct{}, 1)}
}

func runWithNodes(t *testing.T, nodes int, test func(*testing.T, *testNetwork)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ca, err := identity.NewAuthority("net", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		network := &testNetwork{t: t, ca: ca, net: sim.NewSwitch(1)}
		for range nodes {
			network.addNode(network.ca, identity.Identity{Network: "net", Institution: "acme", Role: identity.RoleNode, Name: hostName(len(network.nodes))})
		}
		test(t, network)
		network.net.Heal()
	})
}

func hostName(i int) string { return fmt.Sprint("n", i+1) }

// addNode starts a node with a certificate issued by ca.
func (network *testNetwork) addNode(ca *identity.Authority, id identity.Identity) *testNode {
	network.t.Helper()
	n := newTestNode(fmt.Sprint("127.0.0.1:", len(network.nodes)+1))
	listener, err := network.net.Listen(hostName(len(network.nodes)), n.address)
	cert, key, issueErr := ca.Issue(id, []string{"127.0.0.1"}, time.Now())
	pair, parseErr := tls.X509KeyPair(cert, key)
	if err := errors.Join(err, issueErr, parseErr); err != nil {
		network.t.Fatal(err)
	}
	server := &http.Server{Handler: n, ErrorLog: log.New(io.Discard, "", 0)}
	config := &tls.Config{MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(tls.NewListener(listener, config))
	}()
	network.t.Cleanup(func() {
		_ = server.Close()
		<-done
	})
	network.nodes = append(network.nodes, n)
	return n
}

func (n *testNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/risknet.v1.Checks/Check" && n.delay > 0 {
		n.busy <- struct{}{}
		time.Sleep(n.delay)
		<-n.busy
		if r.Context().Err() != nil {
			n.abandoned.Add(1)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.callerCerts[r.TLS.PeerCertificates[0].SerialNumber.String()] = true
	switch r.URL.Path {
	case "/readyz":
		if n.isCutOff {
			w.Header().Set("Risknet-Last-Good-Copy", "not ready: the view is 40s old")
		}
		if !n.ready {
			http.Error(w, "not ready: the view is 40s old", http.StatusServiceUnavailable)
		}
	case "/risknet.v1.Checks/Check":
		n.requests = append(n.requests, string(body))
		if n.status != 0 {
			w.Header().Set("Location", "https://127.0.0.1:2/risknet.v1.Checks/Check")
			w.WriteHeader(n.status)
		}
		_, _ = io.WriteString(w, n.answer)
	case "/risknet.v1.Registry/Network", "/risknet.v1.Decisions/ReportOutcomes":
		_, _ = io.WriteString(w, n.nonCheckResponse)
	default:
		http.NotFound(w, r)
	}
}

func (n *testNode) setAnswer(status int, answer string, ready bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.status, n.answer, n.ready = status, answer, ready
}

func (n *testNode) setCutOff(isCutOff bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isCutOff = isCutOff
}

func (n *testNode) requestCount() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.requests)
}

// newConfig returns a client configuration that lists all nodes.
func (network *testNetwork) newConfig() Config {
	network.t.Helper()
	dir := network.t.TempDir()
	c := Config{CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "tls.pem"), Key: filepath.Join(dir, "tls.key"),
		dial: func(ctx context.Context, _, address string) (net.Conn, error) {
			return network.net.Dial(ctx, "till", address)
		}}
	for _, n := range network.nodes {
		c.Nodes = append(c.Nodes, n.address)
	}
	if err := os.WriteFile(c.CA, network.ca.CertificatePEM(), 0o600); err != nil {
		network.t.Fatal(err)
	}
	network.issueCertificate(c, time.Now())
	return c
}

// issueCertificate writes a new certificate for the client under test.
func (network *testNetwork) issueCertificate(c Config, now time.Time) {
	network.t.Helper()
	cert, key, err := network.ca.Issue(identity.Identity{Network: "net", Institution: "acme", Role: identity.RoleMember, Name: "till"}, nil, now)
	if err := errors.Join(err, os.WriteFile(c.Certificate, cert, 0o600), os.WriteFile(c.Key, key, 0o600)); err != nil {
		network.t.Fatal(err)
	}
}

// newClient returns a client whose initial readiness probes have finished.
func (network *testNetwork) newClient(config Config) *Client {
	network.t.Helper()
	c, err := New(config)
	if err != nil {
		network.t.Fatal(err)
	}
	network.t.Cleanup(c.Close)
	synctest.Wait()
	return c
}

// checkPayment checks a sample payment and also returns the elapsed time.
func checkPayment(ctx context.Context, c *Client) (Answer, time.Duration, error) {
	start := time.Now()
	answer, err := c.Check(ctx, Payment{TransactionID: "T-1", Subjects: []Subject{Payee("merchant", "0102/4711")}})
	return answer, time.Since(start), err
}
