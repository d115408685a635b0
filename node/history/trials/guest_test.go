package trials

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// A guest's earlier answer is weighed again as it was given: without the exceptions of the host.
func TestPolicyTrialOfGuestIgnoresHostsExceptions(t *testing.T) {
	node := newPolicyNode(t)
	node.reportPhone(node.Members[0], fraudsterPhone)
	keys := node.keys.Current()
	lookups, err := keys.Ring.AppendLookups(nil, risk.KindPhone, fraudsterPhone, keys.Scopes)
	if err != nil {
		t.Fatal(err)
	}
	now, tomorrow := node.At.UnixMilli(), node.At.Add(24*time.Hour).UnixMilli()
	allow := check.Exception{Kind: risk.KindPhone, Advice: risk.Allow, Changed: now, Expires: tomorrow, Keep: tomorrow}
	change := check.ExceptionChange{Exception: allow, Tokens: []risk.Token{lookups[0].Token}}
	exceptions, _ := node.checker.EmptyExceptions().With(now, []check.ExceptionChange{change})
	node.checker.SetExceptions(exceptions)
	node.checkPayment("of-host", fraudsterPhone, "allow")

	request := &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 9900, Currency: "CNY", Phase: "in"},
		Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: fraudsterPhone}}}
	answer, err := node.service.Answer(t.Context(), request, identity.Identity{Institution: "guest"})
	if err != nil || answer.Advice != "step_up" {
		t.Fatalf("got %v, %v; want step_up", answer, err)
	}
	service := &Service{checker: node.checker, state: node.Store}
	trial, err := service.newTrial(node.checker.Load(), candidate{policy: node.changedPolicy(makeLenient)}, 5)
	if err != nil {
		t.Fatal(err)
	}
	archive := decisions.NewArchive(node.logs, "n1", func() int64 { return node.At.UnixMilli() }, nil)
	walk := &decisions.Walk{Institution: "guest", To: tomorrow, See: trial.Add, More: func(int64) bool { return true }}
	if _, err := archive.Walk(t.Context(), walk); err != nil {
		t.Fatal(err)
	}
	node.expectTotals("a milder policy", trial.Result(), 0, 1, 0)
}
