package web

import (
	"maps"
	"math"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// This file is the code table of protocol terms. Sentences are in the catalogue of package i18n.

func mergeMaps(parts ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

// ProtocolTermsInChinese maps protocol terms, such as "step_up", to Chinese.
var ProtocolTermsInChinese = mergeMaps(generalWordsInChinese, complaintWordsInChinese, ledgerWordsInChinese,
	inboxWordsInChinese)

var generalWordsInChinese = map[string]string{
	"allow":                 "放行",
	"observe":               "观察",
	"step_up":               "远程核身",
	"limit":                 "限额",
	"delay_settlement":      "延迟结算",
	"hold_funds":            "冻结资金",
	"deny":                  "拒绝",
	"pre":                   "事前",
	"in":                    "事中",
	"post":                  "事后",
	"transaction_screening": "交易筛查",
	"onboarding":            "准入审核",
	"aml":                   "反洗钱",
	"investigation":         "调查",
	"qr_static":             "静态条码",
	"qr_dynamic":            "动态条码",
	"app":                   "APP",
	"web":                   "网页",
	"mini_program":          "小程序",
	"pos":                   "POS",
	"ecny":                  "数字人民币",
	"transfer":              "转账",
	"netsunion":             "网联",
	"quick_pay":             "快捷支付",
	"direct_debit":          "代扣",
	"none":                  "未登记",
	"approved":              "已批准",
	"declined":              "已拒绝",
	"reversed":              "已冲正",
	"charged_back":          "拒付",
	"dispute_won":           "抗辩成功",
	"confirmed_fraud":       "确认欺诈",
	"confirmed_good":        "确认正常",
	"leader":                "主节点",
	"voter":                 "投票节点",
	"follower":              "跟随节点",
	"down":                  "无法连接",
	"member":                "成员机构",
	"auditor":               "审计机构",
	"hub":                   "清算机构",
	"on":                    "正式生效",
	"applied":               "已申请",
	"vetted":                "机构准入",
	"sandbox":               "联调测试",
	"shadow":                "生产验证",
	"signed":                "协议签约",
	"live":                  "正式上线",
	"quarantined":           "隔离",
	"suspended":             "暂停",
	"exited":                "已退出",
	"published":             "已发布",
	"active":                "生效中",
	"superseded":            "已被取代",
	"rolled_back":           "已回退",
	"black":                 "黑名单",
	"hint":                  "风险提示信息",
	"watch":                 "观察名单",
	"suspect":               "涉案主体",
	"victim":                "受害人",
	"linked":                "关联主体",
	"listed":                "已列入名单",
	"can_go_on":             "可以继续",
	"risen":                 "风险升级",
	"lifted":                "已解除",
	"outweighed":            "仍在名单中，但不影响交易",
	"pending_second":        "待第二家机构报送",
	"review_due":            "待复核",
	"renewed":               "已续报",
	"expired":               "已到期",
	"withdrawn":             "已解除",
	"lifted_error":          "误报解除",
	"undone":                "已撤回",
	"domestic":              "境内",
	"inbound":               "外包内用",
	"outbound":              "内包外用",
}

// ledgerWordsInChinese translates command outcomes and rejection reasons.
var ledgerWordsInChinese = map[string]string{
	"accepted":               "接受",
	"refused":                "拒绝",
	"created":                "新增",
	"unchanged":              "未变",
	"revised":                "修订",
	"extended":               "延期",
	"lifted":                 "解除",
	"kept":                   "存档",
	"resumed":                "恢复",
	"renewed":                "续期",
	"noted":                  "已登记",
	"erased":                 "已销毁",
	"restored":               "还原",
	"sealed":                 "已加密",
	"created_beside":         "另案新增",
	"shared":                 "并入已有案件",
	"malformed":              "格式错误",
	"unknown_key":            "密钥未知",
	"bad_signature":          "签名无效",
	"wrong_network":          "属于其他网络",
	"key_retired":            "密钥已停用",
	"too_new":                "时间超前",
	"too_old":                "已过期限",
	"bad_lifetime":           "有效期不当",
	"not_permitted":          "无权执行",
	"needs_cosigner":         "签名不足",
	"already_exists":         "已存在",
	"not_found":              "未找到",
	"ended":                  "已终止",
	"bad_field":              "字段有误",
	"bad_expiry":             "到期时间有误",
	"epoch_closed":           "令牌密钥已停用",
	"too_many":               "超过数量上限",
	"body_mismatch":          "内容与签名不符",
	"unsupported":            "当前协议不支持",
	"nothing_to_do":          "无需处理",
	"cleared":                "已作为误报解除",
	"as the ledger says":     "与账本一致",
	"not as the ledger says": "与账本不一致",
	"could not be read":      "无法读取",
	"hub":                    "清算机构",
	"member":                 "成员机构",
	"auditor":                "审计机构",
}

// inboxWordsInChinese translates the protocol terms shown in the inbox.
var inboxWordsInChinese = map[string]string{
	"subject_listed":              "本机构客户被列入名单",
	"subject_suspended":           "本机构客户的名单记录已暂停",
	"subject_cleared":             "本机构客户已解除名单",
	"report_lifted":               "本机构报送的记录已被解除",
	"report_suspended":            "本机构报送的记录已被暂停",
	"report_resumed":              "本机构报送的记录已恢复",
	"reports_undone":              "清算机构已撤回本机构的报送",
	"word_lost_weight":            "本机构报送的权重已降低",
	"payments_cleared":            "已通过交易收款方的名单记录属于误报",
	"complaint_passed":            "申诉已提交清算机构",
	"complaints_passed":           "有待受理的申诉",
	"products_asked":              "有待处理的产品开通申请",
	"product_asked":               "已申请开通产品",
	"product_decided":             "清算机构已处理产品申请",
	"granted":                     "已开通",
	"revoked":                     "已收回",
	"complaint_waits":             "申诉待答复",
	"complaint_late":              "申诉答复已逾期",
	"complaint_moved":             "申诉有新进展",
	"complaint_ended":             "申诉已办结",
	"payments_stopped":            "被拦截的交易异常增多",
	"listings_doubted":            "一批新增名单记录可能有误",
	"import_hits_payees":          "本机构导入的名单中有大量近期收款方",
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
	"payments_passed":             "已通过交易的收款方现被列入名单",
	"payments_can_go_on":          "被规则拦截的交易现可继续",
	"purposes_changed":            "本机构的数据用途已变更",
	"auditor_key_new":             "审计机构启用了新的加密密钥",
	"partner_suspended":           "合作机构已被暂停",
	"partner_exited":              "合作机构已退出网络",
	"partner_resumed":             "合作机构已恢复",
	"link_asked":                  "请确认商户是否属于已报送案件",
	"link_requested":              "收单机构申请关联商户",
	"link_passed":                 "已申请关联商户",
	"link_entered":                "商户已关联至案件",
	"link_refused":                "商户关联申请已驳回",
	"link_ended":                  "商户关联已结束",
	"link":                        "商户关联",
	"suspension_open":             "已暂停的名单记录待处理",
	"member_takes_back":           "机构多次撤回导入",
	"member_errors":               "机构差错较多",
	"member_silenced":             "机构的名单记录不再拦截交易",
	"new":                         "新事项",
	"taken":                       "处理中",
	"done":                        "已处理",
	"confirmed":                   "属实",
	"wrong":                       "不属实",
}

// complaintWordsInChinese translates the protocol terms for complaints.
var complaintWordsInChinese = map[string]string{
	"disputed":    "有异议",
	"amended":     "已减轻措施",
	"concede":     "认可申诉",
	"confirm":     "维持原报送",
	"ask_papers":  "要求补充材料",
	"send_papers": "材料已补充",
	"cancel":      "取消申诉",
	"uphold":      "维持名单记录",
	"amend":       "减轻措施",
	"overturn":    "解除名单记录",
	"share":       "开放内容查看",
}

// RiskTypeName returns the name of a risk code, or "" if it has none.
func (l Locale) RiskTypeName(code uint32) string {
	if code == client.InspectionCode {
		return l.Translate("{risk type}Failed inspection")
	}
	name, ok := risk.RiskTypeOf(uint16(min(code, math.MaxUint16)))
	if !ok {
		return ""
	}
	return l.Localize(name.English, name.Chinese)
}

// KindTitle returns the capitalized name of an identifier kind.
func (l Locale) KindTitle(kind string) string {
	name := l.SubjectLabel("", kind)
	if l.Chinese || name == "" {
		return name
	}
	if kind == risk.KindIP.String() {
		return strings.ToUpper(name)
	}
	return strings.ToUpper(name[:1]) + name[1:]
}

// TierText describes the strength of a listing's evidence.
func (l Locale) TierText(tier uint32) string {
	names := []string{
		l.Translate("suspected"),
		l.Translate("probable"),
		l.Translate("established by an investigation"),
		l.Translate("established by a court ruling or confession"),
	}
	return names[min(int(tier), len(names)-1)]
}

// StageTitle returns the name that the payment industry uses for a stage.
func (l Locale) StageTitle(stage risk.Stage) string {
	switch stage {
	case risk.StageApplied:
		return l.Translate("Applied")
	case risk.StageVetted:
		return l.Translate("Admission approved")
	case risk.StageSandbox:
		return l.Translate("Conformance test")
	case risk.StageShadow:
		return l.Translate("Shadow mode")
	case risk.StageSigned:
		return l.Translate("Contract signed")
	case risk.StageLive:
		return l.Translate("Live")
	}
	return l.TermLabel(stage.String())
}

// PurposesText lists purposes in the page's language.
func (l Locale) PurposesText(purposes risk.Purpose) string {
	var words []string
	for name := range strings.SplitSeq(purposes.String(), "+") {
		words = append(words, l.TermLabel(name))
	}
	return strings.Join(words, l.Translate("{cases}, "))
}
