package ownlists

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestTheLaterOfTwoConcurrentSyncsWins(t *testing.T) {
	const file = "black: phone"
	for name, c := range map[string]struct {
		earlier *apiv1.OwnList
		want    []string
	}{
		"the same list":     {&apiv1.OwnList{Source: file, Sync: true, Replaces: []string{"base"}}, []string{"later"}},
		"another list":      {&apiv1.OwnList{Source: "grey: phone", Sync: true}, []string{"earlier", "later"}},
		"further kinds":     {&apiv1.OwnList{Source: file + ", device", Sync: true}, []string{"earlier", "later"}},
		"an addition":       {&apiv1.OwnList{Source: file}, []string{"earlier", "later"}},
		"a clock that lags": {&apiv1.OwnList{Source: file, Sync: true, Replaces: []string{"later"}}, []string{"earlier"}},
	} {
		c.earlier.Id = "earlier"
		s := stored{lists: []*apiv1.OwnList{
			{Id: "base", Source: file, Sync: true}, c.earlier, {Id: "later", Source: file, Sync: true, Replaces: []string{"base"}},
		}}
		s.replaceConcurrentSyncs()
		var got []string
		for _, list := range s.unreplaced() {
			got = append(got, list.Id)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v are in force, want %v", name, got, c.want)
		}
	}
}
