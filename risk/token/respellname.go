package token

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

var (
	errUnknownCountry  = newIdentifierError("begins with a country code that is not in ISO 3166-1; use a valid two-letter code, such as CN")
	errHongKongIDCheck = newIdentifierError("is a Hong Kong identity number with an incorrect check digit; check the characters")
)

// respellPerson accepts a Chinese identity number without a prefix, and sorts the words of a name.
func (s *Subject) respellPerson(raw string) string {
	if name, ok := cutNamePrefix(raw); ok {
		folded, err := normaliseFullName(namePunctuation.Replace(name))
		if err != nil {
			return raw // the normaliser, which runs next, refuses the value
		}
		if strings.IndexByte(folded, ' ') >= 0 && strings.ContainsFunc(folded, isUnspaced) {
			s.orderedName = folded
		}
		words := strings.Fields(strings.ReplaceAll(strings.ReplaceAll(folded[len(namePrefix):], " ·", "·"), "· ", "·"))
		slices.Sort(words)
		return namePrefix + strings.Join(words, " ")
	}
	if strings.IndexByte(raw, '/') < 0 {
		number := strings.ToUpper(removeGroupSeparators(norm.NFKC.String(raw)))
		if len(number) == 18 && isDigits(number[:17]) && (isDigit(number[17]) || number[17] == 'X') {
			return chineseIDPrefix + number
		}
	}
	return respellDocument(respellShortChineseID(raw))
}

// respellCompany removes dots and commas from the name of a company, because only some systems
// write them.
func respellCompany(raw string) (string, error) {
	name, ok := cutNamePrefix(raw)
	if !ok {
		return respellDocument(raw), nil
	}
	folded, err := normaliseFullName(namePunctuation.Replace(name))
	if err != nil {
		return raw, nil
	}
	return namePrefix + strings.Join(joinInitials(strings.Fields(folded[len(namePrefix):])), " "), nil
}

// joinInitials joins consecutive single letters, so that "s a" becomes "sa".
func joinInitials(words []string) []string {
	var out []string
	isAfterLetter := false
	for _, word := range words {
		isLetter := len(word) == 1 && 'a' <= word[0] && word[0] <= 'z'
		if isLetter && isAfterLetter {
			out[len(out)-1] += word
		} else {
			out = append(out, word)
		}
		isAfterLetter = isLetter
	}
	return out
}

// namePunctuation unifies the variants of middle dots and apostrophes, and replaces commas and full stops
// with spaces.
var namePunctuation = strings.NewReplacer(
	"•", "·", "‧", "·", "・", "·", "･", "·", "∙", "·", "⋅", "·", "●", "·",
	"’", "'", "‘", "'", "‛", "'", "ʼ", "'", "ʻ", "'", "`", "'", "´", "'", "′", "'", "＇", "'",
	",", " ", "，", " ", "、", " ", ".", " ", "．", " ",
)

// respellDocument respells an identifier of the form country/document/number. It replaces UK with
// GB, and removes the brackets around a check digit.
func respellDocument(raw string) string {
	if len(raw) > 3 && strings.EqualFold(raw[:3], "UK/") {
		raw = "GB/" + raw[3:]
	}
	slash := strings.LastIndexByte(raw, '/')
	if slash < 0 || strings.IndexByte(raw[slash:], '(') < 0 && !strings.Contains(raw[slash:], "（") {
		return raw
	}
	return raw[:slash] + strings.NewReplacer("(", "", ")", "", "（", "", "）", "").Replace(raw[slash:])
}

// validateDocument refuses a document with an unknown country, a date of birth in the future, or a
// wrong Hong Kong check digit. It accepts all names and all Chinese company credit codes.
func validateDocument(value string) error {
	if len(value) < 3 || value[2] != '/' {
		return validateBirthDate(value)
	}
	if !risk.Countries.Has(value[:2]) {
		return errUnknownCountry
	}
	if number, ok := strings.CutPrefix(value, hongKongIDPrefix); ok && !isHongKongID(number) {
		return errHongKongIDCheck
	}
	return nil
}

const hongKongIDPrefix = "HK/ID/"

// isHongKongID verifies a Hong Kong identity number: one or two letters, six digits and a check
// digit (0 to 9, or A). The characters are weighted from 9 down to 1, and their sum must be a
// multiple of 11. A counts as 10, B as 11 and so on. A missing first letter counts as 36.
func isHongKongID(number string) bool {
	if len(number) < 8 || len(number) > 9 {
		return false
	}
	sum, weight := 0, 9
	if len(number) == 8 {
		sum, weight = 36*9, 8
	}
	for i := range len(number) {
		c := number[i]
		switch isDigitPosition := i >= len(number)-7; {
		case isCapital(c) && (!isDigitPosition || i == len(number)-1 && c == 'A'):
			sum += int(c-'A'+10) * weight
		case isDigit(c) && isDigitPosition:
			sum += int(c-'0') * weight
		default:
			return false
		}
		weight--
	}
	return sum%11 == 0
}
