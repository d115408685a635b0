package client_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/risknet/risknet/client"
)

func TestAskerStartsWhileNodeIsDown(t *testing.T) {
	t.Run("waits for the node", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, fake *fakeNodes) {
			fake.net.SetUnresponsive(host(0), true) // the host stops responding
			a := fake.startAsker(client.AskerConfig{Timeout: 3 * time.Second})
			got := checkTimed(t.Context(), a, deviceQuestion(t, "good"))
			got.expect(t, "", codes.DeadlineExceeded, 3*time.Second)
			if !strings.Contains(fmt.Sprint(got.err), "token key: ") {
				t.Errorf("got %v, want a token key error", got.err)
			}
			shortCtx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := a.Await(shortCtx); err == nil || !strings.Contains(err.Error(), "token key: ") {
				t.Errorf("Await with the node down: got %v, want a token key error", err)
			}
			fake.net.SetUnresponsive(host(0), false)
			if err := a.Await(t.Context()); err != nil {
				t.Error(err)
			}
			checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
		})
	})
	t.Run("fails over within the institution", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, fake *fakeNodes) {
			foreignNode := fake.add(fake.pki.certificate(t, "net/rival/node/n2"))
			secondNode := fake.add(fake.pki.certificate(t, "net/acme/node/n3"))
			secondNode.peers, secondNode.ownPeers = []string{fake.nodes[0].address}, []string{secondNode.address}
			fake.net.SetUnresponsive(host(0), true)
			a := fake.startAsker(client.AskerConfig{Nodes: []string{foreignNode.address, secondNode.address}})
			got := checkTimed(t.Context(), a, deviceQuestion(t, "bad"))
			got.expect(t, "deny", codes.OK, got.took)
			if foreignNode.answered() != 0 || secondNode.answered() != 1 {
				t.Errorf("the node of another institution was asked %d times, our second node %d; want 0 and 1", foreignNode.answered(), secondNode.answered())
			}
		})
	})
	t.Run("an invalid address is refused", func(t *testing.T) {
		p := newPKI(t)
		if _, err := client.NewAsker(t.Context(), dialNode(t, p, "127.0.0.1:1", ""), client.AskerConfig{Nodes: []string{"n2"}}); err == nil || !strings.Contains(err.Error(), `"n2" is not host:port`) {
			t.Error(err)
		}
	})
}
