package console_test

import (
	"context"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestInboxExplainsEntriesAboutEscrows(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = nil
	for _, kind := range []string{"possible", "decide", "due", "suspended", "ended", "needs_merchant"} {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: kind, What: "escrow_" + kind, State: "new", Escrow: "5a", Kind: "merchant", Code: 9, Count: 3, Reason: "complaint",
			AtMs: time.Now().UnixMilli(), DueMs: time.Now().Add(time.Hour).UnixMilli()})
	}
	web := openConsole(t, node, "inbox")
	for path, texts := range map[string][]string{
		"inbox?all=no&lang=en":    {"Decide on 3 orders in escrow", "on the escrow&#39;s page", "after a complaint", "risknet escrow rekey 5a", "/escrows/5a"},
		"inbox?all=no&lang=zh-CN": {"3 笔监管订单待决定", "可对一个被报送的商户启动资金监管", "经申诉", "新订单请照常结算"},
	} {
		page := web.get(200, path)
		wantTexts(t, page, texts...)
	}
	web.get(200, "ask?lang=en")
	wantTexts(t, web.post(200, "inbox-many?all=no", "all_until", "0", "state", "done"), "Tasks updated: 5.", "on each task&#39;s page: 1.")
}

const escrowID = "e74da2302a58f936f1e4b5afb8a99953"

// fakeEscrowData simulates a running escrow that withholds the money of one order. A decision about
// that order is due.
type fakeEscrowData struct {
	escrowChanges []*apiv1.ChangeEscrowRequest
	paidOut       int64 // of each order
}

func (*fakeEscrowData) Escrows(_ context.Context, id string) ([]*apiv1.Escrow, error) {
	if id != escrowID && id != "" {
		return nil, nil
	}
	return []*apiv1.Escrow{{Id: escrowID, State: "running", Code: 9, Clause: "<b>9.2</b>", StartedAtMs: 1, DecideByMs: time.Now().UnixMilli(), Orders: 1, KeptOrders: 1,
		Sums: []*apiv1.EscrowSum{{Currency: "CNY", TakenIn: 360000, Open: 300000, Refunded: 60000}}}}, nil
}

func (node *fakeEscrowData) EscrowOrders(context.Context, *apiv1.ListEscrowOrdersRequest) ([]*apiv1.EscrowOrder, error) {
	return []*apiv1.EscrowOrder{{Order: "T-<i>1", PaidBy: "wallet", Amount: 360000, Open: 300000, PaidOut: node.paidOut, Currency: "CNY", State: "kept"}}, nil // kept: the money is withheld
}

func (*fakeEscrowData) EscrowNotice(_ context.Context, in *apiv1.GetEscrowNoticeRequest) (string, error) {
	return "notice in " + in.Language, nil
}

func (node *fakeEscrowData) ChangeEscrow(_ context.Context, in *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error) {
	node.escrowChanges = append(node.escrowChanges, in)
	return &apiv1.Escrow{}, nil
}

// In the form, "words" is the user's note, and "kept" is the number of withheld orders that the
// page showed.
func TestEscrowDecisionForm(t *testing.T) {
	const page = "escrows/" + escrowID
	node := busyNode(time.Now())
	web := openConsole(t, node, page)
	wantTexts(t, web.get(200, page), "3,600.00", "3,000.00", "600.00", "&lt;b&gt;9.2", "T-&lt;i&gt;1", "Return to the buyers", "notice in en")
	wantTexts(t, web.get(400, "escrows/5a"), "escrow not found")
	wantTexts(t, web.post(400, page, "words", "closed", "kept", "1"), "a decision is required; select one", `value="closed"`)
	wantTexts(t, web.post(400, page, "decision", "keep", "words", "a court decides"), "the next decision date must be")
	wantTexts(t, web.post(400, page, "decision", "pay", "words", "delivered", "kept", "1", "until", "2099-01-31"), "omit the date")
	wantTexts(t, web.post(400, page, "decision", "return", "words", "closed", "kept", "2"), "have just changed")
	web.post(200, page, "decision", "return", "words", "closed", "kept", "1")
	if len(node.escrowChanges) != 1 || node.escrowChanges[0].Change != "return" || node.escrowChanges[0].Words != "closed" {
		t.Errorf("got changes %v, want one return with the note", node.escrowChanges)
	}
	wantTexts(t, web.get(200, page+"?lang=zh-CN"), "资金监管", "监管中", "累计纳入", "退回付款方", "notice in zh")
}
