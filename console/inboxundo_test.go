package console_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// The inbox explains, in both languages, that a report was a mistake. It also shows the command
// that withdraws the institution's own reports.
func TestInboxShowsEffectsOfMistakenReport(t *testing.T) {
	node := &fakeNode{}
	node.inbox = []*apiv1.InboxEntry{
		{Id: "subject-1", What: "subject_cleared", State: "new", Kind: "merchant", Listing: "41.7", Reason: "undone", UndoneBy: "hub", Action: "hold_funds"},
		{Id: "payments-41.8", What: "payments_cleared", State: "done", Listing: "41.8", Reason: "undone"},
		{Id: "reports-2026-12-18", What: "report_suspended", State: "new", Listing: "51.0", Count: 3000, UndoFrom: 51, UndoTo: 57},
		{Id: "weight", What: "word_lost_weight", State: "new", Reason: "import_undone", Share: 8000, UsualShare: 9900}} // reports are trusted less
	web := openConsole(t, node, "inbox")
	wantTexts(t, web.get(200, "inbox?all=yes"), "the hub has undone this report as a mistake; lift the restriction that you applied: hold funds", "this report was a mistake and was undone", "3,000 listings", "/undo?range=51-57",
		"the weight of your reports is now 80%, down from 99%, because some of your reports were undone")
	wantTexts(t, web.get(200, "inbox?all=yes&lang=zh-CN"), "请解除贵机构采取的措施：冻结资金", "本机构报送的权重已降低", "处理这次上传")
}
