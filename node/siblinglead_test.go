package node

import (
	"testing"
	"time"
)

func TestNodeYieldsToEntriesThatItHasLackedFor12Seconds(t *testing.T) {
	type poll struct {
		second, own, sibling uint64
		yields               bool
	}
	for name, polls := range map[string][]poll{
		"one entry behind":       {{0, 5, 6, false}, {11, 5, 6, false}, {12, 5, 6, true}, {13, 6, 6, false}},
		"equal ledgers":          {{0, 5, 0, false}, {60, 5, 0, false}, {61, 5, 6, false}},
		"a sibling restarts":     {{0, 5, 6, false}, {20, 5, 0, false}, {21, 5, 6, true}},
		"a short lag in imports": {{0, 5, 10, false}, {8, 10, 20, false}, {16, 20, 30, false}, {24, 25, 40, false}},
	} {
		var lead siblingLead
		for _, p := range polls {
			lead.record(p.own, p.sibling, time.Unix(int64(p.second), 0))
			if yields := p.own < lead.wantedSize.Load(); yields != p.yields {
				t.Errorf("%s: after %d s, yields is %t", name, p.second, yields)
			}
		}
	}
}
