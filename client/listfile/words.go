package listfile

import (
	"cmp"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// wordMap inverts a map from canonical words to their space-separated synonyms.
func wordMap(synonyms map[string]string) map[string]string {
	words := map[string]string{}
	for canonical, texts := range synonyms {
		words[foldWord(canonical)] = canonical
		for _, text := range strings.Fields(texts) {
			words[foldWord(text)] = canonical
		}
	}
	return words
}

// foldWord normalises case, spaces, hyphens and character width.
func foldWord(text string) string { return risk.FoldWord(strings.TrimSpace(norm.NFKC.String(text))) }

// riskLevelsByWord maps words to risk levels, where 1 is the most severe. Words from finer scales, such as 较高
// (fairly high), are omitted because they fit none of the three levels clearly.
var riskLevelsByWord = wordMap(map[string]string{
	"1": "高 高级 严重 一 一级 壹级 1级 I I级 high severe critical grave level-1",
	"2": "中 中级 中等 二 二级 贰级 2级 II II级 medium mid middle moderate level-2",
	"3": "低 低级 轻微 三 三级 叁级 3级 III III级 low minor slight level-3",
})

// NormaliseLevel converts a word to a risk level: "high", 高 and 一级 all yield "1". Any other text is
// returned unchanged.
func NormaliseLevel(text string) string {
	if len(text) == 1 {
		return text
	}
	word := foldWord(text)
	for _, suffix := range []string{"", "风险", "风险等级", "_risk"} {
		if level, found := strings.CutSuffix(word, suffix); found && riskLevelsByWord[level] != "" {
			return riskLevelsByWord[level]
		}
	}
	return text
}

var paymentResults = wordMap(map[string]string{
	"approved": "approve success succeeded successful settled paid completed complete finished trade_success trade_finished " +
		"成功 交易成功 支付成功 付款成功 扣款成功 已支付 已付款 已完成 交易完成 批准 已批准 通过 已通过",
	"declined":        "decline rejected refused failed failure payerror 失败 交易失败 支付失败 付款失败 扣款失败 拒绝 已拒绝 未通过",
	"charged_back":    "chargeback charge_back secondchargeback second_chargeback 拒付 已拒付",
	"confirmed_fraud": "fraud fraudulent notificationoffraud notification_of_fraud 欺诈 确认欺诈 已确认欺诈 诈骗 盗刷",
	"confirmed_good":  "good not_fraud 非欺诈 非诈骗 排除欺诈 legitimate genuine false_positive 确认正常 已确认正常 误报",
	"unpaid":          "notpay trade_closed closed cancelled canceled 待支付 未支付 已取消 已撤销 已关闭 交易关闭",
	"refunded":        "refund 已退款 转入退款",
})

// reversalWords and openWords are the states of an unpaid order that was reversed, or can still be paid.
const (
	reversalWords = "reversed reversal void voided revoked 冲正 已冲正 冲正成功 撤销 已撤销 撤销成功"
	openWords     = "notpay unpaid waitbuyerpay userpaying accept 待支付 未支付 待付款 未付款 等待买家付款 支付中 用户支付中 " +
		"等待付款 等待支付 处理中 交易处理中 pending processing created new"
)

var reversals, openStates = wordSet(reversalWords), wordSet(openWords)

// IsReversal reports whether a result says that a payment was reversed or voided.
func IsReversal(text string) bool { return reversals[squeezeWord(text)] }

// IsOpenState reports whether an unpaid order can still be paid.
func IsOpenState(text string) bool { return openStates[squeezeWord(text)] }

// gatewayResults are further results, written without underscores. Unlike paymentResults, they never
// make a column's title a question: a column "error" or "captured" does not hold the result.
var gatewayResults = wordMap(map[string]string{
	"approved":       "authorised authorized accept accepted allow allowed pass captured sentforsettle settledexternally 放行 已结算 已清算",
	"declined":       "deny denied reject block blocked error insufficientfunds 拦截 余额不足",
	"confirmed_good": "legit nonfraud nofraud notfraud",
	"unpaid":         "expired unpaid waitbuyerpay userpaying 待付款 未付款 等待买家付款 支付中 用户支付中 超时关闭 订单关闭 已过期 " + reversalWords,
	"refunded":       "refundedexternally 全额退款 已全额退款",
	"charged_back":   "退单 已退单",
	"dispute_won": "chargebackreversed chargebackreversal chargebackwon disputewon won prearbitrationwon schemearbitrationwon " +
		"issuerresponsetimeframeexpired 拒付撤销 拒付已撤销 抗辩成功",
})

// squeezeWord makes SentForSettle and sent_for_settle the same word.
func squeezeWord(text string) string { return strings.ReplaceAll(foldWord(text), "_", "") }

// ParsePaymentResult returns the canonical payment result: approved, declined, charged_back,
// confirmed_fraud, confirmed_good, dispute_won, unpaid or refunded. It returns "" for unknown words.
func ParsePaymentResult(text string) string {
	if result := paymentResults[foldWord(text)]; result != "" {
		return result
	}
	return gatewayResults[squeezeWord(text)]
}

var stateTitle = regexp.MustCompile(`(?i)state|status|状态`)

// PaymentResult is like [ParsePaymentResult] for a cell of this column. A gateway's decision ACCEPT is an approval,
// but WeChat Pay's order state ACCEPT means that the payer is still to be charged.
func (c Column) PaymentResult(cell string) string {
	if strings.EqualFold(cell, "accept") && stateTitle.MatchString(c.Name) {
		return "unpaid"
	}
	return ParsePaymentResult(cell)
}

var inspectionResults = wordMap(map[string]string{
	"passed": "pass ok 合格 通过 已通过 正常 符合 无异常 未发现异常 巡检合格 巡检通过 巡检正常",
	"failed": "fail 不合格 未通过 不通过 异常 不符合 不正常 巡检不合格 巡检未通过 巡检异常",
})

// ParseInspectionResult returns passed or failed. It returns an empty string for unknown words.
func ParseInspectionResult(text string) string { return inspectionResults[foldWord(text)] }

var caseRoles = wordMap(map[string]string{
	"suspect": "嫌疑人 犯罪嫌疑人 嫌疑 涉案人 涉案人员 被举报人 offender fraudster",
	"victim":  "受害人 受害者 被害人 受骗人 被骗人 事主",
	"linked":  "关联人 关联 关联人员 关系人",
})

// NormaliseRole converts a word to a case role: suspect, victim or linked. Any other text is
// returned unchanged.
func NormaliseRole(text string) string { return cmp.Or(caseRoles[foldWord(text)], text) }
