package client_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// checkDevice checks a file with one device, and returns the answer.
func (f *fakeNodes) checkDevice(value string) *apiv1.CheckResponse {
	f.t.Helper()
	var answer client.Answer
	checker := &client.Checker{Client: f.client()}
	rows, err := newDeviceRowReader(value)
	if err != nil {
		f.t.Fatal(err)
	}
	checker.Answer = func(a client.Answer) error {
		answer = a
		return nil
	}
	if _, err := checker.Run(f.t.Context(), rows); err != nil || answer.Response == nil {
		f.t.Fatalf("%s: %v, %s", value, err, answer.Error)
	}
	return answer.Response
}

// If our node fails partway through a file, another institution's node takes over. Our exceptions
// must still apply, and the advice must not be "allow" while they are unknown.
func TestOwnExceptionsApplyAtForeignNode(t *testing.T) {
	makeExceptions := func(t *testing.T) []*apiv1.Override {
		return []*apiv1.Override{{Kind: "device", Advice: "deny", Comment: "case 17", ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
			Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: []byte(tokenOf(t, risk.KindDevice, "excepted"))}}}}
	}
	for name, c := range map[string]struct {
		areExceptionsKnown bool
		value              string
		want, reason       string
	}{
		"the device has an exception": {true, "excepted", "deny", risk.ReasonOverride},
		"the device has no exception": {true, "fine", "allow", ""},
		"the exceptions are unknown":  {false, "fine", "step_up", "exceptions_unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
				if c.areExceptionsKnown {
					fake.nodes[0].overrides = makeExceptions(t)
				}
				answer := fake.checkDevice(c.value)
				if answer.Advice != c.want || c.reason != "" && adviceOfRule(answer, c.reason) != c.want || answer.OtherInstitution.GetName() != "hub" {
					t.Errorf("got %v, want %s", answer, c.want)
				}
			})
		})
	}
}

func TestOwnNodesAreAskedBeforeForeignNodes(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		secondNode := fake.add(fake.pki.certificate(t, "net/acme/node/n2"))
		fake.nodes[0].ownPeers = []string{secondNode.address}
		fake.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error { return status.Error(codes.Unavailable, "going down") })
		if answer := fake.checkDevice("fine"); answer.OtherInstitution != nil || secondNode.answered() != 1 || fake.nodes[1].answered() != 0 {
			t.Errorf("%v; our second node answered %d checks, the node of another institution %d", answer, secondNode.answered(), fake.nodes[1].answered())
		}
	})
}
