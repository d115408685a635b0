package fields

import (
	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/explain"
)

type (
	escrowView   = *apiv1.Escrow
	escrowSum    = *apiv1.EscrowSum
	escrowOrder  = *apiv1.EscrowOrder
	newOrder     = *apiv1.NewEscrowOrder
	confirmation = *apiv1.DeliveryConfirmation
)

// Labels for the states of an escrow, of its orders, and of the confirmation of a delivery.
var (
	EscrowStates = EnumValues{
		enumValue(escrow.Running, "running"),
		enumValue(escrow.Suspended, "suspended"),
		enumValue(escrow.Ended, "ended"),
	}
	// An order is "kept" while the acquirer still withholds its money.
	OrderStates = EnumValues{
		enumValue(escrow.Withheld, "kept"),
		enumValue(escrow.Due, "payable to the merchant"),
		enumValue(escrow.ToReturn, "to be returned to the buyer"),
		enumValue(escrow.PaidOut, "paid out"),
		enumValue(escrow.Refunded, "refunded"),
		enumValue(escrow.Returned, "returned to the buyer"),
	}
	OrderReasons = EnumValues{
		enumValue(escrow.ByBuyer, "the buyer's institution has confirmed the delivery"),
		enumValue(escrow.ByCarrier, "the carrier has confirmed the delivery"),
		enumValue(escrow.ByManualDecision, "manual decision"),
		enumValue(escrow.ByEnd, "the escrow has ended"),
	}
	ConfirmationStates = EnumValues{
		enumValue(escrow.Waiting, "not yet received by the acquirer; your node keeps retrying"),
		enumValue(escrow.Accepted, "{field}accepted"),
		enumValue(escrow.UnknownOrder, "refused: the acquirer has no such order from your customers in escrow"),
		enumValue(escrow.TooLate, "refused: the funds have been or will be returned to the buyer"),
	}
)

// keywordValue returns the Value function for a field that contains a protocol keyword, such as a state.
func keywordValue[M any](words EnumValues, get func(M) string) func(M) Value {
	return func(m M) Value { return Value{get(m), words.Text(get(m))} }
}

// Escrow describes the fields of an escrow, in which an acquirer withholds the payment for each
// purchase order until delivery.
var Escrow = Table[escrowView]{
	labelled("id", Always, "Id", plainValue(escrowView.GetId)),
	labelled("state", Always, "State", keywordValue(EscrowStates, escrowView.GetState)),
	labelled("code", Always, "Risk type", riskTypeValue(escrowView.GetCode)),
	labelled("clause", Always, "Contract clause", plainValue(escrowView.GetClause)),
	labelled("started_by", Always, "Started by", plainValue(escrowView.GetStartedBy)),
	labelled("started_at", Always, "Started at", timeValue(escrowView.GetStartedAtMs)),
	labelled("decide_by", IfSet, "Deadline for deciding on kept orders", timeValue(escrowView.GetDecideByMs)),
	labelled("expires_at", IfSet, "The merchant's listings expire at", timeValue(escrowView.GetExpiresAtMs)),
	labelled("words", IfSet, "Reason for the decision", plainValue(escrowView.GetWords)),
	labelled("suspended_until", IfSet, "Suspended until", timeValue(escrowView.GetSuspendedUntilMs)),
	labelled("ended_at", IfSet, "Ended at", timeValue(escrowView.GetEndedAtMs)),
	labelled("end_reason", IfSet, "Why it ended", func(v escrowView) Value { return Value{v.EndReason, explain.EscrowEnd(v.EndReason)} }),
	// Set if the user must enter the merchant again, because the key for hashing identifiers has changed.
	unlabelled("needs_merchant", IfSet, plainValue(escrowView.GetNeedsMerchant)),
	labelled("orders", Always, "{field}Orders", plainValue(escrowView.GetOrders)),
	unlabelled("kept_orders", Always, plainValue(escrowView.GetKeptOrders)),
	unlabelled("to_do_orders", Always, plainValue(escrowView.GetToDoOrders)),
	unlabelled("sums", Always, func(v escrowView) Value { return Value{JSON: EscrowSum.Objects(v.Sums)} }),
}

// EscrowSum describes the sums of an escrow in one currency.
var EscrowSum = Table[escrowSum]{
	labelled("currency", Always, "Currency", plainValue(escrowSum.GetCurrency)),
	// The total amount of all orders added to the escrow.
	labelled("taken_in", Always, "Taken in", amountValue(escrowSum.GetTakenIn, escrowSum.GetCurrency)),
	// The amount not yet paid out, refunded or returned.
	labelled("open", Always, "{field}Open", amountValue(escrowSum.GetOpen, escrowSum.GetCurrency)),
	labelled("paid_out", Always, "Paid out", amountValue(escrowSum.GetPaidOut, escrowSum.GetCurrency)),
	labelled("refunded", Always, "Refunded", amountValue(escrowSum.GetRefunded, escrowSum.GetCurrency)),
	labelled("returned", Always, "Returned", amountValue(escrowSum.GetReturned, escrowSum.GetCurrency)),
	{"to_do", Always, "", "", amountValue(escrowSum.GetToDo, escrowSum.GetCurrency)},     // to be paid out or returned now
	unlabelled("excess", IfSet, amountValue(escrowSum.GetExcess, escrowSum.GetCurrency)), // money that may have been moved twice
}

// EscrowOrder describes the fields of an order in an escrow.
var EscrowOrder = Table[escrowOrder]{
	labelled("order", Always, "Order", plainValue(escrowOrder.GetOrder)),
	labelled("paid_by", Always, "Buyer's institution", plainValue(escrowOrder.GetPaidBy)),
	labelled("amount", Always, "Amount", amountValue(escrowOrder.GetAmount, escrowOrder.GetCurrency)),
	labelled("currency", Always, "Currency", plainValue(escrowOrder.GetCurrency)),
	labelled("state", Always, "State", keywordValue(OrderStates, escrowOrder.GetState)),
	labelled("open", Always, "{field}Open", amountValue(escrowOrder.GetOpen, escrowOrder.GetCurrency)),
	labelled("paid_out", Always, "Paid out", amountValue(escrowOrder.GetPaidOut, escrowOrder.GetCurrency)),
	labelled("refunded", Always, "Refunded", amountValue(escrowOrder.GetRefunded, escrowOrder.GetCurrency)),
	labelled("returned", Always, "Returned", amountValue(escrowOrder.GetReturned, escrowOrder.GetCurrency)),
	unlabelled("to_do", IfSet, plainValue(escrowOrder.GetToDo)), // next action: pay_out or return
	labelled("reason", IfSet, "{field}Reason", keywordValue(OrderReasons, escrowOrder.GetReason)),
	labelled("reference", IfSet, "Reference", plainValue(escrowOrder.GetReference)),
	unlabelled("by", IfSet, plainValue(escrowOrder.GetBy)),
	labelled("hold", IfSet, "Hold", plainValue(escrowOrder.GetHold)),
	unlabelled("excess", IfSet, amountValue(escrowOrder.GetExcess, escrowOrder.GetCurrency)), // money that may have been moved twice
	unlabelled("escrow", Always, plainValue(escrowOrder.GetEscrow)),
	labelled("added_at", Always, "Added at", timeValue(escrowOrder.GetAddedAtMs)),
	unlabelled("cursor", Always, plainValue(escrowOrder.GetCursor)),
}

// CustomerOrder describes an order as the buyer's institution sees it. It has the first six fields of
// EscrowOrder.
var CustomerOrder = EscrowOrder[:6:6]

// Confirmation describes the fields of a delivery confirmation from the buyer's institution.
var Confirmation = Table[confirmation]{
	labelled("partner", Always, "Partner", plainValue(confirmation.GetPartner)),
	labelled("order", Always, "Order", plainValue(confirmation.GetOrder)),
	labelled("state", Always, "State", keywordValue(ConfirmationStates, confirmation.GetState)),
	unlabelled("by", Always, plainValue(confirmation.GetBy)),
	labelled("at", Always, "Confirmed at", timeValue(confirmation.GetAtMs)),
}

// EscrowOrderForm is the form for adding an order to an escrow. It shares the order number field with HoldRequestForm,
// so imported files can use the same column titles for that field.
var EscrowOrderForm = Form[newOrder]{
	{Field: HoldRequestForm[0].Field, EnglishLabel: "Order", ChineseLabel: chineseLabel("Order"), Advice: "specify the order number",
		Set: func(order newOrder, text string) (err error) { order.Order, err = client.OrderNumber(text); return err }},
	{Field: listfile.Field{Name: "paid_by", Required: true, Hint: "or use --paid-by for all lines", Titles: "buyer_institution payer_institution 付款机构 付款人机构 付款方机构 买家机构", FallbackTitles: "institution 机构"},
		EnglishLabel: "Buyer's institution", ChineseLabel: chineseLabel("Buyer's institution"), Advice: "specify the buyer's institution, or \"other\" if that institution has no node", Set: setText(func(order newOrder) *string { return &order.PaidBy })},
	{Field: listfile.Field{Name: "currency", Required: true, Hint: "or use --currency for all lines"},
		EnglishLabel: "Currency", ChineseLabel: chineseLabel("Currency"), Default: "CNY", Set: setCurrency(func(order newOrder) *string { return &order.Currency })},
	{Field: listfile.Field{Name: "amount", Required: true, Titles: "amount_decimal 订单金额 支付金额"},
		EnglishLabel: "Amount", ChineseLabel: chineseLabel("Amount"), Example: "12.50", Set: setAmount(func(order newOrder) *int64 { return &order.Amount }, newOrder.GetCurrency)},
}
