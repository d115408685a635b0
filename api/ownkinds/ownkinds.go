// Package ownkinds explains the kinds of an institution's own data in Chinese.
package ownkinds

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

// inChinese has the kinds that a backup lists, by the name under which a node registers them.
var inChinese = map[string]string{
	"alerts":             "回溯提醒",
	"answers":            "决策记录",
	"brake":              "自动回退",
	"callers":            "调用方证书的有效期",
	"closed-days":        "已报送日",
	"complaints":         "待受理的异议申诉和产品申请",
	"confirmations":      "送达确认",
	"creditcodes":        "商户的统一社会信用代码",
	"drafts":             "草稿",
	"editors":            "默认可修改自有设置的证书",
	"escrows":            "资金监管",
	"exceptions":         "自定义例外",
	"findings":           "事后结论",
	"habits":             "交易习惯",
	"hints":              "导入拦截过多的提示",
	"holds-and-warnings": "止付和风险交易通知",
	"identity-checks":    "核身记录",
	"imports":            "导入记录",
	"inbox":              "待办",
	"links":              "商户关联",
	"outcomes":           "交易结果",
	"own-lists":          "自有名单",
	"own-rules":          "自有规则",
	"payers":             "自动回退所用的付款方",
	"payments":           "一年的交易笔数",
	"questions":          "清算机构的询问",
	"refusals":           "成员机构的拦截笔数",
	"steps":              "各节点最近的操作",
	"usual":              "最近一周的交易笔数",
	"watched":            "关注的商户",
}

// Text lists kinds. A kind of a later release has only its name.
func Text(kinds ...string) i18n.Text {
	glossed := make([]string, len(kinds))
	for i, kind := range kinds {
		glossed[i] = kind
		if chinese, isKnown := inChinese[kind]; isKnown {
			glossed[i] += "（" + chinese + "）"
		}
	}
	return i18n.Pair("%[1]s", "%[2]s", strings.Join(kinds, ", "), strings.Join(glossed, "、"))
}

// ReasonFirstCopy is the reason of an inbox entry data_lost if nothing was lost, but a new node is waiting for a copy.
const ReasonFirstCopy = "first_copy"

// IsOpenLossOfFindings reports whether an entry says that findings may be missing. Up to v0.7.0, it names only the outcomes.
func IsOpenLossOfFindings(e *apiv1.InboxEntry) bool {
	kinds := e.Loss.GetKinds()
	return e.State != "done" && e.Reason != ReasonFirstCopy && (slices.Contains(kinds, "findings") || slices.Contains(kinds, "outcomes"))
}
