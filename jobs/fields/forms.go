package fields

import (
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

type (
	holdRequest       = *apiv1.AskHoldRequest
	warningRequest    = *apiv1.SendWarningRequest
	acceptanceRequest = *apiv1.SetAcceptanceRequest
)

// HoldRequestForm is the form for a hold request, which asks an acquirer to withhold the payment
// for a purchase order. The "direction" field appears only in tables exported from the console.
var HoldRequestForm = Form[holdRequest]{
	// Prefer the order number assigned by the clearing house or platform, because both institutions
	// know it. The merchant's order number may be known only to its acquirer.
	{Field: listfile.Field{Name: "order", Required: true, Titles: "transaction_id order_number trade_no 订单 订单编号 交易订单号 交易单号 支付订单号 支付单号 平台订单号 微信支付订单号 微信订单号 支付宝交易号",
		FallbackTitles: "商户订单号 商户订单编号 商户单号 商户交易号 商户流水号 商家订单号 商家订单编号 merchant_order merchant_order_no merchant_order_id merchant_order_number out_trade_no"},
		EnglishLabel: "Order", ChineseLabel: chineseLabel("Order"), Advice: "enter the order number", Set: func(req holdRequest, text string) (err error) { req.Order, err = client.OrderNumber(text); return err }},
	{Field: listfile.Field{Name: "partner", Required: true, Hint: "or use --partner for all lines", Titles: "acquirer 收单机构 收款机构 合作机构", FallbackTitles: "institution 机构"},
		EnglishLabel: "Partner", ChineseLabel: chineseLabel("Partner"), FlagUsage: "the `institution` that received the payment (required)", Set: setText(func(req holdRequest) *string { return &req.Partner })},
	{Field: listfile.Field{Name: "currency", Required: true, Hint: "or use --currency for all lines"},
		EnglishLabel: "Currency", ChineseLabel: chineseLabel("Currency"), Default: "CNY", FlagUsage: "currency `code` (ISO 4217), such as CNY (required)", Set: setCurrency(func(req holdRequest) *string { return &req.Currency })},
	{Field: listfile.Field{Name: "amount", Required: true, Hint: "or use --amount-decimal for all lines", PreferredTitles: "止付金额 请求止付金额 申请止付金额 应止付金额 amount_asked_for amount_to_hold hold_amount",
		Titles: "amount_decimal 订单金额 支付金额 涉案金额 被骗金额"},
		EnglishLabel: "Amount", ChineseLabel: chineseLabel("Amount"), Example: "12.50", Set: setAmount(func(req holdRequest) *int64 { return &req.Amount }, holdRequest.GetCurrency)},
	{Field: listfile.Field{Name: "code", Required: true, Hint: "or use --code for all lines"}, EnglishLabel: "Risk type", ChineseLabel: chineseLabel("Risk type"), Set: setRiskType(func(req holdRequest) *uint32 { return &req.Code })},
	{Field: listfile.Field{Name: "merchant"}, EnglishLabel: "Merchant (optional)", ChineseLabel: chineseLabel("Merchant (optional)"), Example: "0102/4711",
		FlagUsage: "the merchant's `identifier`, such as 0102/4711; the partner receives only a hash of it", Set: func(req holdRequest, text string) error { req.Merchant = text; return client.ValidMerchant(text) }},
	{Field: listfile.Field{Name: "note", Titles: "words 补充说明"},
		EnglishLabel: "Message to the partner", ChineseLabel: chineseLabel("Message to the partner"), FlagUsage: "a note that explains your suspicion to the other institution; phone numbers and similar personal data are masked", Set: setNote(func(req holdRequest) *string { return &req.Words })},
	{Field: listfile.Field{Name: "hours"}, EnglishLabel: "Hours (up to 72)", ChineseLabel: chineseLabel("Hours (up to 72)"), Type: "number", Default: "72", FlagUsage: "number of hours to hold the money, at most 72 (default 72)", Set: setHours(func(req holdRequest) *uint32 { return &req.Hours })},
	{Field: listfile.Field{Name: "reference", Titles: "文书编号 法律文书号 法律文书编号 公安文号 文号 公安机关或法院文书编号 reference_of_police_or_court", FallbackTitles: "case_no case_id 案件编号 案件号"},
		EnglishLabel: "Police or court reference number", ChineseLabel: chineseLabel("Police or court reference number"), FlagUsage: "`number` of the police or court document; required for holds of more than 72 hours", Set: setText(func(req holdRequest) *string { return &req.Reference })},
	{Field: listfile.Field{Name: "until", Titles: "截止日期 冻结至 止付至 冻结截止日期 止付截止日期"},
		EnglishLabel: "End date in the police or court document", ChineseLabel: chineseLabel("End date in the police or court document"), Type: "date", FlagUsage: "end `date` of the hold as stated in the police or court document, such as 2027-03-31", Set: setUntil(func(req holdRequest) *int64 { return &req.UntilMs })},
	{Field: listfile.Field{Name: "direction", Titles: "方向"}, Set: rejectReceivedHold},
}

// rejectReceivedHold returns an error if a table row describes a hold that another institution
// requested.
func rejectReceivedHold(_ holdRequest, direction string) error {
	if direction == "received" || direction == "本机构收到" {
		return problem.Errorf("direction: this hold was requested by another institution; remove the line")
	}
	return nil
}

// WarningRequestForm is the form for a warning about suspicious orders. The caller sets the order
// numbers separately.
var WarningRequestForm = Form[warningRequest]{
	{Field: listfile.Field{Name: "partner", Required: true}, EnglishLabel: "Partner", ChineseLabel: chineseLabel("Partner"), FlagUsage: "the `institution` to warn (required)", Set: setText(func(req warningRequest) *string { return &req.Partner })},
	{Field: listfile.Field{Name: "code", Required: true}, EnglishLabel: "Risk type", ChineseLabel: chineseLabel("Risk type"), Set: setRiskType(func(req warningRequest) *uint32 { return &req.Code })},
	{Field: listfile.Field{Name: "note"}, EnglishLabel: "Message to the partner", ChineseLabel: chineseLabel("Message to the partner"), FlagUsage: "a note that explains your suspicion to the other institution; phone numbers and similar personal data are masked", Set: setNote(func(req warningRequest) *string { return &req.Words })},
}

// AcceptanceForm is the form that sets the limits for approving a partner's holds automatically:
// the largest amount and the longest duration.
var AcceptanceForm = Form[acceptanceRequest]{
	{Field: listfile.Field{Name: "partner", Required: true}, EnglishLabel: "Partner", ChineseLabel: chineseLabel("Partner"), Set: setText(func(req acceptanceRequest) *string { return &req.Partner })},
	{Field: listfile.Field{Name: "currency", Required: true}, EnglishLabel: "Currency", ChineseLabel: chineseLabel("Currency"), Default: "CNY", FlagUsage: "currency `code` (ISO 4217), such as CNY (required)", Set: setCurrency(func(req acceptanceRequest) *string { return &req.Currency })},
	{Field: listfile.Field{Name: "amount", Required: true}, EnglishLabel: "Maximum amount", ChineseLabel: chineseLabel("Maximum amount"), Example: "500.00", Set: setAmount(func(req acceptanceRequest) *int64 { return &req.Amount }, acceptanceRequest.GetCurrency)},
	{Field: listfile.Field{Name: "hours"}, EnglishLabel: "Maximum hours", ChineseLabel: chineseLabel("Maximum hours"), Type: "number", Default: "72", FlagUsage: "maximum length of an automatically approved hold, in hours (default 72)", Set: setHours(func(req acceptanceRequest) *uint32 { return &req.Hours })},
}

// ValidHoldRequest applies the node's validation to a hold request before it is sent.
func ValidHoldRequest(req *apiv1.AskHoldRequest) error {
	message := partner.NewHoldRequest(req)
	// The node assigns the hold's id (About) and the time later, so validate with stand-ins.
	message.About, message.AtMs = strings.Repeat("0", 2*partner.IDBytes), wallclock.Now().UnixMilli()
	if _, ok := risk.RiskTypeOf(uint16(req.Code)); !ok {
		return problem.Errorf("code: %d must be the number of a risk type (risknet codes)", req.Code)
	}
	if err := partner.Validate(message); err != nil {
		return err
	}
	return client.RefusePersonalOrderNumber(req.Order)
}
