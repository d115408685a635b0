package risk

import "slices"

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
	{1001, "Application with false data (victim)", "虚假申请（受害人信息）"},
	{1002, "Application with false data (suspect)", "虚假申请（嫌疑人信息）"},
	{1003, "Counterfeit card (victim)", "伪卡（受害人信息）"},
	{1004, "Lost or stolen card (victim)", "失窃卡（受害人信息）"},
	{1005, "Card that never arrived (victim)", "未达卡（受害人信息）"},
	{1006, "Bank card taken over (victim)", "银行卡转移（受害人信息）"},
	{1007, "Use of somebody else's bank card (suspect)", "盗用银行卡（嫌疑人信息）"},
	{1008, "Online fraud with a bank card (victim)", "银行卡网络欺诈（受害人信息）"},
	{1009, "Online fraud with a bank card (suspect)", "银行卡网络欺诈（嫌疑人信息）"},
	{1010, "Stolen virtual account (victim)", "虚拟账户被盗（受害人信息）"},
	{1011, "Use of somebody else's virtual account (suspect)", "盗用虚拟账户（嫌疑人信息）"},
	{1012, "Credit card cash-out (suspect)", "套现（嫌疑人信息）"},
	{1013, "Helping to move illicit money", "协助转移赃款"},
	{1014, "Trading, renting or lending own bank or payment accounts", "买卖或租借银行（支付）账户"},
	{1015, "Risk found in a special investigation", "专案风险信息"},
	{1017, "Arbitrage of offers or rates", "套利行为"},
	{1018, "Risk on the issuer's side of a person's card", "发卡侧风险"},
	{1019, "Person who forged or altered a negotiable instrument", "伪造、变造票据"},
	{1020, "Person who forged or altered a signature or seal", "伪造、变造签章"},
	{1021, "Deliberate toll debt (ETC), car", "ETC恶意欠款（客车）"},
	{1022, "Deliberate toll debt (ETC), lorry", "ETC恶意欠款（货车）"},
	{1023, "Toll device (ETC) obtained by fraud (suspect)", "套取ETC设备（嫌疑人信息）"},
	{1024, "Toll device (ETC) obtained by fraud (victim)", "套取ETC设备（受害人信息）"},
	{1025, "Toll risk (ETC) found in a special investigation", "ETC专案风险信息"},
	{1026, "Account for cross-border gambling (victim)", "跨境赌博账户（受害人）"},
	{1027, "Account that pays for cross-border gambling (suspected gambler)", "跨境赌博付款账户（参赌嫌疑人）"},
	{1028, "Account through which money for cross-border gambling moves (victim)", "跨境赌博资金中转账户（受害人）"},
	{1029, "Account through which money for cross-border gambling moves (suspected accomplice)", "跨境赌博资金中转账户（赌博庄家共同嫌疑人）"},
	{1030, "Account that collects money for cross-border gambling (organiser)", "跨境赌博收款账户（赌博庄家）"},
	{1031, "Telecom or online fraud", "电信网络诈骗"},
	{1099, "Other (person)", "其他"},
}
