package partners

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
)

// setAutomaticHoldLimit sets the amount up to which a partner's hold requests are allowed automatically.
func (member *testMember) setAutomaticHoldLimit(partnerName string, amount int64) {
	member.t.Helper()
	if _, err := member.SetAcceptance(withCaller(member.t.Context(), identity.Identity{Institution: "member", Name: "Li"}), &apiv1.SetAcceptanceRequest{Partner: partnerName, Currency: "CNY", Amount: amount, Hours: 24}); err != nil {
		member.t.Fatal(err)
	}
}

// nextTasks returns the settlement system's next task for each hold request. "hold" means to freeze
// the money. "look_up" means to check that the hold is possible before a person decides.
func (member *testMember) nextTasks(requests ...*apiv1.PartnerMessage) (tasks []string) {
	member.t.Helper()
	for _, m := range requests {
		h, err := member.findHold(m.About) // About is the id of the hold
		if err != nil {
			member.t.Fatal(err)
		}
		tasks = append(tasks, h.ToDo)
	}
	return tasks
}

// An acceptance is a limit up to which a partner's holds need no decision by a person. It allows the amount
// once for each order, however often the partner asks.
func TestAcceptanceCoversOneHoldPerOrder(t *testing.T) {
	member := newTestMember(t)
	member.setAutomaticHoldLimit("acquirer", 500)
	var requests []*apiv1.PartnerMessage
	var signed []*apiv1.SignedMessage
	for i := range 3 {
		m := member.newMessage(i, "acquirer", partner.Ask)
		if m.Orders = []string{"A-1"}; i == 2 {
			m.Orders = []string{"A-2"}
		}
		requests, signed = append(requests, m), append(signed, member.signAs("acquirer", m))
	}
	member.deliverAs("acquirer", signed...)
	if got := member.nextTasks(requests...); !slices.Equal(got, []string{"hold", "look_up", "hold"}) {
		t.Errorf("got unexpected tasks %q", got)
	}
	heldRequest := &apiv1.AnswerHoldRequest{Id: requests[0].About, Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500, UntilMs: member.now.UnixMilli() + 72*3_600_000}
	if _, err := member.answerHoldAsEmployee(heldRequest); err == nil {
		t.Error("money is held for 72 hours without a person; want an error above 24 hours")
	}
	heldRequest.UntilMs = 0
	h, err := member.answerHoldAsEmployee(heldRequest)
	if err != nil || h.HeldUntilMs > member.now.Add(25*time.Hour).UnixMilli() {
		t.Fatalf("held until %d (%v)", h.GetHeldUntilMs(), err)
	}
	member.now = member.now.Add(30 * time.Hour)
	repeatedRequest := member.newMessage(7, "acquirer", partner.Ask)
	repeatedRequest.Orders = requests[0].Orders
	member.deliverAs("acquirer", member.signAs("acquirer", repeatedRequest))
	if got := member.nextTasks(repeatedRequest); got[0] != "look_up" {
		t.Errorf("second request for the same order: got tasks %q, want look_up", got)
	}
}

// A full disk interrupts the handling of a delivery after its messages were stored. When the partner delivers them
// again, the inbox entry must still be created.
func TestRedeliveryCreatesMissingInboxEntry(t *testing.T) {
	member := newTestMember(t)
	member.setAutomaticHoldLimit("acquirer", 100)
	large, small := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(2, "acquirer", partner.Ask)
	small.Amount = 100
	signed := []*apiv1.SignedMessage{member.signAs("acquirer", large), member.signAs("acquirer", small)}
	for _, message := range signed {
		if _, err := member.messageStore.Put(&apiv1.KeptMessage{Signed: message}); err != nil {
			t.Fatal(err)
		}
	}
	member.deliverAs("acquirer", signed...)
	if e := member.inbox.Get("hold-" + large.About); e.GetWhat() != "hold_asked" {
		t.Errorf("got entry %v, want hold_asked", e)
	}
	if got := member.nextTasks(large, small); !slices.Equal(got, []string{"look_up", "hold"}) {
		t.Errorf("got unexpected tasks %q", got)
	}
}

// The money that is held or returned for an order must not exceed what the payer has paid, and must
// be in one currency.
func TestOrderIsHeldOnceAndInOneCurrency(t *testing.T) {
	member := newTestMember(t)
	var requests []*apiv1.PartnerMessage
	for i := range 3 {
		m := member.newMessage(i, "acquirer", partner.Ask)
		if m.Orders = []string{"A-1"}; i == 2 {
			m.Currency = "USD"
		}
		member.deliverAs("acquirer", member.signAs("acquirer", m))
		requests = append(requests, m)
	}
	answer := func(i int, req *apiv1.AnswerHoldRequest) error {
		req.Id = requests[i].About
		_, err := member.answerHoldAsEmployee(req)
		return err
	}
	for i := range requests {
		if err := answer(i, &apiv1.AnswerHoldRequest{Answer: partner.Allow}); err != nil {
			t.Fatal(err)
		}
	}
	newHeldAnswer := func() *apiv1.AnswerHoldRequest {
		return &apiv1.AnswerHoldRequest{Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500}
	}
	if err := answer(0, newHeldAnswer()); err != nil {
		t.Fatal(err)
	}
	if err := answer(0, &apiv1.AnswerHoldRequest{Answer: partner.Returned}); err != nil {
		t.Fatal(err)
	}
	for i, want := range map[int]string{1: "amount: 5.00 CNY of order A-1 is already held", 2: "currency: order A-1 was paid in CNY"} {
		if err := answer(i, newHeldAnswer()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// A node that copies old holds from other nodes must not create inbox entries for them.
func TestCopiedOldHoldCreatesNoEntry(t *testing.T) {
	member := newTestMember(t)
	for i, days := range []int{100, 1} {
		holdRequest := member.newMessage(i, "acquirer", partner.Ask)
		holdRequest.From, holdRequest.To, holdRequest.AtMs = "member", "acquirer", member.now.AddDate(0, 0, -days).UnixMilli()
		refusal := member.newMessage(i, "acquirer", partner.Refused)
		refusal.AtMs, refusal.Reason = holdRequest.AtMs+1, "no_balance"
		changedThreads, err := member.messageStore.Put(&apiv1.KeptMessage{Signed: member.signAs("member", holdRequest)}, &apiv1.KeptMessage{Signed: member.signAs("acquirer", refusal)})
		if err == nil {
			err = member.updateInboxEntries(changedThreads)
		}
		if err != nil {
			t.Fatal(err)
		}
		hasEntry := member.inbox.Get("hold-"+holdRequest.About) != nil
		if hasEntry != (days == 1) {
			t.Errorf("refusal %d days ago: got hasEntry = %v, want the opposite", days, hasEntry)
		}
	}
}
