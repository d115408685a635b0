// Package programs lets an institution's own programs report by JSON. The desk makes the tokens and signs.
//
//   - door.go: who gets in
//   - service.go: the calls
//   - commands.go: turns a request into a signed command
//   - store.go: what a retry needs
package programs

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/peer"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/serving/connect"
)

// Program is a program that may report.
type Program struct {
	// Name is the name in its certificate.
	Name string `yaml:"name"`
	// DailyLimit counts reports and lifts, but no retries.
	DailyLimit int `yaml:"daily_limit"`
}

const (
	maxRequestBytes = 64 << 10
	callTimeout     = 20 * time.Second
)

// Handler serves the calls. Its server must require a client certificate, and verify it.
func (s *Service) Handler() http.Handler {
	calls := connect.New(connect.Config{
		Before: s.intercept, Codec: encoding.GetCodecV2(proto.Name), MaxBytes: maxRequestBytes,
		AuthInfo: func(state tls.ConnectionState) credentials.AuthInfo { return credentials.TLSInfo{State: state} },
	})
	apiv1.RegisterDeskServer(calls, s)
	mux := http.NewServeMux()
	mux.Handle("POST /", calls)
	mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(apiv1.OpenAPI)
	})
	return mux
}

type callerKey struct{}

func callerOf(ctx context.Context) Program { return ctx.Value(callerKey{}).(Program) }

func (s *Service) intercept(ctx context.Context, request any, _ *grpc.UnaryServerInfo, call grpc.UnaryHandler) (response any, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	from, _ := peer.FromContext(ctx)
	program, err := s.identify(ctx, from.AuthInfo.(credentials.TLSInfo).State.VerifiedChains[0][0])
	if problem.KindOf(err) == problem.Forbidden {
		s.Log.Warn("a program was refused", "from", from.Addr.String(), "error", err)
	}
	if err == nil {
		response, err = call(context.WithValue(ctx, callerKey{}, program), request)
	}
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	return response, nil
}

// identify runs for each call, because a connection can outlive its certificate.
func (s *Service) identify(ctx context.Context, cert *x509.Certificate) (Program, error) {
	id, err := identity.FromCertificate(cert)
	if err != nil && s.HasOwnCA {
		id = s.Own
		id.Name = cert.Subject.CommonName
	}
	index := slices.IndexFunc(s.Programs, func(p Program) bool { return p.Name == id.Name })
	switch {
	case id.Network != s.Own.Network || id.Institution != s.Own.Institution || id.Role != identity.RoleMember:
		return Program{}, problem.Forbidden.Errorf("certificate: not a certificate of %s with the role member; use your own institution's desk", s.Own.Institution)
	case index < 0:
		return Program{}, problem.Forbidden.Errorf("certificate: the program %q is not permitted to report; add it to programs.allow in the desk's settings", id.Name)
	}
	revocations, err := s.Node.Revocations(ctx)
	if err != nil {
		return Program{}, nodeError(err)
	}
	fingerprint := identity.FingerprintOf(cert)
	isRevoked := slices.ContainsFunc(revocations, func(r *apiv1.Revocation) bool { return bytes.Equal(r.Fingerprint, fingerprint[:]) })
	if isRevoked || time.Now().After(cert.NotAfter) {
		return Program{}, problem.Forbidden.Errorf("certificate: the certificate of %q has expired or been revoked; get a new one", id.Name)
	}
	return s.Programs[index], nil
}

// nodeError is for all that goes wrong between desk and node. None of it is the program's fault.
func nodeError(err error) error {
	return problem.NotNow.Errorf("node: did not respond to the desk (%s); send the same request again", err.Error())
}
