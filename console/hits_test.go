package console_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestHitsShowOneRowPerRuleAndMode(t *testing.T) {
	suppressedTally := &apiv1.Tally{All: &apiv1.Count{Few: 2}} // two members withheld their small counts
	exactTally := func(n uint64) *apiv1.Tally { return &apiv1.Tally{All: &apiv1.Count{Payments: n}} }
	node, _ := hostileHubNode(t) // its hostile texts do not matter here
	node.hits = &apiv1.HitsResult{Reach: &apiv1.Reach{Institutions: 1, Missing: []*apiv1.Missing{{Name: "bank", Why: "cannot be reached"}}}, Rules: []*apiv1.RuleHits{
		{Rule: "rare", Mode: "on", Live: suppressedTally, Shadow: suppressedTally},
		{Rule: "tried", Mode: "shadow", Live: suppressedTally, Shadow: suppressedTally},
		{Rule: "promoted", Mode: "on", Live: exactTally(40), Shadow: exactTally(30)},
		{Rule: "frequent", Mode: "on", Live: exactTally(900), Shadow: suppressedTally},
	}}
	page := openConsole(t, node, "").post(200, "rules/hits")
	wantInOrder(t, page, "unknown: may be zero or large", "missing: bank", "Query members again",
		"<td>frequent<", "in force", "<td>promoted<", "in force", "<td>promoted<", "in shadow", "<td>rare<", "in force", "<td>tried<", "in shadow")
	if rows := strings.Count(page, "<tr><td>"); rows != 5 {
		t.Errorf("the table has %d rows, want 5", rows)
	}
}
