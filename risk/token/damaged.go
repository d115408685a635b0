package token

import "strings"

// isMaskedOrRounded reports whether a value has lost characters, either through masking or through
// rounding in a spreadsheet. Many different identifiers share such a value.
func isMaskedOrRounded(value string) bool { return isMasked(value) || isRounded(value) }

const (
	// A value counts as masked if it has at least minAsterisks consecutive "*" or minMaskingXs
	// consecutive "x". With a digit on both sides, as in 12xxx34, minMaskingXs-1 is enough.
	minAsterisks = 2
	minMaskingXs = 4
)

// isMasked reports whether some digits were replaced with "*" or "x", as in 6222****1234.
func isMasked(value string) bool {
	starCount, hasDoubleX := 0, false
	for i := range len(value) {
		switch value[i] {
		case '*':
			if starCount++; starCount == minAsterisks {
				return true
			}
			continue
		case 'x', 'X':
			hasDoubleX = hasDoubleX || i+1 < len(value) && value[i+1]|0x20 == 'x'
		}
		starCount = 0
	}
	return hasDoubleX && hasXForDigits(separatorRemover.Replace(value))
}

// hasXForDigits reports whether digits were replaced with a run of "x". Only digits may be adjacent
// to the run, so a word such as MAXXXL does not match.
func hasXForDigits(value string) bool {
	for start := 0; start < len(value); start++ {
		end := start
		for end < len(value) && value[end]|0x20 == 'x' {
			end++
		}
		if end == start {
			continue
		}
		hasDigitBefore, hasDigitAfter := start > 0 && isDigit(value[start-1]), end < len(value) && isDigit(value[end])
		isNumber := (hasDigitBefore || start == 0) && (hasDigitAfter || end == len(value))
		if isNumber && (end-start >= minMaskingXs || hasDigitBefore && hasDigitAfter && end-start == minMaskingXs-1) {
			return true
		}
		start = end
	}
	return false
}

// isRounded reports whether value is in scientific notation, such as 6.22202E+18.
func isRounded(value string) bool {
	plus := strings.IndexByte(value, '+')
	return plus > 1 && value[plus-1]|0x20 == 'e' && isDigits(value[plus+1:]) && isDigits(strings.Replace(value[:plus-1], ".", "", 1))
}

// minRepeatedDigits is the minimum length at which a run of identical digits counts as a
// placeholder. Shorter runs can be real identifiers.
const minRepeatedDigits = 10

// isRepeated reports whether digits is a long run of one digit, such as 111111111111111.
func isRepeated(digits string) bool {
	return len(digits) >= minRepeatedDigits && isDigit(digits[0]) && strings.Trim(digits, digits[:1]) == ""
}
