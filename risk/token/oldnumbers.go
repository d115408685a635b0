package token

import (
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

var errShortID = newIdentifierError("has 15 digits and no prefix; if it is an old Chinese identity number, write CN-ID/ before it")

// provinceCodes are the first two digits of Chinese identity numbers (GB/T 2260).
var provinceCodes = newSet(strings.Fields("11 12 13 14 15 21 22 23 31 32 33 34 35 36 37 41 42 43 44 45 46 50 51 52 53 54 61 62 63 64 65 71 81 82")...)

// lengthenChineseID converts an identity number of 15 digits (GB 11643-1989) to 18 characters, by adding
// the century and the check character. It returns any other text unchanged, and also a number with an
// impossible province or date.
func lengthenChineseID(number string) string {
	if len(number) != 15 || !isDigits(number) || !provinceCodes[number[:2]] {
		return number
	}
	long := number[:6] + "19" + number[6:]
	if _, err := time.Parse("20060102", long[6:14]); err != nil {
		return number
	}
	return long + string(chineseIDCheckCharacter(long))
}

// respellShortChineseID returns raw with 18 characters if it is an identity number of 15 digits after
// the prefix CN-ID/ or CN/ID/. Without a prefix, such a number could as well be an IMEI or a merchant.
func respellShortChineseID(raw string) string {
	prefix := raw[:min(len(raw), len(chineseIDPrefix))]
	if len(raw) == len(chineseIDPrefix)+18 && isDigits(raw[len(prefix):len(raw)-1]) ||
		!strings.EqualFold(prefix, chineseIDPrefix) && !strings.EqualFold(prefix, "CN/ID/") {
		return raw
	}
	number := removeGroupSeparators(norm.NFKC.String(raw[len(prefix):]))
	if long := lengthenChineseID(number); long != number {
		return chineseIDPrefix + long
	}
	return raw
}

// unionPayPrefix begins the numbers of UnionPay cards. Some of them were issued without a Luhn digit.
const unionPayPrefix = "62"

// CardWithoutLuhn returns the subject of a card number that [Normalise] refuses only for its check digit,
// if it begins with 62. Most such numbers are typing errors. So a check must treat the number as
// unreadable unless it is listed.
func CardWithoutLuhn(raw string) (Subject, bool) {
	text, err := validateInput(risk.KindCard, raw)
	if err != nil {
		return Subject{}, false
	}
	number := removeGroupSeparators(norm.NFKC.String(TrimQuotationMarks(text)))
	if _, err := normaliseCard(number); err != error(errCardCheck) || !strings.HasPrefix(number, unionPayPrefix) {
		return Subject{}, false
	}
	return Subject{Kind: risk.KindCard, Value: number}, true
}
