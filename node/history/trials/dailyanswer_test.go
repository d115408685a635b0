package trials

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
)

// Each day, the hub asks a member how many payments its rules have refused. The question is a
// CountHitsRequest, and the answer holds the counts in Refusals.
func TestDailyCountsAreHubOnlyAndRateLimited(t *testing.T) {
	node := newMemberNode(t)
	runErr := make(chan error)
	go func() { runErr <- node.service.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-runErr; err != nil {
			t.Error(err)
		}
	})
	call := &apiv1.HubCall{NetworkId: node.network.ID[:], TimeMs: node.now.UnixMilli(), Institution: "hub", Hits: &apiv1.CountHitsRequest{}}
	data, err := call.MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	signedQuestion := func(key ed25519.PrivateKey) *apiv1.HubQuestion {
		return &apiv1.HubQuestion{Call: data, Key: publicKey(key).ID().String(), Signature: ed25519.Sign(key, append([]byte(signaturePrefix), data...))}
	}
	hubCtx, otherCtx := callerContext(t, "hub", identity.RoleNode), callerContext(t, "other", identity.RoleNode)
	signedAt := node.now
	node.now = signedAt.Add(-24 * time.Hour)
	if _, err := node.service.AnswerHubDaily(hubCtx, signedQuestion(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "check the clocks") {
		t.Error("question dated tomorrow: got", err)
	}
	node.now = signedAt.Add(30 * 24 * time.Hour) // an old signed question still identifies the hub
	if _, err := node.service.AnswerHubDaily(otherCtx, signedQuestion(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "signed for nodes of hub") {
		t.Error("question replayed by another member: got", err)
	}
	if _, err := node.service.AnswerHubDaily(hubCtx, signedQuestion(node.memberKey)); err == nil || !strings.Contains(err.Error(), "members' refusal counts are only") {
		t.Error("question signed by a member: got", err)
	}
	for range maxDailyAnswers {
		if _, err := node.service.AnswerHubDaily(hubCtx, signedQuestion(node.hubKey1)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := node.service.AnswerHubDaily(hubCtx, signedQuestion(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "has reached the limit") {
		t.Error("request over the limit: got", err)
	}
	if questions, err := node.service.answers.Archive.Questions(t.Context(), 0, MaxAnswersPerDay); len(questions) > 0 || err != nil {
		t.Error("the daily answers must not count toward MaxAnswersPerDay, but got", questions, err)
	}
	resp, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{ThisNode: true})
	if err != nil || len(resp.Questions) != maxDailyAnswers || resp.Questions[0].Answer.Refusals == nil {
		t.Error("want the daily answers in the list of questions, got", resp, err)
	}
	node.now = node.now.Add(61 * 24 * time.Hour)
	if _, err := node.service.AnswerHubDaily(hubCtx, signedQuestion(node.hubKey1)); err == nil || !strings.Contains(err.Error(), "more than 90 days ago") {
		t.Error("question signed 91 days ago: got", err)
	}
}

func TestSmallOutcomeCountsAreHiddenFromHub(t *testing.T) {
	singlePayeeCount := newCount(500, 1)
	for name, c := range map[string]struct {
		payments, fraud, good *apiv1.Count
		wantRows, wantKnown   int // wantKnown: payments with a known outcome, in hundreds
	}{
		"few refusals":                         {newCount(19, 19), nil, nil, 0, 0},
		"too few known outcomes":               {newCount(1000, 100), newCount(0, 1), newCount(3, 3), 1, 0},
		"many frauds, few good payments":       {newCount(1000, 100), newCount(400, 100), newCount(3, 3), 1, 4},
		"good payments dominated by one payee": {newCount(1000, 100), newCount(400, 100), singlePayeeCount, 1, 0},
	} {
		r := &apiv1.RefusalsResult{Reach: &apiv1.Reach{}, Refusals: []*apiv1.Refusals{{Code: 12, Payments: c.payments, Fraud: c.fraud, Good: c.good}}}
		testAnonymizer.blurRefusals(r)
		if len(r.Refusals) != c.wantRows {
			t.Errorf("%s: got unexpected rows %v", name, r.Refusals)
		} else if c.wantRows > 0 && int(r.Refusals[0].WithKnownOutcome()+50)/100 != c.wantKnown {
			t.Errorf("%s: got %d known outcomes", name, r.Refusals[0].WithKnownOutcome())
		}
	}
}
