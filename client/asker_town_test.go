package client_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/sim"
)

// fakeNodes has nodes on a network in memory, with fake time. It runs in a synctest bubble, which does not end before all
// its goroutines have.
type fakeNodes struct {
	t     *testing.T
	pki   *pki
	net   *sim.Switch
	nodes []*fakeNode // the first is the client's own; all know the device "bad"
}

func runWithNodes(t *testing.T, nodes int, story func(*testing.T, *fakeNodes)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fakeNodes{t: t, pki: newPKI(t), net: sim.NewSwitch(1)}
		for range nodes {
			w.add(w.pki.server)
		}
		story(t, w)
		w.net.Heal()
	})
}

func (f *fakeNodes) add(certificate tls.Certificate) *fakeNode {
	f.t.Helper()
	i := len(f.nodes) + 1
	listener, err := f.net.Listen(host(i-1), fmt.Sprint("127.0.0.1:", i))
	if err != nil {
		f.t.Fatal(err)
	}
	n := f.pki.serve(f.t, listener, certificate, map[string]bool{tokenOf(f.t, risk.KindDevice, "bad"): true})
	if i > 1 {
		f.nodes[0].peers = append(f.nodes[0].peers, n.address)
	}
	f.nodes = append(f.nodes, n)
	return n
}

// host returns the host name of a node.
func host(i int) string { return fmt.Sprint("n", i+1) }

func (f *fakeNodes) client() *client.Client {
	f.t.Helper()
	reach := func(ctx context.Context, address string) (net.Conn, error) { return f.net.Dial(ctx, "till", address) }
	c, err := client.DialVia(reach, f.pki.profile(f.t, f.nodes[0].address), "")
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(c.Close)
	return c
}

// startAsker returns an Asker after all its streams were opened.
func (f *fakeNodes) startAsker(cfg client.AskerConfig) *client.Asker {
	f.t.Helper()
	a := newAsker(f.t, f.client(), cfg)
	synctest.Wait()
	return a
}

func newAsker(t testing.TB, c *client.Client, cfg client.AskerConfig) *client.Asker {
	t.Helper()
	a, err := client.NewAsker(t.Context(), c, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

// setBeforeAnswer sets a function that a node calls with each check before it answers.
func (n *fakeNode) setBeforeAnswer(before func(context.Context, *apiv1.CheckRequest) error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.beforeCheck = before
}

// setAnswerChange sets a function that changes the answers of a node.
func (n *fakeNode) setAnswerChange(shape func(*apiv1.CheckResponse)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.editAnswer = shape
}

func (n *fakeNode) answered() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.checks
}

func deviceQuestion(t testing.TB, value string) *client.Question {
	t.Helper()
	q := &client.Question{}
	if err := q.Set("payee.device", value); err != nil {
		t.Fatal(err)
	}
	return q
}

// timedAnswer is the result of a check, and how long it took.
type timedAnswer struct {
	advice string
	code   codes.Code
	err    error
	took   time.Duration
}

func checkTimed(ctx context.Context, a *client.Asker, q *client.Question) timedAnswer {
	begin := time.Now()
	answer, err := a.Check(ctx, q)
	return timedAnswer{answer.GetAdvice(), status.Code(err), err, time.Since(begin)}
}

func (got timedAnswer) expect(t *testing.T, advice string, code codes.Code, took time.Duration) {
	t.Helper()
	if got.advice != advice || got.code != code || got.took != took {
		t.Errorf("got %q, %v after %s (%v); want %q, %v after %s", got.advice, got.code, got.took, got.err, advice, code, took)
	}
}
