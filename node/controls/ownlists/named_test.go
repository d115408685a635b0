package ownlists

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/risk"
)

func TestOnlyTheSameNamedListRenewsAnEntry(t *testing.T) {
	var lists []*apiv1.OwnList
	values := map[string][]string{}
	add := func(id, advice string, endsAt int64) {
		group := &apiv1.OwnListGroup{Kind: "phone", ExpiresAtMs: endsAt, Tokens: make([]byte, len(risk.Token{}))}
		value, err := (&apiv1.OwnListPart{Groups: []*apiv1.OwnListGroup{group}}).MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		lists = append(lists, &apiv1.OwnList{Id: id, Advice: advice})
		values[id] = []string{string(value)}
	}
	add("vip", "list:vip", 10)
	add("old grey", "list:grey", 10)
	add("new grey", "list:grey", 20)
	add("denied", "deny", 30)
	got := map[string]string{}
	for _, part := range lastingParts(lists, values) {
		got[part.ControlID] = part.Control
	}
	if len(got) != 3 || got["vip"] != endings.NamedList || got["new grey"] != endings.NamedList || got["denied"] != endings.OwnList {
		t.Errorf("these ends are announced: %v", got)
	}
}
