package client_test

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
)

// answeringNode sends a request that any node may serve, and returns the address of the node that
// answered.
func answeringNode(t *testing.T, c *client.Client) string {
	t.Helper()
	var answeredBy peer.Peer
	err := c.Ask(t.Context(), func(ctx context.Context, conn grpc.ClientConnInterface) error {
		_, err := apiv1.NewClusterClient(conn).Status(ctx, &apiv1.StatusRequest{}, grpc.Peer(&answeredBy))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return answeredBy.Addr.String()
}

func TestPrivateRequestsGoOnlyToOwnNodes(t *testing.T) {
	p := newPKI(t)
	ownNode, hubNode := p.startNode(t, nil), p.startNode(t, nil)
	ownNode.isOwn, ownNode.peers = true, []string{hubNode.address}
	exceptions := []*apiv1.Override{{Kind: "phone"}}
	ownNode.overrides, hubNode.overrides = exceptions, exceptions
	c := dialNode(t, p, ownNode.address, "")
	client.GiveUpAfter(t, 0)
	client.GoHomeAfter(t, 0) // retry our own node without delay
	if _, err := c.Network(t.Context()); err != nil {
		t.Fatal(err)
	}
	ownNode.stop()
	if got := answeringNode(t, c); got != hubNode.address {
		t.Errorf("%s answers while our node is down, want %s", got, hubNode.address)
	}
	if _, err := c.Overrides(t.Context()); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), ownNode.address) {
		t.Errorf("overrides while our node is down: %v; want an Unavailable error from %s", err, ownNode.address)
	}
	listener, err := net.Listen("tcp", ownNode.address)
	if err != nil {
		t.Fatal(err)
	}
	restarted := p.serve(t, listener, p.server, nil)
	restarted.mu.Lock()
	restarted.overrides = exceptions
	restarted.mu.Unlock()
	await.Condition(t, "our node returns overrides again", func() bool {
		list, err := c.Overrides(t.Context())
		return err == nil && len(list) == 1
	})
	await.Condition(t, "our node is called first again", func() bool { return answeringNode(t, c) == ownNode.address })
}

// Our node's certificate is untrusted, and other institutions' nodes are not allowed to serve the request.
func TestPrivateRequestFailsIfOwnNodeIsUntrusted(t *testing.T) {
	p, otherCA := newPKI(t), newPKI(t)
	ownNode, hubNode := p.startNode(t, nil), p.startNode(t, nil)
	ownNode.isOwn, ownNode.peers = true, []string{hubNode.address}
	c := dialNode(t, p, ownNode.address, "")
	if _, err := c.Network(t.Context()); err != nil {
		t.Fatal(err)
	}
	ownNode.stop()
	listener, err := net.Listen("tcp", ownNode.address)
	if err != nil {
		t.Fatal(err)
	}
	p.serve(t, listener, otherCA.server, nil)
	client.GiveUpAfter(t, time.Hour)
	ctx := await.Context(t)
	if _, err := c.Overrides(ctx); err == nil || !strings.Contains(err.Error(), "get the new CA certificate from the hub") {
		t.Errorf("overrides from a node of another CA: %v", err)
	}
	if ctx.Err() != nil {
		t.Error("the client retried a permanent failure")
	}
}
