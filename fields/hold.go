package fields

import (
	"encoding/hex"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/partner"
)

type hold = *apiv1.Hold

// Hold describes the fields of a hold. During a hold, the merchant's institution (the acquirer)
// does not pay out the money for an order.
var Hold = Table[hold]{
	{"id", Always, "Id", "编号", plainValue(hold.GetId)},
	{"cursor", Always, "", "", plainValue(hold.GetCursor)},
	{"partner", Always, "Partner", "合作机构", plainValue(hold.GetPartner)},
	{"direction", Always, "Direction", "方向", directionValue(hold.GetReceived)},
	{"state", Always, "State", "状态", holdState},
	{"order", Always, "Order", "订单号", plainValue(hold.GetOrder)},
	{"amount", Always, "Amount asked for", "请求止付金额", amountValue(hold.GetAmount, hold.GetCurrency)},
	{"currency", Always, "Currency", "币种", plainValue(hold.GetCurrency)},
	{"code", Always, "Risk type", "风险类型", riskTypeValue(hold.GetCode)},
	{"words", IfSet, "Words", "补充说明", plainValue(hold.GetWords)}, // a free-text note
	{"asked_at", Always, "Asked at", "请求时间", timeValue(hold.GetAskedAtMs)},
	{"answer_by", Always, "", "", timeValue(hold.GetAnswerByMs)},
	{"hours", IfSet, "Wanted for", "请求止付时长", plainValue(hold.GetHours)},
	{"reference", IfSet, "Reference of police or court", "公安机关或法院文书编号", plainValue(hold.GetReference)},
	{"wanted_until", IfSet, "Wanted until", "请求止付至", timeValue(hold.GetWantedUntilMs)},
	{"held", IfSet, "Amount held", "已止付金额", amountValue(hold.GetHeld, hold.GetCurrency)},
	{"held_until", IfSet, "Held until", "止付截止时间", timeValue(hold.GetHeldUntilMs)},
	{"reason", IfSet, "Reason", "理由说明", holdReason},
	{"answer_words", IfSet, "Answer of the acquirer", "收单机构的说明", plainValue(hold.GetAnswerWords)},
	{"delivered", Always, "", "", plainValue(hold.GetDelivered)},
	{"waits", IfSet, "Why the partner does not have it yet", "未送达原因", bilingualValue(hold.GetWaits, hold.GetWaitsInChinese)},
	{"to_do", IfSet, "", "", plainValue(hold.GetToDo)},
	{"withdrawn", IfSet, "", "", plainValue(hold.GetWithdrawn)},
	{"allowed_by", IfSet, "", "", plainValue(hold.GetAllowedBy)},
	{"ended_at", IfSet, "Ended on", "办结时间", timeValue(hold.GetEndedAtMs)},
	{"longer", IfSet, "", "", plainValue(hold.GetLonger)}, // extension request: asked, granted or refused
	{"merchant_token", IfSet, "", "", plainValue(merchantToken)},
	{"group", IfSet, "", "", plainValue(hold.GetGroup)},
	{"returned_at", IfSet, "Returned after the hold ended", "止付结束后退回时间", timeValue(hold.GetReturnedAtMs)},
	{"ended_as", IfSet, "", "", plainValue(hold.GetEndedAs)}, // state before the money was returned: expired or released
	{"next", Never, "Next step", "下一步", func(h hold) Value { text, _ := NextStep(h); return Value{Text: text} }},
	{"by_when", Never, "By when", "截止时间", timeValue(func(h hold) int64 { _, until := NextStep(h); return until })},
}

// Labels for hold states, refusal reasons and release reasons.
var (
	HoldStates = EnumValues{{partner.Asked, "Awaiting an answer", "待答复"}, {partner.Held, "The money is held", "资金已止付"}, {partner.PartlyHeld, "Part of the money is held", "部分资金已止付"},
		{partner.Refused, "Not held: refused", "已拒绝止付"}, {partner.Lapsed, "Lapsed without an answer", "逾期未答复，已失效"}, {partner.Released, "Released to the merchant", "已解除止付"},
		{partner.Returned, "Returned to the payer", "已退回付款人"}, {partner.Expired, "Ended: the hold expired", "止付期限届满，已结束"}}
	RefusalReasons = EnumValues{{"already_settled", "the merchant has already been paid", "资金已结算给商户"}, {"no_balance", "the merchant has no balance", "商户余额不足"},
		{"unknown_order", "the order was not found", "订单不存在"}, {"not_your_customer", "the payer is not a customer of the requesting institution", "付款人不是请求机构的客户"}}
	ReleaseReasons = EnumValues{{"delivered", "the goods were delivered", "商品已送达"}, {"refunded", "the merchant has refunded the payer", "商户已退款给付款人"},
		{"cleared", "the suspicion was cleared", "已排除嫌疑"}, {"court", "the police or a court ended the hold", "公安机关或法院已解除止付"}}
)

// AllowedHoldState is the label for a hold request that this institution has approved but not yet
// carried out.
var AllowedHoldState = i18n.Textf("Allowed, not held yet")

// merchantToken returns the newest token (hashed identifier) of the merchant in hex, or "" if the
// merchant is unknown.
func merchantToken(h hold) string {
	if len(h.MerchantTokens) == 0 {
		return ""
	}
	return hex.EncodeToString(h.MerchantTokens[0].Token)
}

func holdState(h hold) Value {
	if h.ReturnedAtMs != 0 {
		return Value{h.State, i18n.Textf("Returned to the payer after the hold ended")}
	}
	if h.State == partner.Asked && h.ToDo == partner.ToHold {
		return Value{h.State, AllowedHoldState}
	}
	if h.State == partner.Lapsed && h.Withdrawn {
		return Value{h.State, i18n.Textf("Withdrawn by the requesting institution")}
	}
	return Value{h.State, HoldStates.Text(h.State)}
}

func holdReason(h hold) Value {
	if h.State == partner.Refused {
		return Value{h.Reason, RefusalReasons.Text(h.Reason)}
	}
	return Value{h.Reason, ReleaseReasons.Text(h.Reason)}
}

// IsHeld reports whether money is held.
func IsHeld(h *apiv1.Hold) bool { return h.State == partner.Held || h.State == partner.PartlyHeld }

// WantsLaterEnd reports whether a request to extend a hold is still undecided. Such a request cites
// a police or court document.
func WantsLaterEnd(h *apiv1.Hold) bool { return IsHeld(h) && h.Longer == partner.Asked }

// WaitsForPerson reports whether someone at this institution must approve or refuse a hold or its
// extension. AllowedBy records who approved the hold, and is cleared when an extension is requested.
func WaitsForPerson(h *apiv1.Hold) bool {
	return h.Received && h.AllowedBy == "" && (h.State == partner.Asked || WantsLaterEnd(h) && !h.Withdrawn)
}

// NextStep returns the next step for a hold and its deadline. Both are empty if the hold has ended.
func NextStep(h *apiv1.Hold) (step explain.Text, deadlineMs int64) {
	wantedUntil := timeText(h.WantedUntilMs)
	switch {
	case WaitsForPerson(h) && h.State == partner.Asked:
		return i18n.Textf("Decide whether to hold the money"), h.AnswerByMs
	case WaitsForPerson(h):
		return i18n.Textf("Decide whether to extend the hold until %s", wantedUntil), h.HeldUntilMs
	case h.ToDo == partner.ToHold:
		return i18n.Textf("Allowed: hold the money, then confirm the hold"), h.AnswerByMs
	case h.ToDo == partner.ToExtend:
		return i18n.Textf("Allowed: extend the hold, then confirm the extension"), h.HeldUntilMs
	case h.ToDo == partner.ToRelease:
		return i18n.Textf("Release the money: the partner no longer needs the hold"), h.HeldUntilMs
	case h.State == partner.Asked:
		return i18n.Textf("Wait for the partner to answer"), h.AnswerByMs
	case IsHeld(h) && h.Withdrawn:
		return i18n.Textf("Wait for the partner to release the money"), h.HeldUntilMs
	case WantsLaterEnd(h):
		return i18n.Textf("Wait for the partner to decide whether to extend the hold until %s", wantedUntil), h.HeldUntilMs
	case IsHeld(h) && h.Longer == partner.Refused:
		return i18n.Textf("The hold ends; the extension was refused"), h.HeldUntilMs
	case IsHeld(h):
		return i18n.Textf("The hold ends"), h.HeldUntilMs
	}
	return explain.Text{}, 0
}
