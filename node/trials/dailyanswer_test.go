package trials

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
)

func TestDailyCountsGoOnlyToTheHubAndHaveTheirOwnLimit(t *testing.T) {
	node := newMemberNode(t)
	stopped := make(chan error)
	go func() { stopped <- node.service.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-stopped; err != nil {
			t.Error(err)
		}
	})
	call := &apiv1.HubCall{NetworkId: node.network.ID[:], TimeMs: node.now.UnixMilli(), Institution: "hub", Hits: &apiv1.CountHitsRequest{}}
	data, err := call.MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	question := func(key ed25519.PrivateKey) *apiv1.HubQuestion {
		return &apiv1.HubQuestion{Call: data, Key: publicKeyOf(key).ID().String(), Signature: ed25519.Sign(key, append([]byte(hubDomain), data...))}
	}
	hub, other := callerContext(t, "hub", identity.RoleNode), callerContext(t, "other", identity.RoleNode)
	node.now = node.now.Add(30 * 24 * time.Hour) // the question is old, and still shows whose nodes are the hub's
	if _, err := node.service.AnswerHubDaily(other, question(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "signed for nodes of hub") {
		t.Error("another member with a copy of the question gets", err)
	}
	if _, err := node.service.AnswerHubDaily(hub, question(node.memberKey)); err == nil || !strings.Contains(err.Error(), "counts of members are only") {
		t.Error("a question that a member has signed gets", err)
	}
	for range maxDailyAnswers {
		if _, err := node.service.AnswerHubDaily(hub, question(node.hubKey1)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := node.service.AnswerHubDaily(hub, question(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "which is the most") {
		t.Error("one answer more than allowed gets", err)
	}
	if questions, err := node.service.answers.Archive.Questions(t.Context(), 0, MostAnswers); len(questions) > 0 || err != nil {
		t.Error("the daily answers count as answers to questions:", questions, err)
	}
	list, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{ThisNode: true})
	if err != nil || len(list.Questions) != maxDailyAnswers || list.Questions[0].Answer.Refusals == nil {
		t.Error("the member sees its daily answers as", list, err)
	}
	node.now = node.now.Add(61 * 24 * time.Hour)
	if _, err := node.service.AnswerHubDaily(hub, question(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "more than 90 days ago") {
		t.Error("a question of 91 days ago gets", err)
	}
}

func TestHubLearnsNoSmallNumbersOfKnownEnds(t *testing.T) {
	ofOnePayee := newCount(500, 1)
	for name, c := range map[string]struct {
		payments, fraud, good *apiv1.Count
		rows, known           int // known is 0, or the number of ends that has a known share of fraud, in hundreds
	}{
		"few refusals":                   {newCount(19, 19), nil, nil, 0, 0},
		"nothing known":                  {newCount(1000, 100), newCount(0, 1), newCount(3, 3), 1, 0},
		"many frauds, few good payments": {newCount(1000, 100), newCount(400, 100), newCount(3, 3), 1, 4},
		"many good payments of one shop": {newCount(1000, 100), newCount(400, 100), ofOnePayee, 1, 0},
	} {
		r := &apiv1.RefusalsResult{Reach: &apiv1.Reach{}, Refusals: []*apiv1.Refusals{{Code: 12, Payments: c.payments, Fraud: c.fraud, Good: c.good}}}
		crowd.refusals(r)
		if len(r.Refusals) != c.rows {
			t.Errorf("%s: the hub gets %v", name, r.Refusals)
		} else if c.rows > 0 && int(r.Refusals[0].Known()+50)/100 != c.known {
			t.Errorf("%s: the hub learns of %d ends", name, r.Refusals[0].Known())
		}
	}
}
