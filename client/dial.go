package client

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/ownwrites"
	"github.com/risknet/risknet/internal/problem"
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
	return &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: b.CAs, Certificates: []tls.Certificate{b.Certificate}, GetClientCertificate: f.GetCertificate}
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
func acceptAnyInstitution(config *tls.Config, ownInstitutions []string, otherInstitution *atomic.Pointer[string]) *tls.Config {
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

// dialNode is like [DialNode], but uses the client's TLS files and dialer.
func (c *Client) dialNode(address string, config *tls.Config) (*grpc.ClientConn, error) {
	return dialNode(address, config, c.files, c.reach)
}

func dialNode(address string, config *tls.Config, files *identity.ClientTLSFiles, reach Reach) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(&nodeCredentials{credentials.NewTLS(config), config, files}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxReceiveBytes), grpc.ForceCodecV2(newCodec())),
		grpc.WithStaticStreamWindowSize(apiv1.AnswerWindow), grpc.WithStaticConnWindowSize(apiv1.ConnWindow),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 3 * time.Second,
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

// codec encodes api/v1 messages with generated code, which produces the same bytes as reflection in about a third of
// the time.
type codec struct{ fallback encoding.CodecV2 }

type fastMessage interface {
	MarshalVT() ([]byte, error)
	UnmarshalVT([]byte) error
}

func newCodec() encoding.CodecV2 { return codec{encoding.GetCodecV2(proto.Name)} }

func (c codec) Name() string { return proto.Name }

func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	m, ok := v.(fastMessage)
	if !ok {
		return c.fallback.Marshal(v)
	}
	data, err := m.MarshalVT()
	return mem.BufferSlice{mem.SliceBuffer(data)}, err
}

func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	m, ok := v.(fastMessage)
	if !ok {
		return c.fallback.Unmarshal(data, v)
	}
	buf := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buf.Free()
	return m.UnmarshalVT(buf.ReadOnlyData())
}
