package trials

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// refusalTestNode is a node with recorded refusals. Its two rule sets differ in the condition of
// the rule "large".
type refusalTestNode struct {
	State
	t       *testing.T
	now     time.Time
	logs    *decisions.Logs
	service *Service
}

func (*refusalTestNode) RuleSource(version uint32) ([]byte, *risk.RuleSet, error) {
	return fmt.Appendf(nil, "name: t\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n  - {id: large, phase: in, when: payment.amount > %d, advice: deny, reason: {en: x, zh: x}}\n", version), nil, nil
}

func newRefusalTestNode(t *testing.T) *refusalTestNode {
	node := &refusalTestNode{t: t, now: time.Unix(1_800_000_000, 0)}
	e := &env.Env{Config: &config.Config{Data: t.TempDir()}, Identity: identity.Identity{Institution: "acme"},
		Now:   func() time.Time { return node.now },
		Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil },
		Caller: func(ctx context.Context) identity.Identity {
			return identity.Identity{Institution: "acme", Role: identity.RoleMember}
		}}
	var err error
	if node.logs, err = decisions.Open(filepath.Join(e.Config.Data, "decisions"), decisions.Options{Keep: 48 * time.Hour, Bytes: 1 << 28, Now: e.Now}); err != nil {
		t.Fatal(err)
	}
	checker, err := check.New(check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	archive := decisions.NewArchive(node.logs, "n1", func() int64 { return node.now.UnixMilli() }, func(string) bool { return false })
	node.service = NewService(e, &answers.Service{Env: e, Archive: archive, Copies: copies.New(e)}, checker, node)
	runErr := make(chan error)
	go func() { runErr <- node.service.Run(t.Context()) }()
	t.Cleanup(func() { _ = errors.Join(<-runErr, node.logs.Close()) })
	return node
}

// newRefusal returns an answer from rule set 1. A refusal is counted under the reason that decided
// it, so newRefusal copies the advice to the first reason.
func newRefusal(advice string, reasons ...*apiv1.Reason) *apiv1.CheckResponse {
	reasons[0].Advice = advice
	return &apiv1.CheckResponse{Advice: advice, RulesVersion: 1, Reasons: reasons}
}

// storeAnswer records an answer to the payment with the given number, and returns the decision ID.
func (node *refusalTestNode) storeAnswer(number int, answer *apiv1.CheckResponse) string {
	node.t.Helper()
	node.now = node.now.Add(time.Second)
	now := node.now.UnixMilli()
	id, _ := decisions.ParseID(fmt.Sprintf("%012x%08x%012x", now, 1, number))
	answer.DecisionId = id.String()
	decision := &apiv1.Decision{Institution: "acme", Payment: &apiv1.Payment{TransactionId: fmt.Sprint("R-", number)}, Answer: answer,
		Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: append([]byte{byte(number)}, make([]byte, 15)...)}}}}}
	record, err := decision.MarshalVT()
	log := node.logs.Advised
	if answer.Advice == "allow" {
		log = node.logs.Allowed
	}
	if err != nil || !log.Append(now, [2]uint64{id.Key(), decisions.IdentifyingTransactionKey(decision.Payment.TransactionId)}, append([]byte{'d'}, record...)) {
		node.t.Fatal("the decision is not stored", err)
	}
	return id.String()
}

func TestRefusalsAreCountedByDecidingReason(t *testing.T) {
	node := newRefusalTestNode(t)
	large, other := &apiv1.Reason{Rule: "large"}, &apiv1.Reason{Rule: "other", Advice: "observe"}
	code12 := &apiv1.Reason{Listing: "1.1", Code: 12}
	ids := map[string]string{
		"fraud":     node.storeAnswer(1, newRefusal("deny", large, other)),
		"again":     node.storeAnswer(1, newRefusal("deny", large)),
		"good":      node.storeAnswer(2, newRefusal("deny", large)),
		"charged":   node.storeAnswer(3, newRefusal("deny", large)),
		"step-up":   node.storeAnswer(4, newRefusal("step_up", large)),
		"listed":    node.storeAnswer(5, newRefusal("deny", code12, &apiv1.Reason{Rule: "large", Advice: "deny"})),
		"observed":  node.storeAnswer(6, newRefusal("observe", large)),
		"stale":     node.storeAnswer(7, newRefusal("deny", &apiv1.Reason{Rule: risk.ReasonStale})),
		"other set": node.storeAnswer(8, &apiv1.CheckResponse{Advice: "deny", RulesVersion: 2, Reasons: []*apiv1.Reason{{Rule: "large", Advice: "deny"}}}),
	}
	node.storeAnswer(4, &apiv1.CheckResponse{Advice: "allow", RulesVersion: 1, Reasons: []*apiv1.Reason{{Rule: "large", Advice: "step_up"}, {Rule: risk.ReasonIdentity, Advice: "allow"}}})
	ctx := t.Context()
	for name, result := range map[string]string{"fraud": "confirmed_fraud", "good": "confirmed_good", "charged": "charged_back", "listed": "confirmed_fraud"} {
		if _, err := node.service.answers.Archive.Report(ctx, []*apiv1.PaymentOutcome{{DecisionId: ids[name], Result: result}}, "acme"); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{
		"fraud":     "large 0: 4 refused, 2 fraud, 2 good", // payment 4 is good: it passed identity verification
		"step-up":   "large 0: 4 refused, 2 fraud, 2 good",
		"listed":    " 12: 1 refused, 1 fraud, 0 good",
		"other set": "large 0: 1 refused, 0 fraud, 0 good",
		"observed":  "",
		"stale":     "",
	} {
		resp, err := node.service.CountRefusals(ctx, &apiv1.CountRefusalsRequest{DecisionId: ids[name]})
		if err != nil {
			t.Fatal(name, err)
		}
		got := ""
		for _, r := range resp.Refusals {
			got += fmt.Sprintf("%s %d: %d refused, %d fraud, %d good", r.Rule, r.Code, r.Payments.Payments, r.Fraud.Payments, r.Good.Payments)
		}
		if got != want {
			t.Errorf("refusals similar to %q: got %q, want %q", name, got, want)
		}
	}
}
