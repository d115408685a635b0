package identity

import (
	"crypto/x509"
	"net"
	"time"
)

// ExpiryWarningPeriod is how long before a certificate expires the warnings begin.
const ExpiryWarningPeriod = 30 * 24 * time.Hour

// The functions in this file are not methods, because the methods of [Credentials] are public.

// CallerCertificate describes the certificate of an inbound connection. Nodes store it as JSON, so its
// fields must keep their names.
type CallerCertificate struct {
	Identity
	ExpiresAt   time.Time
	Fingerprint Fingerprint
	// Issuer and Serial identify the certificate in a revocation list of the institution's own CA.
	// They are empty if the network's CA issued it.
	Issuer Fingerprint
	Serial string
}

func newCallerCertificate(id Identity, leaf *x509.Certificate, programChains [][]*x509.Certificate) *CallerCertificate {
	caller := &CallerCertificate{Identity: id, ExpiresAt: leaf.NotAfter, Fingerprint: FingerprintOf(leaf)}
	if len(programChains) > 0 && len(programChains[0]) > 1 {
		caller.Issuer, caller.Serial = FingerprintOf(programChains[0][1]), leaf.SerialNumber.String()
	}
	return caller
}

// WatchCallers sets a function that is called during the handshake of each inbound connection, once
// the certificate has been accepted. The function must not block. Set it before the first connection.
func WatchCallers(c *Credentials, onConnect func(CallerCertificate)) { c.onConnect = onConnect }

// ConnectedCallers returns the certificate of each open inbound connection.
func ConnectedCallers(c *Credentials) (callers []CallerCertificate) {
	c.conns.mu.Lock()
	defer c.conns.mu.Unlock()
	for conn := range c.conns.open {
		if conn.caller != nil {
			callers = append(callers, *conn.caller)
		}
	}
	return callers
}

// IsRevoked reports whether the hub or the institution's own CA has revoked a caller's certificate.
func IsRevoked(c *Credentials, caller *CallerCertificate) bool {
	c.conns.mu.Lock()
	defer c.conns.mu.Unlock()
	ownCAs := c.conns.programCAs
	return c.conns.revoked[caller.Fingerprint] || ownCAs != nil && ownCAs.revoked[certificateID{caller.Issuer, caller.Serial}]
}

// recordCaller attaches a caller's certificate to its connection, and reports it to the watcher.
func (c *Credentials) recordCaller(conn net.Conn, caller *CallerCertificate) {
	if tracked, isTracked := conn.(*trackedConn); isTracked {
		c.conns.mu.Lock()
		tracked.caller = caller
		c.conns.mu.Unlock()
	}
	if c.onConnect != nil {
		c.onConnect(*caller)
	}
}
