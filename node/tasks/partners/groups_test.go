package partners

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/tasks/inbox"
)

func merchantToken(epoch uint32, merchant byte) *apiv1.AskedToken {
	return &apiv1.AskedToken{Epoch: epoch, Token: bytes.Repeat([]byte{byte(epoch), merchant}, 8)}
}

// receiveGroup delivers hold requests as one group. For each n in orders, the order is A-n and the id is firstID+n.
func (member *testMember) receiveGroup(name string, firstID int, orders ...int) (group string, ids []string) {
	member.t.Helper()
	var list []*apiv1.SignedMessage
	for _, order := range orders {
		m := member.newMessage(order, "acquirer", partner.Ask)
		m.About, m.Group, m.MerchantTokens = fmt.Sprintf("%032x", firstID+order), name, []*apiv1.AskedToken{merchantToken(1, 1)}
		group, ids, list = partner.GroupOf(m), append(ids, m.About), append(list, member.signAs("acquirer", m))
	}
	member.deliverAs("acquirer", list...)
	return group, ids
}

// wantEntries runs a tick, then compares the new inbox entries with want, in the form "kind count amount".
func (member *testMember) wantEntries(want ...string) {
	member.t.Helper()
	changed, err := member.messageStore.Tick(true)
	if err == nil {
		err = member.updateInboxEntries(append(changed, member.schedule.takeDueNotices(member.now.UnixMilli())...))
	}
	list, _ := member.inbox.After(0, inbox.MaxEntries, []string{inbox.StateNew})
	var got []string
	for _, e := range list {
		got = append(got, fmt.Sprint(e.What, " ", e.Count, " ", e.Amount))
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		member.t.Fatalf("got entries %q, want %q (%v)", got, want, err)
	}
}

func (member *testMember) answerGroup(req *apiv1.AnswerHoldGroupRequest) (int, error) {
	response, err := member.AnswerHoldGroup(withCaller(member.t.Context(), identity.Identity{Institution: "member", Name: "Li"}), req)
	return len(response.GetHolds()), err
}

func TestGroupHasOneEntryFromRequestToEnd(t *testing.T) {
	member := newTestMember(t)
	group, ids := member.receiveGroup("g", 0, 1, 2)
	member.wantEntries("hold_asked 2 1000")
	_, moreIDs := member.receiveGroup("g", 0, 3)
	if _, err := member.answerGroup(&apiv1.AnswerHoldGroupRequest{Group: group, Answer: partner.Allow, Count: 2, Amount: 1000}); err == nil {
		t.Fatal("got no error for approving a group that has grown meanwhile")
	}
	if _, err := member.answerGroup(&apiv1.AnswerHoldGroupRequest{Group: group, Answer: partner.Refused}); err == nil {
		t.Fatal("got no error for a refusal without a reason")
	}
	member.wantEntries("hold_asked 3 1500")
	for range 2 {
		if n, err := member.answerGroup(&apiv1.AnswerHoldGroupRequest{Group: group, Answer: partner.Allow, Count: 3, Amount: 1500}); n != 3 || err != nil {
			t.Fatal(n, err)
		}
	}
	member.wantEntries("hold_allowed 3 1500")
	member.answerAfterSecond(ids[0], heldAnswer("acquirer"))
	member.answerAfterSecond(ids[1], heldAnswer("acquirer"))
	member.wantEntries("hold_allowed 1 500")
	member.answerAfterSecond(moreIDs[0], &apiv1.AnswerHoldRequest{Answer: partner.Refused, Reason: "already_settled"})
	member.now = member.now.Add(47 * time.Hour)
	member.wantEntries()

	member.now = member.now.Add(2 * time.Hour)
	member.wantEntries("hold_ending 2 1000")
	if first, err := member.findHold(ids[0]); err != nil || member.inbox.Get("ending-"+group).DueMs != first.HeldUntilMs {
		t.Errorf("the deadline is not the end of the first hold (%v)", err)
	}
	member.answerAfterSecond(ids[0], &apiv1.AnswerHoldRequest{Answer: partner.Returned})
	member.wantEntries("hold_ending 1 500")
	member.now = member.now.Add(24 * time.Hour)
	member.wantEntries("hold_expired 1 500")
	member.answerAfterSecond(ids[1], &apiv1.AnswerHoldRequest{Answer: partner.Returned})
	member.wantEntries()
}

func TestGroupDoesNotProlongHolds(t *testing.T) {
	member := newTestMember(t)
	member.setAutomaticHoldLimit("acquirer", 500)
	_, first := member.receiveGroup("first", 0, 1, 2)
	member.answerAfterSecond(first[0], heldAnswer("acquirer"))
	member.answerAfterSecond(first[1], heldAnswer("acquirer"))
	member.now = member.now.Add(25 * time.Hour)

	member.setAutomaticHoldLimit("acquirer", 500)
	group, secondIDs := member.receiveGroup("second", 100, 1, 2, 3)
	member.wantEntries("hold_asked 0 500", "hold_asked 0 500", "hold_expired 2 1000")
	if n, err := member.answerGroup(&apiv1.AnswerHoldGroupRequest{Group: group, Answer: partner.Allow}); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: secondIDs[0], Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500}); err == nil {
		t.Error("money is held again without a decision about this order")
	}

	// The same money is recorded as returned only once.
	member.answerAfterSecond(secondIDs[0], &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	member.answerAfterSecond(secondIDs[0], heldAnswer("acquirer"))
	if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: first[0], Answer: partner.Returned}); err == nil || !strings.Contains(err.Error(), secondIDs[0]) {
		t.Errorf("money that is held again is recorded as returned: %v", err)
	}
	member.answerAfterSecond(first[1], &apiv1.AnswerHoldRequest{Answer: partner.Returned})
	member.answerAfterSecond(first[1], &apiv1.AnswerHoldRequest{Answer: partner.Returned})
	// The field Right counts justified holds, whose money went back to the payer.
	if record := member.partnerSummary("acquirer").Received; record.Right != 1 || record.Expired != 1 {
		t.Errorf("got record %v, want Right 1 and Expired 1", record)
	}
}

func TestAskHoldsSendsNothingIfOneRequestIsInvalid(t *testing.T) {
	member := newTestMember(t)
	request := func(order string, amount int64, tokens ...*apiv1.AskedToken) *apiv1.AskHoldRequest {
		return &apiv1.AskHoldRequest{Partner: "acquirer", Order: order, Amount: amount, Currency: "CNY", Code: 9, MerchantTokens: tokens}
	}
	for name, invalid := range map[string]*apiv1.AskHoldRequest{"no amount": request("A-2", 0), "the same order": request("A-1", 7), "a short token": request("A-2", 5, &apiv1.AskedToken{Token: []byte{1}})} {
		_, err := member.AskHolds(t.Context(), &apiv1.AskHoldsRequest{Holds: []*apiv1.AskHoldRequest{request("A-1", 5), invalid}})
		if sent := member.messageStore.Undelivered("member"); err == nil || len(sent) > 0 {
			t.Errorf("%s: %v, sent %v", name, err, sent)
		}
	}
}
