package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestInboxExplainsEntriesAboutEscrows(t *testing.T) {
	n := busyNode(time.Now())
	n.inbox = nil
	for _, what := range []string{"possible", "decide", "due", "suspended", "ended", "needs_merchant"} {
		n.inbox = append(n.inbox, &apiv1.InboxEntry{Id: what, What: "escrow_" + what, State: "new", Escrow: "5a", Kind: "merchant", Code: 9, Count: 3, Reason: "complaint",
			AtMs: time.Now().UnixMilli(), DueMs: time.Now().Add(time.Hour).UnixMilli()})
	}
	web := openConsole(t, n, "inbox")
	for path, texts := range map[string][]string{
		"inbox?lang=en":    {"Decide about 3 orders in an escrow", "risknet escrow decide 5a", "risknet escrow start", "after a complaint", "risknet escrow rekey 5a"},
		"inbox?lang=zh-CN": {"3 笔监管订单待决定", "risknet escrow decide 5a", "可对一个被报送的商户启动资金监管", "经申诉", "新订单请照常结算"},
	} {
		page := web.get(200, path)
		wantTexts(t, page, texts...)
		if got := strings.Count(page, `name="state" value="done"`); got != 5 {
			t.Errorf("%s: %d entries can be closed; the decision must not be among them", path, got)
		}
	}
}
