package client_test

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// A node that has just started returns stale answers. The client accepts them if no other node of
// the institution responds.
func TestStaleAnswerOfStartingNodeIsReturned(t *testing.T) {
	for name, otherNodes := range map[string]int{"the institution has one node": 0, "the other node is down": 1} {
		t.Run(name, func(t *testing.T) {
			runWithNodes(t, 1+otherNodes, func(t *testing.T, fake *fakeNodes) {
				fake.nodes[0].setAnswerChange(func(out *apiv1.CheckResponse) { out.Advice, out.Stale, out.AgeMs = "step_up", true, 9_223_372_036_854 })
				a := fake.startAsker(client.AskerConfig{})
				if otherNodes > 0 {
					fake.net.SetUnresponsive(host(1), true) // the host stops responding
				}
				start := time.Now()
				answer, err := a.Check(t.Context(), deviceQuestion(t, "good"))
				if err != nil || answer.Advice != "step_up" || !answer.Stale || time.Since(start) > time.Second {
					t.Errorf("got %v (%v) after %v", answer, err, time.Since(start))
				}
			})
		})
	}
}

// The client fails over to another institution only if its own node is down. A stale answer is not
// enough.
func TestStaleAnswerCausesNoFailoverToOtherInstitution(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		fake.nodes[0].setBeforeAnswer(nil)
		fake.nodes[0].setAnswerChange(func(out *apiv1.CheckResponse) { out.Advice, out.Stale, out.AgeMs = "step_up", true, 9_223_372_036_854 })
		answer, err := fake.startAsker(client.AskerConfig{OtherInstitutions: true}).Check(t.Context(), deviceQuestion(t, "good"))
		if err != nil || answer.Advice != "step_up" || answer.OtherInstitution != nil {
			t.Errorf("got %v (%v)", answer, err)
		}
	})
}
