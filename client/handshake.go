package client

import (
	"context"
	"crypto/tls"
	"net"
	"sync"

	"google.golang.org/grpc/credentials"

	"github.com/risknet/risknet/internal/identity"
)

// nodeCredentials reloads the profile's TLS files for each connection, and turns certificate
// failures into helpful errors.
type nodeCredentials struct {
	credentials.TransportCredentials
	config *tls.Config
	files  *identity.ClientTLSFiles // our TLS files; nil if they are never reloaded
}

func (c *nodeCredentials) ClientHandshake(ctx context.Context, authority string, rawConn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config, certFile := c.config, ""
	if c.files != nil {
		config, certFile = config.Clone(), c.files.Certificate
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
