package risk

import "strconv"

var advicesInChinese = [adviceCount]string{
	Allow: "放行", Observe: "观察", StepUp: "远程核身", Limit: "限额", DelaySettlement: "延迟结算", HoldFunds: "冻结资金", Deny: "拒绝"}

// Chinese returns the advice in Chinese. It returns "" if the advice is invalid.
func (a Advice) Chinese() string {
	if !a.Valid() {
		return ""
	}
	return advicesInChinese[a]
}

// Chinese is like String, but in Chinese. It avoids temporary allocations, because it runs for
// every check that finds a listed subject.
func (w *Weight) Chinese() string {
	text := strconv.AppendInt(make([]byte, 0, 256), int64(w.Origins), 10)
	text = append(text, " 个独立来源"...)
	if w.Authority {
		text = append(text, "，含有权机构"...)
	}
	if w.Named { // the subject is identified only by its name
		text = append(text, "，仅凭名称识别"...)
	}
	if w.ReviewDue {
		text = append(text, "，有案件待复核"...)
	}
	text = strconv.AppendUint(append(text, "；可信度 "...), uint64(w.Confidence), 10)
	text = append(append(text, "/1000，最多可建议"...), w.AtMost.Chinese()...)
	text = strconv.AppendUint(append(text, "（共享策略 "...), uint64(w.Policy), 10)
	return string(append(text, "）"...))
}

// The default appeal instructions, used if a listing's reporter provides none.
var (
	defaultAppeal = AppealInstructions{
		How:    "Ask for the report to be looked at again, and say what is wrong with it.",
		Papers: "A document of identity, and what shows that the report is wrong.",
		Whom:   "The institution that showed you this notice; it passes the request on to the one that reported.",
		Days:   7,
	}
	defaultAppealInChinese = AppealInstructions{
		How:    "请提出复核申请，并说明报送信息中的错误。",
		Papers: "身份证明文件，以及能够证明报送有误的材料。",
		Whom:   "向您出示本通知的机构；由其转交报送机构处理。",
	}
)

// DefaultAppealInstructions returns the appeal instructions that apply if a reporter provides none.
func DefaultAppealInstructions() AppealInstructions { return defaultAppeal }

// Chinese translates the texts of [DefaultAppealInstructions]. Texts written by the reporter are left unchanged.
func (e AppealInstructions) Chinese() AppealInstructions {
	if e.How == defaultAppeal.How {
		e.How = defaultAppealInChinese.How
	}
	if e.Papers == defaultAppeal.Papers {
		e.Papers = defaultAppealInChinese.Papers
	}
	if e.Whom == defaultAppeal.Whom {
		e.Whom = defaultAppealInChinese.Whom
	}
	return e
}
