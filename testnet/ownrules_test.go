//go:build guides

package testnet

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

const scoreRules = `name: ours
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  score: {type: 0..1000, default: -1, meaning: {en: Score, zh: 评分}}
rules:
  - {id: score, phase: pre, when: facts.score >= 900, advice: deny, reason: {en: High., zh: 高。}}
`

func TestAskerSendsFactsOnlyToItsOwnNode(t *testing.T) {
	n := start(t, 3, 1)
	c := n.client("member-2", "")
	_, err := c.ChangeOwnRules(n.ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(scoreRules)}})
	n.must(err)
	a, err := client.NewAsker(n.ctx, c, client.AskerConfig{OtherInstitutions: true, Timeout: 30 * time.Second})
	n.must(err)
	defer a.Close()
	var q client.Question
	n.must(q.Set("device", "tablet-71"))
	n.must(q.SetFact("score", "950"))

	for _, q.MinSize = range []uint64{0, 1} { // with MinSize, a check has a call of its own
		answer, err := a.Check(n.ctx, &q)
		for err == nil && answer.OtherInstitution != nil { // the stream to the own node may open last
			answer, err = a.Check(n.ctx, &q)
		}
		if err != nil || answer.Advice != "deny" || answer.WithoutOwnRules {
			t.Errorf("own node: %v; %v", answer, err)
		}
	}
	n.must(n.Kill("n3"))
	for _, q.MinSize = range []uint64{0, 1} {
		// A node that got the fact would say in a reason that it is not declared.
		if answer, err := a.Check(n.ctx, &q); err != nil || len(answer.Reasons) > 0 || !answer.WithoutOwnRules {
			t.Errorf("other node: %v; %v", answer, err)
		}
	}
}

func TestHubCannotAskForOwnRules(t *testing.T) {
	n := start(t, 2, 1)
	call := &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(scoreRules)}}
	_, err := n.client("member-1", "").ChangeOwnRules(n.ctx, call)
	n.must(err)
	hub := n.client("hub", "")
	_, keys, err := hub.Profile().Signers()
	n.must(err)
	if hits, err := hub.CountHitsAtMembers(n.ctx, keys[0], &apiv1.CountHitsRequest{Own: true}); err == nil {
		t.Errorf("the hub got %v", hits)
	}
}
