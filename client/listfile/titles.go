package listfile

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// FieldOf returns the field for a column title. For example, "Phone Number" and 手机号 both yield
// "phone".
func FieldOf(title string) string {
	name := NormaliseTitle(title)
	prefix, rest, found := strings.Cut(name, ".")
	if field := cmp.Or(fieldsByTitle[name], eventDateField(name)); field != "" {
		return field
	}
	if field := fieldsByTitle[rest]; found && field != "" {
		return prefix + "." + field
	}
	role, rest := splitNormalisedRole(name)
	if role == "" || rest == "" {
		return name
	}
	field := fieldsByTitle[rest]
	if field == "" {
		field = rest
	}
	mayBeDate := strings.HasPrefix(name, "to_") || strings.HasPrefix(name, "from_") // "to" usually means the payee, but not in to_date
	if _, isKind := fieldKind(field); isKind || strings.HasPrefix(role, "pay") && !mayBeDate {
		return role + field
	}
	return name
}

// NormaliseTitle normalises a title to lower case with underscores between words. It drops a trailing
// unit or bracketed note.
func NormaliseTitle(title string) string {
	name := strings.ToLower(strings.TrimSpace(norm.NFKC.String(title)))
	if i := strings.IndexByte(name, '('); i > 0 { // as in amount (RMB)
		name = name[:i]
	}
	if i := strings.IndexByte(name, '/'); i > 0 && slices.Contains(titleUnits, name[i+1:]) { // as in 金额/元
		name = name[:i]
	}
	name = strings.Join(strings.FieldsFunc(name, func(r rune) bool {
		return r == ' ' || r == '_' || r == '-' || r == '\u00a0'
	}), "_")
	return strings.TrimSuffix(name, ".")
}

// titleUnits are the units that may follow a slash in an amount title.
var titleUnits = strings.Fields("元 分 圆 人民币 人民币元 rmb cny yuan fen")

// fieldsByTitle maps common column titles to fields.
var fieldsByTitle = func() map[string]string {
	fields := map[string]string{}
	for field, names := range map[string]string{
		"role":           "角色 涉案角色 案件角色 当事人角色 人员角色 人员类型 人员类别",
		"phone":          "法人手机 法人手机号 联系人手机号 注册手机号 mobile mobile_no mobile_number mobile_phone phone_no phone_number tel telephone cellphone 手机 手机号 手机号码 电话 电话号码 联系电话 联系方式",
		"merchant":       "merchant_id merchant_no merchant_number merchant_code 商户 商户号 商户号码 商户编号 商户代码 特约商户编号",
		"company":        "credit_code uscc unified_social_credit_code 企业 公司 信用代码 社会信用代码 统一社会信用代码 营业执照号 营业执照号码",
		"person":         "法人证件号 法人证件号码 法人身份证 法人身份证号码 身份证件号码 id_card id_card_no id_number 身份证 身份证号 身份证号码 证件号 证件号码 法人身份证号",
		"agent":          "外包服务机构 外包机构 外包服务商 收单外包机构 收单外包服务机构 外包服务机构信用代码 外包服务机构统一社会信用代码",
		"card":           "card_no card_number bank_card pan 卡号 银行卡 银行卡号",
		"account":        "account_no account_number bank_account iban 账号 账户 帐号 银行账号 收款账号 结算账号",
		"email":          "e_mail mail email_address 邮箱 电子邮箱 邮件 邮箱地址",
		"device":         "device_id imei 设备 设备号 设备id 设备标识 设备编号",
		"terminal":       "terminal_id terminal_no tid 终端 终端号 终端编号",
		"store":          "store_id store_no shop_id 门店 门店号 门店编号",
		"ip":             "ip_address ip_addr client_ip ip地址",
		"domain":         "domain_name host hostname 域名",
		"url":            "link web_address 网址 链接 链接地址",
		"wallet":         "wallet_address crypto_address wallet_id wallet_no wallet_number 钱包 钱包地址 钱包编号 钱包账号 钱包号 钱包号码 钱包id",
		"mini_program":   "appid app_id 小程序 小程序id 小程序appid",
		"note":           "notes remark remarks comment comments description 备注 说明 描述",
		"reference":      "case_no case_id reference_no 案件编号 案件号 参考号",
		"listed":         "listed_on added_on 列入日期 列入时间 加入日期 加入时间",
		"expires":        "截止日期 expiry expiry_date expiration valid_until 到期日 有效期 有效期至",
		"code":           "风险类别 risk_code risk_type 风险代码 风险类型 风险类型代码",
		"level":          "risk_level 风险等级 等级",
		"amount":         "transaction_amount 金额 交易金额",
		"currency":       "ccy currency_code 币种 交易币种",
		"time":           "transaction_time 时间 交易时间",
		"transaction_id": "order_id order_no transaction_no 订单号 交易号 流水号 交易流水号",
		"mcc":            "商户类别码 行业类别码",
		"result":         "outcome 结果 交易结果 处理结果 巡检结果 检查结果 inspection_result",
		"next":           "next_inspection next_inspection_date next_date 下次巡检 下次巡检日期 下次巡检时间 下次检查日期",
		"decision_id":    "decision 决策编号",
	} {
		for _, name := range strings.Fields(names) {
			fields[name] = field
		}
	}
	return fields
}()

// dateFieldsByEvent maps an event such as "deleted" to the field for its date. A column title
// consists of the event and a suffix from dateTitleSuffixes, as in deleted_at.
var dateFieldsByEvent = indexFieldsByTitle(map[string]string{
	"delisted": "解除 移出 移除 撤销 撤出 撤回 删除 剔除 解除名单 移出名单 移除名单 撤出名单 出名单 移出黑名单 解除黑名单 解冻 解封 解禁 解控 解除冻结 解除管控 解除限制 " +
		"unblocked unblock unblocking unfrozen unfreeze unbanned unlisted delisting removed removal lifted revoked deleted",
	"expires": "到期 失效 过期 有效期截止 expired",
})

var dateTitleSuffixes = []string{"日期", "时间", "_on", "_at", "_date", "_time"}

// eventDateField returns the field for a title such as deleted_at, or "".
func eventDateField(name string) string {
	for _, word := range dateTitleSuffixes {
		if event, found := strings.CutSuffix(name, word); found && dateFieldsByEvent[event] != "" {
			return dateFieldsByEvent[event]
		}
	}
	return ""
}

// paymentTitles maps titles to fields in payment files only. In a blacklist, the same titles may
// mean something else.
var paymentTitles = indexFieldsByTitle(map[string]string{
	"channel":       "支付方式 支付场景",
	"scene":         "业务方向",
	"country":       "商户国家 收单国家 merchant_country",
	"payer_country": "付款国家 钱包国家 wallet_country",
})

// IsWithinOneTypo reports whether a and b differ by at most one typo: a missing, extra or wrong letter, or
// two adjacent letters swapped.
func IsWithinOneTypo(a, b string) bool {
	start := 0
	for start < min(len(a), len(b)) && a[start] == b[start] {
		start++
	}
	a, b = a[start:], b[start:]
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return len(a) <= 1 && len(b) <= 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
