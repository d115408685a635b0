package partner

// StateLabel is the name of a state or an answer. It is translated when it appears in a Chinese error
// message.
type StateLabel string

var chineseStateLabels = map[StateLabel]string{
	"asked": "待答复", "allowed": "已批准", "held": "已止付", "partly_held": "已部分止付", "refused": "已拒绝", "lapsed": "已失效", "released": "已解除", "returned": "已退回付款方", "expired": "期限届满",
	"done": "已处理", "not_confirmed": "未发现异常",
}

// Chinese returns the word in Chinese, or "" if there is no translation.
func (w StateLabel) Chinese() string { return chineseStateLabels[w] }
