package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// sprintfInLocale formats a text in the user's language. An argument of type [explain.Text] appears in
// the same language.
func sprintfInLocale(english, chinese string, args ...any) string {
	text := explain.Textf(english, chinese, args...)
	return inLocale(text.String(), text.Chinese())
}

// bilingualCount returns a number with its noun. The Chinese noun includes its measure word.
func bilingualCount(n int, english, chinese string) explain.Text {
	return explain.Textf("%[1]s", "%[2]s", countText(n, english), formatCount(n)+" "+chinese)
}

// confirmInLocale is like confirm, but asks in the user's language.
func confirmInLocale(cmd *cobra.Command, yes bool, question explain.Text) error {
	if isChineseLocale() {
		return confirm(cmd, yes, "%s", question.Chinese())
	}
	return confirm(cmd, yes, "%s", question.String())
}

// reasonInChinese is the Chinese form of reasonText.
func reasonInChinese(code uint32, comment string) string {
	riskType, _ := risk.RiskTypeOf(uint16(code))
	text := fmt.Sprintf("%d %s", code, riskType.Chinese)
	if comment != "" {
		text += "：" + oneLine(comment)
	}
	return text
}

// holdStateInChinese is the Chinese form of holdStateText.
func holdStateInChinese(h *apiv1.Hold) string {
	state := fields.HoldStates.Text(h.State).Chinese()
	switch {
	case h.State == partner.Asked && h.Hours != 0 && h.Hours != partner.MaxHoldHours:
		return fmt.Sprintf("%s，请求止付 %d 小时，答复期限 %s", state, h.Hours, localTimeIfSet(h.AnswerByMs))
	case h.State == partner.Asked:
		return state + "，答复期限 " + localTimeIfSet(h.AnswerByMs)
	case fields.IsHeld(h):
		return fmt.Sprintf("%s：%s，止付至 %s", state, partner.Amount(h.Held, h.Currency), localTimeIfSet(h.HeldUntilMs))
	case h.ReturnedAtMs != 0:
		return fmt.Sprintf("已于 %s 退回付款人；此前%s（%s）", localTimeIfSet(h.ReturnedAtMs), fields.HoldStates.Text(h.EndedAs).Chinese(), localTimeIfSet(h.EndedAtMs))
	case h.State == partner.Lapsed && h.Withdrawn:
		state = "已撤回"
	case h.State == partner.Refused && h.Reason != "":
		state += "：" + fields.RefusalReasons.Text(h.Reason).Chinese()
	case h.State == partner.Released && h.Reason != "":
		state += "：" + fields.ReleaseReasons.Text(h.Reason).Chinese()
	}
	return state + "（" + localTimeIfSet(h.EndedAtMs) + "）"
}

// holdDelayText returns the reason why a hold's last message is undelivered, in the user's language.
func holdDelayText(h *apiv1.Hold) string {
	return oneLine(inLocale(h.Waits, h.WaitsInChinese))
}

// holdFieldInChinese returns the Chinese name of a field of a hold request.
func holdFieldInChinese(field string) string {
	return cmp.Or(map[string]string{"amount": "金额", "code": "风险类型", "reference": "文书编号", "until": "截止日期", "hours": "止付时长", "note": "说明"}[field], field)
}

// skipReasonsInChinese translates the reasons why `hold ask --since` leaves out a payment.
var skipReasonsInChinese = map[string]string{
	"its checks have different amounts":              "各次查询的金额不一致",
	"it has no amount":                               "没有金额",
	"it was declined":                                "交易被拒绝",
	"it was charged back":                            "已拒付",
	"it was confirmed as good":                       "已确认为正常交易",
	"it was denied":                                  "建议措施为拒绝",
	"it has no transaction id":                       "没有交易号",
	"it is in a different currency":                  "币种不同",
	"its transaction id is not a valid order number": "交易号不是有效的订单号",
}
