package token

import "strings"

// minHexDigits is the length from which an id is taken as hexadecimal. A shorter one may have only such
// characters by chance.
const minHexDigits = 8

// lowerHex maps each hexadecimal digit to its lower case, and all other characters to zero.
var lowerHex = func() (table [256]byte) {
	for _, c := range []byte("0123456789abcdef") {
		table[c] = c
		if c >= 'a' {
			table[c-'a'+'A'] = c
		}
	}
	return table
}()

// appendPlainDevice appends a hexadecimal id in lower case. It omits the separators of a UUID, and those
// between groups of equal length. Other separators may divide two numbers, as in 12-345678.
func appendPlainDevice(dst []byte, value string) []byte {
	id := strings.TrimPrefix(value, "urn:uuid:")
	if len(id) > 2 && id[0] == '0' && id[1]|0x20 == 'x' {
		id = id[2:]
	}
	start := len(dst)
	dst = append(dst, id...)
	end := start
	for _, c := range dst[start:] {
		if digit := lowerHex[c]; digit != 0 {
			dst[end] = digit
			end++
		} else if c != '-' && c != ':' && c != '.' && c != ' ' {
			return dst[:start]
		}
	}
	dst = dst[:end]
	switch digits := len(dst) - start; {
	case digits < minHexDigits:
		return dst[:start]
	case digits == len(id) || digits == 32 && len(id) == 36 && id[8] == '-' && id[13] == '-' && id[18] == '-' && id[23] == '-' || hasEqualGroups(id):
		return dst
	}
	dst = dst[:start]
	for i := range len(id) {
		dst = append(dst, max(lowerHex[id[i]], id[i]))
	}
	return dst
}

// hasEqualGroups reports whether separators divide id into groups of one length.
func hasEqualGroups(id string) bool {
	step := strings.IndexAny(id, "-:. ") + 1
	for i := range len(id) {
		if isSeparator := lowerHex[id[i]] == 0; isSeparator != ((i+1)%step == 0) {
			return false
		}
	}
	return (len(id)+1)%step == 0
}
