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
	node := acquirerNode()
	second := proto.CloneOf(node.holds[1])
	second.Id, second.Order = "a4", "A-4"
	node.holds[1].Group, second.Group = group, group
	node.holds = append(node.holds, second)
	node.inbox = []*apiv1.InboxEntry{{Id: "1", What: "hold_asked", State: "new", Partner: "wallet", Group: group, GroupSize: 2, Count: 2, Amount: 250_000, Currency: "CNY", Outcome: "asked", DueMs: second.AnswerByMs}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox?all=no"), "Hold the funds for 2 orders", "2,500.00 CNY", "respond by", "holds?group="+group)
	wantTexts(t, web.get(200, "holds?state=all&group="+group), "Approve all 2", "up to 2,500.00 CNY for at most 24 hours", `name="amount" value="250000"`, "A-4")
	wantTexts(t, web.post(400, "holds/group", "group", group, "act", "refused", "count", "2", "amount", "250000"), "“Reason” is required", "Refuse all 2")
	web.post(200, "holds/group", "group", group, "act", "allow", "count", "2", "amount", "250000")
	if want := (&apiv1.AnswerHoldGroupRequest{Group: group, Answer: "allow", Count: 2, Amount: 250_000}); len(node.requests) != 1 || !proto.Equal(node.requests[0], want) {
		t.Errorf("got requests %v, want one that allows the whole group", node.requests)
	}
	wantTexts(t, web.get(200, "holds?state=all&lang=zh-CN&group="+group), "全部批准（2 笔）")
}

func TestHoldEndEntriesAreTranslated(t *testing.T) {
	node := acquirerNode()
	node.inbox = []*apiv1.InboxEntry{{Id: "1", What: "hold_ending", State: "new", Partner: "wallet", Hold: holdID, Order: "A-2", Outcome: "held", DueMs: time.Now().Add(time.Hour).UnixMilli()}}
	for _, kind := range []string{"holds_conceded", "holds_kept", "holds_unmatched", "holds_doubted"} {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: kind, What: kind, State: "new", Complaint: "5a", Outcome: "conceded", Count: 3})
	}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "inbox?all=yes"), "A hold expires soon", "held until", "your node has withdrawn 3 holds", "your node has not withdrawn any", "holds?complaint=5a")
	chinese := web.get(200, "inbox?all=yes&lang=zh-CN")
	if wantTexts(t, chinese, "止付即将到期", "节点已撤回针对其订单的 3 笔止付请求", "均未撤回"); strings.Contains(chinese, "your node") {
		t.Error("the Chinese page has English sentences")
	}
}

func TestReturnToPayerAfterHoldExpires(t *testing.T) {
	node := acquirerNode()
	h := node.holds[1]
	h.State, h.ToDo, h.Held, h.EndedAtMs = "expired", "", h.Amount, h.AskedAtMs
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "holds/"+holdID), "The hold has ended. Use this only if", `value="returned"`)
	h.State, h.EndedAs, h.ReturnedAtMs = "returned", "expired", h.AskedAtMs
	wantTexts(t, web.get(200, "holds/"+holdID), "Returned to the payer after the hold ended", "Returned after the hold ended")
}
