package decisions

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// recordCheck records a stopped payment as a node does, and returns the id of its answer.
func (node *testNode) recordCheck(t *testing.T, at int64, edit func(*check.Query)) string {
	q, answer := newAnsweredQuery(t)
	edit(q)
	var req RequestState
	recorder := NewRecorder(node.idPart, node.logs, allowAnswersPerSecond)
	req.Begin(time.UnixMilli(at))
	recorder.AssignID(&req, answer, new(IDText))
	recorder.Record(&req, &identity.Identity{Institution: "acme"}, q, answer, false)
	return answer.DecisionId
}

func TestSearchSaysFromWhenItHasTheKeys(t *testing.T) {
	node := newTestNode(t, "n1")
	// The merchant's token under each key is the number of the epoch.
	merchant := func(epochs ...uint32) *apiv1.Subject {
		s := &apiv1.Subject{Kind: "merchant"}
		for _, epoch := range epochs {
			s.Tokens = append(s.Tokens, &apiv1.AskedToken{Epoch: epoch, Token: newToken(0xa0 + byte(epoch))})
		}
		return s
	}
	node.storeDecision(t, startTime, "acme", "of an earlier release", "deny", withSubjects(merchant(1)))
	for i, epochs := range [][]uint32{{2, 1}, {2}, {3, 2}, {3}} {
		node.recordCheck(t, startTime+int64(i+1)*1000, func(q *check.Query) {
			q.Subjects = []check.Subject{{Kind: risk.KindMerchant, Role: risk.RolePayee}}
			for _, asked := range merchant(epochs...).Tokens {
				lookup := risk.TokenLookup{Kind: risk.KindMerchant, Epoch: risk.Epoch(asked.Epoch), Token: risk.Token(asked.Token)}
				q.Subjects[0].Asked = append(q.Subjects[0].Asked, lookup)
			}
		})
	}
	node.now = startTime + 10_000
	for name, c := range map[string]struct {
		subject      *apiv1.Subject
		from         int64
		found        int
		searchedFrom int64
	}{
		"all keys":                  {merchant(3, 2, 1), 0, 5, 0},
		"without the first key":     {merchant(3, 2), 0, 4, startTime + 1},
		"only the newest key":       {merchant(3), 0, 2, startTime + 2001},
		"a period with these keys":  {merchant(3), startTime + 2500, 2, 0},
		"a kind that was not asked": {&apiv1.Subject{Kind: "card", Tokens: merchant(4).Tokens}, 0, 0, 0},
	} {
		page := node.list(t, &apiv1.ListDecisionsRequest{Subject: c.subject, FromMs: c.from})
		if len(page.Decisions) != c.found || page.SearchedFromMs != c.searchedFrom {
			t.Errorf("%s: got %d answers from %d on, want %d from %d on", name, len(page.Decisions), page.SearchedFromMs, c.found, c.searchedFrom)
		}
	}
}
