package fields

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/explain"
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
	EscrowStates = EnumValues{{escrow.Running, "running", "监管中"}, {escrow.Suspended, "suspended", "已暂停"}, {escrow.Ended, "ended", "已结束"}}
	// An order is "kept" while the acquirer still withholds its money.
	OrderStates = EnumValues{{escrow.Withheld, "kept", "监管中"}, {escrow.Due, "due to the merchant", "应结算给商户"}, {escrow.ToReturn, "to be returned to the buyer", "应退回付款人"},
		{escrow.PaidOut, "paid out", "已结算"}, {escrow.Refunded, "refunded", "已退款"}, {escrow.Returned, "returned to the buyer", "已退回付款人"}}
	OrderReasons = EnumValues{{escrow.ByBuyer, "the buyer's institution has confirmed the delivery", "付款人机构已确认送达"}, {escrow.ByCarrier, "the carrier has confirmed the delivery", "承运方已确认送达"},
		{escrow.ByManualDecision, "manual decision", "人工决定"}, {escrow.ByEnd, "the escrow has ended", "资金监管已结束"}}
	ConfirmationStates = EnumValues{{escrow.Waiting, "not yet received by the acquirer; your node keeps trying", "收单机构尚未收到，节点将继续发送"}, {escrow.Accepted, "accepted", "已接受"},
		{escrow.UnknownOrder, "refused: the acquirer has no such order from your customers in escrow", "未接受：对方的资金监管中没有本机构客户的该笔订单"},
		{escrow.TooLate, "refused: the money has gone or will go back to the buyer", "未接受：资金已退回或将退回付款人"}}
)

// keywordValue returns the Value function for a field that contains a protocol keyword, such as a state.
func keywordValue[M any](words EnumValues, get func(M) string) func(M) Value {
	return func(m M) Value { return Value{get(m), words.Text(get(m))} }
}

// Escrow describes the fields of an escrow, in which an acquirer withholds the payment for each
// purchase order until delivery.
var Escrow = Table[escrowView]{
	{"id", Always, "Id", "编号", plainValue(escrowView.GetId)},
	{"state", Always, "State", "状态", keywordValue(EscrowStates, escrowView.GetState)},
	{"code", Always, "Risk type", "风险类型", riskTypeValue(escrowView.GetCode)},
	{"clause", Always, "Contract clause", "协议条款", plainValue(escrowView.GetClause)},
	{"started_by", Always, "Started by", "启动人", plainValue(escrowView.GetStartedBy)},
	{"started_at", Always, "Started at", "启动时间", timeValue(escrowView.GetStartedAtMs)},
	{"decide_by", IfSet, "Deadline for deciding on kept orders", "人工决定期限", timeValue(escrowView.GetDecideByMs)},
	{"expires_at", IfSet, "The merchant's listings expire at", "名单记录到期时间", timeValue(escrowView.GetExpiresAtMs)},
	{"words", IfSet, "Reason for the decision", "决定理由", plainValue(escrowView.GetWords)},
	{"suspended_until", IfSet, "Suspended until", "暂停至", timeValue(escrowView.GetSuspendedUntilMs)},
	{"ended_at", IfSet, "Ended at", "结束时间", timeValue(escrowView.GetEndedAtMs)},
	{"end_reason", IfSet, "Why it ended", "结束原因", func(v escrowView) Value { return Value{v.EndReason, explain.EscrowEnd(v.EndReason)} }},
	// Set if the user must enter the merchant again, because the key for hashing identifiers has changed.
	{"needs_merchant", IfSet, "", "", plainValue(escrowView.GetNeedsMerchant)},
	{"orders", Always, "Orders", "订单笔数", plainValue(escrowView.GetOrders)},
	{"kept_orders", Always, "", "", plainValue(escrowView.GetKeptOrders)},
	{"to_do_orders", Always, "", "", plainValue(escrowView.GetToDoOrders)},
	{"sums", Always, "", "", func(v escrowView) Value { return Value{JSON: EscrowSum.Objects(v.Sums)} }},
}

// EscrowSum describes the sums of an escrow in one currency.
var EscrowSum = Table[escrowSum]{
	{"currency", Always, "Currency", "币种", plainValue(escrowSum.GetCurrency)},
	// The total amount of all orders added to the escrow.
	{"taken_in", Always, "Taken in", "纳入监管", amountValue(escrowSum.GetTakenIn, escrowSum.GetCurrency)},
	// The amount not yet paid out, refunded or returned.
	{"open", Always, "Open", "未结", amountValue(escrowSum.GetOpen, escrowSum.GetCurrency)},
	{"paid_out", Always, "Paid out", "已结算", amountValue(escrowSum.GetPaidOut, escrowSum.GetCurrency)},
	{"refunded", Always, "Refunded", "已退款", amountValue(escrowSum.GetRefunded, escrowSum.GetCurrency)},
	{"returned", Always, "Returned", "已退回", amountValue(escrowSum.GetReturned, escrowSum.GetCurrency)},
	{"to_do", Always, "", "", amountValue(escrowSum.GetToDo, escrowSum.GetCurrency)},   // to be paid out or returned now
	{"excess", IfSet, "", "", amountValue(escrowSum.GetExcess, escrowSum.GetCurrency)}, // money that may have been moved twice
}

// EscrowOrder describes the fields of an order in an escrow.
var EscrowOrder = Table[escrowOrder]{
	{"order", Always, "Order", "订单号", plainValue(escrowOrder.GetOrder)},
	{"paid_by", Always, "Buyer's institution", "付款机构", plainValue(escrowOrder.GetPaidBy)},
	{"amount", Always, "Amount", "金额", amountValue(escrowOrder.GetAmount, escrowOrder.GetCurrency)},
	{"currency", Always, "Currency", "币种", plainValue(escrowOrder.GetCurrency)},
	{"state", Always, "State", "状态", keywordValue(OrderStates, escrowOrder.GetState)},
	{"open", Always, "Open", "未结", amountValue(escrowOrder.GetOpen, escrowOrder.GetCurrency)},
	{"paid_out", Always, "Paid out", "已结算", amountValue(escrowOrder.GetPaidOut, escrowOrder.GetCurrency)},
	{"refunded", Always, "Refunded", "已退款", amountValue(escrowOrder.GetRefunded, escrowOrder.GetCurrency)},
	{"returned", Always, "Returned", "已退回", amountValue(escrowOrder.GetReturned, escrowOrder.GetCurrency)},
	{"to_do", IfSet, "", "", plainValue(escrowOrder.GetToDo)}, // next action: pay_out or return
	{"reason", IfSet, "Reason", "原因", keywordValue(OrderReasons, escrowOrder.GetReason)},
	{"reference", IfSet, "Reference", "凭证或理由", plainValue(escrowOrder.GetReference)},
	{"by", IfSet, "", "", plainValue(escrowOrder.GetBy)},
	{"hold", IfSet, "Hold", "止付", plainValue(escrowOrder.GetHold)},
	{"excess", IfSet, "", "", amountValue(escrowOrder.GetExcess, escrowOrder.GetCurrency)}, // money that may have been moved twice
	{"escrow", Always, "", "", plainValue(escrowOrder.GetEscrow)},
	{"added_at", Always, "Added at", "纳入时间", timeValue(escrowOrder.GetAddedAtMs)},
	{"cursor", Always, "", "", plainValue(escrowOrder.GetCursor)},
}

// CustomerOrder describes an order as the buyer's institution sees it. It has the first six fields of
// EscrowOrder.
var CustomerOrder = EscrowOrder[:6:6]

// Confirmation describes the fields of a delivery confirmation from the buyer's institution.
var Confirmation = Table[confirmation]{
	{"partner", Always, "Partner", "合作机构", plainValue(confirmation.GetPartner)},
	{"order", Always, "Order", "订单号", plainValue(confirmation.GetOrder)},
	{"state", Always, "State", "状态", keywordValue(ConfirmationStates, confirmation.GetState)},
	{"by", Always, "", "", plainValue(confirmation.GetBy)},
	{"at", Always, "Confirmed at", "确认时间", timeValue(confirmation.GetAtMs)},
}

// EscrowOrderForm is the form for adding an order to an escrow. It shares the order number field with HoldRequestForm,
// so imported files can use the same column titles for that field.
var EscrowOrderForm = Form[newOrder]{
	{Field: HoldRequestForm[0].Field, EnglishLabel: "Order", ChineseLabel: "订单号", Advice: "specify the order number",
		Set: func(order newOrder, text string) (err error) { order.Order, err = client.OrderNumber(text); return err }},
	{Field: listfile.Field{Name: "paid_by", Required: true, Hint: "or use --paid-by for all lines", Titles: "buyer_institution payer_institution 付款机构 付款人机构 付款方机构 买家机构", FallbackTitles: "institution 机构"},
		EnglishLabel: "Buyer's institution", ChineseLabel: "付款机构", Advice: "specify the buyer's institution, or \"other\" if that institution has no node", Set: setText(func(order newOrder) *string { return &order.PaidBy })},
	{Field: listfile.Field{Name: "currency", Required: true, Hint: "or use --currency for all lines"},
		EnglishLabel: "Currency", ChineseLabel: "币种", Default: "CNY", Set: setCurrency(func(order newOrder) *string { return &order.Currency })},
	{Field: listfile.Field{Name: "amount", Required: true, Titles: "amount_decimal 订单金额 支付金额"},
		EnglishLabel: "Amount", ChineseLabel: "金额", Example: "12.50", Set: setAmount(func(order newOrder) *int64 { return &order.Amount }, newOrder.GetCurrency)},
}
