package risk

import "slices"

// CodeName is a code of the Payment & Clearing Association of China (PCAC, 中国支付清算协会) with its
// names. The names are only for display; replicated data does not depend on them.
type CodeName struct {
	Code    uint16
	English string
	Chinese string
}

// RiskTypes returns the PCAC's merchant risk types (商户风险类型), in the order of their codes. Listings
// and rules use these codes. The table has no code 16. The risk types of persons are in
// [PersonRiskTypes].
func RiskTypes() []CodeName { return slices.Clone(riskTypes) }

// HandlingResults returns the PCAC's codes for measures taken against a risk (处理结果), such as
// terminating a contract.
func HandlingResults() []CodeName { return slices.Clone(handlingResults) }

// RiskTypeOf looks up a merchant or person risk code. It returns false if the code has no name.
// Such a code is still valid in a listing.
func RiskTypeOf(code uint16) (CodeName, bool) {
	types := riskTypes
	if code > PersonCodeOffset {
		types = personTypes
	}
	i, found := slices.BinarySearchFunc(types, code, func(c CodeName, code uint16) int { return int(c.Code) - int(code) })
	if !found {
		return CodeName{Code: code}, false
	}
	return types[i], true
}

// IsSecretRisk reports whether the law forbids telling a subject about a listing of this risk
// type. China's Anti-Money Laundering Law (反洗钱法) keeps reports of suspicious transactions
// confidential.
func IsSecretRisk(code uint32) bool { return code == 29 || code == 41 }

// ChannelName is one of the PCAC's source channels (信息来源渠道). A channel is the kind of organisation
// that supplied the information about a risk.
type ChannelName struct{ Code, English, Chinese string }

// SourceChannels returns the source channels that a report may specify.
func SourceChannels() []ChannelName { return slices.Clone(sourceChannels) }

var riskTypes = []CodeName{
	{1, "Application with false data", "虚假申请"},
	{2, "Credit card cash-out or points abuse", "套现、套积分"},
	{3, "Illegal or non-compliant business", "违法违规经营"},
	{4, "Selling stolen goods or helping to move illicit money", "销赃或协助转移赃款"},
	{5, "Trading, renting or lending bank or payment accounts", "买卖或租借银行（支付）账户"},
	{6, "Card skimming point (deliberate)", "侧录点（恶意）"},
	{7, "Place where many counterfeit cards are used (deliberate)", "伪卡集中使用点（恶意）"},
	{8, "Disclosure of account and transaction data", "泄露账户及交易信息"},
	{9, "Fraudulent closure of the business", "恶意倒闭"},
	{10, "Splitting one sale into several payments on purpose", "恶意分单"},
	{11, "Terminal moved away from its registered place", "移机"},
	{12, "High-risk merchant", "高风险商户"},
	{13, "Merchant that takes part in fraud", "商户合谋欺诈"},
	{14, "Bankrupt or closed merchant", "破产或停业商户"},
	{15, "Forced transaction", "强迫交易"},
	{17, "Frequent change of payment service provider", "频繁变更服务机构"},
	{18, "Risk at a related merchant", "关联商户涉险"},
	{19, "Trade in bank card data", "买卖银行卡信息"},
	{20, "Refusal of credit cards", "拒刷信用卡"},
	{21, "Merchant fee passed on to customers", "转嫁手续费"},
	{22, "Leak of sensitive payment data", "支付敏感信息泄露"},
	{23, "Illegally modified terminal", "非法改装终端"},
	{24, "Terminal switched to another acquirer without consent", "切机"},
	{25, "Settlement through an unlicensed intermediary", "二清"},
	{26, "False merchant category code for a lower fee", "套码"},
	{27, "Application in somebody else's name", "冒用申请"},
	{28, "Card skimming point (not deliberate)", "侧录点（非恶意）"},
	{29, "Money laundering", "洗钱行为"},
	{30, "Illegal foreign-exchange arbitrage", "套汇"},
	{31, "Evasion of foreign-exchange control", "逃汇"},
	{32, "Obtaining foreign exchange by fraud", "骗汇"},
	{33, "Payment split to stay below a limit", "分拆交易"},
	{34, "Margin trading", "按金交易"},
	{35, "On a list of a competent authority, domestic or foreign", "境内外有权机构发布名单"},
	{36, "Risk on the issuer's side", "发卡侧风险"},
	{37, "Malicious registration", "恶意注册"},
	{38, "Forged or altered negotiable instrument", "伪造、变造票据"},
	{39, "Forged or altered signature or seal", "伪造、变造签章"},
	{40, "Cross-border payments: false application, or a stolen or borrowed identity", "跨境支付虚假、盗用或冒用申请"},
	{41, "Cross-border payments: customer with large or unusual payments", "跨境支付大额交易客户、异常客户"},
	{42, "Cross-border gambling", "跨境赌博"},
	{43, "Moving money for cross-border gambling", "跨境赌博资金中转"},
	{44, "Place where many counterfeit cards are used (not deliberate)", "伪卡集中使用点（非恶意）"},
	{45, "Terminal, online payment interface or payee code put to illegal use", "受理终端（网络支付接口、收款码）挪作违法违规用途"},
	{46, "Gambling", "赌博"},
	{47, "Moving money for gambling", "赌博资金中转"},
	{99, "Other", "其他"},
}

var handlingResults = []CodeName{
	{1, "Contract with the merchant ended", "终止合作"},
	{2, "Merchant onboarding refused", "拒绝拓展"},
	{3, "Settlement suspended", "暂停办理资金结算"},
	{4, "Account frozen", "冻结账户"},
	{5, "Settlement cycle changed", "调整结算周期"},
	{6, "Settlement delayed", "延迟资金结算"},
	{7, "Limit set on incoming payments", "设置收款限额"},
	{8, "Bank card payments suspended", "暂停银行卡交易"},
	{9, "Terminal withdrawn, or online payment interface closed", "收回受理终端（关闭网络支付接口）"},
	{10, "No action yet; the customer is being monitored", "暂未采取控制措施，持续关注客户"},
	{11, "Reported as a suspicious transaction (anti-money-laundering)", "报送反洗钱可疑交易"},
	{99, "Other", "其他"},
}

var sourceChannels = []ChannelName{
	{"GA", "Police, prosecutors, courts and other administrative bodies", "公检法等外部行政机构"},
	{"RH", "The People's Bank of China and other regulators", "人民银行等监管机构"},
	{"HY", "A member of the association", "会员机构"},
	{"QS", "A clearing institution", "清算机构"},
	{"XH", "An alert from the association's risk model", "协会风险模型预警"},
	{"LHG", "The United Nations", "联合国"},
	{"OFAC", "The US Treasury's Office of Foreign Assets Control", "美国财政部海外资产控制办公室"},
	{"QT", "Other", "其他"},
}
