package listfile

import "strings"

// formulaCharacters are the leading characters that make a spreadsheet evaluate a cell. Chinese and
// Japanese spreadsheets also accept the full-width forms.
const formulaCharacters = "=+-@\t\r\n＝＋－＠"

// Cell escapes a value for use as a spreadsheet cell. It prepends an apostrophe if the text would be
// evaluated as a formula. [Value] undoes the escaping.
func Cell(text string) string {
	if beginsLikeFormula(text) {
		return "'" + text
	}
	return text
}

// Value unescapes a cell that was escaped by [Cell]: '+8613800138000 becomes +8613800138000.
func Value(cell string) string {
	if strings.HasPrefix(cell, "'") && beginsLikeFormula(cell) {
		return cell[1:]
	}
	return cell
}

// beginsLikeFormula reports whether text starts like a formula, ignoring leading apostrophes.
func beginsLikeFormula(text string) bool {
	inner := strings.TrimLeft(text, "'")
	for _, r := range inner {
		return strings.ContainsRune(formulaCharacters, r)
	}
	return false
}
