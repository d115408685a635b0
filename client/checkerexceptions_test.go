package client_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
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

// Another institution's node lacks our own lists, so its "allow" would be wrong.
func TestChecksFailInsteadOfGoingToForeignNodes(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		rows, err := newDeviceRowReader("blocked")
		if err != nil {
			t.Fatal(err)
		}
		c := fake.client()
		checker := &client.Checker{Client: c, Patience: time.Second, Answer: func(client.Answer) error { return nil }}
		if _, err := checker.Run(t.Context(), rows); err == nil {
			t.Error("the file was checked")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if answer, err := c.Check(ctx, deviceQuestion(t, "blocked")); err == nil {
			t.Errorf("a single check got %v", answer)
		}
		if count := fake.nodes[1].answered(); count != 0 {
			t.Errorf("the node of another institution answered %d checks", count)
		}
	})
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
