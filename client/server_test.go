package client_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// pki is a test CA with one server certificate and one client certificate. The strings are in PEM.
type pki struct {
	pool                  *x509.CertPool
	ca                    string
	server                tls.Certificate
	clientCert, clientKey string

	authority    *x509.Certificate
	authorityKey *ecdsa.PrivateKey
}

// certificate issues a server certificate. identity has the form network/institution/role/name.
func (p *pki) certificate(t testing.TB, identity string) tls.Certificate {
	t.Helper()
	_, _, cert, key := issueCertificate(t, p.authority, p.authorityKey, 4, identity)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

func newPKI(t testing.TB) *pki {
	t.Helper()
	caKey, caCert, caPEM, _ := issueCertificate(t, nil, nil, 1, "")
	p := &pki{pool: x509.NewCertPool(), ca: caPEM, authority: caCert, authorityKey: caKey}
	p.pool.AddCert(caCert)
	p.server = p.certificate(t, "net/hub/node/n1")
	_, _, p.clientCert, p.clientKey = issueCertificate(t, caCert, caKey, 3, "net/acme/member/teller")
	return p
}

// issueCertificate returns a new key and its certificate, followed by the certificate and the key in
// PEM. If parent is nil, the certificate is a self-signed CA.
func issueCertificate(t testing.TB, parent *x509.Certificate, signer *ecdsa.PrivateKey, serial int64, identity string) (*ecdsa.PrivateKey, *x509.Certificate, string, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: parent == nil, BasicConstraintsValid: true, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign}
	if parent == nil {
		parent, signer = template, key
	} else {
		network, path, _ := strings.Cut(identity, "/")
		template.URIs = []*url.URL{{Scheme: "risknet", Host: network, Path: "/" + path}}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	cert, _ := x509.ParseCertificate(der)
	pkcs8, _ := x509.MarshalPKCS8PrivateKey(key)
	return key, cert, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}))
}

func (p *pki) profile(t testing.TB, endpoint string) *client.Profile {
	t.Helper()
	dir := t.TempDir()
	return &client.Profile{Endpoint: endpoint, CA: writeTestFile(t, dir, "ca.pem", p.ca),
		Certificate: writeTestFile(t, dir, "me.pem", p.clientCert), Key: writeTestFile(t, dir, "me.key", p.clientKey)}
}

// fakeNode is a gRPC server with real mutual TLS that imitates a node. It answers that a subject is
// listed if one of the subject's tokens (keyed hashes) is in the map listed.
type fakeNode struct {
	apiv1.UnimplementedChecksServer
	apiv1.UnimplementedTokensServer
	apiv1.UnimplementedRegistryServer
	apiv1.UnimplementedClusterServer
	apiv1.UnimplementedOverridesServer
	apiv1.UnimplementedTrialsServer

	address     string
	peers       []string // API addresses of other nodes
	institution string   // default institution of the nodes that Network returns
	isOwn       bool     // this node belongs to "acme", the client's institution
	ownPeers    []string // peers that belong to "acme"
	stop        func()

	mu             sync.Mutex
	keyring        *apiv1.KeyringResponse
	listed         map[string]bool // keyed by token
	streamsToEnd   int             // number of streams to end after their first answer
	breakAtBatches []int           // batch numbers, over all streams, at which a stream breaks
	batches        int
	failsStatus    bool
	failsChecks    bool // every check fails with Unavailable
	checks         int
	rawValues      int // identifiers received in place of tokens; must stay 0

	// beforeCheck, if set, can refuse or delay a check. editAnswer, if set, can change an answer.
	beforeCheck func(context.Context, *apiv1.CheckRequest) error
	editAnswer  func(*apiv1.CheckResponse)

	trialErr error // returned by a trial of a rule set

	// These fields supply the institution's exceptions (its own advice about identifiers).
	// CopyOverrides uses copyExceptions if it is set, and otherwise overrides. Without either, it fails.
	copyExceptions func(*apiv1.ExceptionsRequest) *apiv1.ExceptionsPart
	overrides      []*apiv1.Override
}

func (p *pki) startNode(t testing.TB, listed map[string]bool) *fakeNode {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return p.serve(t, listener, p.server, listed)
}

func (p *pki) serve(t testing.TB, listener net.Listener, certificate tls.Certificate, listed map[string]bool) *fakeNode {
	t.Helper()
	n := &fakeNode{address: listener.Addr().String(), keyring: keyringResponse(1), listed: listed, institution: "hub"}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS13,
		Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: p.pool})))
	apiv1.RegisterChecksServer(server, n)
	apiv1.RegisterTokensServer(server, n)
	apiv1.RegisterRegistryServer(server, n)
	apiv1.RegisterClusterServer(server, n)
	apiv1.RegisterOverridesServer(server, n)
	apiv1.RegisterTrialsServer(server, n)
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	n.stop = sync.OnceFunc(func() { server.Stop(); <-done })
	t.Cleanup(n.stop)
	return n
}

func (n *fakeNode) Keyring(context.Context, *apiv1.KeyringRequest) (*apiv1.KeyringResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.keyring, nil
}

func (n *fakeNode) Network(context.Context, *apiv1.NetworkRequest) (*apiv1.NetworkResponse, error) {
	out := &apiv1.NetworkResponse{NetworkId: make([]byte, 32)}
	for _, address := range append([]string{n.address}, n.peers...) {
		institution := n.institution
		if slices.Contains(n.ownPeers, address) {
			institution = "acme"
		}
		out.Nodes = append(out.Nodes, &apiv1.Node{Api: address, Institution: institution})
	}
	if n.isOwn {
		out.Nodes[0].Institution = "acme"
	}
	return out, nil
}

func (n *fakeNode) CopyOverrides(in *apiv1.ExceptionsRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.copyExceptions != nil {
		return stream.Send(n.copyExceptions(in))
	}
	if n.overrides == nil {
		return status.Error(codes.Unavailable, "going down")
	}
	part := &apiv1.ExceptionsPart{Sums: make([]uint64, 1024)}
	for _, o := range n.overrides {
		for _, t := range o.Tokens {
			group := &apiv1.ExceptionGroup{Kind: o.Kind, Advice: o.Advice, Comment: o.Comment, ExpiresAtMs: o.ExpiresAtMs, Tokens: t.Token}
			part.Groups = append(part.Groups, group)
		}
	}
	if len(in.Sums) > 0 { // the client's copy is current
		part = &apiv1.ExceptionsPart{}
	}
	return stream.Send(part)
}

func (n *fakeNode) ExportOverrides(_ *apiv1.OverridesRequest, stream grpc.ServerStreamingServer[apiv1.OverridesResponse]) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return stream.Send(&apiv1.OverridesResponse{Overrides: n.overrides})
}

func (n *fakeNode) Status(context.Context, *apiv1.StatusRequest) (*apiv1.StatusResponse, error) {
	if n.failsStatus {
		return nil, status.Error(codes.Unavailable, "going down")
	}
	return &apiv1.StatusResponse{}, nil
}

func (n *fakeNode) Check(ctx context.Context, in *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	n.mu.Lock()
	beforeCheck, editAnswer := n.beforeCheck, n.editAnswer
	n.mu.Unlock()
	if beforeCheck != nil {
		if err := beforeCheck(ctx, in); err != nil {
			return nil, err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.checks++
	if n.failsChecks {
		return nil, status.Error(codes.Unavailable, "going down")
	}
	out := &apiv1.CheckResponse{Advice: "allow", Root: make([]byte, 32)}
	for _, s := range in.Subjects {
		if s.Unread != "" && !out.Listed {
			out.Advice = "limit"
		}
		if s.Value == "" && in.ScopesVersion < n.keyring.ScopesVersion {
			return nil, status.Error(codes.FailedPrecondition, "more scopes are in use")
		}
		if s.Value != "" {
			n.rawValues++
		}
		for _, asked := range s.Tokens {
			if n.listed[string(asked.Token)] {
				out.Advice, out.Listed = "deny", true
			}
		}
	}
	if in.Payment.GetCurrency() == "XXX" {
		out = &apiv1.CheckResponse{Error: "currency: XXX is none"}
	}
	if editAnswer != nil {
		editAnswer(out)
	}
	return out, nil
}

func (n *fakeNode) CheckStream(stream apiv1.Checks_CheckStreamServer) error {
	for {
		in, err := stream.Recv()
		if err != nil {
			return nil
		}
		if n.shouldBreak() {
			return status.Error(codes.Unavailable, "the node is going down")
		}
		out := &apiv1.CheckBatchResponse{}
		for _, check := range in.Checks {
			answer, err := n.Check(stream.Context(), check)
			if err != nil {
				return err
			}
			out.Checks = append(out.Checks, answer)
		}
		if err := stream.Send(out); err != nil {
			return err
		}
		if err := n.endStream(); err != nil {
			return err
		}
	}
}

// endStream returns an error that ends the stream, as long as streamsToEnd is not zero.
func (n *fakeNode) endStream() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.streamsToEnd == 0 {
		return nil
	}
	n.streamsToEnd--
	return status.Error(codes.InvalidArgument, "this stream is over")
}

func (n *fakeNode) shouldBreak() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.batches++
	return slices.Contains(n.breakAtBatches, n.batches)
}

func dialNode(t testing.TB, p *pki, profileEndpoint, endpointOverride string) *client.Client {
	t.Helper()
	c, err := client.Dial(p.profile(t, profileEndpoint), endpointOverride)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
