package demostory

import (
	"strings"

	"github.com/risknet/risknet/jobs/explain"
)

// The names of institutions, which cannot have spaces, and of an employee of the acquirer.
var (
	Hub       = explain.Textf("Clearing-House", "清算中心")
	Acquirer  = explain.Textf("Harbour-Pay", "青松支付")
	Wallet    = explain.Textf("Lantern-Wallet", "灯笼钱包")
	Bank      = explain.Textf("Riverside-Bank", "河畔银行")
	Auditor   = explain.Textf("Compass-Audit", "司南审计")
	Applicant = explain.Textf("Meadow-Pay", "草原支付")
	Colleague = explain.Textf("Li Wei", "李伟")
)

// The notes that people in the story write. They have no character that HTML escapes.
var (
	GoodsDelivered = explain.Textf("The goods were delivered, and the payer has confirmed receipt.", "货物已送达，付款方已确认收货。")
	OtherCompany   = explain.Textf("The shop belongs to another company of the same name.", "该店铺属于另一家同名公司。")
	MoneyReturned  = explain.Textf("The violations have stopped, and all payers have been refunded.", "违规行为已停止，款项已全部退还付款方。")
	NumbersMixedUp = explain.Textf("Two merchant numbers were mixed up.", "两个商户号填混了。")
	NothingArrived = explain.Textf("Our customer paid but never received the goods.", "我方客户已付款，但始终没有收到货。")
	PapersInOrder  = explain.Textf("The license and application documents are in order.", "牌照和申请材料齐全。")
	PrintedCodes   = explain.Textf("We have had many complaints about static QR codes this month.", "本月涉及静态条码的投诉较多。")

	notes = []explain.Text{GoodsDelivered, OtherCompany, MoneyReturned, NumbersMixedUp, NothingArrived, PapersInOrder, PrintedCodes}
)

// TranslateNotes returns a page with the story's notes in the page's language. Nodes store a note in
// the language of the terminal, but the reader can switch.
func TranslateNotes(page string, chinese bool) string {
	for _, note := range notes {
		page = strings.ReplaceAll(page, note.In(!chinese, nil), note.In(chinese, nil))
	}
	return page
}
