package shared

import (
	"strings"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// inboxHeadings has plain headings for the event types whose own name is hard to understand. JSON
// output always has the event type itself.
var inboxHeadings = map[string]string{
	"word_lost_weight":  "reports weigh less",
	"complaint_passed":  "complaint forwarded",
	"complaints_passed": "complaints to open",
	"complaint_moved":   "complaint updated",
	"products_asked":    "products requested",
	"product_asked":     "product requested",
	"hold_longer":       "hold extension",
	"holds_conceded":    "holds withdrawn",
	"holds_doubted":     "holds to review",
	"token_key_new":     "new token key",
	"token_key_closed":  "own lists or exceptions lost their key",
	"link_passed":       "link request sent",
	"rules_braked":      "rules reverted",
	"own_rules_braked":  "own rules reverted",
	"members_braked":    "members reverted rules",
	"data_lost":         "own data missing",
	"allowed_reported":  "allowed subject reported",
	"inbox_full":        "inbox full: entries dropped",

	"own_control_ending": "own list or exception ends",
	"own_control_ended":  "own list or exception ended",
}

// InboxHeading returns the heading of an inbox entry with the given event type.
func InboxHeading(eventType string) string {
	heading, ok := inboxHeadings[eventType]
	if !ok {
		heading = strings.ReplaceAll(eventType, "_", " ")
	}
	return cli.Tr("%s", cli.Glossed(heading, glossedEvents[eventType]))
}

// glossedEvents is the code table of the event types.
var glossedEvents = cli.GlossedNames{
	"subject_listed":              "本机构客户被列入名单",
	"subject_suspended":           "本机构客户的名单记录已暂停",
	"subject_cleared":             "本机构客户已解除名单",
	"report_lifted":               "本机构报送的记录已被解除",
	"report_suspended":            "本机构报送的记录已被暂停",
	"report_resumed":              "本机构报送的记录已恢复",
	"reports_undone":              "清算机构已撤回本机构的报送",
	"word_lost_weight":            "本机构报送的权重已降低",
	"suspension_open":             "已暂停的名单记录待处理",
	"member_takes_back":           "机构多次撤回导入",
	"member_errors":               "机构差错较多",
	"member_silenced":             "机构的名单记录不再拦截交易",
	"link_asked":                  "请确认商户是否属于已报送案件",
	"link_requested":              "收单机构申请关联商户",
	"link_passed":                 "已申请关联商户",
	"link_entered":                "商户已关联至案件",
	"link_refused":                "商户关联申请已驳回",
	"link_ended":                  "商户关联已结束",
	"complaint_passed":            "申诉已提交清算机构",
	"complaints_passed":           "有待受理的申诉",
	"complaint_waits":             "申诉待答复",
	"complaint_late":              "申诉答复已逾期",
	"complaint_moved":             "申诉有新进展",
	"complaint_ended":             "申诉已办结",
	"products_asked":              "有待处理的产品开通申请",
	"product_asked":               "已申请开通产品",
	"product_decided":             "清算机构已处理产品申请",
	"hold_asked":                  "合作机构请求止付",
	"hold_longer":                 "合作机构请求延长止付",
	"hold_allowed":                "止付已批准，待执行",
	"hold_withdrawn":              "止付请求已撤回",
	"hold_answered":               "止付请求已获答复",
	"hold_lapsed":                 "止付请求逾期未获答复",
	"hold_ended":                  "止付已结束",
	"hold_ending":                 "止付即将到期",
	"hold_expired":                "止付已到期",
	"holds_conceded":              "止付请求已随申诉撤回",
	"holds_kept":                  "凭文书的止付仍保留",
	"holds_unmatched":             "止付未记录商户",
	"holds_doubted":               "止付待复核",
	"holds_not_theirs":            "合作机构请求止付非其客户的订单",
	"warning_received":            "收到风险交易通知",
	"warning_answered":            "风险交易通知已获答复",
	"escrow_possible":             "可对商户实施资金监管",
	"escrow_decide":               "资金监管待人工决定",
	"escrow_expiring":             "受监管商户的名单记录即将到期",
	"escrow_due":                  "监管资金待结算或退回",
	"escrow_suspended":            "资金监管已暂停",
	"escrow_ended":                "资金监管已结束",
	"escrow_needs_merchant":       "资金监管须重新录入商户",
	"payments_passed":             "已通过交易的收款方现被列入名单",
	"payments_can_go_on":          "被规则拦截的交易现可继续",
	"payments_cleared":            "已通过交易收款方的名单记录属于误报",
	"payments_stopped":            "被拦截的交易异常增多",
	"import_hits_payees":          "本机构导入的名单中有大量近期收款方",
	"listings_doubted":            "一批新增名单记录可能有误",
	"own_control_ending":          "自有名单或例外即将到期",
	"own_control_ended":           "自有名单或例外已到期",
	"exceptions_unneeded":         "本机构的部分例外已无必要",
	"allowed_reported":            "例外放行的主体有新的报送",
	"inbox_full":                  "待办已满，部分事项被丢弃",
	"rules_changed":               "规则已变更",
	"rules_braked":                "新规则已退回上一版",
	"own_rules_braked":            "自有规则已退回上一版",
	"rules_altered":               "规则的含义与所写不符",
	"outcomes_unmatched":          "交易结果找不到对应交易",
	"own_rules_lost":              "自有规则集已被覆盖",
	"token_key_new":               "令牌密钥已更换",
	"token_key_closed":            "自有名单或例外已随旧密钥失效",
	"members_braked":              "新规则集误拦正常交易",
	"rule_refuses_good_customers": "规则拦截的多为正常客户",
	"partner_suspended":           "合作机构已被暂停",
	"partner_exited":              "合作机构已退出网络",
	"partner_resumed":             "合作机构已恢复",
	"purposes_changed":            "本机构的数据用途已变更",
	"auditor_key_new":             "审计机构启用了新的加密密钥",
	"data_lost":                   "节点缺失自有数据",
	"data_restored":               "自有数据已从备份恢复",
	"steps_conflict":              "操作相互冲突",
}
