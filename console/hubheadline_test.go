package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

// encodeLeaf returns an encoded ledger entry with the current time.
func encodeLeaf(t *testing.T, params risk.Params, refusal risk.Refusal) []byte {
	t.Helper()
	now := time.Now().UnixMilli()
	command, leaf := &risk.Command{Time: now, NotAfter: now + 1000, Signers: []risk.Signer{{Algorithm: risk.Ed25519}}, Params: params}, &risk.Leaf{Signatures: [][]byte{make([]byte, 64)}, At: now, Refusal: refusal}
	if _, ok := params.(*risk.AnswerComplaints); ok {
		command.Items, leaf.Outcomes = []risk.Item{{Op: risk.ItemSealedText, Commitment: risk.Hash{1}}}, []risk.Outcome{{Status: risk.Noted}}
	}
	var err error
	if leaf.Header, err = command.Encode(); err != nil {
		t.Fatal(err)
	}
	return leaf.Encode()
}

func TestHubStartPageShowsUnusualEvents(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	node.sets = &apiv1.RuleSetsResponse{}
	node.institutions = []*apiv1.Institution{{Reporter: otherReporter, Role: "member", Stage: "live"}}
	setStatus := func(role string) {
		node.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n1", Institution: "hub", Role: "leader"}, {Name: "n2", Institution: "bank", Role: role}}}
	}
	setStatus("voter")
	c := startConsole(t, node)
	c.UseLeaves(encodeLeaf(t, &risk.ActivateRules{Version: 1}, risk.Accepted))
	web := openLink(t, c, "today")
	waitForTextsInOrder := func(page, first string, texts ...string) {
		t.Helper()
		text := ""
		await.Condition(t, first, func() bool { // the page may show cached data at first
			text = web.getWhenLoaded(page)
			return strings.Contains(text, first)
		})
		wantInOrder(t, text, append([]string{first}, texts...)...)
	}
	waitForTextsInOrder("today", "The last 24 hours were normal; ", "all nodes are responding now</a>, ", "/rules", "the rules changed 1 time</a>.")
	waitForTextsInOrder("today?lang=zh-CN", "最近 24 小时运行正常；", "目前所有节点均正常应答", "规则变更 1 次</a>。")

	setStatus("down")
	waitForTextsInOrder("today?lang=en", "Unusual events in the last 24 hours</strong>: ", "/network", "n2 (bank) is not responding</a>. Also: ", "the rules changed")

	setStatus("voter")
	node.inbox = []*apiv1.InboxEntry{{Id: "a", What: "listings_doubted", State: "new", AtMs: time.Now().UnixMilli()}, {Id: "b", What: "listings_doubted", State: "new", AtMs: time.Now().Add(-30 * time.Hour).UnixMilli()}}
	c.UseLeaves(encodeLeaf(t, &risk.ActivateRules{Version: 1}, risk.Accepted), encodeLeaf(t, &risk.ActivateRules{Version: 9}, risk.NotFound), encodeLeaf(t, &risk.Undo{From: 1, To: 2}, risk.Accepted))
	waitForTextsInOrder("today", "n2 (bank) did not respond at", ", ", "1 alert that new listings may be wrong", "1 import undone", "ledger?result=refused", "1 command rejected", ". Also: ", "the rules changed 1 time",
		"Recent events", "was undone")
}

// While the ledger is loading, the page must not claim that nothing happened.
func TestHubStartPageHasNoFiguresBeforeLedgerIsRead(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	node.sets, node.status = &apiv1.RuleSetsResponse{}, &apiv1.StatusResponse{}
	c := startConsole(t, node)
	release := c.BlockLedger()
	defer release()
	page := openLink(t, c, "today").get(200, "today")
	wantInOrder(t, page, "New listings</dt><dd>–</dd>", "reading the ledger", "Rejected commands</dt><dd>–</dd>", "Reading the ledger.")
	if strings.Contains(page, "Nothing has been reported") || strings.Contains(page, "no command was rejected") {
		t.Errorf("page claims that nothing happened: %s", page)
	}
}

func TestHubStartPageShowsComplaintDecisions(t *testing.T) {
	node := withRole(t, &fakeNode{}, "hub")
	node.sets, node.status = &apiv1.RuleSetsResponse{}, &apiv1.StatusResponse{}
	c := startConsole(t, node)
	c.UseLeaves(encodeLeaf(t, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: risk.ID{1}, Act: risk.Overturn}}}, risk.Accepted),
		encodeLeaf(t, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: risk.ID{2}, Act: risk.Concede}}}, risk.Accepted))
	web := openLink(t, c, "today")
	page := web.getWhenLoaded("today")
	wantInOrder(t, page, "Recent events", "Complaint: Hub decision: listing lifted")
	if strings.Contains(page, "Reporter accepted the complaint") {
		t.Error("the page shows an answer of the reporter as a decision of the hub")
	}
	wantTexts(t, web.get(200, "today.csv"), "Hub decision: listing lifted")
}
