package client_test

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

func (n *fakeNode) TryRules(context.Context, *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	return &apiv1.TrialResult{}, n.trialErr
}

// A trial runs a rule set against past payments. If it fails, the caller gets our own node's error,
// not the refusal from the fallback node.
func TestFailedTrialReturnsErrorOfOwnNode(t *testing.T) {
	for name, c := range map[string]struct {
		ownError error
		want     string
	}{
		"our node runs out of time": {status.Error(codes.DeadlineExceeded, "context deadline exceeded"), "did not respond in time"},
		"our node is going down":    {status.Error(codes.Unavailable, "going down"), "cannot serve the request: going down"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPKI(t)
			ownNode, foreignNode := p.startNode(t, nil), p.startNode(t, nil)
			ownNode.trialErr, foreignNode.trialErr = c.ownError, status.Error(codes.PermissionDenied, "role: may not use this")
			ownNode.isOwn, ownNode.peers = true, []string{foreignNode.address}
			caller, err := client.Dial(p.profile(t, ownNode.address), "")
			if err != nil {
				t.Fatal(err)
			}
			defer caller.Close()
			if _, err := caller.Network(t.Context()); err != nil { // the client learns the address of the other node
				t.Fatal(err)
			}
			if _, err := caller.TryRules(t.Context(), &apiv1.TryRulesRequest{}); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
