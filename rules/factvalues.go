package rules

import (
	"slices"
	"strconv"
	"strings"
)

// boolWords alternates between the spellings of false and true.
var boolWords = []string{"false", "true", "0", "1", "no", "yes", "n", "y", "否", "是"}

// parse reads the value that a check has sent. A number may be outside the declared range.
func (d *Declaration) parse(text string) (value int64, ok bool) {
	if d.isNumber() {
		number, isNumber := parseDecimal(text)
		value, isWhole := number.wholeNumber()
		return value, isNumber && isWhole
	}
	if value, ok = d.findWord(text); ok {
		return value, true
	}
	if value, ok = d.findDeclared(text); ok {
		return value, true
	}
	return d.findWordByNumber(text)
}

// findDeclared reads a value that is written in a declaration. It accepts fewer spellings than parse,
// because siblings of every release must compile the same declarations.
func (d *Declaration) findDeclared(text string) (value int64, ok bool) {
	text = strings.TrimSuffix(text, ".0")
	if !d.isNumber() {
		return d.findWord(text)
	}
	value, err := strconv.ParseInt(text, 10, 64)
	return value, err == nil && (d.includes(value) || value == 0)
}

// findWord ignores letter case.
func (d *Declaration) findWord(text string) (value int64, ok bool) {
	index := slices.IndexFunc(d.spellings(), func(word string) bool { return strings.EqualFold(word, text) })
	return d.valueOfSpelling(index), index >= 0
}

// findWordByNumber finds the only word that is the same number as text. A program that holds the
// word 05 or 2.0 as a number sends 5 or 2.
func (d *Declaration) findWordByNumber(text string) (value int64, ok bool) {
	sent, isNumber := parseDecimal(text)
	if !isNumber || sent.length > maxExactDigits {
		return 0, false
	}
	matches := 0
	for i, word := range d.spellings() {
		if number, isNumber := parseDecimal(word); isNumber && number == sent {
			value = d.valueOfSpelling(i)
			matches++
		}
	}
	return value, matches == 1
}

func (d *Declaration) spellings() []string {
	if d.isBool {
		return boolWords
	}
	return d.words
}

func (d *Declaration) valueOfSpelling(index int) int64 {
	if d.isBool {
		return int64(index % 2)
	}
	return int64(index)
}

func (d *Declaration) appendValue(text []byte, value int64) []byte {
	switch {
	case d.isBool:
		return strconv.AppendBool(text, value != 0)
	case d.words != nil:
		return append(text, d.words[value]...)
	}
	return strconv.AppendInt(text, value, 10)
}
