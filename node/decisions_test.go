package node

import (
	"context"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/decisions"
)

// An answer to the node's own institution must carry an id, so that it can be looked up months
// later. Every answer must carry a response code for payment hosts.
func TestAnswerHasIDAndResponseCode(t *testing.T) {
	node := newTestNode(t)
	node.cfg.ResponseCodes = config.Default().ResponseCodes
	node.creds = &identity.Credentials{Identity: identity.Identity{Institution: "acme"}}
	node.storeDecisions(t)
	check := func(institution string) *apiv1.CheckResponse {
		t.Helper()
		answer, err := node.newChecks().Answer(t.Context(), &apiv1.CheckRequest{NoSubjects: true, Payment: &apiv1.Payment{TransactionId: "T-1"}}, identity.Identity{Institution: institution, Role: identity.RoleMember})
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	answer := check("acme")
	id, err := decisions.ParseID(answer.DecisionId)
	if err != nil || id.Time() != node.at.UnixMilli() || id.Node() != decisions.NodeIDPrefixOf(node.id) {
		t.Errorf("id %q of %s: %v", answer.DecisionId, time.UnixMilli(id.Time()), err)
	}
	if answer.Advice != "allow" || answer.ResponseCode != "00" {
		t.Errorf("got advice %s, response code %q; want allow, 00", answer.Advice, answer.ResponseCode)
	}
	if other := check("bank"); other.DecisionId != "" || other.ResponseCode != "00" {
		t.Errorf("another institution got the id %q and the code %q", other.DecisionId, other.ResponseCode)
	}
	node.checker.MarkViewComplete(node.at.Add(-time.Hour))
	if stale := check("acme"); stale.Advice != "step_up" || stale.ResponseCode != "01" {
		t.Errorf("got advice %s, response code %q; want step_up, 01", stale.Advice, stale.ResponseCode)
	}
}

// storeDecisions enables the recording of answers, with the default settings.
func (node *testNode) storeDecisions(tb testing.TB) {
	tb.Helper()
	node.cfg.Decisions = config.Default().Decisions
	err := node.features.answers.Close()
	if err != nil {
		tb.Fatal(err)
	}
	node.features.env.OwnData = nil // the logs are registered already
	if node.features.answers, err = answers.Open(node.features.env, node.disk.readOnlyReason, node.keys); err != nil {
		tb.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- node.features.answers.Run(ctx) }()
	tb.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			tb.Error(err)
		}
	})
}
