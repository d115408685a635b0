package token

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// Some wallets, such as K PLUS or the digital yuan, are identified by an operator and a number
// rather than by a blockchain address. Their normal form is operator:number.

var (
	errWalletNumber     = newIdentifierError("has no valid wallet number; use the format operator:number, as in kplus:…")
	errWalletNoOperator = newIdentifierError("has no valid operator name; use the format operator:number, as in kplus:…")
)

// walletOperator is a built-in operator, which needs no entry in the directory of institution
// codes.
type walletOperator struct {
	institution              // holds the operator's names
	callingCode, trunkPrefix string
}

// operatorGroups lists the built-in operators by the country of their phone numbers. Each string
// contains all names of one operator, and the first name is the normal form. The first release
// treated each name as a different operator, so a check looks up all of them.
var operatorGroups = []struct {
	callingCode, trunkPrefix string
	names                    []string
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

// walletOperators indexes the built-in operators by each of their names, folded with foldOperator.
var walletOperators = func() map[string]*walletOperator {
	byName := map[string]*walletOperator{}
	for _, country := range operatorGroups {
		for _, line := range country.names {
			operator := &walletOperator{callingCode: country.callingCode, trunkPrefix: country.trunkPrefix}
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

// foldOperator lower-cases a name and keeps only its letters and digits, so that "K PLUS" and
// "k-plus" are equal.
func foldOperator(name string) string {
	isFolded := true
	for i := 0; i < len(name) && isFolded; i++ {
		isFolded = 'a' <= name[i] && name[i] <= 'z' || isDigit(name[i])
	}
	if isFolded {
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

// parseOperator returns the normalised name of an operator, or "" if the text cannot be such a
// name. It also returns the built-in operator of that name, if there is one.
func parseOperator(name string) (string, *walletOperator) {
	folded, builtin := lookupOperator(name)
	if builtin != nil {
		return builtin.names[0], builtin
	}
	if bracket := strings.IndexAny(name, "(（"); bracket >= 0 { // such as Touch 'n Go (Malaysia)
		for _, part := range []string{name[:bracket], name[bracket:]} {
			if _, builtin = lookupOperator(part); builtin != nil {
				return builtin.names[0], builtin
			}
		}
	}
	if isPlaceholder(folded) || genericNames[folded] || len(folded) > risk.MaxInstitutionNameBytes || strings.ContainsAny(name, `.@#*?="\`) {
		return "", nil
	}
	return folded, nil
}

// WalletOperator normalises the name of a wallet operator, so that K PLUS becomes kplus. It returns
// "" if the text cannot be such a name. isKnown reports whether the operator is built in.
func WalletOperator(name string) (normal string, isKnown bool) {
	normal, builtin := parseOperator(name)
	return normal, builtin != nil
}

func lookupOperator(name string) (folded string, operator *walletOperator) {
	folded = foldOperator(name)
	if operator = walletOperators[folded]; operator != nil {
		return folded, operator
	}
	for shorter := folded; ; {
		previous := shorter
		for _, suffix := range operatorSuffixes {
			if rest, hasSuffix := strings.CutSuffix(shorter, suffix); hasSuffix && rest != "" {
				shorter = rest
				break
			}
		}
		if operator = walletOperators[shorter]; operator != nil || shorter == previous {
			return folded, operator
		}
	}
}

// genericNames are general labels, such as "account", that precede a number. They do not
// identify an operator.
var genericNames = newSet("wallet", "ewallet", "id", "no", "number", "account", "acct", "phone", "mobile", "tel", "user", "userid", "uid", "address", "addr",
	"钱包", "錢包", "电子钱包", "钱包编号", "钱包账号", "钱包号", "钱包地址", "地址", "编号", "手机", "电话", "用户", "用户号", "数字钱包", "境外钱包")

// normaliseOperatorWallet returns operator:number. An operator that is not built in is accepted,
// because it may be in the directory of institution codes. Its number must then consist mainly of
// digits. Otherwise a blockchain address with a misspelt chain name would pass as a wallet number.
func normaliseOperatorWallet(raw, name, number string) (string, error) {
	operator, builtin := parseOperator(name)
	if name == "" {
		return "", errWalletName
	}
	if operator == "" {
		return "", errWalletNoOperator
	}
	number = strings.TrimSpace(number)
	if !isASCII(number) {
		number = norm.NFKC.String(number)
	}
	compact := bracketRemover.Replace(removeGroupSeparators(number))
	if isDigits(strings.TrimPrefix(compact, "+")) {
		number = builtin.nationalNumber(compact)
	} else if isScientificNotation(number) {
		return "", errScientificNotation
	}
	if builtin == nil && !isWalletNumber(number) {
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

var bracketRemover = strings.NewReplacer("(", "", ")", "")

// minWalletDigits is the minimum length of a wallet number. It rules out years, and most port
// numbers and row numbers.
const minWalletDigits = 5

// isWalletNumber reports whether number is plausible for an operator that is not built in. It must
// be alphanumeric, at least half digits, and shorter than a blockchain address.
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

// nationalNumber converts a phone number of the operator's country to its national form. Most
// operators use that form as the wallet number.
func (o *walletOperator) nationalNumber(number string) string {
	if o == nil || o.callingCode == "" {
		return number
	}
	for _, prefix := range []string{o.callingCode, "00" + o.callingCode[1:]} {
		if rest, hasCallingCode := strings.CutPrefix(number, prefix); hasCallingCode {
			return o.trunkPrefix + strings.TrimPrefix(rest, "0")
		}
	}
	if rest, hasCallingCode := strings.CutPrefix(number, o.callingCode[1:]); hasCallingCode && minNationalDigits <= len(rest) && len(rest) <= maxNationalDigits && rest[0] != '0' {
		return o.trunkPrefix + rest
	}
	return number
}

// The minimum and maximum number of digits in a phone number, without the calling code and the
// trunk prefix.
const minNationalDigits, maxNationalDigits = 8, 10

// appendCallingCodeTokens appends the tokens for the wallet's phone number written with the country
// calling code. The first release treated that spelling as a different wallet.
func (r *Keyring) appendCallingCodeTokens(dst []risk.TokenLookup, value string) []risk.TokenLookup {
	name, number, _ := strings.Cut(value, ":")
	operator := walletOperators[name]
	if operator == nil || operator.callingCode == "" || !isDigits(number) || !strings.HasPrefix(number, operator.trunkPrefix) {
		return dst
	}
	number = number[len(operator.trunkPrefix):]
	if len(number) < minNationalDigits || len(number) > maxNationalDigits {
		return dst
	}
	var buffer [risk.MaxInstitutionNameBytes]byte
	for _, callingCode := range []string{operator.callingCode, operator.callingCode[1:]} {
		dst = appendTokens(r, dst, risk.KindWallet, risk.Scope{}, append(append(append(append(buffer[:0], name...), ':'), callingCode...), number...))
	}
	return dst
}

// respellWalletWithoutColon parses spellings such as K PLUS 0812345678, kplus/0812345678 and
// 数字人民币0022000012345678. It returns a bare blockchain address unchanged.
func respellWalletWithoutColon(raw string) (string, error) {
	if !strings.ContainsFunc(raw, separatesOperator) {
		return raw, nil
	}
	if name, number, hasSlash := strings.Cut(raw, "/"); hasSlash && !strings.Contains(number, "/") {
		return normaliseOperatorWallet(raw, name, number)
	}
	const numberStart = "+0123456789"
	name, number := "", ""
	if numberIndex := strings.IndexAny(raw, numberStart); numberIndex > 0 {
		name, number = raw[:numberIndex], raw[numberIndex:]
	} else if end := strings.LastIndexAny(raw, numberStart); numberIndex == 0 { // such as 0812345678 (K PLUS)
		name, number = raw[end+1:], raw[:end+1]
	}
	if _, builtin := parseOperator(name); builtin == nil {
		return raw, nil
	}
	return normaliseOperatorWallet(raw, name, number)
}

// IsKnownWallet reports whether raw is an address on a supported chain or a wallet of a built-in
// operator. It is a fast approximation and returns false for unusual spellings.
func IsKnownWallet(raw string) bool {
	name, _, hasColon := strings.Cut(raw, ":")
	if !hasColon {
		return !strings.ContainsFunc(raw, separatesOperator)
	}
	_, known := firstReleaseChains[name]
	return known || chains[name] || walletOperators[name] != nil
}

// separatesOperator reports whether r can separate an operator's name from a number. Blockchain
// addresses do not contain these characters.
func separatesOperator(r rune) bool { return r >= utf8.RuneSelf || strings.ContainsRune(" /-(", r) }

// addOperator registers an institution from the directory as a wallet operator.
func (c *Codes) addOperator(entry *risk.InstitutionCodeEntry, now int64) {
	if c.names[risk.KindWallet] == nil {
		c.names[risk.KindWallet] = map[string]institutionName{}
	}
	inst, retired := &institution{}, entry.Names[0].RetiredAt != 0
	add := func(name string, retired, absorbed bool) {
		if _, exists := c.names[risk.KindWallet][name]; !exists && len(inst.names) < maxLookupNames {
			c.addName(risk.KindWallet, name, institutionName{inst, retired, absorbed})
		}
	}
	for i, name := range entry.Names {
		lowerName := strings.ToLower(name.Name)
		operator, builtin := parseOperator(lowerName)
		if _, isChain := findChain(lowerName); isChain || operator == "" || i > 0 && !name.NeedsLookupAt(now) {
			continue
		}
		add(operator, retired || name.RetiredAt != 0, name.IsAbsorbed)
		if builtin != nil {
			for _, alias := range builtin.names {
				add(alias, false, false)
			}
		} else if hyphenated := strings.ReplaceAll(lowerName, " ", "-"); isChainName(hyphenated) {
			add(hyphenated, false, false) // the first release's spelling of the name
		}
	}
}

// findOperator returns the operator of a normalised wallet, from the directory or the built-in
// list, and the index of the colon. The index is -1 for a blockchain address.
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
	if builtin := walletOperators[operator]; builtin != nil {
		return institutionName{institution: &builtin.institution}, colon
	}
	return institutionName{}, colon
}
