package web

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

// legacyPartnerErrors translates errors about holds and warnings. Nodes running the previous
// release send these errors in English only, so the English texts must match that release exactly.
// Newer nodes send their own Chinese translation. Arguments appear in the same order in both
// languages, unless the Chinese text uses explicit indexes such as %[2]s.
var legacyPartnerErrors = []struct{ english, chinese string }{
	{"id: nobody has allowed this hold, or somebody has refused it since: hold nothing until a person allows it (risknet hold allow). risknet partner accept says what needs no person", "该止付请求尚未批准，或已被拒绝：批准之前请勿止付"},
	{"change: only %s can do that, which has asked for the hold", "只有发起请求的 %s 可以执行此操作"},
	{"answer: only %s can give it, which has the money", "只有持有资金的 %s 可以答复"},
	{"answer: %q does not answer a hold", "止付请求没有 %s 这种答复"},
	{"id: %s has not answered yet; to ask for something else, withdraw the request and ask again", "%s 尚未答复；如需更改，请撤回该请求后重新提出"},
	{"until: the money is held until %s already", "资金已止付至 %s，请选择更晚的日期"},
	{"until: you have asked for %s already, and wait for the answer; a later date can be asked for, and another reference", "已请求延长至 %s，正在等待答复；可以改为更晚的日期或更正文书编号"},
	{"id: the hold was withdrawn; ask for a new one", "该请求已撤回，请重新提出"},
	{
		"paid_by: the order was paid by a customer of %q, and %s asks; hold nothing: refuse with not_your_customer, or release what is held",
		"该订单由 %s 的客户付款，而请求方为 %s：请勿止付，并以“付款方不是请求机构的客户”为由拒绝；已止付的请解除",
	},
	{"paid_by: is missing; name the institution whose customer paid the order", "请填写订单由哪家机构的客户付款"},
	{"order_amount: is missing; give what the order was paid with", "请填写订单的支付金额"},
	{"amount: %d must be more than 0, and at most what was asked for (%d) and what the order was paid with (%d)", "止付金额须大于 0，且不得超过请求金额和订单金额"},
	{"until: must lie ahead, and not behind %s", "止付截止时间须晚于当前时间，且不晚于 %s"},
	{"reason: %q must be one of %v", "请选择原因"},
	{"id: no money is held yet; answer held or refused", "资金尚未止付，请答复已止付或拒绝"},
	{"id: the money is held until %s; release or return it", "资金已止付至 %s，请解除止付或退回付款方"},
	{"id: %s does not need the hold since %s; hold nothing, or release what is held", "%s 已于 %s 撤回请求：请勿止付，已止付的请解除"},
	{"id: you have withdrawn the request at %s; ask again if you need it", "该请求已于 %s 撤回，如仍需要请重新提出"},
	{"id: the request lapsed at %s without an answer; ask again if you need it", "该请求已于 %s 逾期失效，如仍需要请重新提出"},
	{"id: the request lapsed at %s without an answer; hold nothing, or release what is held. %s can ask again", "该请求已于 %s 逾期失效：请勿止付，已止付的请解除。%s 可以重新提出"},
	{"id: the hold is %s since %s, which ends it", "该请求已于 %[2]s 办结（%[1]s）"},
	{"id: %q is not %d hex digits in small letters", "编号无效"},
	{"at_ms: %d is not a time in milliseconds since 1970", "时间无效"},
	{"message: has %d bytes; at most %d are allowed", "消息过长：共 %s 字节，最多 %s 字节"},
	{"message: cannot be read; the partner's program may be too old or too new", "消息无法读取，双方程序版本可能不一致"},
	{"to: %s cannot say %q to %s", "%s 不能向 %[3]s 发送这种消息"},
	{"id: %q is not that of what is accepted from %s in %s", "编号与合作机构和币种不符"},
	{"%s: has %d bytes; at most %d are allowed, in UTF-8", "内容过长：共 %[2]s 字节，最多 %[3]s 字节（一个汉字为 3 字节）"},
	{"answer: %q is not known", "没有 %s 这种答复"},
	{"order: %d are given; a hold is for one", "每个止付请求只能针对一笔订单"},
	{
		"hours: %d must be from 1 to %d; for longer, give the reference of police or a court, and the date that it names",
		"止付时长须为 1 至 %[2]s 小时；如需更长，请填写公安机关或法院的文书编号及截止日期",
	},
	{"reference: is missing; money is held for more than %d hours only with that of police or a court", "止付超过 %s 小时须填写公安机关或法院的文书编号"},
	{"until: is missing or over; give the date that the reference names", "请填写文书载明的截止日期，且不得早于今天"},
	{"until: %s is more than %d days ahead; have police or the court prolong it then", "%s 距今超过 %s 天；届时请由公安机关或法院续期"},
	{"orders: %d are given; a warning names from 1 to %d", "每次通知须包含 1 至 %[2]s 笔订单，现有 %[1]s 笔"},
	{"orders: %q is named twice", "订单 %s 重复"},
	{
		"order: %q must be the number of one order: letters, digits and signs without blanks, at most %d bytes",
		"%s 不是单笔订单的有效订单号（仅限字母、数字和符号，不含空格，最多 %s 字节）",
	},
	{"currency: %q is not a currency of ISO 4217, such as CNY", "%s 不是 ISO 4217 币种代码，例如 CNY"},
	{"amount: %d must be more than 0, in minor units of the currency", "金额须大于 0"},
	{"code: %d must be the number of a risk type (risknet codes)", "请选择风险类型"},
	{"partner: is missing; name an institution", "请选择合作机构"},
	{"amount: %d must be 0 (none) or more, in minor units of the currency", "金额不得小于 0"},
	{"hours: %d must be from 1 to %d", "时长须为 1 至 %[2]s 小时"},
	{"id: the institution that has the money tells the merchant", "由持有资金的机构通知商户"},
	{"id: the hold is %s; there is a notice only while money is held", "只有在资金止付期间才有商户通知（当前状态：%s）"},
	{"answer: only %s can give it, which was warned", "只有收到通知的 %s 可以答复"},
	{"answer: %q must be seen, done or not_confirmed", "没有 %s 这种答复"},
	{"id: the warning is settled as %s since %s", "该通知已于 %[2]s 办结（%[1]s）"},
	{"id: the warning could be answered until %s", "答复期限已于 %s 届满"},
	{"result: %d must be the number of a handling result (risknet codes)", "请选择处理结果"},
	{"id: the warning was seen already", "该通知已标记为处理中"},

	// Other errors from clients and nodes
	{"order: %q was rounded by a spreadsheet; copy the whole number from the payment", "订单号 %s 已被电子表格四舍五入，请从原始交易记录复制完整订单号"},
	{"order: looks like a %s, which goes to no other institution; give the number of the order", "订单号看起来是个人信息，不能发送给其他机构，请填写订单号"},
	{"your institution is not live yet; until the hub has made it so, it can ask nobody for a hold and warn nobody", "本机构尚未正式上线，暂不能发出止付请求和风险交易通知"},
	{"partner: is your own institution; name another one", "不能选择本机构，请选择其他机构"},
	{"partner: %q has no node in this network; these institutions have one: %s", "%s 在网络中没有节点；可选择的机构有：%s"},
	{"id: there is no %s %q here; what ended more than %d days ago is deleted", "未找到该记录；办结超过 %[3]s 天的记录已删除"},

	{"id: %s waits for your answer, which settles the entry; give it with risknet hold or risknet warning, or on the page of the console", "%s 正在等待本机构答复，答复后该待办自动办结"},

	{
		"order: your institution has asked %s to hold %s of it, and waits for the answer (%s); withdraw that first, to ask otherwise",
		"本机构已请求 %s 就该订单止付 %s，正在等待答复（%s）；如需更改，请先撤回该请求",
	},
	{"reference: %s of the order are held already (%s); have that prolonged with the reference: risknet hold extend", "该订单已止付 %s（%s），请在该请求的页面凭文书申请延长"},
	{"paid_by: money of order %s is held for %s already, whose customer paid it as you have said; release that first if it was wrong", "订单 %s 已为 %s 止付，当时登记由其客户付款；如有误，请先解除"},
	{
		"amount: %s of order %s are held already for another request, or went back to the payer; hold no more than is left",
		"订单 %[2]s 已有 %[1]s 为另一请求止付或已退回付款方，请仅止付剩余金额",
	},
	{"currency: order %s was paid in %s, as you have said before, and this request is about %s; refuse it", "订单 %s 此前登记的支付币种为 %s，而该请求的币种为 %s，请拒绝"},
	{
		"until: without a person, money of %s is held for %d hours at most; hold it until %s, or have a person allow it",
		"未经人工批准，%s 的请求最多止付 %s 小时（至 %s）；如需更长，请由人工批准",
	},
	{"id: the money is wanted for longer by now than was allowed; look at the hold again", "对方现在要求更长的止付时间，请重新查看后再决定"},
	{"id: money of the order was held for another request already, and that needed no person; have a person allow this one: risknet hold allow", "该订单已为另一请求自动止付，本请求须由人工批准"},
	{"id: the same was asked for twice, and money is held for the other request (%s); refuse this one", "对方重复提出了同一请求，资金已为另一请求（%s）止付，请拒绝本请求"},
	{"id: it was refused; only a person can allow it after that", "该请求已被拒绝，只能由人工重新批准"},
	{"id: the money is wanted for longer by now than was refused; look at the hold again", "对方现在要求更长的止付时间，请重新查看后再决定"},
	{"until: without a person, money of %s is held for %d hours at most; have a person allow more", "未经人工批准，%s 的请求最多止付 %s 小时；如需更长，请由人工批准"},
	{"id: %d messages about this hold are enough; end it, and ask for a new one", "该请求的往来消息过多，请先结束，再重新提出"},
	{"id: a colleague or %s was faster; look at the hold again, which is %s now", "同事或 %s 刚刚已更新该请求（%s），请重新查看"},
	{
		"paid_by: %q has no node in this network. If a customer of %s paid the order, write %s; if not, hold nothing: refuse with not_your_customer",
		"%s 在网络中没有节点。若订单由 %s 的客户付款，请填写 %s；否则请勿止付，并以“付款方不是请求机构的客户”为由拒绝",
	},
	{"id: %s has asked again about this order; answer that request: %s", "%s 已就该订单重新提出请求，请答复新的请求：%s"},

	{"id: a colleague has settled the warning as %s at the same moment", "同事刚刚已将该通知办结（%s）"},

	// Reasons why a message has not been delivered to a partner
	{"%s has no node in the network now", "%s 目前在网络中没有节点"},
	{"node %s of %s takes no holds and warnings; have %s update it", "%[2]s 的节点 %[1]s 不支持止付请求和风险交易通知，请联系该机构升级"},
	{"%s does not have it yet", "%s 尚未收到"},
	{"node %s of %s does not answer", "%[2]s 的节点 %[1]s 没有应答"},
	{"node %s of %s has signed for %d of %d messages", "%[2]s 的节点 %[1]s 只签收了 %[4]s 条消息中的 %[3]s 条"},
	{"%s does not take it: %s", "%s 拒收：%s"},
	{"%s cannot take it yet: %s", "%s 暂时无法接收：%s"},
	{"node %s of %s has signed for another message", "%[2]s 的节点 %[1]s 签收的消息不符"},
}

// formatVerbs matches format verbs such as %s.
var formatVerbs = regexp.MustCompile(`%[a-z]`)

// partnerPatterns returns one regular expression per entry in legacyPartnerErrors. Each matches the
// English error and captures its arguments.
var partnerPatterns = sync.OnceValue(func() (list []*regexp.Regexp) {
	for _, f := range legacyPartnerErrors {
		parts := formatVerbs.Split(f.english, -1)
		for i := range parts {
			parts[i] = regexp.QuoteMeta(parts[i])
		}
		list = append(list, regexp.MustCompile(`(?s)^`+strings.Join(parts, `(.*?)`)+`$`))
	}
	return list
})

var chineseVerbs = regexp.MustCompile(`%(\[(\d)\])?s`)

// TranslatePartnerFault translates a node's error about a hold or a warning into Chinese. It
// returns an empty string if the error is not recognized.
func TranslatePartnerFault(text string) string {
	for i, pattern := range partnerPatterns() {
		values := pattern.FindStringSubmatch(text)
		if values == nil {
			continue
		}
		position := 0
		return chineseVerbs.ReplaceAllStringFunc(legacyPartnerErrors[i].chinese, func(verb string) string {
			position++
			valueIndex := position
			if number := chineseVerbs.FindStringSubmatch(verb)[2]; number != "" {
				_, _ = fmt.Sscan(number, &valueIndex)
			}
			return cmp.Or(partner.StateLabel(values[valueIndex]).Chinese(), values[valueIndex])
		})
	}
	return ""
}

// UndeliveredReason explains why the latest message about a hold or warning has not reached the
// partner yet.
func (l Locale) UndeliveredReason(message interface {
	GetWaits() string // returns the reason that the message is still waiting
	GetWaitsInChinese() string
}) string {
	if !l.Chinese {
		return message.GetWaits()
	}
	return cmp.Or(message.GetWaitsInChinese(), TranslatePartnerFault(message.GetWaits()), message.GetWaits())
}

// rewordOldRemedies words the remedies of earlier releases for the console. Their nodes name a flag
// in the text, and send no other wording.
func (l Locale) rewordOldRemedies(text string) string {
	button := fmt.Sprintf("or press “%s”", l.Translate("Do it anyway"))
	return strings.NewReplacer("or use --anyway", button, "or say --anyway", button).Replace(text)
}

// explainOldFieldErrors translates field errors that came without Chinese. text has one error per
// line. Lines without a translation are dropped.
func (l Locale) explainOldFieldErrors(text string) string {
	var hints []string
	for line := range strings.SplitSeq(text, "\n") {
		hint := l.Translate(line)
		if hint == line {
			hint = client.TranslateOldRejection(line)
		}
		if hint != "" {
			hints = append(hints, hint)
		}
	}
	return strings.Join(hints, "；")
}

// fieldsInText returns the fields of errors that have them only in their text, at the start of a line.
// Nodes of all releases send the error of an outcome or of a rejected record like that.
func fieldsInText(err error) (fields []string) {
	for line := range strings.Lines(err.Error()) {
		if name, _, hasColon := strings.Cut(line, ": "); hasColon && problem.IsFieldName(name) {
			fields = append(fields, name)
		}
	}
	return fields
}
