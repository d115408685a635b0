package partners

import (
	"errors"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// answerAfterSecond advances the clock by a second, then answers a hold request.
func (member *testMember) answerAfterSecond(threadID string, req *apiv1.AnswerHoldRequest) {
	member.t.Helper()
	member.now = member.now.Add(time.Second)
	req.Id = threadID
	if _, err := member.answerHoldAsEmployee(req); err != nil {
		member.t.Fatal(err)
	}
}

// A person approves a court's request to extend a hold while a second such request is in flight.
// The second request needs its own approval.
func TestPermissionCoversOnlyKnownRequest(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	member.answerAfterSecond(holdRequest.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	member.answerAfterSecond(holdRequest.About, &apiv1.AnswerHoldRequest{Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500})
	newExtension := func(days int64) *apiv1.PartnerMessage {
		member.now = member.now.Add(time.Second)
		m := member.newMessage(1, "acquirer", partner.Extend)
		m.Reference, m.UntilMs = "court", m.AtMs+days*86_400_000
		return m
	}
	member.deliverAs("acquirer", member.signAs("acquirer", newExtension(10)))
	secondRequest := newExtension(300)
	member.answerAfterSecond(holdRequest.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow, Said: 4}) // Said counts the messages seen; the second request is not among them
	member.deliverAs("acquirer", member.signAs("acquirer", secondRequest))
	if h, err := member.findHold(holdRequest.About); err != nil || h.ToDo != "" {
		t.Errorf("got task %s until %s (%v), want none before a person has seen the request", h.GetToDo(), time.UnixMilli(h.GetWantedUntilMs()), err)
	}
}

func TestWrongClockDoesNotEndWaitingHold(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	for _, change := range []time.Duration{3 * time.Hour, -3 * time.Hour} {
		member.now = member.now.Add(change)
		changedThreads, err := member.messageStore.Tick(change < 0) // the clock is trusted only once it is correct again
		if err == nil {
			err = member.updateInboxEntries(changedThreads)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if e := member.inbox.Get("hold-" + holdRequest.About); e.GetState() != "new" {
		t.Errorf("the hold waits for a person, but its entry is %s", e.GetState())
	}
}

func TestCopyCannotReplaceAnotherHold(t *testing.T) {
	member := newTestMember(t)
	holdRequest, other := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(1, "third", partner.Ask)
	other.AtMs--
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	thirdNode, err := member.findNode(risk.ID{3}.String())
	if err == nil {
		err = member.saveCopies([]*apiv1.KeptMessage{{Signed: member.signAs("third", other)}}, thirdNode)
	}
	if err != nil {
		t.Fatal(err)
	}
	if h, err := member.findHold(holdRequest.About); err != nil || h.Partner != "acquirer" {
		t.Errorf("the hold of acquirer was replaced by a hold of %s (%v)", h.GetPartner(), err)
	}
}

// A cursor from another node can look like a cursor of this node. If it lies beyond this node's
// last change, the list must start from the beginning. Positions start at the current time, so a
// future time gives such a cursor.
func TestCursorBeyondLastChangeStartsOver(t *testing.T) {
	member := newTestMember(t)
	member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(1, "acquirer", partner.Ask)))
	response, err := member.ListHolds(t.Context(), &apiv1.ListHoldsRequest{After: member.cursorFor(uint64(member.now.Add(time.Hour).UnixMilli()))})
	if err != nil || len(response.Holds) != 1 {
		t.Errorf("got %d holds, error %v; want 1 hold", len(response.GetHolds()), err)
	}
}

// Two colleagues request the same hold at different nodes. When the nodes exchange their messages,
// only the first request stays open.
//
// If the partner has already frozen money for one request, the exchange leaves both open. The node
// that sent the duplicate then withdraws it before replying to its client.
func TestDuplicateRequestsAreWithdrawn(t *testing.T) {
	member := newTestMember(t)
	ownNode, _ := member.findNode(risk.ID{1}.String())
	// requestTwice asks for a hold at this node, and copies a colleague's request for the same hold from
	// another node. It returns the hold of this node, and the ids of all open requests for it.
	requestTwice := func(threadNumber int, delay time.Duration, isHeld bool) (*apiv1.Hold, []string) {
		t.Helper()
		order := []string{"A-1", "A-2"}[threadNumber%2]
		ownRequest, err := member.AskHold(t.Context(), &apiv1.AskHoldRequest{Partner: "acquirer", Order: order, Amount: 500, Currency: "CNY", Code: 12})
		if err != nil {
			t.Fatal(err)
		}
		colleagueRequest := member.newMessage(threadNumber, "member", partner.Ask)
		colleagueRequest.To, colleagueRequest.Orders, colleagueRequest.AtMs = "acquirer", []string{order}, colleagueRequest.AtMs+delay.Milliseconds()
		copies := []*apiv1.KeptMessage{{Signed: member.signAs("member", colleagueRequest)}}
		if isHeld {
			m := member.newMessage(threadNumber, "acquirer", partner.Held)
			m.AtMs, m.Amount, m.OrderAmount, m.PaidBy, m.UntilMs = colleagueRequest.AtMs+1, 500, 500, "member", colleagueRequest.AtMs+3_600_000
			copies = append(copies, &apiv1.KeptMessage{Signed: member.signAs("acquirer", m)})
		}
		if err := errors.Join(member.saveCopies(copies, ownNode), member.processCopiedRequests(ownNode)); err != nil {
			t.Fatal(err)
		}
		var openIDs []string
		for _, h := range member.findSameRequests(colleagueRequest) {
			openIDs = append(openIDs, h.Id)
		}
		return ownRequest, openIDs
	}
	if ownRequest, openIDs := requestTwice(2, time.Second, false); len(openIDs) != 1 || openIDs[0] != ownRequest.Id {
		t.Errorf("requests %q are open, want only the first one", openIDs)
	}
	ownRequest, openIDs := requestTwice(3, time.Second, true)
	if len(openIDs) != 2 || openIDs[1] != ownRequest.Id {
		t.Fatalf("requests %q are open, want two, and the held one first", openIDs)
	}
	// The later requester gets the hold that has frozen money, and the new request is withdrawn.
	if h, err := member.resolveConcurrentRequests(member.messageStore.Thread(ownRequest.Id, "member").Messages[0].PartnerMessage); err != nil || h.Id != openIDs[0] {
		t.Errorf("the colleague gets the hold %s (%v), want %s", h.GetId(), err, openIDs[0])
	}
	if h, err := member.findHold(ownRequest.Id); err != nil || !h.Withdrawn {
		t.Errorf("the second request is %s (%v), want withdrawn", h.GetState(), err)
	}
}

// holdOrder sets up a granted hold. newExtension returns a court's request to extend that hold.
func (member *testMember) holdOrder() (holdRequest *apiv1.PartnerMessage, newExtension func(days int64) *apiv1.PartnerMessage) {
	holdRequest = member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	member.answerAfterSecond(holdRequest.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	member.answerAfterSecond(holdRequest.About, heldAnswer("acquirer"))
	return holdRequest, func(days int64) *apiv1.PartnerMessage {
		member.now = member.now.Add(time.Second)
		m := member.newMessage(1, "acquirer", partner.Extend)
		m.Reference, m.UntilMs = "court", m.AtMs+days*86_400_000
		return m
	}
}

func heldAnswer(payer string) *apiv1.AnswerHoldRequest {
	return &apiv1.AnswerHoldRequest{Answer: partner.Held, Amount: 500, PaidBy: payer, OrderAmount: 500}
}

// A court's second request for a longer hold is on its way while the first request is answered. The second
// request must still wait for a person.
func TestAnswerCoversOnlyKnownRequest(t *testing.T) {
	for name, answers := range map[string][]*apiv1.AnswerHoldRequest{
		"the first request is allowed": {{Answer: partner.Allow}, heldAnswer("acquirer")},
		"the first request is refused": {{Answer: partner.Refused}},
	} {
		t.Run(name, func(t *testing.T) {
			member := newTestMember(t)
			holdRequest, newExtension := member.holdOrder()
			member.deliverAs("acquirer", member.signAs("acquirer", newExtension(10)))
			member.answerAfterSecond(holdRequest.About, answers[0])
			secondRequest := newExtension(300)
			for _, req := range answers[1:] {
				member.answerAfterSecond(holdRequest.About, req)
			}
			if len(answers) == 1 { // the refusal came after the request was signed
				secondRequest.AtMs -= 1500
			}
			member.deliverAs("acquirer", member.signAs("acquirer", secondRequest))
			// The field Longer is the state of the extension request.
			if h, err := member.findHold(holdRequest.About); err != nil || h.Longer != partner.Asked || h.ToDo != "" {
				t.Errorf("the second request is %s, to do: %q (%v)", h.GetLonger(), h.GetToDo(), err)
			}
			req := heldAnswer("acquirer")
			req.Id, req.UntilMs = holdRequest.About, secondRequest.UntilMs
			if _, err := member.answerHoldAsEmployee(req); err == nil {
				t.Error("money is held for 300 days without the permission of a person")
			}
		})
	}
}

// An acceptance is a standing approval of a partner's holds, here for up to 24 hours. A person must
// decide about a longer hold.
func TestAcceptanceDoesNotExtendHold(t *testing.T) {
	member := newTestMember(t)
	member.setAutomaticHoldLimit("acquirer", 500)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	member.answerAfterSecond(holdRequest.About, heldAnswer("acquirer"))
	longerHold := heldAnswer("acquirer")
	longerHold.Id, longerHold.UntilMs = holdRequest.About, member.now.Add(70*time.Hour).UnixMilli()
	if h, err := member.answerHoldAsEmployee(longerHold); err == nil {
		t.Errorf("money is held until %s without the permission of a person", time.UnixMilli(h.HeldUntilMs))
	}
}

// A person refuses a hold at one node. Another node does not know that yet, and allows the hold because of an
// acceptance.
func TestRefusalByPersonOverridesAcceptance(t *testing.T) {
	member := newTestMember(t)
	member.setAutomaticHoldLimit("acquirer", 500)
	member.now = member.now.Add(time.Second)
	holdRequest, refusal := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(1, "member", partner.Refused)
	refusal.To, refusal.AtMs, refusal.Reason = "acquirer", holdRequest.AtMs+1000, "no_balance"
	member.now = member.now.Add(4 * time.Second)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	ownNode, err := member.findNode(risk.ID{1}.String())
	if err == nil {
		err = member.saveCopies([]*apiv1.KeptMessage{{Signed: member.signAs("member", refusal)}}, ownNode)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := member.nextTasks(holdRequest); got[0] != "" {
		t.Errorf("got tasks %q, want none", got)
	}
}

// If the merchant has refunded the payer, the money must not be held for a second request.
func TestRefundedMoneyIsNotHeldAgain(t *testing.T) {
	member := newTestMember(t)
	first, second := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(2, "acquirer", partner.Ask)
	second.Orders = first.Orders
	member.deliverAs("acquirer", member.signAs("acquirer", first), member.signAs("acquirer", second))
	member.answerAfterSecond(first.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	member.answerAfterSecond(first.About, heldAnswer("acquirer"))
	member.answerAfterSecond(first.About, &apiv1.AnswerHoldRequest{Answer: partner.Released, Reason: "refunded"})
	member.answerAfterSecond(second.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	secondHold := heldAnswer("acquirer")
	secondHold.Id = second.About
	if _, err := member.answerHoldAsEmployee(secondHold); err == nil {
		t.Error("the whole order is held again")
	}
}

// Deliveries that failed while the clock was wrong are tried again when the clock is right.
func TestWrongClockDoesNotDelayDelivery(t *testing.T) {
	member := newTestMember(t)
	correctTime := member.now
	member.now = correctTime.Add(5 * time.Hour)
	member.failures.record("acquirer", member.Now(), errors.New("does not answer"))
	if member.now = correctTime; !member.failures.isDue("acquirer", member.Now()) {
		t.Error("the next attempt is hours away")
	}
}
