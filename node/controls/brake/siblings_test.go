package brake

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// receiveRecord stores the record of a sibling that has braked a rule of the active set.
func (node *testNode) receiveRecord(rule string) {
	node.t.Helper()
	hash := node.checker.Load().Program.Hash()
	record := &apiv1.BrakeRecord{RulesHash: hash[:], Node: "n2", MayStop: 10_000, RulesVersion: 2, FormerVersion: 1}
	record.Rules = []*apiv1.BrakeRule{{Rule: rule, Stopped: 10, BrakedAtMs: node.now.UnixMilli()}}
	encoded, err := encodeRecord(brakedPrefix+risk.ID{2}.String()+"/"+hash.String(), record, 0)
	if err == nil {
		err = node.records.Put(encoded)
	}
	if err != nil {
		node.t.Fatal(err)
	}
	node.updateOnce()
}

func TestRuleThatASiblingHasBrakedIsBrakedHere(t *testing.T) {
	for name, release := range map[string]func(*testNode){
		"the limit is raised": func(node *testNode) {
			node.changeRules(func(b *check.Batch) { b.StopLimitPPM = 50_000 })
		},
		"the brake is switched off": func(node *testNode) {
			off, err := encodeRecord(offPrefix+node.watched.Load().hash.String(), &apiv1.BrakeRecord{}, 0)
			if err == nil {
				err = node.records.Put(off)
			}
			if err != nil {
				node.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			node.receiveRecord("new")
			if got := node.checker.BrakedRules(); !slices.Equal(got, []string{"new"}) || node.Alarm() == nil {
				t.Fatalf("got braked rules %v and alarm %v", got, node.Alarm())
			}
			release(node)
			node.updateOnce()
			node.updateOnce()
			if got := node.checker.BrakedRules(); len(got) > 0 {
				t.Errorf("the sibling's old record still brakes %v", got)
			}
		})
	}
}
