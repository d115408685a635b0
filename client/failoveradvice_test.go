package client

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestExceptionOnFailoverRemovesNoDuty(t *testing.T) {
	for _, c := range []struct {
		node, exception *apiv1.Reason
		want            string
		wantAmount      int64
	}{
		{&apiv1.Reason{Advice: "step_up", OfPayer: true}, &apiv1.Reason{Advice: "hold_funds", OfPayer: true}, "step_up", 0},
		{&apiv1.Reason{Advice: "hold_funds"}, &apiv1.Reason{Advice: "step_up"}, "step_up", 0},
		{&apiv1.Reason{Advice: "limit", OfPayer: true, LimitAmount: new(int64(500))}, &apiv1.Reason{Advice: "hold_funds"}, "limit", 500},
	} {
		answer := &apiv1.CheckResponse{Advice: c.node.Advice, Reasons: []*apiv1.Reason{c.node}}
		err := addReasons(answer, c.exception)
		if err != nil || answer.Advice != c.want || answer.Settlement != "hold_funds" || answer.GetLimitAmount() != c.wantAmount {
			t.Errorf("got %v, %v; want %s with held funds and the amount %d", answer, err, c.want, c.wantAmount)
		}
	}
}
