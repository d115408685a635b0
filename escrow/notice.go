package escrow

import (
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// beijing is the time zone used throughout China.
var beijing = time.FixedZone("北京时间", 8*60*60)

// Notice returns the letter that an acquirer sends to its merchant about an escrow: why the money
// is kept, until when, and how to get it released. The letter does not reveal who reported the
// merchant. It also omits staff notes, which could reveal the reporter. The English letter uses the
// time zone of now, and the Chinese letter uses Beijing time.
func Notice(v *apiv1.Escrow, acquirer, contact string, now time.Time, chinese bool) string {
	riskType, isKnown := risk.RiskTypeOf(uint16(v.Code))
	texts, riskName, zone := englishNotice, riskType.English, now.Location()
	if chinese {
		texts, riskName, zone = chineseNotice, riskType.Chinese, beijing
	}
	formatMillis := func(ms int64) string { return time.UnixMilli(ms).In(zone).Format(texts.timeLayout) }
	var out strings.Builder
	if v.State == Ended {
		fmt.Fprintf(&out, texts.ended, formatMillis(v.EndedAtMs))
	} else {
		fmt.Fprintf(&out, texts.started, acquirer, formatMillis(v.StartedAtMs), v.Clause)
		if isKnown && !risk.IsSecretRisk(v.Code) {
			fmt.Fprintf(&out, texts.reportedRiskType, riskName)
		}
	}
	for _, sum := range v.Sums {
		formatAmount := func(minor int64) string { return partner.Amount(minor, sum.Currency) }
		fmt.Fprintf(&out, texts.sum, formatAmount(sum.TakenIn), formatAmount(sum.PaidOut), formatAmount(sum.Refunded+sum.Returned), formatAmount(sum.Open))
	}
	if v.State == Suspended {
		fmt.Fprintf(&out, texts.suspended, formatMillis(v.SuspendedUntilMs))
	}
	if v.State != Ended {
		fmt.Fprintf(&out, texts.decisionDeadline, formatMillis(v.DecideByMs))
		fmt.Fprintf(&out, texts.remedies, acquirer)
	}
	if contact != "" {
		fmt.Fprintf(&out, texts.contact, contact)
	}
	fmt.Fprintf(&out, "\n%s\n%s\n", acquirer, now.In(zone).Format(texts.dateLayout))
	return out.String()
}

// noticeTemplates holds the texts of a notice in one language. Each is a fmt format string or a time
// layout.
type noticeTemplates struct {
	started, reportedRiskType, ended, sum, suspended, decisionDeadline, remedies, contact string
	timeLayout, dateLayout                                                                string
}

var englishNotice = noticeTemplates{
	started: "Payment for your orders is withheld until the orders are delivered\n\nTo the merchant:\n\n" +
		"As of %[2]s, %[1]s pays you for an order only after delivery. This decision is based on your contract with us: %[3]s\n" +
		"Why: two independent sources, or an authority, report that your buyers' prepayments are at risk.\n",
	reportedRiskType: "Reported as: %s. This has not been proven.\n",
	ended:            "Payment for your orders is no longer withheld\n\nTo the merchant:\n\nThe escrow ended on %s. The remaining money will be paid out to you. This excludes money that is under a separate hold, or that we had already decided to return to the buyer. New orders are settled as usual.\n",
	sum:              "Taken into escrow: %s. Paid out to you: %s. Refunded or returned to buyers: %s. Open: %s.\n",
	suspended: "The reports do not apply at present. New orders are settled as usual. " +
		"Unless the reports apply again by %s, the escrow will end at that time.\n",
	decisionDeadline: "Deadline: by %s, our staff will decide whether to pay the open money out to you, return it to the buyers, or withhold it until a new date. The escrow ends earlier if the reports no longer apply.\n",
	remedies: "\nWhat you can do:\n" +
		"1. Deliver. An order is paid out when the buyer's payment institution or the carrier confirms its delivery. Send us the tracking number, and we will check with the carrier.\n" +
		"2. If you cannot deliver, refund the buyer. That closes the order.\n" +
		"3. If the reports are wrong, file a complaint with %s. If it succeeds, the escrow ends and the open money is paid out to you.\n",
	contact:    "Contact: %s\n",
	timeLayout: "2 January 2006, 15:04 MST", dateLayout: "2 January 2006",
}

var chineseNotice = noticeTemplates{
	started: "资金监管通知\n\n尊敬的商户：\n\n自 %[2]s起，%[1]s 对贵方的订单资金实行监管，订单确认送达后再予结算。本决定依据与贵方签订的收单协议：%[3]s\n" +
		"原因：两个独立来源或有权机关报送，消费者向贵方预付的资金存在风险。\n",
	reportedRiskType: "报送的风险类型：%s（尚待核实）。\n",
	ended:            "资金监管解除通知\n\n尊敬的商户：\n\n资金监管已于 %s结束。除另有止付或此前已决定退回付款人的订单外，未结资金将结算给贵方。新订单照常结算。\n",
	sum:              "纳入监管 %s，已结算 %s，已退还付款人 %s，未结 %s。\n",
	suspended:        "相关报送目前不再适用，新订单照常结算。如相关报送在 %s前未恢复，资金监管届时结束。\n",
	decisionDeadline: "期限：%s前，由人工决定将未结资金结算给贵方、退回付款人，或继续监管至新的日期。相关报送提前终止的，资金监管随之结束。\n",
	remedies: "\n解除途径：\n" +
		"1. 履约。付款人的支付机构或承运方确认送达后，该订单即予结算。请提供运单号，由我方向承运方核实。\n" +
		"2. 无法履约的，请向付款人退款，该订单随之办结。\n" +
		"3. 如报送有误，请向 %s 提出申诉。申诉成立的，资金监管结束，未结资金结算给贵方。\n",
	contact:    "联系方式：%s\n",
	timeLayout: "2006年1月2日 15:04（北京时间）", dateLayout: "2006年1月2日",
}
