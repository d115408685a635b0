package identity

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/risknet/risknet/internal/problem"
)

// Listener is the name of one of a node's listeners, as shown in errors.
type Listener string

// Credentials are a node's certificate and key, and the CAs that it trusts to verify peers. The
// files may be replaced while the node runs: see [Credentials.Reload].
type Credentials struct {
	Identity Identity // stays the same when the certificate is replaced

	files   Files
	roles   func(Listener) []string
	current atomic.Pointer[Bundle]
	hosts   atomic.Pointer[[]string] // hosts at which other nodes reach this one; nil if unknown
	conns   connRegistry

	onConnect func(CallerCertificate) // see WatchCallers; may be nil

	// ReloadError is the reason why replaced files could not be loaded, or nil.
	ReloadError atomic.Pointer[error]
	// RefusalError lists the peers whose handshakes with this node fail because one side rejects
	// the other's certificate. It is nil if there are no such peers.
	RefusalError atomic.Pointer[error]
}

// SetReloadError stores the reason why replaced files could not be loaded. A nil err clears it.
func (c *Credentials) SetReloadError(err error) {
	var stored *error
	if err != nil {
		stored = &err
	}
	c.ReloadError.Store(stored)
}

// Load reads a node's TLS files. roles returns the roles that may connect to a listener.
func Load(files Files, roles func(Listener) []string) (*Credentials, error) {
	files.Prefix = "tls."
	c := &Credentials{files: files, roles: roles}
	bundle, err := c.files.Read()
	if err != nil {
		return nil, err
	}
	if c.Identity, err = FromCertificate(bundle.Certificate.Leaf); err != nil {
		return nil, err
	}
	c.current.Store(bundle)
	c.conns.setProgramCAs(bundle.programCAs)
	return c, nil
}

// ServerTLS returns the TLS configuration for a listener. A client must present a certificate with
// a role that may use the listener. The issuer must be the network's CA. Listeners for members and
// operators also accept the CA that this institution uses for its own client programs.
//
// Each handshake uses the most recently loaded files. Session resumption is disabled, because it
// would skip verification against the current CAs.
func (c *Credentials) ServerTLS(listener Listener) *tls.Config {
	roles := c.roles(listener)
	return &tls.Config{MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if !slices.Contains(hello.SupportedVersions, tls.VersionTLS13) {
				reportRefusal(hello.Conn, oldTLSVersion) // package tls then sends the alert
			}
			bundle := c.current.Load()
			cas := bundle.CAs
			if acceptsPrograms(roles) {
				cas = bundle.allCAs
			}
			return &tls.Config{
				MinVersion:             tls.VersionTLS13,
				SessionTicketsDisabled: true,
				Certificates:           []tls.Certificate{bundle.Certificate},
				ClientAuth:             tls.RequireAndVerifyClientCert,
				ClientCAs:              cas,
				VerifyConnection: func(state tls.ConnectionState) error {
					cause, err := c.admitCaller(hello.Conn, bundle, state, listener)
					if err != nil {
						reportRefusal(hello.Conn, Refusal{Cause: cause, Err: err, Caller: callerName(state.PeerCertificates[0])})
					}
					return err
				},
			}, nil
		}}
}

// admitCaller registers a connection whose certificate chain has been verified, or returns why it is refused.
func (c *Credentials) admitCaller(conn net.Conn, bundle *Bundle, state tls.ConnectionState, listener Listener) (RefusalCause, error) {
	// programChains is set if the caller is a client program certified by the institution's own CA.
	peer, programChains, err := c.identifyCaller(bundle, state)
	if err != nil {
		return RefusedUntrusted, err
	}
	if err := validateRole(peer, listener, c.roles(listener)); err != nil {
		return RefusedRole, err
	}
	leaf := state.PeerCertificates[0]
	err = c.conns.register(conn, leaf, programChains)
	if errors.Is(err, errRevoked) || errors.Is(err, errProgramRevoked) {
		return RefusedRevoked, err
	}
	if err != nil {
		return RefusedCertificateLimit, err
	}
	c.recordCaller(conn, newCallerCertificate(peer, leaf, programChains))
	return "", nil
}

// ClientTLS returns the TLS configuration for one connection to a node. If expected is not empty,
// the node must have one of those identities.
func (c *Credentials) ClientTLS(conn net.Conn, expected ...Identity) *tls.Config {
	bundle := c.current.Load()
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{bundle.Certificate},
		RootCAs:      bundle.CAs,
		VerifyConnection: func(state tls.ConnectionState) error {
			peer, err := c.identityInNetwork(state)
			if err == nil {
				err = validateNode(peer, expected)
			}
			if err != nil {
				return err
			}
			return c.conns.register(conn, state.PeerCertificates[0], nil)
		},
	}
}

// identityInNetwork returns the peer's identity, or an error if the peer belongs to another
// network.
func (c *Credentials) identityInNetwork(state tls.ConnectionState) (Identity, error) {
	peer, err := FromCertificate(state.PeerCertificates[0])
	if err != nil {
		return peer, err
	}
	if peer.Network != c.Identity.Network {
		return peer, problem.InField("certificate", fmt.Errorf("the peer belongs to network %q, but this node belongs to %q", peer.Network, c.Identity.Network))
	}
	return peer, nil
}

// validateRole returns an error if a role may not use a listener.
func validateRole(peer Identity, listener Listener, roles []string) error {
	if !slices.Contains(roles, peer.Role) {
		return problem.InField("certificate", fmt.Errorf("role %q of %s may not use %s; allowed roles: %s", peer.Role, peer.Institution, listener, strings.Join(roles, ", ")))
	}
	return nil
}

// validateNode returns an error if the peer is not a node, or not one of the expected nodes.
func validateNode(peer Identity, expected []Identity) error {
	if peer.Role != RoleNode {
		return problem.InField("certificate", fmt.Errorf("the peer has the role %q, but a node was expected", peer.Role))
	}
	if len(expected) > 0 && !slices.Contains(expected, peer) {
		return problem.InField("certificate", fmt.Errorf("the peer is %s (institution %s), but %s (institution %s) was expected", peer.Name, peer.Institution, expected[0].Name, expected[0].Institution))
	}
	return nil
}

// Listen wraps l so that its connections are tracked and at most limit are open at a time. Wrap the
// result in a TLS listener that uses [Credentials.ServerTLS].
func (c *Credentials) Listen(l net.Listener, limit int) net.Listener {
	return new(ListenerGroup).Listen(c, l, limit)
}

// TrackConnection wraps an outbound connection so that it is closed if the peer's certificate is
// revoked. Call it before [Credentials.ClientTLS].
func (c *Credentials) TrackConnection(conn net.Conn) net.Conn { return c.conns.trackDialed(conn) }

// LimitConnections limits the inbound connections per certificate, across all listeners. Zero means
// no limit. Call it before the first connection.
func (c *Credentials) LimitConnections(limit int) { c.conns.limit = limit }

// Revoke replaces the set of revoked certificates. It closes all connections that use one of them,
// and returns the number of closed connections.
func (c *Credentials) Revoke(revoked map[Fingerprint]bool) int { return c.conns.revoke(revoked) }
