package decisions

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Even the hub's longest question must be storable, because a member does not answer a question
// that it cannot store.
func TestLongestQuestionIsStored(t *testing.T) {
	node, random := newTestNode(t, "n1"), rand.New(rand.NewPCG(1, 1))
	var text strings.Builder
	for text.Len() < risk.MaxRuleSetBytes-3 {
		text.WriteRune('一' + random.Int32N(20_000)) // random Chinese characters compress poorly
	}
	hits := &apiv1.HitsResult{}
	for i := range risk.MaxRules {
		smallTally := &apiv1.Tally{All: &apiv1.Count{Few: 1}, Approved: &apiv1.Count{Few: 1}, Declined: &apiv1.Count{Few: 1}}
		hits.Rules = append(hits.Rules, &apiv1.RuleHits{Rule: fmt.Sprintf("a-rule-with-a-name-%d", i), Live: smallTally, Shadow: smallTally, ByAdvice: []*apiv1.Tally{smallTally, smallTally, smallTally, smallTally, smallTally, smallTally, smallTally}})
	}
	for i, question := range []*apiv1.AskedQuestion{
		{Source: []byte("name: short")},
		{Source: []byte(text.String()), Answer: &apiv1.MembersAnswer{Trial: &apiv1.TrialResult{Version: 7}}},
		{Answer: &apiv1.MembersAnswer{Hits: hits}},
	} {
		question.AtMs = node.now + int64(i)
		if !node.RecordQuestion(question) {
			t.Fatalf("question %d, of %d bytes, was not stored", i, proto.Size(question))
		}
		stored, err := node.Questions(t.Context(), question.AtMs, 1)
		if err != nil || len(stored) != 1 {
			t.Fatal(stored, err)
		}
		if question.AnsweredBy = "n1"; !proto.Equal(stored[0], question) {
			t.Errorf("question %d did not round-trip", i)
		}
	}
}
