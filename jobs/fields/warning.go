package fields

import (
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

type warning = *apiv1.OrderWarning

// Warning describes the fields of a warning about suspicious orders.
var Warning = Table[warning]{
	labelled("id", Always, "Id", plainValue(warning.GetId)),
	unlabelled("cursor", Always, plainValue(warning.GetCursor)),
	labelled("partner", Always, "Partner", plainValue(warning.GetPartner)),
	labelled("direction", Always, "Direction", directionValue(warning.GetReceived)),
	labelled("state", Always, "State", warningState),
	labelled("orders", Always, "Orders", func(w warning) Value { return Value{w.Orders, untranslated(strings.Join(w.Orders, "\n"))} }),
	labelled("code", Always, "Risk type", riskTypeValue(warning.GetCode)),
	labelled("words", IfSet, "Words", plainValue(warning.GetWords)), // a free-text note
	labelled("sent_at", Always, "Sent at", timeValue(warning.GetSentAtMs)),
	labelled("result", IfSet, "What was done", handlingResult),
	labelled("answer_words", IfSet, "Answer of the partner", plainValue(warning.GetAnswerWords)),
	unlabelled("delivered", Always, plainValue(warning.GetDelivered)),
	labelled("waits", IfSet, "Why the partner does not have it yet", bilingualValue(warning.GetWaits, warning.GetWaitsInChinese)),
	labelled("ended_at", IfSet, "Ended on", timeValue(warning.GetEndedAtMs)),
}

// WarningStates holds the labels for the states of a warning.
var WarningStates = EnumValues{
	enumValue(partner.Sent, "On its way to the partner"),
	enumValue(partner.Delivered, "Delivered to the partner"),
	enumValue(partner.Seen, "Under review"),
	enumValue(partner.Confirmed, "Closed: action taken"),
	enumValue(partner.NotConfirmed, "Closed: nothing wrong found"),
}

// WaitsForAnswer reports whether this institution has to answer a warning.
func WaitsForAnswer(w *apiv1.OrderWarning) bool { return w.Received && w.EndedAtMs == 0 }

func warningState(w warning) Value {
	text := WarningStates.Text(w.State)
	switch {
	case WaitsForAnswer(w) && w.State == partner.Delivered:
		text = i18n.Textf("Awaiting your response")
	case w.EndedAtMs != 0 && w.State != partner.Confirmed && w.State != partner.NotConfirmed:
		text = i18n.Textf("Closed without a response")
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
