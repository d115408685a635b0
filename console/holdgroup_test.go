package console_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestGroupOfHoldsIsAnsweredWithOneClick(t *testing.T) {
	const group = "99990000999900009999000099990000"
	n := acquirerNode()
	second := proto.CloneOf(n.holds[1])
	second.Id, second.Order = "a4", "A-4"
	n.holds[1].Group, second.Group = group, group
	n.holds = append(n.holds, second)
	n.inbox = []*apiv1.InboxEntry{{Id: "1", What: "hold_asked", State: "new", Partner: "wallet", Group: group, GroupSize: 2, Count: 2, Amount: 250_000, Currency: "CNY", Outcome: "asked", DueMs: second.AnswerByMs}}
	p := openConsole(t, n, "")
	wantTexts(t, p.get(200, "inbox?all=no"), "Hold the money of 2 orders", "2,500.00 CNY", "answer by", "holds?group="+group)
	wantTexts(t, p.get(200, "holds?state=all&group="+group), "Allow all 2", "up to 2,500.00 CNY for 24 hours", `name="amount" value="250000"`, "A-4")
	wantTexts(t, p.post(400, "holds/group", "group", group, "act", "refused", "count", "2", "amount", "250000"), "reason: is missing", "Refuse all 2")
	p.post(200, "holds/group", "group", group, "act", "allow", "count", "2", "amount", "250000")
	if want := (&apiv1.AnswerHoldGroupRequest{Group: group, Answer: "allow", Count: 2, Amount: 250_000}); len(n.requests) != 1 || !proto.Equal(n.requests[0], want) {
		t.Errorf("the node got %v", n.requests)
	}
	wantTexts(t, p.get(200, "holds?state=all&lang=zh-CN&group="+group), "全部批准（2 笔）")
}

func TestEntriesAboutEndsOfHoldsAreInBothLanguages(t *testing.T) {
	n := acquirerNode()
	n.inbox = []*apiv1.InboxEntry{{Id: "1", What: "hold_ending", State: "new", Partner: "wallet", Hold: holdID, Order: "A-2", Outcome: "held", DueMs: time.Now().Add(time.Hour).UnixMilli()}}
	for _, kind := range []string{"holds_conceded", "holds_kept", "holds_unmatched", "holds_doubted"} {
		n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: kind, What: kind, State: "new", Complaint: "5a", Outcome: "conceded", Count: 3})
	}
	p := openConsole(t, n, "")
	wantTexts(t, p.get(200, "inbox?all=no"), "A hold ends soon", "held until", "your node has withdrawn 3 holds", "nothing was withdrawn", "holds?complaint=5a")
	chinese := p.get(200, "inbox?all=no&lang=zh-CN")
	if wantTexts(t, chinese, "止付即将到期", "节点已撤回针对其订单的 3 笔止付请求", "均未撤回"); strings.Contains(chinese, "your node") {
		t.Error("the Chinese page has English sentences")
	}
}

func TestReturnIsRecordedAfterTheEnd(t *testing.T) {
	n := acquirerNode()
	h := n.holds[1]
	h.State, h.ToDo, h.Held, h.EndedAtMs = "expired", "", h.Amount, h.AskedAtMs
	p := openConsole(t, n, "")
	wantTexts(t, p.get(200, "holds/"+holdID), "The hold has ended. Press this only if", `value="returned"`)
	h.State, h.EndedAs, h.ReturnedAtMs = "returned", "expired", h.AskedAtMs
	wantTexts(t, p.get(200, "holds/"+holdID), "Returned to the payer after the end of the hold", "Returned after the end, on")
}
