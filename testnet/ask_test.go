//go:build guides

package testnet

import (
	"errors"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/ask"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

// checkWithAsk checks a payment with package ask, retrying until a node answers in time.
func (n *network) checkWithAsk(askClient *ask.Client, p ask.Payment) (answer ask.Answer, err error) {
	n.t.Helper()
	n.eventually("a node answers package ask", func() bool {
		answer, err = askClient.Check(n.ctx, p)
		return !errors.Is(err, ask.ErrNoAnswer)
	})
	return answer, err
}

// The two client libraries, package client and package ask, must return the same answer, however
// the identifiers are spelled.
func TestAskAndClientGiveSameAnswer(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 1, Institutions: []string{hubName, "member-1", "member-1"}})
	var ledgerSize uint64
	for kind, value := range map[risk.Kind]string{risk.KindMerchant: "0102/4711", risk.KindPhone: "13800138000", risk.KindIP: "203.0.113.0/28"} {
		ledgerSize = max(ledgerSize, n.report("hub", "n1", kind, value).Size)
	}
	n.check("n2", "ip", "203.0.113.9", ledgerSize)
	n.check("n3", "ip", "203.0.113.9", ledgerSize)
	asker, err := client.NewAsker(n.ctx, n.client("member-1", ""), client.AskerConfig{Timeout: await.Patience})
	n.must(err)
	defer asker.Close()
	askClient, err := ask.Open(n.Plan.Profiles["member-1"])
	n.must(err)
	defer askClient.Close()

	for _, c := range []struct {
		kind, value string
		listed      bool
	}{
		{"merchant", "0102/4711", true},
		{"merchant", " ０１０２／4711\t", true},
		{"merchant", "0102/4712", false},
		{"phone", "138 0013 8000", true},
		{"ip", "203.0.113.9", true},
		{"ip", "203.0.113.99", false},
		{"ip", "203.0.113", false},   // malformed
		{"phone", "\xff", false},     // malformed
		{"merchant", "", false},      // malformed
		{"device", "unknown", false}, // a placeholder for a missing value
	} {
		q := client.Question{Payment: &apiv1.Payment{Amount: 9900, Currency: "CNY"}}
		n.must(errors.Join(q.SetLenient("payee."+c.kind, c.value), q.SetLenient("payer.device", "4a6f")))
		want, err := asker.Check(n.ctx, &q)
		n.must(err)
		got, err := n.checkWithAsk(askClient, ask.Payment{Amount: 9900, Currency: "CNY", Subjects: []ask.Subject{ask.Payee(c.kind, c.value), ask.Payer("device", "4a6f")}})
		n.must(err)
		var rules, wantRules []string
		for _, r := range got.Reasons {
			rules = append(rules, r.Rule+" "+string(r.Advice))
		}
		for _, r := range want.Reasons {
			wantRules = append(wantRules, r.Rule+" "+r.Advice)
		}
		if got.Listed != c.listed || want.Listed != c.listed || string(got.Advice) != want.Advice || got.ResponseCode != want.ResponseCode || !slices.Equal(rules, wantRules) {
			t.Errorf("%s %q: package ask returned %s, listed %t, %q; package client returned %s, listed %t, %q", c.kind, c.value, got.Advice, got.Listed, rules, want.Advice, want.Listed, wantRules)
		}
	}

	// The client discovers the institution's second node, and fails over to it when the first is
	// killed.
	n.eventually("both nodes of member-1 are known", func() bool { return len(askClient.Nodes()) == 2 })
	n.must(n.Kill("n2"))
	answer, err := n.checkWithAsk(askClient, ask.Payment{Subjects: []ask.Subject{ask.Payee("merchant", "0102/4711")}})
	if err != nil || !answer.Listed || answer.Authorize() {
		t.Errorf("after failover: got %+v, %v; want a blacklisted merchant", answer, err)
	}
}
