package token

import (
	"strings"
	"unicode/utf8"
)

// errQuotationMark is returned for quotation marks that TrimQuotationMarks does not remove.
var errQuotationMark = newIdentifierError("contains a quotation mark; remove the quotation mark")

// quotePairs are the pairs of marks that programs and people put around a value.
var quotePairs = [][2]string{{`="`, `"`}, {`b'`, `'`}, {`b"`, `"`}, {`"`, `"`}, {"'", "'"}, {"`", "`"}, {"“", "”"}, {"”", "”"}, {"‘", "’"}, {"’", "’"}, {"＂", "＂"}, {"「", "」"}, {"『", "』"}, {"«", "»"}}

// openingMarks are the marks that people put before a value to stop a spreadsheet from treating it
// as a number. They have no closing mark.
const openingMarks = "'‘’`"

// TrimQuotationMarks removes the quotation marks that programs put around a value. It handles
// forms such as "x", 'x', ="x", a leading backtick, and Python's b'x'.
func TrimQuotationMarks(raw string) string {
	for range 3 { // marks can be nested, as in '="x"
		if raw == "" {
			return ""
		}
		inner := trimMark(raw)
		if inner == "" || inner == raw {
			return raw
		}
		raw = inner
	}
	return raw
}

func trimMark(raw string) string {
	if c := raw[0]; isDigit(c) || c|0x20 >= 'a' && c|0x20 <= 'z' && (c != 'b' || len(raw) < 2 || raw[1] != '\'' && raw[1] != '"') {
		return raw // fast path: no opening mark
	}
	for _, pair := range quotePairs {
		if inner, hasOpeningMark := strings.CutPrefix(raw, pair[0]); hasOpeningMark {
			if inner, hasClosingMark := strings.CutSuffix(inner, pair[1]); hasClosingMark && !strings.Contains(inner, pair[1]) {
				return strings.TrimSpace(inner)
			}
		}
	}
	if first, size := utf8.DecodeRuneInString(raw); strings.ContainsRune(openingMarks, first) {
		return strings.TrimSpace(raw[size:])
	}
	return raw
}

// refuseQuotationMarks returns an error if raw contains a double quote or a backtick. Otherwise it
// returns raw unchanged.
func refuseQuotationMarks(raw string) (string, error) {
	if strings.IndexByte(raw, '"') >= 0 || strings.IndexByte(raw, '`') >= 0 {
		return "", errQuotationMark
	}
	return raw, nil
}
