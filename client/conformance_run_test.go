package client_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/admin"
)

// The fake node has none of the expected test listings and accepts no commands, so it must fail.
func TestNonconformingNodeFails(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, nil)
	report, err := admin.RunConformanceOf(t.Context(), dialNode(t, p, n.address, ""), "")
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Join(report.Failures, "\n")
	for _, want := range []string{
		"ip \"192.0.2.254\": listed is false for the raw value, want true",
		"ip \"192.0.2.253\": the answer is missing the ledger size or root hash",
		"card \"4111111111111112\": the node wrongly accepts the value as an identifier",
		"enforced: the node marks its decisions as enforceable",
		"command as it is \"listings\": the node returned",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	if strings.Contains(all, "token of") {
		t.Errorf("this program's own tokens failed: %s", all)
	}
}

// An institution that applies to join must pass the conformance test with its own node. So the
// test must not fail over to another node.
func TestNoOtherNodeAnswersForTheApplicants(t *testing.T) {
	p := newPKI(t)
	other, n := p.startNode(t, nil), p.startNode(t, nil)
	n.peers, n.failsChecks = []string{other.address}, true
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var asked atomic.Int64
	n.setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
		if asked.Add(1) == 3 { // by then another node would have been asked
			cancel()
		}
		return nil
	})
	if _, err := admin.RunConformanceOf(ctx, dialNode(t, p, n.address, ""), ""); err == nil {
		t.Error("a cancelled run returned no error")
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	other.mu.Lock()
	defer other.mu.Unlock()
	if n.checks == 0 || other.checks != 0 {
		t.Errorf("the node was asked %d times, the other one %d times", n.checks, other.checks)
	}
}
