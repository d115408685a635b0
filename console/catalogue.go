package console

import (
	"maps"

	"github.com/risknet/risknet/fields"
)

// pageTextsInChinese maps the English texts of the pages to Chinese.
var pageTextsInChinese = mergeMaps(sharedTextsInChinese, riskInChinese, complaintsInChinese, hubInChinese, auditInChinese, inboxInChinese, permitsInChinese, partnersInChinese, riskTypeFormInChinese,
	mergeMaps(tableLabels...))

// tableLabels holds the Chinese field labels that package fields defines for holds, warnings and
// their forms.
var tableLabels = []map[string]string{fields.Hold.Labels(), fields.Warning.Labels(), fields.HoldRequestForm.Labels(), fields.WarningRequestForm.Labels(), fields.AcceptanceForm.Labels()}

func mergeMaps(parts ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

// sharedTextsInChinese translates the text that all pages share.
var sharedTextsInChinese = map[string]string{
	"Skip the menu":         "跳过菜单",
	"Menu":                  "菜单",
	"Node":                  "节点",
	"Find everything about": "全局查询",
	"Show a colleague:":     "同事打开本页：",
	"Colours:":              "外观：",
	"system":                "跟随系统",
	"light":                 "浅色",
	"dark":                  "深色",
	"Error":                 "出错",

	// Running tasks
	"Done: %d":       "已完成：%d",
	"Done: %d of %d": "已完成：%d / %d",
	"You can leave this page. The work goes on as long as the console is open.": "可以离开本页面；控制台关闭之前，该操作会继续进行。",
	"Refresh": "刷新",

	// Times
	"in %d days":       "%d 天后",
	"in %d h":          "%d 小时后",
	"in %d min":        "%d 分钟后",
	"just now":         "刚刚",
	"%d min ago":       "%d 分钟前",
	"%d h ago":         "%d 小时前",
	"yesterday, %s":    "昨天 %s",
	"overdue":          "已超时",
	"%d min left":      "剩 %d 分钟",
	"%d h %d min left": "剩 %d 小时 %d 分",
	"%d h left":        "剩 %d 小时",
	"%d days left":     "剩 %d 天",
	"by %s":            "截止 %s",

	// Names
	"%s has it":        "%s已认领",
	"your institution": "本机构",
	"institution %s":   "机构 %s",
}

// protocolTermsInChinese maps protocol terms, such as "step_up", to Chinese.
var protocolTermsInChinese = mergeMaps(generalWordsInChinese, complaintWordsInChinese, ledgerWordsInChinese, inboxWordsInChinese)

var generalWordsInChinese = map[string]string{
	"allow": "放行", "observe": "观察", "step_up": "核身", "limit": "限额", "delay_settlement": "延迟结算", "hold_funds": "冻结资金", "deny": "拒绝",
	"pre": "事前", "in": "事中", "post": "事后",
	"transaction_screening": "交易筛查", "onboarding": "准入审核", "aml": "反洗钱", "investigation": "调查",
	"qr_static": "静态条码", "qr_dynamic": "动态条码", "app": "APP", "web": "网页", "mini_program": "小程序", "pos": "POS", "ecny": "数字人民币", "transfer": "转账", "netsunion": "网联",
	"none": "未登记", "approved": "批准", "declined": "未通过", "charged_back": "拒付", "confirmed_fraud": "确认欺诈", "confirmed_good": "确认正常",
	"leader": "主节点", "voter": "投票节点", "follower": "跟随节点", "down": "无法连接",
	"member": "成员机构", "auditor": "审计机构", "hub": "清算机构", "on": "正式生效",
	"applied": "已申请", "vetted": "机构准入", "sandbox": "联调测试", "shadow": "生产验证", "signed": "协议签约", "live": "正式上线", "quarantined": "隔离", "suspended": "暂停", "exited": "已退出",
	"published": "已发布", "active": "生效中", "superseded": "已被取代", "rolled_back": "已回退",
	"black": "黑名单", "hint": "风险提示信息", "watch": "观察名单", "suspect": "涉案主体", "victim": "受害人", "linked": "关联主体",
	"listed": "已列入名单", "can_go_on": "可以继续", "risen": "风险升级", "lifted": "已撤出名单", "outweighed": "仍在名单中，但不影响交易",
	"pending_second": "待第二家机构报送", "review_due": "待复核", "renewed": "已续报", "expired": "已到期", "withdrawn": "已撤销", "lifted_error": "误报撤销", "undone": "已撤回",
	"domestic": "境内", "inbound": "外包内用", "outbound": "内包外用",
}
