package identity

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/internal/problem"
)

// Fingerprint is the SHA-256 of a certificate's SubjectPublicKeyInfo. Because it identifies the
// key, revoking one certificate revokes all certificates for that key.
type Fingerprint [sha256.Size]byte

// FingerprintOf returns the fingerprint of a certificate.
func FingerprintOf(cert *x509.Certificate) Fingerprint {
	return sha256.Sum256(cert.RawSubjectPublicKeyInfo)
}

var errRevoked = problem.InField("certificate", errors.New("the hub has revoked this certificate; request a new one"))

// connRegistry tracks the authenticated open connections with their peer certificates, so that
// revoking a certificate can close its connections.
type connRegistry struct {
	mu         sync.Mutex
	limit      int // inbound connections per certificate; 0 means no limit
	revoked    map[Fingerprint]bool
	programCAs *programCAs // CAs that certify the institution's own client programs
	open       map[*trackedConn]bool
	inbound    map[Fingerprint]int
}

// trackedConn is an inbound or outbound connection. It enters the registry during its handshake and
// leaves when it is closed.
type trackedConn struct {
	net.Conn
	registry *connRegistry
	release  func() // called once when the connection is closed; may be nil
	inbound  bool

	onRefusal func(Refusal) // nil if the connection is outbound
	isRefused atomic.Bool
	secure    atomic.Pointer[tls.Conn] // set by NewTLSListener

	fingerprint        Fingerprint        // registry.mu guards these five fields
	caller             *CallerCertificate // nil if the connection is outbound
	chains             [][]*x509.Certificate
	registered, closed bool
}

// NetConn returns the wrapped connection.
func (c *trackedConn) NetConn() net.Conn { return c.Conn }

func (r *connRegistry) trackAccepted(conn net.Conn, release func()) *trackedConn {
	return &trackedConn{Conn: conn, registry: r, release: release, inbound: true}
}

func (r *connRegistry) trackDialed(conn net.Conn) net.Conn {
	return &trackedConn{Conn: conn, registry: r}
}

// register adds a connection to the registry. It returns an error if the peer certificate is
// revoked, is no longer trusted, or has too many open connections. If the institution's own CA
// issued the certificate, chains holds its verified chains. If the network's CA did, chains is nil.
//
// Validation and registration happen under one lock, so a concurrent revocation cannot miss the
// connection.
func (r *connRegistry) register(conn net.Conn, cert *x509.Certificate, chains [][]*x509.Certificate) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	fingerprint := FingerprintOf(cert)
	if err := r.checkRevoked(fingerprint); err != nil {
		return err
	}
	if chains != nil && !slices.ContainsFunc(chains, r.programCAs.trustsChain) {
		return errProgramRevoked
	}
	c, tracked := conn.(*trackedConn)
	if !tracked || c.closed {
		return nil // there is no open connection to track
	}
	if r.open == nil {
		r.open, r.inbound = map[*trackedConn]bool{}, map[Fingerprint]int{}
	}
	if c.inbound {
		if err := r.checkLimit(fingerprint); err != nil {
			return err
		}
		r.inbound[fingerprint]++
	}
	c.fingerprint, c.chains, c.registered = fingerprint, chains, true
	r.open[c] = true
	return nil
}

// isUnidentified reports whether a connection is open and has not presented a certificate yet.
func (r *connRegistry) isUnidentified(c *trackedConn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !c.registered && !c.closed
}

func (r *connRegistry) checkRevoked(fingerprint Fingerprint) error {
	if r.revoked[fingerprint] {
		return errRevoked
	}
	return nil
}

// checkLimit keeps one caller from using up all connections.
func (r *connRegistry) checkLimit(fingerprint Fingerprint) error {
	if r.limit > 0 && r.inbound[fingerprint] >= r.limit {
		return problem.InField("certificate", fmt.Errorf("this node allows at most %d open connections per certificate; close some connections, or see limits.connections_each", r.limit))
	}
	return nil
}

// Close closes the connection and removes it from the registry.
func (c *trackedConn) Close() error {
	c.registry.mu.Lock()
	isFirstClose := !c.closed
	c.closed = true
	if isFirstClose && c.registered {
		delete(c.registry.open, c)
		if c.inbound {
			c.registry.removeInbound(c.fingerprint)
		}
	}
	c.registry.mu.Unlock()
	if isFirstClose && c.release != nil {
		c.release()
	}
	err := c.Conn.Close()
	if isFirstClose {
		c.reportFailedHandshake()
	}
	return err
}

func (r *connRegistry) removeInbound(fingerprint Fingerprint) {
	if r.inbound[fingerprint]--; r.inbound[fingerprint] <= 0 {
		delete(r.inbound, fingerprint)
	}
}

// revoke implements [Credentials.Revoke].
func (r *connRegistry) revoke(set map[Fingerprint]bool) int {
	return r.updateAndCloseRefused(func(c *trackedConn) bool { return set[c.fingerprint] }, func() { r.revoked = set })
}

// setProgramCAs replaces the CAs that the institution uses for its client programs. It closes the
// connections whose certificates are no longer trusted, and returns how many it closed.
func (r *connRegistry) setProgramCAs(next *programCAs) int {
	return r.updateAndCloseRefused(func(c *trackedConn) bool { return c.chains != nil && !slices.ContainsFunc(c.chains, next.trustsChain) }, func() { r.programCAs = next })
}

// updateAndCloseRefused calls update under the lock, then closes the connections for which
// isRefused is true. It returns the number of closed connections.
func (r *connRegistry) updateAndCloseRefused(isRefused func(*trackedConn) bool, update func()) int {
	r.mu.Lock()
	update()
	var refused []*trackedConn
	for c := range r.open {
		if isRefused(c) {
			refused = append(refused, c)
		}
	}
	r.mu.Unlock()
	for _, c := range refused {
		_ = c.Close()
	}
	return len(refused)
}
