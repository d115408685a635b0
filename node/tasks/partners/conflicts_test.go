package partners

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// copyFrom copies the messages of another node of the same institution.
func (member *testMember) copyFrom(other *testMember) {
	member.t.Helper()
	copies, _, _ := other.messageStore.MessagesAfter(0, maxCopiesPerCall, "", "")
	if err := member.saveCopies(copies, &risk.NodeRecord{Institution: member.Institution()}); err != nil {
		member.t.Fatal(err)
	}
}

func (member *testMember) conflictingSteps() string {
	var steps []string
	entries, _ := member.inbox.After(0, 100, nil)
	for _, e := range entries {
		for _, step := range e.Steps {
			steps = append(steps, step.What)
		}
	}
	return strings.Join(steps, "; ")
}

func TestConflictingAnswersOfTwoNodesGetAnEntry(t *testing.T) {
	type answers = []*apiv1.AnswerHoldRequest
	allow, returned := answers{{Answer: partner.Allow}}, answers{{Answer: partner.Returned}}
	held := answers{{Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500}}
	refused := answers{{Answer: partner.Refused, Reason: "no_balance"}}
	released := answers{{Answer: partner.Released, Reason: "cleared"}}
	placed := slices.Concat(allow, held)
	for name, c := range map[string]struct {
		common, first, second answers
		want                  string
	}{
		"return, release":  {placed, returned, released, "hold: returned; hold: released cleared"},
		"release, return":  {placed, released, returned, "hold: released cleared; hold: returned"},
		"refusal, hold":    {allow, refused, held, "hold: refused no_balance; hold: held 5.00 CNY"},
		"hold, refusal":    {allow, held, refused, "hold: held 5.00 CNY; hold: refused no_balance"},
		"the same twice":   {placed, returned, returned, ""},
		"late return":      {slices.Concat(placed, released), returned, nil, ""},
		"reversed refusal": {refused, placed, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newTestMember(t), newTestMember(t)
			request := a.newMessage(1, "acquirer", partner.Ask)
			a.deliverAs("acquirer", a.signAs("acquirer", request))
			answer := func(node *testMember, list answers) {
				for _, req := range list {
					node.answerAfterSecond(request.About, req)
				}
			}
			answer(a, c.common)
			b.copyFrom(a)
			answer(a, c.first)
			b.now = a.now.Add(time.Second)
			answer(b, c.second)
			for range 2 {
				a.copyFrom(b)
				b.copyFrom(a)
			}
			if atA, atB := a.conflictingSteps(), b.conflictingSteps(); atA != c.want || atB != c.want {
				t.Errorf("got %q and %q; want %q", atA, atB, c.want)
			}
		})
	}
}

func TestConflictingAnswersToAWarningGetAnEntry(t *testing.T) {
	a, b := newTestMember(t), newTestMember(t)
	warning := a.newMessage(1, "acquirer", partner.Warn)
	warning.Orders, warning.Code = []string{"T-1"}, 9
	a.deliverAs("acquirer", a.signAs("acquirer", warning))
	b.copyFrom(a)
	b.now = b.now.Add(time.Second)
	for node, req := range map[*testMember]*apiv1.AnswerWarningRequest{
		a: {Id: warning.About, Answer: partner.NotConfirmed},
		b: {Id: warning.About, Answer: partner.Confirmed, Result: 1},
	} {
		if _, err := node.AnswerWarning(t.Context(), req); err != nil {
			t.Fatal(err)
		}
	}
	a.copyFrom(b)
	if got, want := a.conflictingSteps(), "warning: not_confirmed; warning: done with result 1"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}
