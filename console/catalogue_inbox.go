package console

// inboxInChinese has the texts of the inbox.
var inboxInChinese = map[string]string{
	"Inbox":               "待办",
	"Escrow":              "资金监管",
	"Month":               "月报",
	"Month of the report": "报表月份",
	"To print":            "打印版",
	"No day of this month is closed. Days are closed from files of settled payments:":                "本月尚无已报送的日期。请用已清算交易的文件报送：",
	"transaction: several payments have this number; open the right one, and note the outcome there": "多笔交易使用此交易号；请打开所指的那一笔，并在其页面登记",
	"it was right":           "情况属实",
	"it was wrong":           "情况不属实",
	"payments: %d":           "涉及交易 %d 笔",
	"answer by %s":           "请于 %s 前答复",
	"the listing ends on %s": "名单记录将于 %s 终止",
	"What was done":          "已采取的措施",
	"Done":                   "处理完毕",
	"Open it again":          "重新打开",
	"Nothing waits for you.": "暂无待办事项。",
	"To take it back:":       "如需撤回：",
	"Only open entries":      "仅显示未处理事项",
	"Settled entries too":    "同时显示已处理事项",
	"Taken by":               "处理人",
	"Complaint":              "申诉",
	"Due":                    "答复期限",
	"Identifiers":            "标识",
	"Watch them":             "开始关注",
	"Be told when one of your customers is listed":           "本机构客户被列入名单时提醒我",
	"Customers of this kind that the inbox watches now: %d.": "该类客户现已关注 %d 个。",
	"Do it anyway":                        "仍要执行",
	"Leave out lines that cannot be read": "忽略无法识别的行",
	"How the complaint ended":             "申诉结果",
	"values: have lines that cannot be read, so nothing was changed; correct these lines, or tick the box below to leave them out": "有无法识别的行，未作任何更改：请更正，或勾选下方选项忽略这些行",
	"Watch nobody of this kind": "不再关注该类客户",
	"Enter one identifier a line, or a table with a header. The identifiers become tokens on this machine, and only your own nodes keep the tokens. The new list replaces the earlier one of the same kind.": "每行一个标识，或带表头的表格。标识在本机转换为令牌；令牌仅保存在本机构节点，并取代此前登记的同类客户。",
}

// inboxWordsInChinese translates the words of the protocol in the inbox.
var inboxWordsInChinese = map[string]string{
	"subject_listed": "本机构客户被列入名单", "subject_suspended": "本机构客户的名单记录已暂停", "subject_cleared": "本机构客户已解除名单",
	"report_lifted": "本机构报送的记录已被解除", "report_suspended": "本机构报送的记录已被暂停", "report_resumed": "本机构报送的记录已恢复",
	"reports_undone": "清算机构已撤回本机构的报送", "word_lost_weight": "本机构报送的权重已降低", "payments_cleared": "已通过交易收款方的名单记录属于误报",
	"complaint_passed": "申诉已提交清算机构", "complaints_passed": "有待受理的申诉", "products_asked": "有待处理的产品开通申请", "product_asked": "已申请开通产品", "product_decided": "清算机构已处理产品申请", "granted": "已开通", "revoked": "已收回", "complaint_waits": "申诉待答复", "complaint_late": "申诉答复已逾期", "complaint_moved": "申诉有新进展", "complaint_ended": "申诉已办结",
	"payments_stopped": "被拦截的交易异常增多", "listings_doubted": "一批新增名单记录可能有误", "import_hits_payees": "本机构导入的名单中有大量近期收款方", "exceptions_unneeded": "本机构的部分例外已无必要",
	"rules_changed": "规则已变更", "rules_braked": "新规则已退回上一版", "members_braked": "新规则集误拦正常交易", "rule_refuses_good_customers": "规则拦截的多为正常客户", "payments_passed": "已通过交易的收款方现被列入名单", "payments_can_go_on": "被规则拦截的交易现可继续",
	"purposes_changed": "本机构的数据用途已变更", "auditor_key_new": "审计机构启用了新的加密密钥", "partner_suspended": "合作机构已被暂停", "partner_exited": "合作机构已退出网络", "partner_resumed": "合作机构已恢复",
	"new": "新事项", "taken": "处理中", "done": "已处理", "confirmed": "属实", "wrong": "不属实",
}
