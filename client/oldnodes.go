package client

import (
	"cmp"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// oldFieldErrorsInChinese translates field errors from nodes that run risknet's second release, which
// sends only English. Errors from newer nodes include their own Chinese text. The keys must match
// the old messages exactly, so they cannot be reworded.
var oldFieldErrorsInChinese = map[string]string{
	"contains something that is not a digit":                                              "含有非数字字符，请仅填写数字、空格和连字符",
	"is not 12 to 19 digits long":                                                         "长度不是 12 至 19 位，请填写完整卡号",
	"fails its check digit (Luhn)":                                                        "校验位不正确，请核对卡号",
	"fails its check digits (IBAN, mod 97)":                                               "IBAN 校验位不正确，请核对",
	"is not an IBAN and has no bank code":                                                 "既不是 IBAN，也没有银行代码，请填写 IBAN 或 银行代码/账号",
	"is not of two parts":                                                                 "应为“机构代码/编号”两部分",
	"has a slash":                                                                         "含有斜杠，请仅填写机构代码",
	"is longer than 64 bytes":                                                             "过长，请核对是否为单个标识",
	"stands for many banks (such as all city commercial banks)":                           "该代码对应多家银行，请填写具体银行的 BIC、名称或完整联行号",
	"is a domain that begins with a dot or a star":                                        "域名不应以点号或星号开头",
	"is a domain with an empty label":                                                     "域名中有连续的点号，请核对",
	"is a domain longer than 253 bytes, or with a label longer than 63":                   "域名过长，请核对",
	"is a domain with a character that no name has":                                       "域名含有不允许的字符，请核对",
	"is a domain that international names (UTS 46) do not allow":                          "国际化域名格式不正确，请核对",
	"is a domain that ends in a number":                                                   "域名以数字结尾；如为 IP 地址，请按 IP 类型报送",
	"has no @ with something on both sides":                                               "不是邮箱地址，请按 name@domain 填写",
	"has more than one @ outside quotes":                                                  "含有多个 @，请仅填写一个邮箱地址",
	"has a character before the @ that an address cannot have":                            "@ 之前含有不允许的字符，请核对",
	"has a quoted name that does not end before the @":                                    "@ 之前的引号不完整，请核对",
	"has an address literal in the place of a domain":                                     "@ 之后是 IP 地址，请按 IP 类型报送",
	"is an IBAN of a country that has none":                                               "该国家没有 IBAN，请填写 银行代码/账号",
	"is an IBAN with too few or too many characters for its country":                      "IBAN 位数不正确，请核对",
	"is not an IP address or prefix":                                                      "不是 IP 地址或网段，请核对",
	"has a zone":                                                                          "请去掉 % 及其后的内容",
	"is a prefix with host bits set":                                                      "网段的主机位应为零，请核对",
	"is not of a known form":                                                              "格式无法识别，请按“国家/证件/号码”或“name/名称”填写",
	"is not a Chinese identity number of 17 digits and a check character":                 "不是 18 位居民身份证号码，请核对",
	"is a Chinese identity number with an impossible date of birth":                       "身份证号码中的出生日期不存在，请核对第 7 至 14 位",
	"is a Chinese identity number that fails its check character (GB 11643)":              "身份证号码校验位不正确，请核对",
	"is a name without a letter":                                                          "名称中没有文字，请核对",
	"is a credit code with a character that none has (such as I, O, S, V or Z)":           "统一社会信用代码含有不允许的字符（如 I、O、S、V、Z），请核对",
	"is a credit code that fails its check character (GB 32100)":                          "统一社会信用代码校验位不正确，请核对",
	"does not begin with a country":                                                       "应以两位国家代码开头，如 CN",
	"contains something that is not part of a number":                                     "含有非号码字符，请仅填写号码，可带 + 号",
	"has no country code":                                                                 "缺少国家代码，请按 +86 138 0013 8000 填写；仅 11 位中国手机号可省略",
	"is not a number that its country could have given out":                               "不是有效号码，请核对国家代码和位数",
	"is a number that a spreadsheet has shortened":                                        "号码已被表格软件改为科学计数法，请将该列设为文本后重新导出",
	"has an apostrophe in its number":                                                     "号码中含有撇号，请去掉",
	"begins with a country that ISO 3166-1 does not have":                                 "国家代码不存在，请核对",
	"is a Hong Kong identity number that fails its check digit":                           "香港身份证号码校验位不正确，请核对",
	"ends in .0, as a spreadsheet writes a number":                                        "号码以 .0 结尾，请将该列设为文本后重新导出",
	"has a digit too few or too many for its country":                                     "位数不正确，请核对",
	"names a chain that this version does not know, and an address that does not tell it": "无法识别该链或钱包，请填写其简称，如 btc、tron、ecny",
	"fails its checksum":                                                                  "地址校验不通过，请核对字符及大小写",
	"is empty":                                                                            "为空，请填写",
	"is longer than 1024 bytes":                                                           "过长，请仅填写一个标识",
	"is longer than 4096 bytes":                                                           "过长，请仅填写一个网址",
	"is not UTF-8 text":                                                                   "编码无法识别，请将文件另存为 UTF-8",
	"contains a control character":                                                        "含有制表符、换行等控制字符，请仅填写一个标识",
	"contains a character that nobody sees":                                               "含有不可见字符，请手工重新输入",
	"is longer than 255 bytes in normal form":                                             "过长，请核对是否为单个标识",
	"is longer than 2048 bytes in normal form":                                            "网址过长，请改为报送其域名",
	"is not an absolute url":                                                              "不是完整网址，请以 https:// 等开头",
	"has no host":                                                                         "网址中没有主机名，请核对",
	"has a port that is not a number up to 65535":                                         "端口不正确，请更正或去掉",
	"contains a space or a backslash":                                                     "含有空格或反斜杠，请从浏览器地址栏复制",
	"has a host in brackets that is not an IPv6 address":                                  "方括号内不是 IPv6 地址，请核对",
	"does not tell its chain":                                                             "无法判断所属链或钱包，请按 链:地址 或 钱包名称:编号 填写，如 ltc:…、ecny:…",
	"has a chain that is not a short name of letters, digits and hyphens":                 "链的简称不正确，请按 链:地址 填写",
	"is not an address of its chain":                                                      "不是该链的地址，请核对",
	"names an asset that is held on several chains, and an address that is of none known": "该资产存在于多条链上，请填写链的名称",
	"has an address with characters that none has":                                        "地址含有不允许的字符，请仅填写字母和数字",
	"is larger than":                                                                      "过大，请拆分后分次报送",
	"is missing":                                                                          "未填写",
	"is not an amount":                                                                    "不是有效金额，请填写数字，小数点用“.”，如 12.50",
	"is not a time":                                                                       "不是有效时间，请按 2026-01-31 12:00 填写",
	"is not three capital letters (ISO 4217)":                                             "请填写三位币种代码，如 CNY",
	"is not four digits (ISO 18245)":                                                      "请填写四位商户类别码，如 5411",
	"is not two capital letters (ISO 3166)":                                               "请填写两位国家或地区代码，如 CN",
	"is not known":                                                                        "填写的值无法识别，请核对",
}

// TranslateOldRejection translates an error from risknet's second release into Chinese. It returns
// "" if no translation exists. Current errors, including [Reject], already contain Chinese.
func TranslateOldRejection(reason string) string {
	field, text, hasField := strings.Cut(reason, ": ")
	if refusal, err := risk.ParseRefusal(field); err == nil {
		return problem.Chinese(refusalHints[refusal])
	}
	field = cmp.Or(listfile.FieldName(field).Chinese(), field)
	for _, placeholder := range []token.NonIdentifyingReason{token.Placeholder, token.Unrouted, token.PublicSuffix, token.MailProvider} {
		if strings.HasPrefix(text, placeholder.String()) {
			return field + "：" + placeholder.Chinese() + "，" + placeholderHint(placeholder).Chinese()
		}
	}
	longest := ""
	for english := range oldFieldErrorsInChinese {
		if strings.Contains(reason, english) && len(english) > len(longest) {
			longest = english
		}
	}
	if longest == "" {
		return ""
	}
	if !hasField {
		return oldFieldErrorsInChinese[longest]
	}
	return field + "：" + oldFieldErrorsInChinese[longest]
}

// updateOrAskAnother is the remedy for a node that is too old for a request.
var updateOrAskAnother = problem.Remedy("update it, or try another with --endpoint", "ask its operator to update it")

// hasUnknownFields reports whether a node refused a request because it is older than some of its fields.
func hasUnknownFields(err *CallError) bool {
	return err.IsInvalidRequest() && strings.Contains(err.Status.Message(), "fields that this node does not know")
}

// rewordRefusedLookUp explains the error of a node that does not know look-ups. The question is not sent again without
// its mark, because the node would count it as a payment.
func rewordRefusedLookUp(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if !ok || !callErr.IsInvalidRequest() || !strings.Contains(callErr.Status.Message(), "CheckRequest has field 10,") {
		return err
	}
	return problem.Errorf("endpoint: the node at %s runs an older release, which would count this look-up as a payment; %s",
		callErr.Address, updateOrAskAnother)
}

// rewordRefusedRefund explains the error of a node that does not know refunds.
func rewordRefusedRefund(err error) error {
	callErr, ok := errors.AsType[*CallError](err)
	if !ok || !callErr.IsInvalidRequest() || !strings.Contains(callErr.Status.Message(), "Payment has field 13,") {
		return err
	}
	return problem.Errorf("endpoint: the node at %s runs an older release, which cannot count refunds; %s",
		callErr.Address, updateOrAskAnother)
}

// lacksPolicyTrials reports whether a node refused a trial because it can try only rules.
func lacksPolicyTrials(err *CallError) bool {
	return hasUnknownFields(err) && strings.Contains(err.Status.Message(), "TryRulesRequest has")
}

// hasStaleScopes reports whether a node refused tokens that were made with outdated scopes. Nodes of all
// releases say so with these words.
func hasStaleScopes(err error) bool {
	return status.Code(err) == codes.FailedPrecondition && strings.Contains(err.Error(), "scopes_version: ")
}
