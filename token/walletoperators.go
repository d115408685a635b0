package token

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// Some wallets, such as K PLUS or the digital yuan, have a number at their operator instead of an
// address on a chain. The normal form of such a wallet is operator:number.

var (
	errWalletNumber = &fault{"has no number that is valid for a wallet", "write the wallet's name and its number, as in kplus:…", "不是有效的钱包编号，请填写钱包名称和编号，如 kplus:…"}
	errWalletNobody = &fault{"names no operator that has wallets", "write the wallet's name and its number, as in kplus:…", "无法判断是哪家钱包，请填写钱包名称和编号，如 kplus:…"}
)

// walletOperator is an operator that this version knows even without the directory of institution
// codes. Calling is the calling code of its country, and trunk the prefix of national calls.
type walletOperator struct {
	institution
	calling, trunk string
}

// operatorGroups has the operators by the country whose phone numbers they use. Each text has all
// names of one operator, and the normal form uses the first name. The first release treated each
// name as a different wallet, so a check looks up all of them.
var operatorGroups = []struct {
	calling, trunk string
	names          []string
}{
	{"", "", []string{
		"ecny e-cny dcep digital-yuan digital-rmb 数字人民币 数币",
		"alipay 支付宝 支付寶", "wechatpay wechat-pay wechat weixin 微信支付 微信", "unionpay union-pay 云闪付 银联云闪付",
		"paypal", "grabpay grab-pay grab", "octopus 八达通 八達通", "bocpay boc-pay 中银香港 中銀香港"}},
	{"+852", "", []string{
		"alipayhk alipay-hk 支付宝香港 香港支付宝 支付寶香港 港版支付宝 支付宝hk",
		"wechatpayhk wechat-pay-hk wechathk 微信支付香港 微信香港 香港微信 香港微信支付 微信香港钱包 微信支付hk", "payme"}},
	{"+853", "", []string{"mpay m-pay 澳门通 澳門通"}},
	{"+60", "0", []string{"touchngo touch-n-go tng tngd touchandgo touch-and-go 一触即通", "mypb"}},
	{"+62", "0", []string{"dana", "ovo", "gopay go-pay"}},
	{"+63", "0", []string{"gcash g-cash", "hellomoney hello-money", "maya paymaya"}},
	{"+65", "", []string{"changipay changi-pay 樟宜支付", "ocbc ocbc-digital 华侨银行", "paylah dbs-paylah"}},
	{"+66", "0", []string{"kplus k-plus kbank 开泰银行 泰国开泰银行", "truemoney true-money"}},
	{"+82", "0", []string{"kakaopay kakao-pay kakao", "naverpay naver-pay naver", "tosspay toss-pay toss"}},
	{"+84", "0", []string{"momo", "zalopay zalo-pay"}},
	{"+92", "0", []string{"nayapay naya-pay", "easypaisa", "jazzcash"}},
	{"+976", "", []string{"hipay hi-pay"}},
}

// walletOperators has the operators by each of their names, in the form of foldOperator.
var walletOperators = func() map[string]*walletOperator {
	byName := map[string]*walletOperator{}
	for _, country := range operatorGroups {
		for _, line := range country.names {
			operator := &walletOperator{calling: country.calling, trunk: country.trunk}
			for _, name := range strings.Fields(line) {
				if isASCII(name) {
					operator.names = append(operator.names, name)
				}
				byName[foldOperator(name)] = operator
			}
		}
	}
	return byName
}()

// foldOperator keeps only the letters and digits of a name, in lower case. So K PLUS and k-plus
// have the same result.
func foldOperator(name string) string {
	plain := true
	for i := 0; i < len(name) && plain; i++ {
		plain = 'a' <= name[i] && name[i] <= 'z' || isDigit(name[i])
	}
	if plain {
		return name
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, strings.ToLower(norm.NFKC.String(name)))
}

// operatorSuffixes are words that people write between the operator's name and the number.
var operatorSuffixes = []string{"钱包编号", "钱包账号", "钱包号", "电子钱包", "钱包", "錢包", "编号", "账号", "ewallet", "wallet", "id", "no"}

// parseOperator returns the name of an operator as in normal values, and the operator. The operator
// is nil if this version does not know it. The name is empty if the text cannot be the name of an
// operator.
func parseOperator(name string) (string, *walletOperator) {
	folded, known := lookupOperator(name)
	if known != nil {
		return known.names[0], known
	}
	if open := strings.IndexAny(name, "(（"); open >= 0 { // such as Touch 'n Go (Malaysia)
		for _, part := range []string{name[:open], name[open:]} {
			if _, known = lookupOperator(part); known != nil {
				return known.names[0], known
			}
		}
	}
	if isPlaceholder(folded) || genericNames[folded] || len(folded) > risk.MaxInstitutionNameBytes || strings.ContainsAny(name, `.@#*?="\`) {
		return "", nil
	}
	return folded, nil
}

// WalletOperator returns the normal form of the name of a wallet's operator, such as kplus for K PLUS.
// It is empty if the text cannot be such a name. isKnown reports whether this version knows the
// operator without the directory of institution codes.
func WalletOperator(name string) (normal string, isKnown bool) {
	normal, known := parseOperator(name)
	return normal, known != nil
}

func lookupOperator(name string) (folded string, operator *walletOperator) {
	folded = foldOperator(name)
	if operator = walletOperators[folded]; operator != nil {
		return folded, operator
	}
	for shorter := folded; ; {
		previous := shorter
		for _, end := range operatorSuffixes {
			if rest, hasSuffix := strings.CutSuffix(shorter, end); hasSuffix && rest != "" {
				shorter = rest
				break
			}
		}
		if operator = walletOperators[shorter]; operator != nil || shorter == previous {
			return folded, operator
		}
	}
}

// genericNames are words that people write before any number. They name no operator.
var genericNames = newSet("wallet", "ewallet", "id", "no", "number", "account", "acct", "phone", "mobile", "tel", "user", "userid", "uid", "address", "addr",
	"钱包", "錢包", "电子钱包", "钱包编号", "钱包账号", "钱包号", "钱包地址", "地址", "编号", "手机", "电话", "用户", "用户号", "数字钱包", "境外钱包")

// normaliseOperatorWallet returns the normal form of a wallet with the given operator and number.
// If this version does not know the operator, it may still be in the directory of institution
// codes. But then the number must consist mainly of digits. Otherwise, an address with a misspelt
// chain would be accepted as such a wallet.
func normaliseOperatorWallet(raw, name, number string) (string, error) {
	operator, known := parseOperator(name)
	if name == "" {
		return "", errWalletName
	}
	if operator == "" {
		return "", errWalletNobody
	}
	number = strings.TrimSpace(number)
	if !isASCII(number) {
		number = norm.NFKC.String(number)
	}
	plain := walletBrackets.Replace(joined(number))
	if isDigits(strings.TrimPrefix(plain, "+")) {
		number = known.nationalNumber(plain)
	} else if isShortened(number) {
		return "", errShortened
	}
	if known == nil && !isWalletNumber(number) {
		return "", errChainUnknown
	}
	if len(number) < minWalletDigits || !strings.ContainsAny(number, "0123456789") {
		return "", errWalletNumber
	}
	for i := range len(number) {
		if !isUnreserved(number[i]) && number[i] != '+' && number[i] != '=' {
			return "", errWalletNumber
		}
	}
	if len(raw) == len(operator)+1+len(number) && raw[len(operator)] == ':' && strings.HasPrefix(raw, operator) && strings.HasSuffix(raw, number) {
		return raw, nil
	}
	return operator + ":" + number, nil
}

var walletBrackets = strings.NewReplacer("(", "", ")", "")

// minWalletDigits is the shortest length of a wallet's number. Ports, years and serial numbers are
// shorter.
const minWalletDigits = 5

// isWalletNumber reports whether a text can be a number at an operator that this version does not
// know: it has only digits and letters, at least half of them digits, and is shorter than the
// addresses of chains.
func isWalletNumber(number string) bool {
	digits := 0
	for _, c := range []byte(strings.TrimPrefix(number, "+")) {
		switch {
		case isDigit(c):
			digits++
		case c|0x20 < 'a' || 'z' < c|0x20:
			return false
		}
	}
	return 2*digits >= len(number) && len(number) <= 24
}

// nationalNumber removes the calling code from a phone number of the operator's country. Most
// operators use the national phone number as the number of the wallet.
func (o *walletOperator) nationalNumber(number string) string {
	if o == nil || o.calling == "" {
		return number
	}
	for _, prefix := range []string{o.calling, "00" + o.calling[1:]} {
		if rest, hasCallingCode := strings.CutPrefix(number, prefix); hasCallingCode {
			return o.trunk + strings.TrimPrefix(rest, "0")
		}
	}
	if rest, hasCallingCode := strings.CutPrefix(number, o.calling[1:]); hasCallingCode && minNationalDigits <= len(rest) && len(rest) <= maxNationalDigits && rest[0] != '0' {
		return o.trunk + rest
	}
	return number
}

// The number of digits of a phone number, without the calling code and the trunk prefix.
const minNationalDigits, maxNationalDigits = 8, 10

// askWithCallingCode appends the tokens that a wallet has if its phone number is written with the
// country's calling code. The first release treated such a spelling as another wallet.
func (r *Keyring) askWithCallingCode(dst []risk.Asked, value string) []risk.Asked {
	name, number, _ := strings.Cut(value, ":")
	operator := walletOperators[name]
	if operator == nil || operator.calling == "" || !isDigits(number) || !strings.HasPrefix(number, operator.trunk) {
		return dst
	}
	number = number[len(operator.trunk):]
	if len(number) < minNationalDigits || len(number) > maxNationalDigits {
		return dst
	}
	var buffer [risk.MaxInstitutionNameBytes]byte
	for _, calling := range []string{operator.calling, operator.calling[1:]} {
		dst = ask(r, dst, risk.KindWallet, risk.Scope{}, append(append(append(append(buffer[:0], name...), ':'), calling...), number...))
	}
	return dst
}

// respellWalletAlone reads a wallet without a colon, such as K PLUS 0812345678, kplus/0812345678
// and 数字人民币0022000012345678. It does not change an address without a chain.
func respellWalletAlone(raw string) (string, error) {
	if !strings.ContainsFunc(raw, separatesOperator) {
		return raw, nil
	}
	if name, number, hasSlash := strings.Cut(raw, "/"); hasSlash && !strings.Contains(number, "/") {
		return normaliseOperatorWallet(raw, name, number)
	}
	const numberStart = "+0123456789"
	name, number := "", ""
	if at := strings.IndexAny(raw, numberStart); at > 0 {
		name, number = raw[:at], raw[at:]
	} else if end := strings.LastIndexAny(raw, numberStart); at == 0 { // such as 0812345678 (K PLUS)
		name, number = raw[end+1:], raw[:end+1]
	}
	if _, known := parseOperator(name); known == nil {
		return raw, nil
	}
	return normaliseOperatorWallet(raw, name, number)
}

// IsKnownWallet reports whether a wallet is an address on a known chain, or has an operator that this
// version knows. It is a quick test that does not read the whole value. It returns false for
// unusual spellings, even if the wallet is known.
func IsKnownWallet(raw string) bool {
	name, _, hasColon := strings.Cut(raw, ":")
	if !hasColon {
		return !strings.ContainsFunc(raw, separatesOperator)
	}
	_, known := chainOf[name]
	return known || chains[name] || walletOperators[name] != nil
}

// separatesOperator reports whether a character can separate an operator's name from a number. No
// address has such characters.
func separatesOperator(r rune) bool { return r >= utf8.RuneSelf || strings.ContainsRune(" /-(", r) }

// addOperator adds an institution of the directory as an operator of wallets.
func (c *Codes) addOperator(entry *risk.InstitutionCode, now int64) {
	if c.names[risk.KindWallet] == nil {
		c.names[risk.KindWallet] = map[string]institutionName{}
	}
	inst, retired := &institution{}, entry.Names[0].RetiredAt != 0
	add := func(name string, retired bool) {
		if _, taken := c.names[risk.KindWallet][name]; !taken && len(inst.names) < maxAskedNames {
			inst.names = append(inst.names, name)
			c.names[risk.KindWallet][name] = institutionName{inst, retired}
		}
	}
	for i, name := range entry.Names {
		written := strings.ToLower(name.Name)
		operator, known := parseOperator(written)
		if _, isChain := findChain(written); isChain || operator == "" || i > 0 && !name.AskedAt(now) {
			continue
		}
		add(operator, retired || name.RetiredAt != 0)
		if known != nil {
			for _, other := range known.names {
				add(other, false)
			}
		} else if hyphened := strings.ReplaceAll(written, " ", "-"); isChainName(hyphened) {
			add(hyphened, false) // the first release has written the name like this
		}
	}
}

// findOperator returns the operator of a wallet in normal form, from the directory or from the list
// of this version. An address on a chain has no operator.
func (c *Codes) findOperator(value string) (name institutionName, colon int) {
	colon = strings.IndexByte(value, ':')
	if colon < 0 || chains[value[:colon]] {
		return institutionName{}, -1
	}
	operator := value[:colon]
	if c != nil {
		if name, known := c.names[risk.KindWallet][operator]; known {
			return name, colon
		}
	}
	if known := walletOperators[operator]; known != nil {
		return institutionName{institution: &known.institution}, colon
	}
	return institutionName{}, colon
}
