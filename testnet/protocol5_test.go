//go:build guides

package testnet

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const largePaymentRules = `name: large %d
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: stop-large, phase: [pre, in], when: payment.amount >= 500, advice: deny, reason: {en: large, zh: 大额}}
`

// checkLargePayment checks a large payment at a node, and returns the advice.
func (n *network) checkLargePayment(name string, minLedgerSize uint64) string {
	n.t.Helper()
	q := &client.Question{MinSize: minLedgerSize}
	n.must(errors.Join(q.Set("phone", "13800138000"), q.Set("amount", "900"), q.Set("currency", "CNY")))
	answer, err := n.client(n.institution(name), name).Check(n.ctx, q)
	n.must(err)
	return answer.Advice
}

// hubAuthors returns two signers of hub commands: one with a single key and one with both keys.
func (n *network) hubAuthors() (oneKeyAuthor, twoKeyAuthor *client.Author) {
	n.t.Helper()
	twoKeyAuthor, err := client.NewAuthor(n.ctx, n.client("hub", ""))
	n.must(err)
	twoKeyAuthor.AllowsOldProtocol = true
	single := *twoKeyAuthor
	single.Keys = single.Keys[:1]
	return &single, twoKeyAuthor
}

// The protocol version is raised to 5 while one node is down and rule sets are being replaced. The
// new features must be unavailable before the raise, and all nodes must reach the same state.
func TestProtocol5IsRaisedWhileNetworkRuns(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Protocol: 4})
	hub := n.client("hub", "")
	oneKeyAuthor, twoKeyAuthor := n.hubAuthors()
	publishRules := func(i int) uint32 {
		version, err := hub.PublishRules(n.ctx, oneKeyAuthor, fmt.Appendf(nil, largePaymentRules, i))
		n.must(err)
		return version
	}
	secondVersion := publishRules(2)
	_, err := client.ActivateRules(n.ctx, oneKeyAuthor, secondVersion)
	n.must(err)
	if got := n.checkLargePayment("n1", 0); got != "deny" {
		t.Fatalf("got advice %s, want deny", got)
	}
	turnOff := &risk.SwitchRule{Version: secondVersion, Rule: "stop-large", Millis: time.Hour.Milliseconds()}
	if _, err = oneKeyAuthor.Do(n.ctx, turnOff, nil, nil); err == nil {
		t.Error("turning a rule off succeeded under protocol 4")
	}

	n.must(n.Kill("n3"))
	_, err = twoKeyAuthor.Do(n.ctx, &risk.RaiseProtocol{Version: 5}, nil, nil)
	n.must(err)
	thirdVersion := publishRules(3)
	_, err = client.ActivateRules(n.ctx, oneKeyAuthor, thirdVersion)
	if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Receipt.Result != risk.NeedsCosigner.String() {
		t.Errorf("activating with one key: got %v, want NeedsCosigner", err)
	}
	_, err = client.ActivateRules(n.ctx, twoKeyAuthor, thirdVersion)
	n.must(err)
	_, err = oneKeyAuthor.Do(n.ctx, &risk.RestoreRules{From: thirdVersion, To: secondVersion}, nil, nil) // this rule set was active before the raise
	n.must(err)
	receipt, err := oneKeyAuthor.Do(n.ctx, turnOff, nil, nil)
	n.must(err)
	n.startAndAwaitReady("n3")
	for _, name := range n.runningNames() {
		if got := n.checkLargePayment(name, receipt.Leaf+1); got != "allow" {
			t.Errorf("%s with the rule off: got %s, want allow", name, got)
		}
	}
	receipt, err = oneKeyAuthor.Do(n.ctx, &risk.SwitchRule{Version: secondVersion, Rule: "stop-large"}, nil, nil)
	n.must(err)
	for _, name := range n.runningNames() {
		if got := n.checkLargePayment(name, receipt.Leaf+1); got != "deny" {
			t.Errorf("%s with the rule on again: got %s, want deny", name, got)
		}
	}
	rows, err := hub.Status(n.ctx)
	n.must(err)
	for _, row := range rows {
		if row.Size != receipt.Leaf+1 || string(row.Digest) != string(rows[0].Digest) || string(row.Root) != string(rows[0].Root) {
			t.Errorf("%s has a different state: %v", row.Name, row)
		}
	}
}
