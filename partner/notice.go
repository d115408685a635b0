package partner

import (
	"fmt"
	"strings"
	"time"

	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Amount formats an amount in minor units with its currency, such as 1,250.00 CNY.
func Amount(minor int64, currency string) string {
	return figures.Money(minor, currency) + " " + currency
}

// beijing is the time zone used throughout China.
var beijing = time.FixedZone("北京时间", 8*60*60)

// Notice returns the letter that tells a merchant about a hold: how much money is held, until when,
// why, and how to object. The sender is holder, the institution that has the money. The letter does
// not reveal who requested the hold. The English text gives times in now.Location(), and the
// Chinese text in Beijing time.
func Notice(state *HoldState, holder, contact string, now time.Time, chinese bool) (string, error) {
	h, reference := state.ViewFor(holder), state.Reference
	// Longer is the state of a request to extend the hold.
	if state.Longer == Asked { // the extension is not accepted yet, so cite the previous police or court order
		reference = state.termsBeforeExtension.reference
	}
	switch {
	case !h.Received:
		return "", problem.WrongState.Errorf("id: only the institution that has the money can notify the merchant")
	case h.State != Held && h.State != PartlyHeld:
		return "", problem.WrongState.Errorf("id: the hold is %s; a notice is available only while money is held", StateLabel(h.State))
	}
	kind, isKnown := risk.RiskTypeOf(uint16(h.Code))
	texts, end := englishNotice, time.UnixMilli(h.HeldUntilMs).In(now.Location()).Format("2 January 2006, 15:04 MST")
	riskName, date := kind.English, now.Format("2 January 2006")
	if chinese {
		texts, end = chineseNotice, time.UnixMilli(h.HeldUntilMs).In(beijing).Format("2006年1月2日 15:04（北京时间）")
		riskName, date = kind.Chinese, now.In(beijing).Format("2006年1月2日")
	}
	var out strings.Builder
	fmt.Fprintf(&out, texts.held, h.Order, Amount(h.Held, h.Currency), end)
	if out.WriteString(texts.why); isKnown && !risk.IsSecretRisk(h.Code) {
		fmt.Fprintf(&out, texts.kind, riskName)
	}
	if reference != "" {
		fmt.Fprintf(&out, texts.reference, reference)
	}
	fmt.Fprintf(&out, texts.objection, holder)
	if contact != "" {
		fmt.Fprintf(&out, texts.contact, contact)
	}
	fmt.Fprintf(&out, "\n%s\n%s\n", holder, date)
	return out.String(), nil
}

// noticeTemplates holds the format strings of a notice in one language.
type noticeTemplates struct{ held, why, kind, reference, objection, contact string }

var englishNotice = noticeTemplates{
	held: "Notice of a hold on funds\n\nTo the merchant for order %[1]s:\n\n%[2]s from this order is on hold until %[3]s.\n",
	why:  "Reason: the payer's institution considers the order risky.\n", kind: "Reported as: %s. This has not been proven.\n",
	reference: "The hold is based on a police or court document: %s.\n",
	objection: "%s made this decision under its contract with you. Your other orders are settled as usual.\n\n" +
		"To object, send proof that the goods were shipped and received, or that the payer was refunded. A staff member will review your proof. If it is valid, the money will be released immediately.\n",
	contact: "Contact: %s\n",
}

var chineseNotice = noticeTemplates{
	held: "资金止付通知\n\n订单 %[1]s 的商户：\n\n订单 %[1]s 的资金 %[2]s 已止付，暂缓结算至 %[3]s。\n",
	why:  "原因：付款人的支付机构认为该订单存在风险。\n", kind: "对方申报的风险类型：%s（尚待核实）。\n",
	reference: "依据公安机关或法院文书：%s。\n",
	objection: "本决定由 %s 依据与贵方签订的收单协议作出。其他订单的结算不受影响。\n\n如有异议：请提供发货及签收凭证，或者退款凭证。由人工核实，属实立即解除止付。\n",
	contact:   "联系方式：%s\n",
}
