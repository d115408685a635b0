package node

import (
	"maps"
	"net"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

// If the API cannot be served because its listener is closed, no goroutine may stay behind.
func TestServeAPIStopsAllGoroutinesOnFailure(t *testing.T) {
	n := newStoppedNode(t).Node
	n.health, n.metrics = health.NewServer(), n.newMetrics()
	before := goleak.IgnoreCurrent()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	n.listeners.api = listener
	if err := n.serveAPI(t.Context()); err == nil {
		t.Error("serveAPI returned no error for a closed listener")
	}
	if err := goleak.Find(before); err != nil {
		t.Error(err)
	}
}

// A client's load balancer asks for the health of one service. Other callers ask about the whole
// node, with an empty service name.
func TestHealthIsReportedForEachService(t *testing.T) {
	n := newStoppedNode(t).Node
	n.health, n.metrics = newHealth(), n.newMetrics()
	services := n.newServer(n.newChecks()).GetServiceInfo()
	for _, state := range []healthpb.HealthCheckResponse_ServingStatus{healthpb.HealthCheckResponse_NOT_SERVING, healthpb.HealthCheckResponse_SERVING} {
		setHealth(t.Context(), n.health, state)
		for _, service := range append(slices.Collect(maps.Keys(services)), "") {
			if got, err := n.health.Check(t.Context(), &healthpb.HealthCheckRequest{Service: service}); err != nil || got.Status != state {
				t.Errorf("%q: %v, %v; want %v", service, got, err, state)
			}
		}
	}
	if _, err := n.health.Check(t.Context(), &healthpb.HealthCheckRequest{Service: "risknet.v1.Nothing"}); status.Code(err) != codes.NotFound {
		t.Errorf("a service that is not there: %v", err)
	}
}
