package token

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// The prefixes of identifiers that do not have the form country/document/number.
const (
	chineseIDPrefix = "CN-ID/"
	namePrefix      = "name/"
)

var (
	errPersonForm = newIdentifierError("is not in a known format; use CN-ID/number, country/document/number or name/full name")
	errIDForm     = newIdentifierError("is not a Chinese identity number (17 digits and a check character); enter all 18 characters (GB 11643)")
	errIDDate     = newIdentifierError("is a Chinese identity number with an impossible date of birth; check digits 7 to 14")
	errIDCheck    = newIdentifierError("is a Chinese identity number with an incorrect check character (GB 11643); check the characters")
	errName       = newIdentifierError("is a name without a letter; use the format name/full name")
	errMisread    = newIdentifierError("is a name with a Chinese character inside a Latin word; save the file that it came from as UTF-8")

	errCompanyForm  = newIdentifierError("is not in a known format; use an 18-character credit code, country/register/number or name/full name")
	errCompanyChar  = newIdentifierError("is a credit code with an invalid character (such as I, O, S, V or Z); check the characters")
	errCompanyCheck = newIdentifierError("is a credit code with an incorrect check character (GB 32100); check the characters")
	errCountry      = newIdentifierError("does not begin with a country code; use the two letters from ISO 3166-1, such as CN")
)

// normaliseCompany normalises a company identifier, which is a Chinese credit code (统一社会信用代码), a
// country/register/number triple, or a name.
func normaliseCompany(raw string) (string, error) {
	raw = norm.NFKC.String(raw)
	if name, ok := cutNamePrefix(raw); ok {
		return normaliseFullName(name)
	}
	raw = toUpperNFKC(raw)
	if strings.Contains(raw, "/") {
		return normaliseRegisteredNumber(raw, errCompanyForm)
	}
	code := removeGroupSeparators(raw)
	if len(code) != 18 {
		return "", errCompanyForm
	}
	sum, weight := 0, 1
	for i := range len(code) {
		digit := strings.IndexByte(creditDigits, code[i])
		if digit < 0 {
			return "", errCompanyChar
		}
		sum += digit * weight
		weight = weight * 3 % 31
		if i == 16 {
			weight = 1 // the check character completes the sum to a multiple of 31
		}
	}
	if sum%31 != 0 {
		return "", errCompanyCheck
	}
	return code, nil
}

// creditDigits lists the characters of a credit code by value, 0 to 30 (GB 32100-2015, section 4).
const creditDigits = "0123456789ABCDEFGHJKLMNPQRTUWXY"

// normalisePerson normalises a personal identifier, which is a document number or a name.
func normalisePerson(raw string) (string, error) {
	raw = norm.NFKC.String(raw)
	if name, ok := cutNamePrefix(raw); ok {
		return normaliseFullName(name)
	}
	upper := strings.ToUpper(raw[:min(len(raw), len(chineseIDPrefix))])
	if upper == chineseIDPrefix || upper == "CN/ID/" {
		number, err := normaliseChineseID(raw[len(chineseIDPrefix):])
		return chineseIDPrefix + number, err
	}
	raw = toUpperNFKC(raw)
	if parts, ok := splitAtSlashes(raw, 3); ok && parts[0] == "CN" && parts[1] == "ID" {
		number, err := normaliseChineseID(parts[2])
		return chineseIDPrefix + number, err
	}
	return normaliseRegisteredNumber(raw, errPersonForm)
}

// cutNamePrefix reports whether an identifier is a name, and returns the text after the prefix.
func cutNamePrefix(raw string) (string, bool) {
	n := min(len(raw), len(namePrefix))
	return raw[n:], strings.EqualFold(raw[:n], namePrefix)
}

// normaliseChineseID verifies an identity number: region, date of birth, sequence number and check
// character (ISO/IEC 7064 MOD 11-2, with X for ten; GB 11643-1999).
func normaliseChineseID(raw string) (string, error) {
	number := strings.ToUpper(removeGroupSeparators(raw))
	if len(number) != 18 || !isDigits(number[:17]) || !isDigit(number[17]) && number[17] != 'X' {
		return "", errIDForm
	}
	if _, err := time.Parse("20060102", number[6:14]); err != nil || number[6:8] < "18" {
		return "", errIDDate
	}
	if number[17] != chineseIDCheckCharacter(number) {
		return "", errIDCheck
	}
	return number, nil
}

// chineseIDCheckCharacter returns the check character for the first 17 digits of number.
func chineseIDCheckCharacter(number string) byte {
	rest := 0
	for i := range 17 {
		rest = (rest + int(number[i]-'0')) * 2 % 11
	}
	return "10X98765432"[rest]
}

// normaliseFullName normalises a name. It unifies character widths and compatibility forms (NFKC),
// folds letter case, and removes invisible characters and extra spaces.
func normaliseFullName(raw string) (string, error) {
	name := raw
	for range 2 { // a change of the letter case may require another normalisation
		name = norm.NFKC.String(cases.Fold().String(norm.NFKC.String(name)))
		name = strings.Join(strings.Fields(strings.Map(dropInvisible, name)), " ")
	}
	if !strings.ContainsFunc(name, unicode.IsLetter) {
		return "", errName
	}
	if hasHanInLatinWord(name) {
		return "", errMisread
	}
	return namePrefix + name, nil
}

// hasHanInLatinWord finds Latin-1 text that was read as GB 18030, which turns Müller into M黮ler. The
// words for "and" may stand between Latin letters.
func hasHanInLatinWord(name string) bool {
	isLetter := func(r rune) bool { return 'a' <= r && r <= 'z' }
	var before, middle rune
	for _, after := range name {
		if isLetter(before) && isLetter(after) && unicode.Is(unicode.Han, middle) && !strings.ContainsRune("和与與及", middle) {
			return true
		}
		before, middle = middle, after
	}
	return false
}

// dropInvisible is a mapping for strings.Map that removes invisible characters.
func dropInvisible(r rune) rune {
	if isInvisible(r) {
		return -1
	}
	return r
}

// isInvisible reports whether a character has no visible form. Examples are joiners, direction
// marks, soft hyphens, variation selectors and fillers.
func isInvisible(r rune) bool {
	return unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// normaliseRegisteredNumber normalises an identifier of the form country/register/number.
func normaliseRegisteredNumber(raw string, errFormat *identifierError) (string, error) {
	parts, ok := splitAtSlashes(raw, 3)
	if !ok {
		return "", errFormat
	}
	if !isCountry(parts[0]) {
		return "", errCountry
	}
	number := toUpperNFKC(removeGroupSeparators(parts[2]))
	if number == "" {
		return "", errFormat
	}
	return parts[0] + "/" + parts[1] + "/" + number, nil
}

// normaliseAcquirerNumber normalises a merchant, terminal or store to acquirer/number, in upper
// case.
func normaliseAcquirerNumber(raw string) (string, error) {
	raw = toUpperNFKC(raw)
	if isPair(raw) {
		return raw, nil
	}
	parts, ok := splitAtSlashes(raw, 2)
	if !ok {
		return "", errAcquirerForm
	}
	return parts[0] + "/" + parts[1], nil
}

// keepUnchanged returns an identifier unchanged.
func keepUnchanged(raw string) (string, error) { return raw, nil }

// toUpperNFKC converts s to upper case and applies Unicode normalisation (NFKC). Call it before
// splitting at slashes, because NFKC can introduce a slash: ℀ becomes a/c.
func toUpperNFKC(s string) string {
	firstLower := len(s) // index of the first lower-case letter
	for i := len(s) - 1; i >= 0; i-- {
		switch c := s[i]; {
		case c >= utf8.RuneSelf:
			return norm.NFKC.String(strings.ToUpper(norm.NFKC.String(s)))
		case 'a' <= c && c <= 'z':
			firstLower = i
		}
	}
	if firstLower == len(s) {
		return s // there is nothing to change
	}
	var buffer [64]byte
	if len(s) > len(buffer) {
		return strings.ToUpper(s)
	}
	upper := buffer[:copy(buffer[:], s)]
	for i := firstLower; i < len(upper); i++ {
		if c := upper[i]; 'a' <= c && c <= 'z' {
			upper[i] = c - 'a' + 'A'
		}
	}
	return string(upper)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// isPair reports whether s consists of two parts that splitAtSlashes would leave unchanged. The
// text must be ASCII, with exactly one slash and no control characters. Spaces must be single and
// must not begin or end a part.
func isPair(s string) bool {
	slash, atWordStart := -1, true // at the start, and after a space or a slash
	for i := range len(s) {
		switch c := s[i]; {
		case c < ' ' || c >= utf8.RuneSelf || atWordStart && (c == ' ' || c == '/'):
			return false
		case c == '/' && slash >= 0:
			return false
		case c == '/':
			slash, atWordStart = i, true
		case c == ' ':
			if i+1 < len(s) && s[i+1] == '/' {
				return false
			}
			atWordStart = true
		default:
			atWordStart = false
		}
	}
	return slash > 0 && !atWordStart
}

// splitAtSlashes splits s at each slash, and trims and collapses the spaces in each part. It
// returns false unless there are exactly n parts, all non-empty.
func splitAtSlashes(s string, n int) ([]string, bool) {
	parts := strings.Split(s, "/")
	for i, part := range parts {
		parts[i] = strings.Join(strings.Fields(part), " ")
		if parts[i] == "" {
			return nil, false
		}
	}
	return parts, len(parts) == n
}
