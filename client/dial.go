package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/risk"
)

// maxReceiveBytes is the maximum size of a response from a node.
const maxReceiveBytes = 16 << 20

// TLS reads the profile's certificate, key and CA. If the certificate is replaced, later connections use the new one.
// The CA is not reloaded, so a long-running program should call TLS again periodically. A [Client] reloads the CA
// automatically.
func (p *Profile) TLS() (*tls.Config, error) {
	files, err := identity.OpenOwnFiles(p.files())
	if err != nil {
		return nil, err
	}
	return newTLSConfig(files), nil
}

func newTLSConfig(f *identity.ClientTLSFiles) *tls.Config {
	b := f.Current()
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		RootCAs:              b.CAs,
		Certificates:         []tls.Certificate{b.Certificate},
		GetClientCertificate: f.GetCertificate,
	}
}

// acceptNodes returns a TLS config for gRPC that accepts only nodes of the client's network. Trusting the CA is not
// enough, because it also issues certificates to people and programs. HTTP downloads of the ledger do not need this
// restriction, because the ledger can be verified no matter who serves it.
func acceptNodes(config *tls.Config) *tls.Config {
	if len(config.Certificates) == 0 || config.Certificates[0].Leaf == nil {
		return config // nodes refuse a client without a certificate anyway
	}
	config = config.Clone()
	previousVerify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if previousVerify != nil {
			if err := previousVerify(state); err != nil {
				return err
			}
		}
		return identity.CheckNode(config.Certificates[0].Leaf, state.PeerCertificates[0])
	}
	return config
}

// acceptInstitutions returns a TLS config that accepts only nodes of the named institutions.
func acceptInstitutions(config *tls.Config, names []string) *tls.Config {
	config = config.Clone()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		return identity.CheckInstitution(state.PeerCertificates[0], names)
	}
	return config
}

// acceptAnyInstitution returns a TLS config that accepts nodes of any institution. Each handshake stores the node's
// institution in otherInstitution, or nil if it is one of ownInstitutions.
func acceptAnyInstitution(
	config *tls.Config, ownInstitutions []string, otherInstitution *atomic.Pointer[string],
) *tls.Config {
	config = config.Clone()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		name := institutionOf(state.PeerCertificates[0])
		if slices.Contains(ownInstitutions, name) {
			otherInstitution.Store(nil)
		} else {
			otherInstitution.Store(&name)
		}
		return nil
	}
	return config
}

// institutionOf returns the institution in a certificate, or "" if the certificate has no identity.
func institutionOf(cert *x509.Certificate) string {
	id, _ := identity.FromCertificate(cert)
	return id.Institution
}

// DialNode prepares a connection to one node. The first call opens it.
func DialNode(address string, config *tls.Config) (*grpc.ClientConn, error) {
	return dialNode(address, config, nil, nil)
}

// DialNode is like [DialNode], but uses the client's TLS files and dialer.
func (c *Client) DialNode(address string, config *tls.Config) (*grpc.ClientConn, error) {
	return dialNode(address, config, c.files, c.reach)
}

func dialNode(address string, config *tls.Config, files *identity.ClientTLSFiles, reach Reach) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(&nodeCredentials{credentials.NewTLS(config), config, files}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxReceiveBytes), grpc.ForceCodecV2(apiv1.Codec{})),
		grpc.WithStaticStreamWindowSize(apiv1.AnswerWindow), grpc.WithStaticConnWindowSize(apiv1.ConnWindow),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: timelimit.Of(3 * time.Second),
			Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second}}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 30 * time.Second, Timeout: 10 * time.Second}),
		grpc.WithNoProxy(), // ignore HTTPS_PROXY, which is meant for web traffic
		ownwrites.Interceptor(func() (*grpc.ClientConn, error) { return dialNode(address, config, files, reach) }),
	}
	if reach != nil {
		options = append(options, grpc.WithContextDialer(reach))
	}
	conn, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return nil, problem.Errorf("endpoint: %q: %w; use the form host:port", address, err)
	}
	return conn, nil
}

// nodeCredentials reloads the profile's TLS files for each connection, and turns certificate
// failures into helpful errors.
type nodeCredentials struct {
	credentials.TransportCredentials
	config *tls.Config
	files  *identity.ClientTLSFiles // our TLS files; nil if they are never reloaded
}

func (c *nodeCredentials) ClientHandshake(
	ctx context.Context, authority string, rawConn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	config, certFile := c.config, ""
	if c.files != nil {
		config = config.Clone()
		certFile = c.files.Certificate
		config.RootCAs = c.files.Current().CAs
	}
	conn, info, err := credentials.NewTLS(acceptNodes(config)).ClientHandshake(ctx, authority, rawConn)
	if err == nil {
		conn, err = waitForFirstByte(conn)
	}
	if err != nil {
		err = identity.ExplainHandshake(config, certFile, authority, err)
		handshakeErrors.Store(authority, err)
		return nil, nil, err
	}
	return conn, info, nil
}

func (c *nodeCredentials) Clone() credentials.TransportCredentials {
	return &nodeCredentials{c.TransportCredentials.Clone(), c.config, c.files}
}

// waitForFirstByte blocks until the server sends data, which a gRPC server does without waiting for
// the client. In TLS 1.3 the client finishes its handshake before the server verifies the client
// certificate, so a rejection only shows up on this read.
func waitForFirstByte(conn net.Conn) (net.Conn, error) {
	first := make([]byte, 1)
	n, err := conn.Read(first)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return &replayConn{conn, first[:n]}, nil
}

// replayConn replays the bytes that waitForFirstByte consumed.
type replayConn struct {
	net.Conn
	readBytes []byte
}

func (c *replayConn) Read(buf []byte) (int, error) {
	if len(c.readBytes) > 0 {
		n := copy(buf, c.readBytes)
		c.readBytes = c.readBytes[n:]
		return n, nil
	}
	return c.Conn.Read(buf)
}

// ExplainHandshake rewords a connection error that was caused by a certificate, and returns other
// errors unchanged. config is the profile's TLS configuration.
func ExplainHandshake(config *tls.Config, address string, err error) error {
	return identity.ExplainHandshake(config, "", address, err)
}

// handshakeErrors maps each address to its last handshake error. gRPC preserves only the English
// message, so we keep the original error in order to look up its Chinese translation.
var handshakeErrors sync.Map

// findHandshakeError returns the handshake error that has the given English text, or nil.
func findHandshakeError(text string) (found error) {
	handshakeErrors.Range(func(_, value any) bool {
		if err := value.(error); err.Error() == text {
			found = err
		}
		return found == nil
	})
	return found
}

// RenewWithin is how long before its expiry a certificate should be replaced.
const RenewWithin = 30 * 24 * time.Hour

// CertificateError means that the certificate of a profile has expired or will expire soon. Nodes
// refuse connections with an expired certificate.
type CertificateError = identity.CertificateError

// CheckCertificate returns a [CertificateError] if the profile's certificate has expired or expires
// within [RenewWithin]. Long-running programs should call it periodically.
func (p *Profile) CheckCertificate(now time.Time) error {
	files := p.files()
	cert, err := files.ReadPair()
	if err != nil {
		return err
	}
	if expiry := cert.Leaf.NotAfter; expiry.Sub(now) < RenewWithin {
		return &identity.CertificateError{File: p.Certificate, EndsAt: expiry, HasExpired: !now.Before(expiry)}
	}
	return nil
}

func (p *Profile) files() identity.Files {
	return identity.Files{CA: p.CA, Certificate: p.Certificate, Key: p.Key, Prefix: "profile: "}
}

// VerifyNetworkID returns an error if id is not the ID of the profile's network. Comparing the network's
// name and CA would not be enough, because two networks can share them.
func (c *Client) VerifyNetworkID(id risk.Hash) error {
	if p := c.profile; p.Network != "" && p.Network != id.String() {
		return problem.Errorf("profile: %s is a node of another network (%.16s…), but this profile is for network %.16s…; correct the address, or use the other network's profile",
			c.Endpoint(), id, p.Network)
	}
	return nil
}

// Author is like [NewAuthor], but returns an error if the node is not in the profile's network.
func (c *Client) Author(ctx context.Context) (*Author, error) {
	a, err := NewAuthor(ctx, c)
	if err != nil {
		return nil, err
	}
	return a, c.VerifyNetworkID(a.Network)
}

// Cosigner is like [NewCosigner], with the keys of the profile.
func (c *Client) Cosigner() (*Author, error) {
	_, keys, err := c.profile.Signers()
	if err != nil {
		return nil, err
	}
	return NewCosigner(c, keys...)
}

// ring is a circular list of nodes for failover.
type ring struct {
	nodes       []string // addresses; the first is preferred
	current     int
	leftFirstAt time.Time // when we failed over from the first node
}

// useOnlyNode restricts the client to one node, until addNodes adds more.
func (c *Client) useOnlyNode(address string) {
	c.address = address
	c.own = ring{nodes: []string{address}}
	c.all = ring{nodes: []string{address}}
}

func (r *ring) add(addresses []string) {
	for _, address := range addresses {
		if !slices.Contains(r.nodes, address) {
			r.nodes = append(r.nodes, address)
		}
	}
}

// useNext advances past the node at failedIndex, unless a concurrent call already has.
func (r *ring) useNext(failedIndex int) {
	if r.current != failedIndex {
		return
	}
	if failedIndex == 0 {
		r.leftFirstAt = time.Now()
	}
	r.current = (failedIndex + 1) % len(r.nodes)
}

// failbackDelay is how long to avoid the first node after it fails. Tests override it.
var failbackDelay = 20 * time.Second

// returnToFirst switches back to the first node once failbackDelay has passed and that node has
// reconnected.
func (r *ring) returnToFirst(firstConn *grpc.ClientConn) {
	if r.current == 0 || firstConn == nil || time.Since(r.leftFirstAt) < failbackDelay {
		return
	}
	if firstConn.GetState() == connectivity.Ready {
		r.current = 0
		return
	}
	firstConn.Connect()
}

// attemptConn is the connection for one attempt. Some methods may be sent only to our own
// institution's nodes, so attemptConn chooses a ring for each call.
type attemptConn struct {
	client       *Client
	mayUseOthers bool // failover is allowed

	ring    *ring // ring of the last call
	index   int   // index in ring of the node that was called
	address string
}

func (a *attemptConn) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	conn, err := a.connFor(method)
	if err != nil {
		return err
	}
	return conn.Invoke(ctx, method, in, out, options...)
}

func (a *attemptConn) NewStream(
	ctx context.Context, stream *grpc.StreamDesc, method string, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	conn, err := a.connFor(method)
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, stream, method, options...)
}

// connFor chooses the node for a method.
func (a *attemptConn) connFor(method string) (*grpc.ClientConn, error) {
	c := a.client
	c.mu.Lock()
	a.ring, a.index = &c.own, 0
	if identity.CanCallOtherInstitutions(c.caller.Role, method) {
		a.ring = &c.all
	}
	if a.mayUseOthers {
		a.ring.returnToFirst(c.conns[a.ring.nodes[0]])
		a.index = a.ring.current
	}
	a.address = a.ring.nodes[a.index]
	c.mu.Unlock()
	return c.Conn(a.address)
}

// attempt makes a single call. If the node is unreachable and mayUseOthers is set, the next attempt
// uses another node.
func (c *Client) attempt(
	ctx context.Context, mayUseOthers bool, call func(context.Context, grpc.ClientConnInterface) error,
) (address string, err error) {
	conn, err := c.attemptWithConn(ctx, mayUseOthers, call)
	return conn.address, err
}

// attemptWithConn is like attempt, but returns the attemptConn.
func (c *Client) attemptWithConn(
	ctx context.Context, mayUseOthers bool, call func(context.Context, grpc.ClientConnInterface) error,
) (*attemptConn, error) {
	conn := &attemptConn{client: c, mayUseOthers: mayUseOthers, address: c.Endpoint()}
	err := call(ctx, conn)
	// Do not fail over on ResourceExhausted. The node is up, and load alone is no reason to reveal
	// our requests to other institutions.
	if conn.ring != nil && mayUseOthers && retryable(err) && status.Code(err) != codes.ResourceExhausted {
		c.mu.Lock()
		conn.ring.useNext(conn.index)
		c.mu.Unlock()
	}
	return conn, err
}

// certFailures lists the nodes that could not be reached during one request because of a
// certificate error.
type certFailures []string

// addAndCheckAllFailed records the node if err is a certificate error. It reports whether every eligible node
// has now failed that way, in which case retrying is pointless.
func (r *certFailures) addAndCheckAllFailed(conn *attemptConn, err error) bool {
	if certificateErrorText(status.Convert(err).Message()) == "" {
		return false
	}
	if !slices.Contains(*r, conn.address) {
		*r = append(*r, conn.address)
	}
	conn.client.mu.Lock()
	defer conn.client.mu.Unlock()
	return !conn.mayUseOthers || len(*r) >= len(conn.ring.nodes)
}
