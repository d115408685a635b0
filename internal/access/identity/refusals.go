package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
)

// A RefusalCause says why an inbound connection was turned away. Its values are labels of a metric.
type RefusalCause string

// The causes of refusals. docs/operate/monitor.md explains them.
const (
	RefusedCertificateLimit RefusalCause = "certificate_limit"
	RefusedListenerLimit    RefusalCause = "listener_limit"
	RefusedDescriptors      RefusalCause = "descriptors"
	RefusedExpired          RefusalCause = "expired"
	RefusedRevoked          RefusalCause = "revoked"
	RefusedUntrusted        RefusalCause = "untrusted"
	RefusedRole             RefusalCause = "role"
	RefusedTLSVersion       RefusalCause = "tls_version"
	RefusedHandshake        RefusalCause = "handshake"
	RefusedNotTLS           RefusalCause = "not_tls"
	RefusedTimeout          RefusalCause = "timeout"
)

// RefusalCauses lists all causes.
var RefusalCauses = []RefusalCause{
	RefusedCertificateLimit, RefusedListenerLimit, RefusedDescriptors, RefusedExpired, RefusedRevoked, RefusedUntrusted,
	RefusedRole, RefusedTLSVersion, RefusedHandshake, RefusedNotTLS, RefusedTimeout,
}

// Refusal describes an inbound connection that was turned away, or closed to make room for another.
type Refusal struct {
	Cause   RefusalCause
	Err     error
	Address net.Addr
	Caller  string // the name in the certificate, if any; it may be forged
}

var (
	listenerFull = Refusal{Cause: RefusedListenerLimit,
		Err: errors.New("this port has too many open connections; close some connections, or see limits.connections")}
	groupFull = Refusal{Cause: RefusedDescriptors,
		Err: errors.New("no file descriptors are left for connections; raise the limit on open files")}
	oldTLSVersion = Refusal{Cause: RefusedTLSVersion,
		Err: errors.New("the caller does not offer TLS 1.3; turn it on in the caller or its proxy")}
)

// WatchRefusals sets a function that is called once for each connection that a listener refuses. The
// listener must come from [Credentials.Listen] or [ListenerGroup.Listen], and must not be in use yet.
func WatchRefusals(l net.Listener, onRefusal func(Refusal)) { l.(*limitListener).onRefusal = onRefusal }

// reportRefusal reports the first refusal of an inbound connection. Later ones are its consequences.
func reportRefusal(conn net.Conn, refusal Refusal) {
	c, isTracked := conn.(*trackedConn)
	if !isTracked || c.onRefusal == nil || c.isRefused.Swap(true) {
		return
	}
	refusal.Address = c.RemoteAddr()
	c.onRefusal(refusal)
}

// ReportHandshake reports a refusal if the TLS handshake over raw has failed with err.
func ReportHandshake(raw net.Conn, err error) {
	if err == nil {
		return
	}
	refusal := Refusal{Cause: handshakeCause(err), Err: err}
	if unverified, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(unverified.UnverifiedCertificates) > 0 {
		refusal.Caller = callerName(unverified.UnverifiedCertificates[0])
	}
	if refusal.Cause != "" {
		reportRefusal(raw, refusal)
	}
}

// handshakeCause returns "" if the caller has hung up, as the TCP probe of a load balancer does.
func handshakeCause(err error) RefusalCause {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return RefusedExpired
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return RefusedUntrusted
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return RefusedNotTLS
	}
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return RefusedTimeout
	}
	if opErr, ok := errors.AsType[*net.OpError](err); ok && (opErr.Op == "read" || opErr.Op == "write") {
		return ""
	}
	for _, closed := range []error{io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe, net.ErrClosed} {
		if errors.Is(err, closed) {
			return ""
		}
	}
	return RefusedHandshake
}

func callerName(cert *x509.Certificate) string {
	if id, err := FromCertificate(cert); err == nil {
		return id.String()
	}
	return cert.Subject.CommonName
}

// NewTLSListener is like [tls.NewListener], but reports a failed handshake when the server closes the
// connection. Servers start handshakes themselves, and net/http does not pass on their errors.
func NewTLSListener(inner net.Listener, config *tls.Config) net.Listener {
	return &tlsListener{inner, config}
}

type tlsListener struct {
	net.Listener
	config *tls.Config
}

func (l *tlsListener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	secure := tls.Server(raw, l.config)
	if tracked, isTracked := raw.(*trackedConn); isTracked {
		tracked.secure.Store(secure)
	}
	return secure, nil
}

// reportFailedHandshake must be called after the socket is closed. Handshake then cannot wait for the
// caller, and returns the result of the server's attempt.
func (c *trackedConn) reportFailedHandshake() {
	if secure := c.secure.Load(); secure != nil && !c.isRefused.Load() {
		ReportHandshake(c, secure.Handshake())
	}
}
