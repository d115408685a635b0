package console_test

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestRuleHistoryShowsActivationTime(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	since := time.Now().Add(-72 * time.Hour)
	node.source = []byte(hostileRules)
	node.sets = &apiv1.RuleSetsResponse{Active: 2, Running: 2, ActiveSinceMs: since.UnixMilli(), RuleSets: []*apiv1.RuleSet{{Version: 1, State: "superseded"}, {Version: 2, State: "active"}, {Version: 3, State: "published"}}}
	wantInOrder(t, openConsole(t, node, "").get(200, "rules"), "History", "Activated", "not yet<small>", ">Activate<", `<td><time datetime="`+since.UTC().Format("2006-01-02T15:04"), "earlier<small>", "Roll back")
}
