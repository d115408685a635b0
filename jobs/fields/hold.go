package fields

import (
	"encoding/hex"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
)

type hold = *apiv1.Hold

// Hold describes the fields of a hold. During a hold, the merchant's institution (the acquirer)
// does not pay out the money for an order.
var Hold = Table[hold]{
	labelled("id", Always, "Id", plainValue(hold.GetId)),
	unlabelled("cursor", Always, plainValue(hold.GetCursor)),
	labelled("partner", Always, "Partner", plainValue(hold.GetPartner)),
	labelled("direction", Always, "Direction", directionValue(hold.GetReceived)),
	labelled("state", Always, "State", holdState),
	labelled("order", Always, "Order", plainValue(hold.GetOrder)),
	labelled("amount", Always, "Amount asked for", amountValue(hold.GetAmount, hold.GetCurrency)),
	labelled("currency", Always, "Currency", plainValue(hold.GetCurrency)),
	labelled("code", Always, "Risk type", riskTypeValue(hold.GetCode)),
	labelled("words", IfSet, "Words", plainValue(hold.GetWords)), // a free-text note
	labelled("asked_at", Always, "Asked at", timeValue(hold.GetAskedAtMs)),
	unlabelled("answer_by", Always, timeValue(hold.GetAnswerByMs)),
	labelled("hours", IfSet, "Wanted for", plainValue(hold.GetHours)),
	labelled("reference", IfSet, "Reference of police or court", plainValue(hold.GetReference)),
	labelled("wanted_until", IfSet, "Wanted until", timeValue(hold.GetWantedUntilMs)),
	labelled("held", IfSet, "Amount held", amountValue(hold.GetHeld, hold.GetCurrency)),
	labelled("held_until", IfSet, "Held until", timeValue(hold.GetHeldUntilMs)),
	labelled("reason", IfSet, "Reason", holdReason),
	labelled("answer_words", IfSet, "Answer of the acquirer", plainValue(hold.GetAnswerWords)),
	unlabelled("delivered", Always, plainValue(hold.GetDelivered)),
	labelled("waits", IfSet, "Why the partner does not have it yet", bilingualValue(hold.GetWaits, hold.GetWaitsInChinese)),
	unlabelled("to_do", IfSet, plainValue(hold.GetToDo)),
	unlabelled("withdrawn", IfSet, plainValue(hold.GetWithdrawn)),
	unlabelled("allowed_by", IfSet, plainValue(hold.GetAllowedBy)),
	labelled("ended_at", IfSet, "Ended on", timeValue(hold.GetEndedAtMs)),
	unlabelled("longer", IfSet, plainValue(hold.GetLonger)), // extension request: asked, granted or refused
	unlabelled("merchant_token", IfSet, plainValue(merchantToken)),
	unlabelled("group", IfSet, plainValue(hold.GetGroup)),
	labelled("returned_at", IfSet, "Returned after the hold ended", timeValue(hold.GetReturnedAtMs)),
	unlabelled("ended_as", IfSet, plainValue(hold.GetEndedAs)), // state before the money was returned: expired or released
	labelled("next", Never, "Next step", func(h hold) Value { text, _ := NextStep(h); return Value{Text: text} }),
	labelled("by_when", Never, "By when", timeValue(func(h hold) int64 { _, until := NextStep(h); return until })),
}

// Labels for hold states, refusal reasons and release reasons.
var (
	HoldStates = EnumValues{
		enumValue(partner.Asked, "Awaiting a response"),
		enumValue(partner.Held, "Funds held"),
		enumValue(partner.PartlyHeld, "Funds partly held"),
		enumValue(partner.Refused, "Not held: refused"),
		enumValue(partner.Lapsed, "Expired without a response"),
		enumValue(partner.Released, "Released to the merchant"),
		enumValue(partner.Returned, "Returned to the payer"),
		enumValue(partner.Expired, "Ended: the hold expired"),
	}
	RefusalReasons = EnumValues{
		enumValue("already_settled", "the merchant has already been paid"),
		enumValue("no_balance", "the merchant has no balance"),
		enumValue("unknown_order", "the order was not found"),
		enumValue("not_your_customer", "the payer is not a customer of the requesting institution"),
	}
	ReleaseReasons = EnumValues{
		enumValue("delivered", "the goods were delivered"),
		enumValue("refunded", "the merchant has refunded the payer"),
		enumValue("cleared", "the suspicion was cleared"),
		enumValue("court", "the police or a court ended the hold"),
	}
)

// AllowedHoldState is the label for a hold request that this institution has approved but not yet
// carried out.
var AllowedHoldState = i18n.Textf("Approved, not yet held")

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
		return i18n.Textf("Decide whether to hold the funds"), h.AnswerByMs
	case WaitsForPerson(h):
		return i18n.Textf("Decide whether to extend the hold until %s", wantedUntil), h.HeldUntilMs
	case h.ToDo == partner.ToHold:
		return i18n.Textf("Approved: hold the funds, then confirm the hold"), h.AnswerByMs
	case h.ToDo == partner.ToExtend:
		return i18n.Textf("Approved: extend the hold, then confirm the extension"), h.HeldUntilMs
	case h.ToDo == partner.ToRelease:
		return i18n.Textf("Release the funds: the partner no longer needs the hold"), h.HeldUntilMs
	case h.State == partner.Asked:
		return i18n.Textf("Wait for the partner to respond"), h.AnswerByMs
	case IsHeld(h) && h.Withdrawn:
		return i18n.Textf("Wait for the partner to release the funds"), h.HeldUntilMs
	case WantsLaterEnd(h):
		return i18n.Textf("Wait for the partner to decide whether to extend the hold until %s", wantedUntil), h.HeldUntilMs
	case IsHeld(h) && h.Longer == partner.Refused:
		return i18n.Textf("The hold expires; the extension was refused"), h.HeldUntilMs
	case IsHeld(h):
		return i18n.Textf("The hold expires"), h.HeldUntilMs
	}
	return explain.Text{}, 0
}
