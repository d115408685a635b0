package partners

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// A hold stops the payout for a purchase order, at the request of the payer's institution. A
// message's field About is the id of its hold.

// The payer of an order is a customer of only one institution, so only one institution's request to
// hold the order can be granted.
func TestOneOrderIsHeldForOneInstitution(t *testing.T) {
	member := newTestMember(t)
	first, second := member.newMessage(1, "acquirer", partner.Ask), member.newMessage(2, "third", partner.Ask)
	second.Orders = first.Orders
	member.deliverAs("acquirer", member.signAs("acquirer", first))
	member.deliverAs("third", member.signAs("third", second))
	for _, c := range []struct{ about, payer, want string }{{first.About, "acquirer", ""}, {second.About, "third", "paid_by: the money for order A-1 is already held for acquirer"}} {
		if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: c.about, Answer: partner.Allow}); err != nil {
			t.Fatal(err)
		}
		_, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: c.about, Answer: partner.Held, Amount: 500, PaidBy: c.payer, OrderAmount: 500})
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("held for %s: %v, want %q", c.payer, err, c.want)
		}
	}
}

// A person can answer from a page that is out of date, because a colleague has answered or the
// partner has changed its request. So an answer states in Said how many messages about the hold the
// person has seen.
func TestStaleAnswerIsRefused(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	for _, req := range []*apiv1.AnswerHoldRequest{{Answer: partner.Allow}, {Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500}} {
		req.Id = holdRequest.About
		if _, err := member.answerHoldAsEmployee(req); err != nil {
			t.Fatal(err)
		}
	}
	extension := member.newMessage(1, "acquirer", partner.Extend)
	extension.AtMs, extension.Reference, extension.UntilMs = extension.AtMs+10, "court 7", extension.AtMs+200*3_600_000
	member.deliverAs("acquirer", member.signAs("acquirer", extension))
	if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: holdRequest.About, Answer: partner.Allow, Said: 3}); err == nil || !strings.Contains(err.Error(), "has just changed the hold") {
		t.Errorf("a person has allowed an extension without having seen it: %v", err)
	}
	for range 2 { // a button can be pressed twice
		if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: holdRequest.About, Answer: partner.Allow, Said: 4}); err != nil {
			t.Error(err)
		}
	}
}

// A person can correct a mistaken refusal, including the refusal of an extension. A permission
// given before the refusal is no longer valid.
func TestPersonCanCorrectRefusal(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	answer := func(want string, req *apiv1.AnswerHoldRequest) *apiv1.Hold {
		t.Helper()
		req.Id = holdRequest.About
		h, err := member.answerHoldAsEmployee(req)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", req.Answer, err, want)
		}
		return h
	}
	newHeldAnswer := func() *apiv1.AnswerHoldRequest {
		return &apiv1.AnswerHoldRequest{Answer: partner.Held, Amount: 500, PaidBy: " Acquirer", OrderAmount: 500}
	}
	answer("", &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	answer("", &apiv1.AnswerHoldRequest{Answer: partner.Refused, Reason: "no_balance"})
	answer("was approved and then refused", newHeldAnswer())
	answer("", &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	unknownPayer := newHeldAnswer()
	unknownPayer.PaidBy = "nobody"
	answer("If the payer is a customer of acquirer", unknownPayer)
	answer("", newHeldAnswer())

	extension := member.newMessage(1, "acquirer", partner.Extend)
	extension.AtMs, extension.Reference, extension.UntilMs = extension.AtMs+1000, "court 7", extension.AtMs+200*3_600_000
	member.deliverAs("acquirer", member.signAs("acquirer", extension))
	answer("", &apiv1.AnswerHoldRequest{Answer: partner.Refused})
	answer("", &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	if h := answer("", newHeldAnswer()); h.GetHeldUntilMs() != extension.UntilMs {
		t.Errorf("held until %d, want %d", h.GetHeldUntilMs(), extension.UntilMs)
	}
}

func TestRepeatedAnswerKeepsEarlierNote(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	for _, c := range []struct{ words, want string }{{"spent at noon", "spent at noon"}, {"", "spent at noon"}, {"spent at ten", "spent at ten"}} {
		h, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: holdRequest.About, Answer: partner.Refused, Reason: "no_balance", Words: c.words})
		if err != nil || h.AnswerWords != c.want {
			t.Errorf("after %q the answer has the words %q (%v), want %q", c.words, h.GetAnswerWords(), err, c.want)
		}
	}
}

func TestSecondRequestDoesNotReplaceOpenOne(t *testing.T) {
	member := newTestMember(t)
	requestHold := func(change func(*apiv1.AskHoldRequest)) (*apiv1.Hold, error) {
		req := &apiv1.AskHoldRequest{Partner: "acquirer", Order: "A-1", Amount: 500, Currency: "CNY", Code: 12, Words: "call 13800138000"}
		change(req)
		return member.AskHold(t.Context(), req)
	}
	first, err := requestHold(func(*apiv1.AskHoldRequest) {})
	if err != nil {
		t.Fatal(err)
	}
	if repeated, err := requestHold(func(*apiv1.AskHoldRequest) {}); err != nil || repeated.Id != first.Id {
		t.Errorf("%v, %v", repeated, err)
	}
	for field, change := range map[string]func(*apiv1.AskHoldRequest){
		"amount": func(req *apiv1.AskHoldRequest) { req.Amount++ }, "hours": func(req *apiv1.AskHoldRequest) { req.Hours = 5 }, "words": func(req *apiv1.AskHoldRequest) { req.Words = "another" },
		"reference": func(req *apiv1.AskHoldRequest) { req.Reference, req.UntilMs = "court 7", member.now.UnixMilli()+1e9 },
	} {
		if _, err := requestHold(change); err == nil || !strings.Contains(err.Error(), "withdraw it first") {
			t.Errorf("different %s: got %v, want a request to withdraw first", field, err)
		}
	}
}

func TestWaitingTimesAreMeasured(t *testing.T) {
	member := newTestMember(t)
	wantTimes := func(asked, undelivered time.Duration) {
		t.Helper()
		if gotAsked, gotUndelivered := member.WaitingTimes(); gotAsked != asked || gotUndelivered != undelivered {
			t.Errorf("%s and %s, want %s and %s", gotAsked, gotUndelivered, asked, undelivered)
		}
	}
	wantTimes(0, 0)
	first := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", first))
	member.now = member.now.Add(time.Hour)
	member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(2, "acquirer", partner.Ask)))
	wantTimes(time.Hour, 0)
	if _, err := member.answerHoldAsEmployee(&apiv1.AnswerHoldRequest{Id: first.About, Answer: partner.Refused, Reason: "no_balance"}); err != nil {
		t.Fatal(err)
	}
	member.now = member.now.Add(time.Minute)
	wantTimes(time.Minute, time.Minute)
}

// Each request by police or a court for a longer hold gets a new inbox entry, even if an earlier one was answered.
func TestEachExtensionRequestGetsEntry(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	wantEntry := func(want string) {
		t.Helper()
		e := member.inbox.Get("hold-" + holdRequest.About)
		if got := e.GetWhat() + " " + e.GetState(); got != want {
			t.Errorf("got entry %q, want %q", got, want)
		}
	}
	answer := func(req *apiv1.AnswerHoldRequest) {
		t.Helper()
		req.Id = holdRequest.About
		if _, err := member.answerHoldAsEmployee(req); err != nil {
			t.Fatal(err)
		}
	}
	allowAndHold := func() {
		t.Helper()
		answer(&apiv1.AnswerHoldRequest{Answer: partner.Allow})
		wantEntry("hold_allowed new")
		answer(&apiv1.AnswerHoldRequest{Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500})
		wantEntry("hold_allowed done")
	}
	wantEntry("hold_asked new")
	allowAndHold()
	for i := range int64(2) {
		extension := member.newMessage(1, "acquirer", partner.Extend)
		extension.AtMs, extension.Reference, extension.UntilMs = extension.AtMs+1000*(i+1), "court 7", extension.AtMs+(200+i)*3_600_000
		member.deliverAs("acquirer", member.signAs("acquirer", extension))
		wantEntry("hold_longer new")
		allowAndHold()
	}
}

// If a hold was allowed and the money was not held in time, its entry is closed.
func TestEntryIsClosedWhenAllowedHoldLapses(t *testing.T) {
	member := newTestMember(t)
	holdRequest := member.newMessage(1, "acquirer", partner.Ask)
	member.deliverAs("acquirer", member.signAs("acquirer", holdRequest))
	for _, req := range []*apiv1.AnswerHoldRequest{{Answer: partner.Refused, Reason: "no_balance"}, {Answer: partner.Allow}} {
		req.Id = holdRequest.About
		if _, err := member.answerHoldAsEmployee(req); err != nil {
			t.Fatal(err)
		}
	}
	wantEntryState := func(want string) {
		t.Helper()
		if e := member.inbox.Get("hold-" + holdRequest.About); e.GetState() != want {
			t.Errorf("got entry %v, want state %s", e, want)
		}
	}
	wantEntryState("new")
	member.now = member.now.Add(partner.AnswerWithin)
	changedThreads, err := member.messageStore.Tick(true)
	if err == nil {
		err = member.updateInboxEntries(changedThreads)
	}
	if err != nil {
		t.Fatal(err)
	}
	wantEntryState("done")
}

// A cursor is valid only at the node that issued it. At any other node, the list starts from the beginning.
func TestCursorOfAnotherNodeRestartsFromBeginning(t *testing.T) {
	member := newTestMember(t)
	for i := range 3 {
		member.deliverAs("acquirer", member.signAs("acquirer", member.newMessage(i, "acquirer", partner.Ask)))
	}
	listAfter := func(cursor uint64, newestFirst bool) (orders []string, next uint64) {
		t.Helper()
		response, err := member.ListHolds(t.Context(), &apiv1.ListHoldsRequest{After: cursor, Limit: 2, NewestFirst: newestFirst})
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range response.Holds {
			orders, next = append(orders, h.Order), h.Cursor
		}
		return orders, next
	}
	for _, newestFirst := range []bool{false, true} {
		first, next := listAfter(0, newestFirst)
		if last, _ := listAfter(next, newestFirst); len(last) != 1 || slices.Contains(first, last[0]) {
			t.Errorf("got pages %q and %q, want one new order on the second", first, last)
		}
		if restarted, _ := listAfter(next+1, newestFirst); !slices.Equal(restarted, first) {
			t.Errorf("with another node's cursor: got %q, want %q", restarted, first)
		}
	}
}

func TestSettlementSystemAnswersOnlyItsTasks(t *testing.T) {
	answerOf := func(member *testMember, name string) *apiv1.AnswerHoldRequest {
		return map[string]*apiv1.AnswerHoldRequest{
			"allow":   {Answer: partner.Allow},
			"refuse":  {Answer: partner.Refused, Reason: "no_balance"},
			"hold":    {Answer: partner.Held, Amount: 400, PaidBy: "acquirer", OrderAmount: 500},
			"raise":   {Answer: partner.Held, Amount: 500, PaidBy: "acquirer", OrderAmount: 500},
			"lower":   {Answer: partner.Held, Amount: 1, PaidBy: "acquirer", OrderAmount: 500},
			"shorten": {Answer: partner.Held, Amount: 400, PaidBy: "acquirer", OrderAmount: 500, UntilMs: member.now.UnixMilli() + 1000},
			"release": {Answer: partner.Released, Reason: "cleared"},
			"return":  {Answer: partner.Returned},
		}[name]
	}
	for _, c := range []struct{ history, accepted, refused string }{
		{"", "refuse", "allow"},
		{"allow", "hold refuse", ""},
		{"allow hold", "hold raise", "lower shorten release return"},
		{"allow hold extend", "", "allow refuse release"},
		{"allow hold extend allow", "hold refuse", "lower shorten release"},
		{"allow hold withdraw", "release", "return"},
		{"allow hold withdraw release", "release", "return"},
	} {
		for _, name := range strings.Fields(c.accepted + " " + c.refused) {
			member := newTestMember(t)
			request := member.newMessage(1, "acquirer", partner.Ask)
			member.deliverAs("acquirer", member.signAs("acquirer", request))
			answer := func(caller, name string) error {
				req := answerOf(member, name)
				req.Id = request.About
				_, err := member.AnswerHold(withCaller(t.Context(), identity.Identity{Institution: "member", Name: caller}), req)
				return err
			}
			for step := range strings.FieldsSeq(c.history) {
				member.now = member.now.Add(time.Minute)
				if step == partner.Extend || step == partner.Withdraw {
					m := member.newMessage(1, "acquirer", step)
					if step == partner.Extend {
						m.Reference, m.UntilMs = "court 7", member.now.Add(200*time.Hour).UnixMilli()
					}
					member.deliverAs("acquirer", member.signAs("acquirer", m))
				} else if err := answer("Li", step); err != nil {
					t.Fatalf("%s in %q: %v", step, c.history, err)
				}
			}
			messagesBefore := len(member.messageStore.Thread(request.About, "member").Messages)
			err := answer("settlement", name)
			if slices.Contains(strings.Fields(c.accepted), name) {
				if err != nil {
					t.Errorf("%s after %q: %v", name, c.history, err)
				}
				continue
			}
			added := len(member.messageStore.Thread(request.About, "member").Messages) - messagesBefore
			if status.Code(err) != codes.Unauthenticated || added != 0 {
				t.Errorf("%s after %q: got %v and %d new messages, want a refusal", name, c.history, err, added)
			}
			if err := answer("Li", name); err != nil {
				t.Errorf("%s after %q by an editor: %v", name, c.history, err)
			}
		}
	}
}

// placeAs answers a hold with "held". An until of zero selects the default end time.
func (member *testMember) placeAs(name, id string, amount, until int64) (*apiv1.Hold, error) {
	member.now = member.now.Add(time.Second)
	ctx := withCaller(member.t.Context(), identity.Identity{Institution: "member", Name: name})
	return member.AnswerHold(ctx, &apiv1.AnswerHoldRequest{Id: id, Answer: partner.Held, Amount: amount, PaidBy: "acquirer", OrderAmount: 500, UntilMs: until})
}

func TestRepeatedHeldKeepsAnEditorsReduction(t *testing.T) {
	for name, c := range map[string]struct{ amount, hours int64 }{"lowered": {300, 48}, "shortened": {500, 24}, "both": {300, 24}} {
		t.Run(name, func(t *testing.T) {
			member := newTestMember(t)
			request := member.newMessage(1, "acquirer", partner.Ask)
			after := func(hours int64) int64 { return request.AtMs + hours*time.Hour.Milliseconds() }
			place := func(caller string, amount, until, wantAmount, wantUntil int64) {
				t.Helper()
				h, err := member.placeAs(caller, request.About, amount, until)
				if err != nil || h.Held != wantAmount || h.HeldUntilMs != wantUntil {
					t.Fatalf("got %d until %d (%v), want %d until %d", h.GetHeld(), h.GetHeldUntilMs(), err, wantAmount, wantUntil)
				}
			}
			member.deliverAs("acquirer", member.signAs("acquirer", request))
			member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
			place("settlement", 500, after(48), 500, after(48))
			place("Li", c.amount, after(c.hours), c.amount, after(c.hours))
			for _, until := range []int64{0, after(48), after(49)} {
				place("settlement", 500, until, c.amount, after(c.hours))
			}

			// An extension changes the end time only after its approval, and never the amount.
			member.now = member.now.Add(time.Second)
			extension := member.newMessage(1, "acquirer", partner.Extend)
			extension.Reference, extension.UntilMs = "court 7", after(200)
			member.deliverAs("acquirer", member.signAs("acquirer", extension))
			place("settlement", 500, after(48), c.amount, after(c.hours))
			member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
			place("settlement", 500, 0, c.amount, after(200))
			place("settlement", 500, after(48), c.amount, after(200))

			place("Li", 500, 0, 500, after(200))
		})
	}
}

func TestAnEditorsChangeKeepsTheSettlementSystemInStep(t *testing.T) {
	member := newTestMember(t)
	request := member.newMessage(1, "acquirer", partner.Ask)
	place := func(caller string, amount, wantAmount int64, wantState, wantTask string) {
		t.Helper()
		h, err := member.placeAs(caller, request.About, amount, 0)
		if err != nil || h.Held != wantAmount || h.State != wantState || h.ToDo != wantTask {
			t.Fatalf("got %v (%v), want %d, %s and the task %q", h, err, wantAmount, wantState, wantTask)
		}
	}
	member.deliverAs("acquirer", member.signAs("acquirer", request))
	member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	place("settlement", 300, 300, partner.PartlyHeld, "")
	place("Li", 500, 500, partner.Held, "")
	place("settlement", 300, 500, partner.Held, "") // a retry

	member.now = member.now.Add(time.Second)
	extension := member.newMessage(1, "acquirer", partner.Extend)
	extension.Reference, extension.UntilMs = "court 7", member.now.Add(200*time.Hour).UnixMilli()
	member.deliverAs("acquirer", member.signAs("acquirer", extension))
	member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	place("Li", 400, 400, partner.PartlyHeld, partner.ToExtend)
	place("settlement", 400, 400, partner.PartlyHeld, "")

	member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Returned})
	place("settlement", 400, 400, partner.Returned, "")
}

func TestHeldIsRetryableWhileTheApprovalMayBeAtAnotherNode(t *testing.T) {
	member := newTestMember(t)
	nodes, _ := member.Nodes()
	sibling := &risk.NodeRecord{Node: risk.ID{9}, Name: "member-2", Institution: "member"}
	member.DownSiblings = &owndata.NodeSet{}
	member.DownSiblings.Set(sibling, true)
	request := member.newMessage(1, "acquirer", partner.Ask)
	wantCodes := func(until int64, alone, withSiblingDown codes.Code) {
		t.Helper()
		for i, all := range [][]*risk.NodeRecord{nodes, append(slices.Clone(nodes), sibling)} {
			member.Nodes = func() ([]*risk.NodeRecord, error) { return slices.Clone(all), nil }
			want := []codes.Code{alone, withSiblingDown}[i]
			if _, err := member.placeAs("settlement", request.About, 500, until); status.Code(err) != want {
				t.Errorf("with %d siblings down: got %v, want %s", i, err, want)
			}
		}
	}
	wantCodes(0, codes.NotFound, codes.Unavailable)
	member.deliverAs("acquirer", member.signAs("acquirer", request))
	wantCodes(0, codes.FailedPrecondition, codes.Unavailable)
	if !member.MayLackApproval(request.Orders[0]) {
		t.Error("an escrow may pay out the order")
	}
	member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Refused, Reason: "no_balance"})
	wantCodes(0, codes.FailedPrecondition, codes.Unavailable)
	member.answerAfterSecond(request.About, &apiv1.AnswerHoldRequest{Answer: partner.Allow})
	wantCodes(0, codes.OK, codes.OK)
	wantCodes(member.now.Add(200*time.Hour).UnixMilli(), codes.InvalidArgument, codes.Unavailable)
	ctx := withCaller(t.Context(), identity.Identity{Institution: "member", Name: "settlement"})
	if _, err := member.AnswerHold(ctx, &apiv1.AnswerHoldRequest{Id: request.About, Answer: partner.Released, Reason: "cleared"}); status.Code(err) != codes.Unavailable {
		t.Errorf("a release without a known withdrawal got %v, want Unavailable", err)
	}

	extension := member.newMessage(1, "acquirer", partner.Extend)
	extension.Reference, extension.UntilMs = "court 7", member.now.Add(200*time.Hour).UnixMilli()
	member.deliverAs("acquirer", member.signAs("acquirer", extension))
	wantCodes(0, codes.OK, codes.OK)
	wantCodes(extension.UntilMs, codes.FailedPrecondition, codes.Unavailable)
}
