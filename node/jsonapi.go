package node

import (
	"crypto/tls"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/connect"
	"github.com/risknet/risknet/node/internal/conflicts"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/wire"
)

// registerInstitutionServices registers the services that institutions call. All of their unary
// methods are also served as JSON. The keyring service is deliberately excluded, because it returns
// secret keys.
func (n *Node) registerInstitutionServices(server grpc.ServiceRegistrar, checks *serving.Service) {
	checks.Register(server)
	apiv1.RegisterCommandsServer(server, &commandService{replication: n.replication, institution: n.institution, metrics: n.metrics, ready: n.ready})
	n.features.register(server)
	// The brake reverts new rules that stop too many payments.
	apiv1.RegisterBrakesServer(server, conflicts.BrakesServer{BrakesServer: n.rules.brake, Log: n.features.steps})
}

// jsonAPI serves POST /SERVICE/METHOD, with the same permissions as gRPC. It rejects cross-origin
// requests, because browsers attach the client certificate to those too.
func (n *Node) jsonAPI() http.Handler {
	return http.NewCrossOriginProtection().Handler(n.jsonMethods())
}

func (n *Node) jsonMethods() *connect.Handler {
	checks := n.features.checkService()
	handler := connect.New(connect.Config{Before: n.access.authorizeUnary, Arrive: checks.AdmitCall, Codec: wire.NewCodec(), MaxBytes: int64(n.cfg.Limits.Message),
		AuthInfo: func(state tls.ConnectionState) credentials.AuthInfo { return newCallerInfo(n.creds, state) }})
	n.registerInstitutionServices(handler, checks)
	return handler
}

// describeAPI serves the OpenAPI description of jsonAPI.
func describeAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(apiv1.OpenAPI)
}
