package decisions

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// replayOutcomes applies a node's outcomes again, as after a crash whose last save included the checks.
func (n *testNode) replayOutcomes(t *testing.T, onReport func(*apiv1.Decision, check.Report)) {
	t.Helper()
	var records [][]byte
	err := n.logs.Outcomes.Scan(t.Context(), 0, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		records = append(records, slices.Clone(record))
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	replay := NewReplay("acme", 0, &rules.NeededFacts{Counters: []*rules.Counter{{Only: rules.Paid}}}, func(a *Archive) { a.OnReport = onReport })
	for _, record := range slices.Backward(records) {
		replay.Add(record, nil, func(id, institution string) *apiv1.Decision {
			d, err := n.FindWithOutcomes(t.Context(), id, institution)
			if err != nil {
				t.Fatal(err)
			}
			return d
		})
	}
}

func TestOneDeclineCountsOnceAtSiblingsAndInAReplay(t *testing.T) {
	for _, checkedAt := range [][]int{{0}, {0, 0}, {0, 1}, {1, 0}, {1, 1}, {0, 1, 0, 1, 1}} {
		for _, pauseMillis := range []int64{0, 3} {
			t.Run(fmt.Sprint(checkedAt, pauseMillis), func(t *testing.T) {
				var told []string
				nodes := []*storyNode{newStoryNode(t, 0, 1<<16, &told), newStoryNode(t, 1, 1<<16, &told)}
				counted := map[string]bool{} // like the counters, it counts an id once
				count := func(_ *apiv1.Decision, r check.Report) { counted[r.ID] = true }
				payment := risk.Payment{TransactionID: "T-1", Amount: 900, Currency: "CNY", Phase: risk.PhasePre}
				for _, at := range checkedAt {
					nodes[at].check(storyCheck{institution: "acme", advice: "allow", merchant: 1, payment: payment})
					payment.Phase = risk.PhaseIn
					for _, node := range nodes {
						node.now += pauseMillis
					}
				}
				for _, node := range nodes {
					node.now, node.OnReport = node.now+1000, count
				}
				nodes[0].reportWith(nodes[1], &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "declined"})
				if len(counted) != 1 {
					t.Fatalf("the nodes count the declines %v, want one", counted)
				}
				live := maps.Clone(counted)
				clear(counted)
				for _, node := range nodes {
					node.replayOutcomes(t, count)
				}
				if !maps.Equal(counted, live) {
					t.Errorf("the replays count the declines %v, want %v", counted, live)
				}
			})
		}
	}
}
