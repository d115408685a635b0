// Package walletname recognizes further spellings of wallet operators, such as WeChat港币钱包.
//
// They cannot become part of a wallet's normal form, because that would change the tokens of wallets that are
// already listed under these spellings.
package walletname

import (
	"cmp"
	"strings"
	"unicode"
)

const hongKong = "港币|港幣|港元|香港|hk|hkd|hongkong"

// operators maps each folded spelling to the operator's name.
var operators = func() map[string]string {
	bySpelling := map[string]string{}
	// Each part of a spelling lists its alternatives.
	add := func(operator string, parts ...string) {
		for _, spelling := range combine(append(parts, "|wallet|ewallet|电子钱包|钱包|錢包")) {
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

func combine(parts []string) (spellings []string) {
	if len(parts) == 0 {
		return []string{""}
	}
	for _, rest := range combine(parts[1:]) {
		for first := range strings.SplitSeq(parts[0], "|") {
			spellings = append(spellings, first+rest)
		}
	}
	return spellings
}

// Operator returns the name of the operator that text spells, or "". The text may end with a note, as in
// 微信(港币钱包) or Boost (Malaysia).
func Operator(text string) string {
	brand, _, _ := strings.Cut(text, "(")
	return cmp.Or(operators[fold(text)], operators[fold(brand)])
}

// IsAlias reports whether a name that consists of lower-case letters and digits spells an operator with another name.
// It is fast enough for every check.
func IsAlias(folded string) bool {
	operator, isKnown := operators[folded]
	return isKnown && operator != folded
}

func fold(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, text)
}
