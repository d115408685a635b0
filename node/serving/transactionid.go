package serving

import (
	"strings"

	"github.com/risknet/risknet/risk/token"
)

// UsableTransactionID returns id, or "" if id does not identify a payment because it is a
// placeholder or was rounded by a spreadsheet.
func UsableTransactionID(id string) string {
	if IsMissingTransactionID(id) || isRoundedNumber(id) {
		return ""
	}
	return id
}

// IsMissingTransactionID reports whether a transaction id is empty, or a placeholder such as null, 0,
// 000000000000 or -1.
func IsMissingTransactionID(id string) bool {
	for i := range len(id) {
		if c := id[i]; '1' <= c && c <= '9' { // fast path: nearly all ids have a nonzero digit
			return id == "-1"
		}
	}
	return strings.TrimSpace(id) == "" || token.IsMissingNumber(id)
}

const (
	// maxExactDigits is the maximum number of digits that survive when a program stores an id as a
	// floating-point number. A spreadsheet keeps 15.
	maxExactDigits = 17
	// minRoundedZeros is the number of trailing zeros that indicates rounding. A real id can end in
	// fewer zeros by chance.
	minRoundedZeros = 8
)

// isRoundedNumber reports whether an id looks like a rounded number, such as 4.20000E+27 or
// 4200002817202610000000000000.
func isRoundedNumber(id string) bool {
	if plus := strings.IndexByte(id, '+'); plus > 0 {
		nonDigits := strings.Trim(id[:plus-1], "0123456789")
		return id[plus-1]|0x20 == 'e' && (nonDigits == "" || nonDigits == ".") && strings.Trim(id[plus+1:], "0123456789") == ""
	}
	return len(id) >= maxExactDigits+minRoundedZeros && strings.Trim(id[maxExactDigits:], "0") == "" && strings.Trim(id, "0123456789") == ""
}
