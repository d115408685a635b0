package token

import (
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// One identifier can have several spellings, such as John@example.org and john@example.org.
// Normalisation reduces them to one normal form, which is then hashed to a token.
//
// The normalisers of the first release treat some spellings as different values. They cannot
// change, because existing listings must still be found. Instead, the functions in this file unify
// the spelling before the normalisers run. Old and new programs therefore compute the same token
// for a value that is already in normal form.

// respellings maps each kind except person to the function that unifies its spelling. The first four kinds
// need no respelling, so they are merely validated.
var respellings = [risk.Kinds]func(raw string) (string, error){
	risk.KindMerchant:    refuseQuotationMarks,
	risk.KindTerminal:    refuseQuotationMarks,
	risk.KindStore:       refuseQuotationMarks,
	risk.KindMiniProgram: refuseQuotationMarks,
	risk.KindCompany:     respellCompany,
	risk.KindAgent:       respellCompany,
	risk.KindAccount:     respellAccount,
	risk.KindPhone:       respellPhone,
	risk.KindEmail:       respellEmail,
	risk.KindDevice:      respellDevice,
	risk.KindDomain:      respellDomain,
	risk.KindURL:         respellURL,
	risk.KindWallet:      respellWallet,
}

// validators refuse normalised values that are well-formed but cannot exist.
var validators = [risk.Kinds]func(value string) error{
	risk.KindPerson:  validateDocument,
	risk.KindCompany: validateDocument,
	risk.KindAgent:   validateDocument,
	risk.KindAccount: validateAccount,
	risk.KindPhone:   validatePhone,
}

func (s *Subject) respell(raw string) (string, error) {
	if trimmed := TrimQuotationMarks(raw); s.Kind != risk.KindEmail || strings.IndexByte(trimmed, '@') >= 0 { // keep the quotes of an e-mail address such as "a"@b
		raw = trimmed
	}
	if s.Kind == risk.KindPerson {
		return s.respellPerson(raw), nil
	}
	if respellKind := respellings[s.Kind]; respellKind != nil {
		return respellKind(raw)
	}
	return raw, nil
}

var (
	errScientificNotation = newIdentifierError("is a number that a spreadsheet has rounded to scientific notation; format the column as text, and export the list again")
	errApostrophe         = newIdentifierError("has an apostrophe in its number; remove the apostrophe")
)

// isScientificNotation reports whether value, or its part after the last slash, is in scientific notation,
// such as 6.22202E+18.
func isScientificNotation(value string) bool {
	n := len(value)
	if n < 4 || value[n-3] != '+' && value[n-2] != '+' {
		return false
	}
	plus := strings.LastIndexByte(value, '+')
	if plus < 2 || plus < len(value)-3 || value[plus-1]|0x20 != 'e' || !isDigits(value[plus+1:]) {
		return false
	}
	mantissa := afterLastSlash(value[:plus-1])
	return isDigits(strings.Replace(mantissa, ".", "", 1))
}

// respellEmail lower-cases the local part. RFC 5321, section 2.4, allows it to be case-sensitive,
// but in practice no provider has two mailboxes that differ only in case.
func respellEmail(raw string) (string, error) {
	isLowerASCII := raw[0] != '"'
	for i := 0; i < len(raw) && isLowerASCII; i++ {
		isLowerASCII = raw[i] < utf8.RuneSelf && !isCapital(raw[i])
	}
	if isLowerASCII {
		return raw, nil
	}
	atSign := strings.LastIndexByte(raw, '@')
	if atSign <= 0 {
		return raw, nil
	}
	local := norm.NFC.String(strings.ToLower(norm.NFC.String(raw[:atSign])))
	if len(local) > 2 && local[0] == '"' && indexAfterClosingQuote(local) == len(local) {
		if inner := unquoted(local[1 : len(local)-1]); !isAtom(inner) {
			local = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(inner) + `"`
		}
	}
	return local + "@" + lowerSharpS(raw[atSign+1:]), nil
}

// respellDomain refuses the marks that the normaliser would take for a part of an international name.
func respellDomain(raw string) (string, error) {
	if !isASCII(raw) && strings.ContainsFunc(raw, isMark) {
		return "", errNameChar
	}
	return lowerSharpS(raw), nil
}

// lowerSharpS replaces the capital ẞ with ß. Domain normalisation would turn ẞ into ss but keep ß,
// so one name would have two forms.
func lowerSharpS(name string) string { return strings.ReplaceAll(name, "ẞ", "ß") }

func respellURL(raw string) (string, error) {
	if isASCII(raw) {
		return raw, nil
	}
	scheme, rest, found := strings.Cut(raw, "://")
	hostEnd := len(rest)
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		hostEnd = i
	}
	if !found || !strings.Contains(rest[:hostEnd], "ẞ") {
		return raw, nil
	}
	return scheme + "://" + lowerSharpS(rest[:hostEnd]) + rest[hostEnd:], nil
}

// normaliseWeChatPayCode returns the normal form of a WeChat payment code. These codes are
// case-sensitive, but the URL normaliser would treat the code as a host name and lower-case it.
func normaliseWeChatPayCode(kind risk.Kind, raw string) (string, bool) {
	if kind != risk.KindURL || raw[0]|0x20 != 'w' || len(raw) < len(payCodeScheme) || !strings.EqualFold(raw[:len(payCodeScheme)], payCodeScheme) {
		return "", false
	}
	code := strings.TrimSuffix(raw[len(payCodeScheme):], "/")
	for i := range len(code) {
		if c := code[i]; !isUnreserved(c) || c == '~' {
			return "", false
		}
	}
	if raw == payCodeScheme+code {
		return raw, code != ""
	}
	return payCodeScheme + code, code != ""
}

const payCodeScheme = "wxp://"

// respellDevice lower-cases UUIDs and MAC addresses, writes MAC addresses with colons, and removes
// the separators from an IMEI. Other ids may be case-sensitive and stay unchanged.
func respellDevice(raw string) (string, error) {
	switch len(raw) {
	case len("{00000000-0000-0000-0000-000000000000}"):
		if raw[0] == '{' && raw[37] == '}' && isUUID(raw[1:37]) {
			return strings.ToLower(raw[1:37]), nil
		}
	case len("00000000-0000-0000-0000-000000000000"):
		if isUUID(raw) {
			return strings.ToLower(raw), nil
		}
	case len("00:00:00:00:00:00"):
		if isSeparatedHex(raw, raw[2:3], 2, 5, 8, 11, 14) && (raw[2] == ':' || raw[2] == '-') {
			return strings.ToLower(strings.ReplaceAll(raw, "-", ":")), nil
		}
	}
	if len(raw) > 15 && len(raw) <= 20 && isDigit(raw[0]) {
		if digits := strings.Map(dropSeparator, raw); len(digits) == 15 && isDigits(digits) {
			return digits, nil
		}
	}
	return refuseQuotationMarks(raw)
}

func isUUID(s string) bool {
	digits := 0
	for i := range len(s) {
		digits += int(min(lowerHex[s[i]], 1))
	}
	return len(s) == uuidBytes && digits == 32 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-'
}

// isSeparatedHex reports whether a text consists of hex digits, except for a separator at each of
// the given indexes.
func isSeparatedHex(s, separator string, separatorIndexes ...int) bool {
	for i := range len(s) {
		if len(separatorIndexes) > 0 && i == separatorIndexes[0] {
			if s[i] != separator[0] {
				return false
			}
			separatorIndexes = separatorIndexes[1:]
		} else if unhex(s[i]) > 15 {
			return false
		}
	}
	return len(separatorIndexes) == 0
}

// dropSeparator is a mapping for strings.Map that removes slashes, spaces and other digit separators.
func dropSeparator(r rune) rune {
	if r == '/' || r < utf8.RuneSelf && isSpaceOrDash(r) {
		return -1
	}
	return r
}
