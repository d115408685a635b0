package console

import (
	"regexp"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// entryKind describes how the start page presents one kind of inbox entry, such as "hold_asked".
type entryKind struct {
	name                   string
	topic                  *entryTopic
	singular               phrase        // text for one entry
	plural                 phrase        // text for several entries; %d is their count
	button                 phrase        // text of the button
	defaultDeadline        time.Duration // time allowed if an entry has no deadline of its own
	showsEntriesSeparately bool          // the first few entries each get their own row
}

// phrase is a text in English and Chinese.
type phrase [2]string

// These patterns match a count followed by an English plural, so that withCount can substitute the
// singular if the count is 1.
var (
	pluralPattern    = regexp.MustCompile(`%d ((?:new |more )?[a-z]+)s\b`)
	pluralIesPattern = regexp.MustCompile(`%d ((?:new |more )?[a-z]+)ies\b`)
)

// withCount returns p in the page's language, with n substituted for %d.
func (l locale) withCount(p phrase, n int) string {
	english := p[0]
	if n == 1 {
		english = pluralPattern.ReplaceAllString(pluralIesPattern.ReplaceAllString(english, "%d ${1}y"), "%d $1")
	}
	return strings.ReplaceAll(l.localize(english, p[1]), "%d", explain.FormatNumber(n))
}

// entryTopic groups related kinds of inbox entries. name is used in URLs, badge is shown before
// each entry, and note is a hint common to the entries.
type entryTopic struct {
	name        string
	badge, note phrase
}

var (
	holdTopic    = &entryTopic{"holds", phrase{"Hold request", "止付请求"}, phrase{}}
	escrowTopic  = &entryTopic{"escrows", phrase{"Escrow", "资金监管"}, phrase{}}
	warningTopic = &entryTopic{"warnings", phrase{"Partner warning", "风险交易通知"}, phrase{}}
	// lookBackTopic covers payments that went through ("passed") before their payee was listed.
	lookBackTopic = &entryTopic{"passed", phrase{"Look-back", "回溯预警"}, phrase{"Delay settlement of any payments that have not settled yet", "尚未结算的交易请暂缓结算"}}
	// waitingComplaintTopic is complaintTopic with a reminder of the deadline.
	waitingComplaintTopic = &entryTopic{"complaints", phrase{"Complaint", "异议申诉"}, phrase{"If you miss the deadline, the listing has less effect", "逾期未处理，该报送效力将降低"}}
	complaintTopic        = &entryTopic{"complaints", waitingComplaintTopic.badge, phrase{}}
	customerTopic         = &entryTopic{"customers", phrase{"Your customers", "本机构客户"}, phrase{}}
	linkTopic             = &entryTopic{"links", phrase{"Moved merchants", "商户关联"}, phrase{}}
	reportTopic           = &entryTopic{"reports", phrase{"Your reports", "本机构报送"}, phrase{}}
	paymentTopic          = &entryTopic{"payments", phrase{"Payments", "交易"}, phrase{}}
	productTopic          = &entryTopic{"products", phrase{"Products", "产品"}, phrase{}}
	ruleTopic             = &entryTopic{"rules", phrase{"Rules", "规则"}, phrase{}}
	otherTopic            = &entryTopic{"others", phrase{"Notice", "通知"}, phrase{}}

	decideButton, viewButton, answerButton, openButton = phrase{"Decide", "处理"}, phrase{"Look", "查看"}, phrase{"Answer", "答复"}, phrase{"Open", "查看"}
)

const (
	oneMinute   = time.Minute
	threeHours  = 3 * time.Hour
	twelveHours = 12 * time.Hour
	sevenDays   = 7 * 24 * time.Hour
	thirtyDays  = 30 * 24 * time.Hour
)

var entryKinds = []entryKind{
	{"payments_stopped", paymentTopic, phrase{"More payments are stopped than usual", "被拦截的交易异常增多"}, phrase{"More payments are stopped than usual", "被拦截的交易异常增多"}, viewButton, oneMinute, true},
	{"data_lost", otherTopic,
		phrase{"A node has lost your own data", "节点丢失了本机构自有数据"},
		phrase{"Your nodes have lost own data %d times", "节点 %d 次丢失本机构自有数据"},
		viewButton, oneMinute, true},
	{"data_restored", otherTopic,
		phrase{"A node was restored from a backup", "节点已从备份恢复"},
		phrase{"Your nodes were restored from backups %d times", "节点 %d 次从备份恢复"},
		viewButton, oneMinute, true},
	{"steps_conflict", otherTopic,
		phrase{"Two of your nodes have accepted conflicting steps", "本机构的两个节点受理了相互冲突的操作"},
		phrase{"Your nodes have accepted conflicting steps %d times", "本机构的节点 %d 次受理了相互冲突的操作"},
		viewButton, threeHours, true},
	{"hold_asked", holdTopic, phrase{"Hold the money of an order", "止付一笔订单资金"}, phrase{"Hold the money of %d orders", "止付 %d 笔订单资金"}, decideButton, threeHours, true},
	{"hold_longer", holdTopic, phrase{"Police or a court want a hold extended", "公安或法院要求延长止付"}, phrase{"Police or a court want %d holds extended", "公安或法院要求延长 %d 笔止付"}, decideButton, threeHours, true},
	{"hold_allowed", holdTopic, phrase{"A hold was allowed: hold the money, then confirm it", "已批准止付：请止付资金并登记"}, phrase{"%d holds were allowed: hold the money, then confirm it", "已批准 %d 笔止付：请止付资金并登记"}, openButton, threeHours, true},
	{"hold_withdrawn", holdTopic, phrase{"A hold is not needed any more: release the money", "对方已撤回止付：请解除止付"}, phrase{"%d holds are not needed any more: release the money", "对方已撤回 %d 笔止付：请解除止付"}, openButton, threeHours, true},
	{"hold_ending", holdTopic, phrase{"A hold ends soon", "止付即将到期"}, phrase{"%d holds end soon", "%d 笔止付即将到期"}, viewButton, twelveHours, true},
	{"holds_doubted", holdTopic, phrase{"A merchant was cleared: review your holds", "商户的名单记录已解除：请复核止付请求"}, phrase{"%d merchants were cleared: review your holds", "%d 家商户的名单记录已解除：请复核止付请求"}, viewButton, threeHours, true},
	{"holds_kept", holdTopic, phrase{"A complaint succeeded, but holds ordered by police or a court remain", "异议成立，凭文书的止付未撤回"}, phrase{"%d complaints succeeded, but holds ordered by police or a court remain", "%d 起异议成立，凭文书的止付未撤回"}, viewButton, threeHours, true},
	{"holds_unmatched", holdTopic, phrase{"Holds may be affected by a successful complaint", "部分止付可能涉及已成立的异议"}, phrase{"Holds may be affected by %d successful complaints", "部分止付可能涉及 %d 起已成立的异议"}, viewButton, threeHours, true},
	{"holds_conceded", holdTopic, phrase{"Holds were withdrawn after a successful complaint", "异议成立，止付请求已撤回"}, phrase{"Holds were withdrawn after %d successful complaints", "%d 起异议成立，止付请求已撤回"}, viewButton, sevenDays, true},
	{"payments_passed", lookBackTopic, phrase{"%d payments passed before the payee was listed", "收款方被列入名单前已通过 %d 笔交易"}, phrase{"%d payees were listed after payments had passed", "%d 个收款方在交易通过后被列入名单"}, viewButton, threeHours, false},
	{"warning_received", warningTopic, phrase{"A partner warns of %d orders", "合作机构提示风险订单 %d 笔"}, phrase{"%d warnings from partners await an answer", "%d 份合作机构风险通知待答复"}, answerButton, twelveHours, true},
	{"holds_not_theirs", holdTopic, phrase{"A partner asks for holds on orders that were not paid by its customers", "合作机构请求止付的订单并非其客户支付"}, phrase{"%d partners ask for holds on orders that were not paid by their customers", "%d 家合作机构请求止付的订单并非其客户支付"}, viewButton, twelveHours, false},
	{"escrow_possible", escrowTopic, phrase{"You can withhold a reported merchant's funds until delivery", "可对一个被报送的商户启动资金监管"}, phrase{"You can withhold funds from %d merchants until delivery", "可对 %d 个被报送的商户启动资金监管"}, decideButton, threeHours, false},
	{"escrow_decide", escrowTopic, phrase{"Decide about %d orders in an escrow", "%d 笔监管订单待决定"}, phrase{"%d escrows await your decision", "%d 项资金监管待决定"}, decideButton, twelveHours, true},
	{"escrow_expiring", escrowTopic, phrase{"An escrow ends soon, because its listings expire", "名单记录即将到期，一项资金监管将随之结束"}, phrase{"%d escrows end soon, because their listings expire", "名单记录即将到期，%d 项资金监管将随之结束"}, viewButton, twelveHours, false},
	{"escrow_due", escrowTopic, phrase{"Pay out or return the funds for %d orders in an escrow", "%d 笔监管订单待结算或退回"}, phrase{"%d escrows have orders to pay out or return", "%d 项资金监管有订单待结算或退回"}, viewButton, twelveHours, false},
	{"escrow_ended", escrowTopic, phrase{"An escrow has ended: the merchant gets its money", "一项资金监管已结束：资金应结算给商户"}, phrase{"%d escrows have ended: the merchants get their money", "%d 项资金监管已结束：资金应结算给商户"}, viewButton, twelveHours, false},
	{"escrow_suspended", escrowTopic, phrase{"An escrow is suspended and accepts no new orders", "一项资金监管已暂停，不再接收新订单"}, phrase{"%d escrows are suspended and accept no new orders", "%d 项资金监管已暂停，不再接收新订单"}, viewButton, twelveHours, false},
	{"escrow_needs_merchant", escrowTopic, phrase{"The token key has changed: enter an escrow's merchant again", "令牌密钥已更换：请重新指定资金监管的商户"}, phrase{"The token key has changed: enter the merchants of %d escrows again", "令牌密钥已更换：请重新指定 %d 项资金监管的商户"}, viewButton, twelveHours, false},
	{"complaint_waits", waitingComplaintTopic, phrase{"A complaint about a report needs your response", "一起异议申诉待处理"}, phrase{"%d complaints about reports need your response", "%d 起异议申诉待处理"}, answerButton, twelveHours, true},
	{"complaint_late", complaintTopic, phrase{"Your response to a complaint is overdue", "一起异议申诉逾期未处理"}, phrase{"Overdue complaints that need your response: %d", "%d 起异议申诉逾期未处理"}, answerButton, oneMinute, true},
	{"complaints_passed", complaintTopic, phrase{"Institutions have forwarded complaints to you", "有机构提交的异议申诉待受理"}, phrase{"Institutions have forwarded complaints to you", "有机构提交的异议申诉待受理"}, openButton, twelveHours, false},
	{"products_asked", productTopic, phrase{"Acquirers have requested products", "有收单机构申请开通产品"}, phrase{"Acquirers have requested products", "有收单机构申请开通产品"}, openButton, twelveHours, false},
	{"subject_listed", customerTopic, phrase{"One of your customers was listed", "一个本机构客户被列入名单"}, phrase{"%d of your customers were listed", "%d 个本机构客户被列入名单"}, viewButton, twelveHours, false},
	{"link_asked", linkTopic, phrase{"Is one of your merchants part of a reported case?", "请确认一家本机构商户是否属于已报送案件"}, phrase{"Are %d of your merchants part of reported cases?", "请确认 %d 家本机构商户是否属于已报送案件"}, answerButton, twelveHours, false},
	{"link_requested", linkTopic, phrase{"An acquirer has found a reported merchant under a new number", "收单机构申请将新商户编号关联至案件"}, phrase{"Acquirers have found %d reported merchants under new numbers", "收单机构申请将 %d 个新商户编号关联至案件"}, decideButton, twelveHours, false},
	{"link_entered", linkTopic, phrase{"The hub has linked one of your merchants to a case", "清算机构已将一家本机构商户关联至案件"}, phrase{"The hub has linked %d of your merchants to cases", "清算机构已将 %d 家本机构商户关联至案件"}, viewButton, sevenDays, false},
	{"link_refused", linkTopic, phrase{"The hub has refused to link a merchant to a case", "清算机构已驳回商户关联申请"}, phrase{"The hub has refused to link %d merchants to cases", "清算机构已驳回 %d 项商户关联申请"}, viewButton, sevenDays, false},
	{"link_ended", linkTopic, phrase{"A merchant is no longer linked to a case", "商户与案件的关联已结束"}, phrase{"%d merchants are no longer linked to cases", "%d 家商户与案件的关联已结束"}, viewButton, sevenDays, false},
	{"link_passed", linkTopic, phrase{"You have asked the hub to link a merchant to a case", "已申请将商户关联至案件"}, phrase{"You have asked the hub to link %d merchants to cases", "已申请将 %d 家商户关联至案件"}, viewButton, thirtyDays, false},
	{"listings_doubted", reportTopic, phrase{"New listings may be wrong", "一批新增名单记录可能有误"}, phrase{"%d imports may be wrong", "%d 次批量导入可能有误"}, viewButton, threeHours, true},
	{"suspension_open", reportTopic, phrase{"Suspended listings await a decision", "已暂停的名单记录待处理"}, phrase{"%d suspensions of listings await a decision", "%d 项名单记录暂停待处理"}, viewButton, twelveHours, false},
	{"member_takes_back", reportTopic, phrase{"A member often takes back its imports", "一家机构多次撤回导入"}, phrase{"%d members often take back their imports", "%d 家机构多次撤回导入"}, viewButton, twelveHours, false},
	{"member_silenced", reportTopic, phrase{"A member's listings no longer stop payments", "一家机构的名单记录不再拦截交易"}, phrase{"The listings of %d members no longer stop payments", "%d 家机构的名单记录不再拦截交易"}, viewButton, twelveHours, false},
	{"import_hits_payees", reportTopic, phrase{"A list that you imported contains many recent payees", "本机构导入的名单中有大量近期收款方"}, phrase{"%d lists that you imported contain many recent payees", "本机构导入的 %d 份名单中有大量近期收款方"}, viewButton, threeHours, true},
	{"payments_can_go_on", paymentTopic, phrase{"%d payments stopped by rules can now proceed", "%d 笔被规则拦截的交易现可继续"}, phrase{"Payments stopped by rules can now proceed", "有被规则拦截的交易现可继续"}, viewButton, threeHours, false},
	{"payments_cleared", paymentTopic, phrase{"The payee of earlier payments was listed by mistake", "已通过交易收款方的名单记录属于误报"}, phrase{"%d listings of earlier payees were mistakes", "%d 条涉及已通过交易的名单记录属于误报"}, viewButton, sevenDays, false},
	{"subject_suspended", customerTopic, phrase{"The listing for one of your customers is suspended", "一个本机构客户的名单记录已暂停"}, phrase{"The listings for %d of your customers are suspended", "%d 个本机构客户的名单记录已暂停"}, viewButton, sevenDays, false},
	{"subject_cleared", customerTopic, phrase{"One of your customers is no longer listed", "一个本机构客户已解除名单"}, phrase{"%d of your customers are no longer listed", "%d 个本机构客户已解除名单"}, viewButton, sevenDays, false},
	{"report_lifted", reportTopic, phrase{"Someone else has lifted one of your listings", "本机构报送的一条记录已被解除"}, phrase{"Others have lifted %d of your listings", "本机构报送的 %d 条记录已被解除"}, viewButton, sevenDays, false},
	{"report_suspended", reportTopic, phrase{"The hub has suspended one of your listings", "本机构报送的一条记录已被暂停"}, phrase{"The hub has suspended %d of your listings", "本机构报送的 %d 条记录已被暂停"}, viewButton, sevenDays, false},
	{"report_resumed", reportTopic, phrase{"One of your listings is in force again", "本机构报送的一条记录已恢复"}, phrase{"%d of your listings are in force again", "本机构报送的 %d 条记录已恢复"}, viewButton, thirtyDays, false},
	{"reports_undone", reportTopic, phrase{"The hub has undone reports that you submitted", "清算机构已撤回本机构的报送"}, phrase{"The hub has undone %d of your imports", "清算机构已撤回本机构的 %d 次导入"}, viewButton, sevenDays, true},
	{"word_lost_weight", reportTopic, phrase{"Your reports now carry less weight", "本机构报送的权重已降低"}, phrase{"Your reports now carry less weight", "本机构报送的权重已降低"}, viewButton, sevenDays, false},
	{"hold_answered", holdTopic, phrase{"A partner has answered your request", "合作机构已答复本机构的止付请求"}, phrase{"Partners have answered %d of your requests", "合作机构已答复本机构的 %d 份止付请求"}, viewButton, sevenDays, false},
	{"hold_lapsed", holdTopic, phrase{"Your request was not answered in time", "本机构的止付请求逾期未获答复"}, phrase{"%d of your requests were not answered in time", "本机构的 %d 份止付请求逾期未获答复"}, viewButton, sevenDays, false},
	{"hold_ended", holdTopic, phrase{"A hold that you have asked for has ended", "本机构请求的止付已结束"}, phrase{"%d holds that you requested have ended", "本机构请求的 %d 笔止付已结束"}, viewButton, sevenDays, false},
	{"warning_answered", warningTopic, phrase{"A partner has answered your warning", "合作机构已答复本机构的风险通知"}, phrase{"Partners have answered %d of your warnings", "合作机构已答复本机构的 %d 份风险通知"}, viewButton, sevenDays, false},
	{"complaint_moved", complaintTopic, phrase{"A complaint has a new step", "异议申诉有新进展"}, phrase{"%d complaints have new steps", "%d 起异议申诉有新进展"}, viewButton, sevenDays, false},
	{"complaint_ended", complaintTopic, phrase{"A complaint has ended", "异议申诉已办结"}, phrase{"%d complaints have ended", "%d 起异议申诉已办结"}, viewButton, sevenDays, false},
	{"complaint_passed", complaintTopic, phrase{"You have forwarded a complaint to the hub", "异议申诉已提交清算机构"}, phrase{"You have forwarded %d complaints to the hub", "%d 起异议申诉已提交清算机构"}, viewButton, thirtyDays, false},
	{"product_asked", productTopic, phrase{"You have asked the hub for a product", "已申请开通产品"}, phrase{"You have asked the hub for %d products", "已申请开通 %d 项产品"}, viewButton, thirtyDays, false},
	{"product_decided", productTopic, phrase{"The hub has decided on a product request", "清算机构已处理产品申请"}, phrase{"The hub has decided on requests for %d products", "清算机构已处理 %d 项产品申请"}, viewButton, sevenDays, false},
	{"exceptions_unneeded", customerTopic, phrase{"Some of your exceptions are no longer needed", "本机构的部分例外已无必要"}, phrase{"Some of your exceptions are no longer needed", "本机构的部分例外已无必要"}, viewButton, sevenDays, false},
	{"rule_refuses_good_customers", ruleTopic, phrase{"A rule is refusing mostly legitimate customers", "规则拦截的多为正常客户"}, phrase{"%d rules are refusing mostly legitimate customers", "%d 条规则拦截的多为正常客户"}, viewButton, twelveHours, true},
	// In the next two names, "braked" means that nodes automatically reverted new rules.
	{"members_braked", ruleTopic, phrase{"A new rule set is stopping legitimate payments", "新规则集误拦正常交易"}, phrase{"%d new rule sets are stopping legitimate payments", "%d 个新规则集误拦正常交易"}, viewButton, oneMinute, true},
	{"rules_braked", ruleTopic, phrase{"New rules stopped too many legitimate payments and were reverted", "新规则拦截正常交易过多，已退回上一版"}, phrase{"New rules stopped too many legitimate payments and were reverted", "新规则拦截正常交易过多，已退回上一版"}, viewButton, threeHours, true},
	{"purposes_changed", otherTopic, phrase{"The hub has changed the purposes for which you may use the data", "清算机构已变更本机构的数据用途"}, phrase{"The hub has changed the purposes for which you may use the data", "清算机构已变更本机构的数据用途"}, viewButton, threeHours, true},
	{"auditor_key_new", otherTopic, phrase{"An auditor has a new sealing key", "审计机构启用了新的加密密钥"}, phrase{"%d auditors have new sealing keys", "%d 家审计机构启用了新的加密密钥"}, viewButton, sevenDays, true},
	{"partner_suspended", otherTopic, phrase{"A partner is suspended", "一家合作机构已被暂停"}, phrase{"%d partners are suspended", "%d 家合作机构已被暂停"}, viewButton, twelveHours, true},
	{"partner_exited", otherTopic, phrase{"A partner has left the network", "一家合作机构已退出网络"}, phrase{"%d partners have left the network", "%d 家合作机构已退出网络"}, viewButton, sevenDays, true},
	{"partner_resumed", otherTopic, phrase{"A partner is no longer suspended", "一家合作机构已恢复"}, phrase{"%d partners are no longer suspended", "%d 家合作机构已恢复"}, viewButton, sevenDays, true},
	{"rules_changed", ruleTopic, phrase{"The rules have changed", "规则已变更"}, phrase{"The rules have changed %d times", "规则已变更 %d 次"}, viewButton, sevenDays, false},
}

// lookupEntryKind looks up an entry kind by name. It returns a generic kind for unknown names,
// which newer nodes may send.
func lookupEntryKind(kindName string) *entryKind {
	if i := slices.IndexFunc(entryKinds, func(k entryKind) bool { return k.name == kindName }); i >= 0 {
		return &entryKinds[i]
	}
	name := phrase{strings.ReplaceAll(kindName, "_", " "), kindName}
	return &entryKind{kindName, otherTopic, name, name, viewButton, sevenDays, false}
}

// describeEntry returns a one-sentence description of an inbox entry.
func (l locale) describeEntry(e *apiv1.InboxEntry) string {
	n := max(1, int(e.Count))
	if e.What == "payments_passed" || e.What == "payments_can_go_on" {
		n = int(e.Payments)
	}
	if e.Group != "" && n > 1 {
		return l.withCount(lookupEntryKind(e.What).plural, n)
	}
	return l.withCount(lookupEntryKind(e.What).singular, n)
}
