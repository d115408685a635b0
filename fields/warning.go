package fields

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

type warning = *apiv1.OrderWarning

// Warning describes the fields of a warning about suspicious orders.
var Warning = Table[warning]{
	{"id", Always, "Id", "编号", plainValue(warning.GetId)},
	{"cursor", Always, "", "", plainValue(warning.GetCursor)},
	{"partner", Always, "Partner", "合作机构", plainValue(warning.GetPartner)},
	{"direction", Always, "Direction", "方向", directionValue(warning.GetReceived)},
	{"state", Always, "State", "状态", warningState},
	{"orders", Always, "Orders", "订单号", func(w warning) Value { return Value{w.Orders, untranslated(strings.Join(w.Orders, "\n"))} }},
	{"code", Always, "Risk type", "风险类型", riskTypeValue(warning.GetCode)},
	{"words", IfSet, "Words", "补充说明", plainValue(warning.GetWords)}, // a free-text note
	{"sent_at", Always, "Sent at", "发送时间", timeValue(warning.GetSentAtMs)},
	{"result", IfSet, "What was done", "已采取的措施", handlingResult},
	{"answer_words", IfSet, "Answer of the partner", "对方的说明", plainValue(warning.GetAnswerWords)},
	{"delivered", Always, "", "", plainValue(warning.GetDelivered)},
	{"waits", IfSet, "Why the partner does not have it yet", "未送达原因", bilingualValue(warning.GetWaits, warning.GetWaitsInChinese)},
	{"ended_at", IfSet, "Ended on", "办结时间", timeValue(warning.GetEndedAtMs)},
}

// WarningStates holds the labels for the states of a warning.
var WarningStates = EnumValues{{partner.Sent, "On its way to the partner", "尚未送达"}, {partner.Delivered, "Delivered to the partner", "已送达"}, {partner.Seen, "Under review", "正在核查"},
	{partner.Confirmed, "Settled: action was taken", "已办结：已采取措施"}, {partner.NotConfirmed, "Settled: nothing wrong was found", "已办结：未发现异常"}}

// WaitsForAnswer reports whether this institution has to answer a warning.
func WaitsForAnswer(w *apiv1.OrderWarning) bool { return w.Received && w.EndedAtMs == 0 }

func warningState(w warning) Value {
	text := WarningStates.Text(w.State)
	switch {
	case WaitsForAnswer(w) && w.State == partner.Delivered:
		text = i18n.Textf("Awaiting your answer")
	case w.EndedAtMs != 0 && w.State != partner.Confirmed && w.State != partner.NotConfirmed:
		text = i18n.Textf("Ended without an answer")
	}
	return Value{w.State, text}
}

func handlingResult(w warning) Value {
	v := plainValue(warning.GetResult)(w)
	for _, r := range risk.HandlingResults() {
		if uint32(r.Code) == w.Result {
			v.Text = explain.Textf(r.English, r.Chinese)
		}
	}
	return v
}
