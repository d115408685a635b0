// Package desktest runs a desk for tests: with real nodes, real TLS, and mockoidc as its provider.
package desktest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

// Site is a network of the hub (n1), member-1 (n2) and member-2 (n3), with the desk of member-1.
type Site struct {
	T        *testing.T
	Network  *testnet.Local
	Provider *mockoidc.MockOIDC
	// Dir has the desk's settings, data and log.
	Dir string
	// Config may be changed while the desk is stopped.
	Config desk.Config
	// Stop stops the desk. Its ports stay reserved.
	Stop func()

	ports     [3]*net.TCPListener // for people, programs and probes
	authority *identity.Authority
	member    func() *client.Client // of member-1
	ahead     atomic.Int64
	signingIn sync.Mutex // the provider has one queue of users
}

const settings = `profile: %s
tls: {certificate: tls.pem, key: tls.key}
people:
  listen: %s
  url: https://%[2]s
  oidc: {issuer: "%s", client_id: "%s", client_secret_file: secret, scopes: [profile, groups]}
  roles: {viewer: [viewers], officer: [officers], approver: [approvers]}
programs:
  listen: %s
  allow: [{name: cases, daily_limit: 100}, {name: crawler, daily_limit: 2}]
probes: %s
`

// New starts the network and the provider, but not the desk. editors is the setting of the nodes.
func New(t *testing.T, editors ...string) *Site {
	t.Helper()
	s := &Site{T: t, Dir: t.TempDir()}
	options := testnet.Options{
		Dir: t.TempDir(), Nodes: 3, Voters: 1, Rules: industry.Source, Now: time.Now(),
		Tune:        func(c *config.Config) { c.Editors = editors },
		Environment: func(string) node.Environment { return node.Environment{Now: wallclock.Now} },
	}
	var err error
	s.Network, err = testnet.NewLocal(t.Context(), options, slog.New(slog.DiscardHandler))
	s.Must(err)
	t.Cleanup(func() { s.Must(s.Network.Stop()) })
	s.authority, err = identity.LoadAuthority(s.Read(filepath.Join(options.Dir, "ca.pem")), s.Read(filepath.Join(options.Dir, "ca.key")))
	s.Must(err)
	s.member = sync.OnceValue(func() *client.Client { return s.Client("member-1") })
	s.startProvider()
	t.Cleanup(func() {
		if log, err := os.ReadFile(filepath.Join(s.Dir, "desk.log")); err == nil && t.Failed() {
			t.Logf("the desk's log:\n%s", log)
		}
	})
	for i := range s.ports {
		s.ports[i], err = net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		s.Must(err)
		t.Cleanup(func() { _ = s.ports[i].Close() })
	}
	certificate, key := s.Issue("member-1", "desk", "127.0.0.1")
	text := fmt.Appendf(nil, settings, s.Network.Plan.Profiles["member-1"], s.ports[0].Addr(),
		s.Provider.Issuer(), s.Provider.ClientID, s.ports[1].Addr(), s.ports[2].Addr())
	for name, content := range map[string][]byte{"tls.pem": certificate, "tls.key": key, "secret": []byte(s.Provider.ClientSecret + "\n"), "desk.yaml": text} {
		s.Must(os.WriteFile(filepath.Join(s.Dir, name), content, 0o600))
	}
	s.Config, err = desk.LoadConfig(filepath.Join(s.Dir, "desk.yaml"))
	s.Must(err)
	return s
}

func (s *Site) startProvider() {
	var err error
	s.Provider, err = mockoidc.NewServer(nil)
	s.Must(err)
	var mu sync.Mutex
	s.Must(s.Provider.AddMiddleware(func(next http.Handler) http.Handler { // it has no lock of its own
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			next.ServeHTTP(w, r)
		})
	}))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.Must(err)
	s.Must(s.Provider.Start(listener, nil))
	s.T.Cleanup(func() { _ = s.Provider.Server.Close() })
}

// Start starts the desk. Requests wait at its ports until it runs.
func (s *Site) Start() *Site {
	log, err := os.OpenFile(filepath.Join(s.Dir, "desk.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	s.Must(err)
	d := &desk.Desk{Config: s.Config, Log: slog.New(slog.NewTextHandler(log, nil)), Now: s.now}
	listeners := desk.Listeners{People: s.lend(0), Programs: s.lend(1), Probes: s.lend(2)}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		defer log.Close()
		if err := d.Run(ctx, listeners); err != nil && ctx.Err() == nil {
			s.T.Errorf("the desk has ended: %v", err)
		}
	})
	s.Stop = func() {
		cancel()
		running.Wait()
	}
	s.T.Cleanup(s.Stop)
	return s
}

// lend returns a listener that the desk can close without giving up the port.
func (s *Site) lend(port int) net.Listener {
	file, err := s.ports[port].File()
	s.Must(err)
	defer file.Close()
	listener, err := net.FileListener(file)
	s.Must(err)
	return listener
}

// Restart stops and starts the desk.
func (s *Site) Restart() {
	s.Stop()
	s.Start()
}

// Later moves the desk's clock, and no other.
func (s *Site) Later(d time.Duration) { s.ahead.Add(int64(d)) }

func (s *Site) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

// Issue returns a member's certificate and key.
func (s *Site) Issue(institution, name string, hosts ...string) (certificate, key []byte) {
	id := identity.Identity{Network: s.authority.Network(), Institution: institution, Role: identity.RoleMember, Name: name}
	certificate, key, err := s.authority.Issue(id, hosts, time.Now())
	s.Must(err)
	return certificate, key
}

// HTTP returns a client that trusts the desk. It keeps no connections, so it outlives a restart.
func (s *Site) HTTP(certificates ...tls.Certificate) *http.Client {
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: certificates}
	config.RootCAs.AppendCertsFromPEM(s.Read(filepath.Join(s.Network.Plan.Dir, "ca.pem")))
	return &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: time.Minute}
}

// Client returns a client of an institution at its own node.
func (s *Site) Client(institution string) *client.Client {
	c, err := s.Network.Client(institution, "")
	s.Must(err)
	s.T.Cleanup(c.Close)
	return c
}

// Read returns the content of a file.
func (s *Site) Read(path string) []byte {
	s.T.Helper()
	content, err := os.ReadFile(path)
	s.Must(err)
	return content
}

// Trail returns all lines of the trail.
func (s *Site) Trail() (lines string) {
	paths, _ := filepath.Glob(filepath.Join(s.Config.Data, "trail", "*"))
	for _, path := range paths {
		lines += string(s.Read(path))
	}
	return lines
}

// Must ends the test after an error.
func (s *Site) Must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}
