package enrol

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

func TestMain(m *testing.M) {
	isLocalHost = identity.IsLoopbackHost
	goleak.VerifyTestMain(m)
}

// registry is a fake Registrar that records the nodes it is asked to register.
type registry struct {
	mu           sync.Mutex
	err          error
	terms        []Terms
	joinRequests []Request

	reporter risk.ID // of the new node's institution
}

func (r *registry) Register(_ context.Context, terms Terms, request Request) (Membership, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.terms, r.joinRequests = append(r.terms, terms), append(r.joinRequests, request)
	return Membership{Network: risk.Hash{7}, Origin: "test.example/log", Node: risk.ID{9}, Reporter: r.reporter, TokenKeys: []serving.TokenKey{{Epoch: 1, Secret: [32]byte{4}}}}, r.err
}

func (r *registry) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.terms)
}

// testHub is the machine of a hub's operator, with one open invitation.
type testHub struct {
	t          *testing.T
	authority  *identity.Authority
	registry   *registry
	invitation *Invitation
	notices    chan error
	done       chan struct{} // closed when the invitation has ended
	joined     *Joined
	err        error
}

func newAuthority(t *testing.T) *identity.Authority {
	t.Helper()
	ca, err := identity.NewAuthority("testnet", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// openInvitation opens an invitation and waits for a joiner in the background. It listens on
// loopback unless change sets another listener.
func openInvitation(t *testing.T, change func(*Offer)) *testHub {
	t.Helper()
	hub := &testHub{t: t, authority: newAuthority(t), registry: &registry{}, notices: make(chan error, 1000), done: make(chan struct{})}
	o := Offer{Terms: Terms{Name: "n6", Institution: "member-5", Suffrage: risk.NonVoter}, Network: "testnet", Inviter: "hub",
		Authority: hub.authority, Registrar: hub.registry, TTL: 10 * time.Minute, Notice: func(err error) { hub.notices <- err }}
	if change != nil {
		change(&o)
	}
	if o.Listener == nil {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		o.Listener, o.Advertise = listener, listener.Addr().String()
	}
	var err error
	if hub.invitation, err = Open(o); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer close(hub.done)
		hub.joined, hub.err = hub.invitation.Wait(ctx)
	}()
	t.Cleanup(func() { cancel(); <-hub.done })
	return hub
}

// waitForEnd waits until the invitation has ended.
func (hub *testHub) waitForEnd() (*Joined, error) {
	hub.t.Helper()
	select {
	case <-hub.done:
	case <-time.After(await.Patience):
		hub.t.Fatal("timed out waiting for the invitation to end")
	}
	return hub.joined, hub.err
}

// checkIsOpen fails the test if the invitation has ended.
func (hub *testHub) checkIsOpen() {
	hub.t.Helper()
	select {
	case <-hub.done:
		hub.t.Fatalf("the invitation has ended: %+v, %v", hub.joined, hub.err)
	default:
	}
}

// joinOptions returns valid options of a joiner.
func (hub *testHub) joinOptions() JoinOptions {
	return JoinOptions{Token: hub.invitation.Token(), Dir: filepath.Join(hub.t.TempDir(), "n6"),
		Raft: "127.0.0.1:7001", API: "127.0.0.1:7002", HTTP: "n6.example:7003"}
}

// checkNothingWritten fails the test if a join has left files beside or in its directory.
func checkNothingWritten(t *testing.T, dir string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(dir))
	if err != nil && !errors.Is(err, os.ErrNotExist) || len(entries) > 0 {
		t.Errorf("left behind: %v (%v)", entries, err)
	}
}

// manualJoiner is a joiner whose messages the test chooses.
type manualJoiner struct {
	*joiner
	t *testing.T
}

func (hub *testHub) newJoiner(token Token) *manualJoiner {
	hub.t.Helper()
	o := hub.joinOptions()
	o.Token = token
	keys, err := newKeys()
	if err != nil {
		hub.t.Fatal(err)
	}
	conn, err := o.connect(hub.t.Context())
	if err != nil {
		hub.t.Fatal(err)
	}
	hub.t.Cleanup(func() { conn.Close() })
	return &manualJoiner{joiner: &joiner{options: o, keys: keys, conn: conn}, t: hub.t}
}

// authenticatedJoiner returns a joiner that has proved that it knows the token's secret.
func (hub *testHub) authenticatedJoiner() *manualJoiner {
	hub.t.Helper()
	manual := hub.newJoiner(hub.invitation.Token())
	if err := manual.exchangeProofs(); err != nil {
		hub.t.Fatal(err)
	}
	return manual
}

func (manual *manualJoiner) send(message any) {
	manual.t.Helper()
	if err := send(manual.conn, message); err != nil {
		manual.t.Fatal(err)
	}
}

// receiveError returns the error that the inviter has sent.
func (manual *manualJoiner) receiveError() string {
	manual.t.Helper()
	var m statusMessage
	if err := receive(manual.conn, &m); err != nil {
		manual.t.Fatal(err)
	}
	return m.Error
}

// memoryListener is a listener for connections within this process.
type memoryListener struct {
	incoming chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func newMemoryListener() *memoryListener {
	return &memoryListener{incoming: make(chan net.Conn), closed: make(chan struct{})}
}

func (p *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-p.incoming:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *memoryListener) Close() error { p.once.Do(func() { close(p.closed) }); return nil }

func (p *memoryListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

func (p *memoryListener) dial(ctx context.Context, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case p.incoming <- theirs:
		return ours, nil
	case <-p.closed:
		return nil, errors.New("connection refused")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// startImpostor starts a server that poses as an inviter, and returns its address. The server
// presents cert and does not know the token's secret.
func startImpostor(t *testing.T, cert tls.Certificate) string {
	t.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{cert}})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		var h hello
		if receive(conn, &h) == nil {
			_ = send(conn, &welcome{Proof: h.Proof, Network: "testnet", Name: "n6", Institution: "member-5", Suffrage: "voter"})
		}
	}()
	t.Cleanup(func() { listener.Close(); <-done })
	return listener.Addr().String()
}
