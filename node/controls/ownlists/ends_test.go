package ownlists

import (
	"fmt"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestOnlyALongerEntryWithAllItsDutiesRenews(t *testing.T) {
	var lists []*apiv1.OwnList
	values := map[string][]string{}
	add := func(id, advice string, endsAt int64, tokens ...byte) {
		group := &apiv1.OwnListGroup{Kind: "phone", ExpiresAtMs: endsAt}
		for _, first := range tokens {
			token := risk.Token{first}
			group.Tokens = append(group.Tokens, token[:]...)
		}
		value, err := (&apiv1.OwnListPart{Groups: []*apiv1.OwnListGroup{group}}).MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		lists = append(lists, &apiv1.OwnList{Id: id, Advice: advice})
		values[id] = []string{string(value)}
	}
	add("first", "deny", 10, 1, 2, 3)
	add("renewed", "step_up", 10, 1)
	add("longer", "deny", 20, 1)
	add("milder", "step_up", 20, 2)
	add("verify", "step_up", 10, 4)
	add("hold", "hold_funds", 20, 4)
	add("delay", "delay_settlement", 10, 4)
	var got []string
	for _, part := range lastingParts(lists, values) {
		got = append(got, fmt.Sprint(part.ControlID, " ", part.Count))
	}
	if want := []string{"first 2", "longer 1", "milder 1", "verify 1", "hold 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEndedImportStaysWhileAReplacedOneWouldReturn(t *testing.T) {
	s := stored{lists: []*apiv1.OwnList{
		{Id: "long", ExpiresAtMs: 30},
		{Id: "short", ExpiresAtMs: 10, Replaces: []string{"long"}},
		{Id: "ended", ExpiresAtMs: 10},
	}}
	if removals := s.removalsOfEnded(20); len(removals) != 1 || removals[0].ID != "ended" {
		t.Errorf("got %v, want only the removal of \"ended\"", removals)
	}
}
