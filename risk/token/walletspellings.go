package token

import (
	"cmp"
	"strings"
	"unicode"
)

const hongKong = "港币|港幣|港元|香港|hk|hkd|hongkong"

// operatorsBySpelling maps each folded spelling to the operator's name.
var operatorsBySpelling = func() map[string]string {
	bySpelling := map[string]string{}
	// Each part of a spelling lists its alternatives.
	add := func(operator string, parts ...string) {
		for _, spelling := range combineSpellings(append(parts, "|wallet|ewallet|电子钱包|钱包|錢包")) {
			bySpelling[spelling] = operator
		}
	}
	add("wechatpayhk", "wechat|weixin|微信", "|pay|支付", hongKong)
	add("alipayhk", "alipay|支付宝|支付寶", hongKong)
	add("payme", "payme", "|by|from", "hsbc")
	add("payme", "hsbc|汇丰|滙豐|匯豐", "payme")
	add("liquidpay", "liquidpay")
	add("boost", "boost")
	add("tapgo", "tapgo|tapandgo|tapngo", "|拍住赏|拍住賞")
	add("tapgo", "拍住赏|拍住賞")
	return bySpelling
}()

func combineSpellings(parts []string) (spellings []string) {
	if len(parts) == 0 {
		return []string{""}
	}
	for _, rest := range combineSpellings(parts[1:]) {
		for first := range strings.SplitSeq(parts[0], "|") {
			spellings = append(spellings, first+rest)
		}
	}
	return spellings
}

// WalletOperatorOf returns the name of the operator that text spells, or "". The text may end with a note, as in
// 微信(港币钱包) or Boost (Malaysia).
func WalletOperatorOf(text string) string {
	brand, _, _ := strings.Cut(text, "(")
	return cmp.Or(operatorsBySpelling[foldSpelling(text)], operatorsBySpelling[foldSpelling(brand)])
}

// isOperatorSpelling reports whether a name that consists of lower-case letters and digits spells an operator with another name.
// It is fast enough for every check.
func isOperatorSpelling(folded string) bool {
	operator, isKnown := operatorsBySpelling[folded]
	return isKnown && operator != folded
}

func foldSpelling(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, text)
}
