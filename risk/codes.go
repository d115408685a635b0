package risk

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/problem"
)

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
	{1, "Fraudulent application", "虚假申请"},
	{2, "Credit card cash-out or rewards abuse", "套现、套积分"},
	{3, "Illegal or non-compliant business", "违法违规经营"},
	{4, "Selling stolen goods or transferring illicit funds", "销赃或协助转移赃款"},
	{5, "Trading, renting or lending bank or payment accounts", "买卖或租借银行（支付）账户"},
	{6, "Card skimming location (intentional)", "侧录点（恶意）"},
	{7, "Counterfeit card hotspot (intentional)", "伪卡集中使用点（恶意）"},
	{8, "Disclosure of account and transaction data", "泄露账户及交易信息"},
	{9, "Fraudulent business closure (bust-out)", "恶意倒闭"},
	{10, "Intentional split sales", "恶意分单"},
	{11, "Unauthorized terminal relocation", "移机"},
	{12, "High-risk merchant", "高风险商户"},
	{13, "Merchant collusion", "商户合谋欺诈"},
	{14, "Bankrupt or closed merchant", "破产或停业商户"},
	{15, "Coerced transaction", "强迫交易"},
	{17, "Frequent switching of payment service providers", "频繁变更服务机构"},
	{18, "Risk at an affiliated merchant", "关联商户涉险"},
	{19, "Trafficking in card data", "买卖银行卡信息"},
	{20, "Refusal to accept credit cards", "拒刷信用卡"},
	{21, "Surcharging", "转嫁手续费"},
	{22, "Sensitive payment data breach", "支付敏感信息泄露"},
	{23, "Terminal tampering", "非法改装终端"},
	{24, "Unauthorized terminal switch to another acquirer", "切机"},
	{25, "Unlicensed settlement (secondary clearing)", "二清"},
	{26, "MCC miscoding for lower fees", "套码"},
	{27, "Application under another person's identity", "冒用申请"},
	{28, "Card skimming location (unintentional)", "侧录点（非恶意）"},
	{29, "Money laundering", "洗钱行为"},
	{30, "Illegal foreign-exchange arbitrage", "套汇"},
	{31, "Evasion of foreign-exchange control", "逃汇"},
	{32, "Fraudulent purchase of foreign exchange", "骗汇"},
	{33, "Structuring (split payments)", "分拆交易"},
	{34, "Margin trading", "按金交易"},
	{35, "Listed by a domestic or foreign authority", "境内外有权机构发布名单"},
	{36, "Issuer-side risk", "发卡侧风险"},
	{37, "Malicious registration", "恶意注册"},
	{38, "Forged or altered negotiable instrument", "伪造、变造票据"},
	{39, "Forged or altered signature or seal", "伪造、变造签章"},
	{40, "Cross-border payments: fraudulent application, identity theft or impersonation", "跨境支付虚假、盗用或冒用申请"},
	{41, "Cross-border payments: customer with large or unusual payments", "跨境支付大额交易客户、异常客户"},
	{42, "Cross-border gambling", "跨境赌博"},
	{43, "Transferring cross-border gambling funds", "跨境赌博资金中转"},
	{44, "Counterfeit card hotspot (unintentional)", "伪卡集中使用点（非恶意）"},
	{45, "Illegal use of a terminal, online payment API or payment QR code", "受理终端（网络支付接口、收款码）挪作违法违规用途"},
	{46, "Gambling", "赌博"},
	{47, "Transferring gambling funds", "赌博资金中转"},
	{99, "Other", "其他"},
}

var handlingResults = []CodeName{
	{1, "Merchant agreement terminated", "终止合作"},
	{2, "Merchant onboarding declined", "拒绝拓展"},
	{3, "Settlement suspended", "暂停办理资金结算"},
	{4, "Account frozen", "冻结账户"},
	{5, "Settlement cycle changed", "调整结算周期"},
	{6, "Settlement delayed", "延迟资金结算"},
	{7, "Limit placed on incoming payments", "设置收款限额"},
	{8, "Card payments suspended", "暂停银行卡交易"},
	{9, "Terminal withdrawn or online payment API disabled", "收回受理终端（关闭网络支付接口）"},
	{10, "No action yet; monitoring continues", "暂未采取控制措施，持续关注客户"},
	{11, "Suspicious transaction report filed (AML)", "报送反洗钱可疑交易"},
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

// The Payment & Clearing Association of China (PCAC) has separate tables of risk types for
// merchants and for persons (个人风险类型), and their numbers overlap. For example, 04 is a stolen card
// for persons, but the sale of stolen goods for merchants. Listings and rules therefore add
// [PersonCodeOffset] to the numbers for persons.

// PersonCodeOffset is added to the number of a person's risk type, so 04 becomes code 1004.
const PersonCodeOffset = 1_000

// MaxPersonCode is the largest code of a person's risk type.
const MaxPersonCode = PersonCodeOffset + 99

// ProtocolOfPersonTypes is the first protocol in which listings may use the risk types for persons.
const ProtocolOfPersonTypes = 8

// PersonRiskTypes returns the PCAC's risk types for persons, in the order of their codes. The table
// has no code 1016.
func PersonRiskTypes() []CodeName { return slices.Clone(personTypes) }

// IsVictimType reports whether a risk code describes a victim. A listing with such a code must mark
// its subject as a victim. Such a listing never causes the victim's payments to be refused.
func IsVictimType(code uint16) bool { return slices.Contains(victimTypes, code) }

// victimTypes affects whether a listing is accepted, so it must be identical on all nodes. Changing
// it requires a new protocol.
var victimTypes = []uint16{1001, 1003, 1004, 1005, 1006, 1008, 1010, 1024, 1026, 1028}

// isValidCode reports whether a listing may have a code under a protocol.
func isValidCode(code uint16, protocol uint32) bool {
	return code <= MaxCode || protocol >= ProtocolOfPersonTypes && code > PersonCodeOffset && code <= MaxPersonCode
}

// validateCode refuses a code that is not valid under the given protocol.
func validateCode(code uint16, protocol uint32) error {
	switch {
	case protocol < 2 || isValidCode(code, protocol):
		return nil
	case protocol < ProtocolOfPersonTypes:
		return refuse(BadField, "code", "must be 0 to %d", MaxCode)
	}
	return refuse(BadField, "code", "must be 0 to %d, or %d to %d for a person's risk type", MaxCode, PersonCodeOffset+1, MaxPersonCode)
}

// validateVictimRole refuses a listing that has a victim's risk code but does not mark its subject
// as a victim. The subject's role in the fraud is stored in body.Part. Older protocols accept any
// combination.
func validateVictimRole(item *Item, body *ListingBody, protocol uint32) error {
	if protocol >= ProtocolOfPersonTypes && IsVictimType(item.Code) && body.Part != CaseRoleVictim {
		return refuse(BadField, "role", "must be victim, because code %d is the risk type of a victim", item.Code)
	}
	return nil
}

var personTypes = []CodeName{
	{1001, "Fraudulent application (victim)", "虚假申请（受害人信息）"},
	{1002, "Fraudulent application (suspect)", "虚假申请（嫌疑人信息）"},
	{1003, "Counterfeit card (victim)", "伪卡（受害人信息）"},
	{1004, "Lost or stolen card (victim)", "失窃卡（受害人信息）"},
	{1005, "Card not received (victim)", "未达卡（受害人信息）"},
	{1006, "Card account takeover (victim)", "银行卡转移（受害人信息）"},
	{1007, "Unauthorized card use (suspect)", "盗用银行卡（嫌疑人信息）"},
	{1008, "Online card fraud (victim)", "银行卡网络欺诈（受害人信息）"},
	{1009, "Online card fraud (suspect)", "银行卡网络欺诈（嫌疑人信息）"},
	{1010, "Virtual account takeover (victim)", "虚拟账户被盗（受害人信息）"},
	{1011, "Virtual account takeover (suspect)", "盗用虚拟账户（嫌疑人信息）"},
	{1012, "Credit card cash-out (suspect)", "套现（嫌疑人信息）"},
	{1013, "Transferring illicit funds (money mule)", "协助转移赃款"},
	{1014, "Trading, renting or lending personal bank or payment accounts", "买卖或租借银行（支付）账户"},
	{1015, "Risk found in a special investigation", "专案风险信息"},
	{1017, "Promotion abuse or rate arbitrage", "套利行为"},
	{1018, "Issuer-side risk (person)", "发卡侧风险"},
	{1019, "Forged or altered negotiable instrument (person)", "伪造、变造票据"},
	{1020, "Forged or altered signature or seal (person)", "伪造、变造签章"},
	{1021, "Intentional nonpayment of ETC tolls (passenger vehicle)", "ETC恶意欠款（客车）"},
	{1022, "Intentional nonpayment of ETC tolls (truck)", "ETC恶意欠款（货车）"},
	{1023, "Fraudulently obtained ETC toll device (suspect)", "套取ETC设备（嫌疑人信息）"},
	{1024, "Fraudulently obtained ETC toll device (victim)", "套取ETC设备（受害人信息）"},
	{1025, "ETC toll risk found in a special investigation", "ETC专案风险信息"},
	{1026, "Cross-border gambling account (victim)", "跨境赌博账户（受害人）"},
	{1027, "Cross-border gambling payer account (suspected gambler)", "跨境赌博付款账户（参赌嫌疑人）"},
	{1028, "Cross-border gambling pass-through account (victim)", "跨境赌博资金中转账户（受害人）"},
	{1029, "Cross-border gambling pass-through account (suspected accomplice)", "跨境赌博资金中转账户（赌博庄家共同嫌疑人）"},
	{1030, "Cross-border gambling collection account (operator)", "跨境赌博收款账户（赌博庄家）"},
	{1031, "Telecom or online fraud", "电信网络诈骗"},
	{1099, "Other (person)", "其他"},
}

// CodeTable selects a table of risk types. The Payment & Clearing Association of China publishes
// one for merchants and one for persons.
type CodeTable uint8

// The tables. The zero value means unspecified, in which case numbers refer to the merchant table.
const (
	MerchantTable CodeTable = 1 + iota
	PersonTable
	codeTableCount
)

var codeTableNames = [codeTableCount]string{MerchantTable: "merchant", PersonTable: "person"}

func (t CodeTable) String() string { return nameOf(codeTableNames[:], uint8(t), "code table") }

// ParseCodeTable reads a table's name.
func ParseCodeTable(name string) (CodeTable, error) {
	n, err := parseName(codeTableNames[:], name, "code table")
	return CodeTable(n), err
}

// ParsedRiskType is the result of [ParseRiskType].
type ParsedRiskType struct {
	Code uint16
	// IsAmbiguous is set if no table was specified and the text could refer to either table. For a
	// name, it is set only if the person's risk type describes a victim, because a victim must not
	// be mistaken for a suspect.
	IsAmbiguous bool
}

// ParseRiskType parses the number of a risk type, its name in either language, or both, such as
// "04", "失窃卡（受害人信息）" or "04 失窃卡（受害人信息）". A number without a name is looked up in the given table.
func ParseRiskType(text string, table CodeTable) (ParsedRiskType, error) {
	normalised := normaliseRiskTypeName(text)
	digitCount := len(normalised) - len(strings.TrimLeft(normalised, "0123456789"))
	name := strings.TrimLeft(normalised[digitCount:], "-_:.,、/|)]")
	if n, err := strconv.ParseUint(normalised[:digitCount], 10, 16); err == nil {
		if name == "" || normalised[digitCount:] == ".0" { // spreadsheets write 4 as 4.0
			return findTypeByNumber(text, uint16(n), table)
		}
		if codes := codesByName[name]; len(codes) > 0 {
			index := slices.IndexFunc(codes, func(code uint16) bool { return code == uint16(n) || code == PersonCodeOffset+uint16(n) })
			if index < 0 {
				return ParsedRiskType{}, problem.Errorf("%q combines the number of one risk type with the name of another; see risknet codes", text)
			}
			return ParsedRiskType{Code: codes[index]}, nil
		}
	}
	return findTypeByName(text, codesByName[normalised], table)
}

func findTypeByNumber(text string, n uint16, table CodeTable) (ParsedRiskType, error) {
	if n > PersonCodeOffset && n <= MaxPersonCode || n < PersonCodeOffset && table == PersonTable {
		code := PersonCodeOffset + n%PersonCodeOffset
		if _, known := RiskTypeOf(code); !known {
			return ParsedRiskType{}, problem.Errorf("%q is not a risk type code for persons; see risknet codes", text)
		}
		return ParsedRiskType{Code: code}, nil
	}
	if n > MaxCode {
		return ParsedRiskType{}, unknownTypeError(text)
	}
	_, isPersonTypeToo := RiskTypeOf(PersonCodeOffset + n)
	return ParsedRiskType{Code: n, IsAmbiguous: table == 0 && isPersonTypeToo && n != 99}, nil // 99 means "other" in both tables
}

// findTypeByName picks one of the codes that match a name. It prefers merchant codes, unless table
// is PersonTable.
func findTypeByName(text string, codes []uint16, table CodeTable) (ParsedRiskType, error) {
	if len(codes) == 0 {
		return ParsedRiskType{}, unknownTypeError(text)
	}
	merchantCodes, personCodes := codes, []uint16(nil)
	if index := slices.IndexFunc(codes, func(code uint16) bool { return code > PersonCodeOffset }); index >= 0 {
		merchantCodes, personCodes = codes[:index], codes[index:]
	}
	switch {
	case len(merchantCodes) > 0 && (table != PersonTable || len(personCodes) == 0):
		return ParsedRiskType{Code: merchantCodes[0], IsAmbiguous: table == 0 && slices.ContainsFunc(personCodes, IsVictimType)}, nil
	case len(personCodes) == 1:
		return ParsedRiskType{Code: personCodes[0]}, nil
	}
	var names []string
	for _, code := range personCodes {
		riskType, _ := RiskTypeOf(code)
		names = append(names, riskType.Chinese)
	}
	return ParsedRiskType{}, problem.Errorf("%q could mean a victim or a suspect; write %s", text, strings.Join(names, " or "))
}

func unknownTypeError(text string) error {
	return problem.Errorf("%q is not a whole number from 0 to %d, nor the name of a risk type; run risknet codes for a list", text, MaxCode)
}

// codesByName maps a name, normalised by normaliseRiskTypeName, to its codes in ascending order.
var codesByName = func() map[string][]uint16 {
	names := map[string][]uint16{}
	add := func(code uint16, name string) {
		if name = normaliseRiskTypeName(name); !slices.Contains(names[name], code) {
			names[name] = append(names[name], code)
		}
	}
	for _, t := range riskTypes {
		for _, name := range append(strings.Split(t.Chinese, "、"), t.Chinese, t.English) {
			add(t.Code, name)
		}
	}
	for _, t := range personTypes {
		for _, name := range []string{t.Chinese, t.English, strings.Replace(t.Chinese, "信息）", "）", 1)} {
			add(t.Code, name)
		}
		if shortName, role, found := strings.Cut(t.Chinese, "（"); found && (strings.Contains(role, "受害人") || strings.Contains(role, "嫌疑人")) {
			add(t.Code, shortName)
		}
	}
	for _, t := range formerRiskTypeNames {
		add(t.code, t.english)
	}
	return names
}()

// normaliseRiskTypeName removes spaces, and converts letters to lower case. It also converts
// full-width characters to ASCII.
func normaliseRiskTypeName(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 0xff01 && r <= 0xff5e { // the full-width forms of ASCII
			r -= 0xff01 - '!'
		}
		if unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
}
