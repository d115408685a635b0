package listfile

import (
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// nameQuality is how reliably a name identifies a party, according to the sanctions list.
type nameQuality int

const (
	primaryName nameQuality = iota
	strongAlias             // a reliable alias
	weakAlias               // an uncertain or very common alias
)

// Reasons for skipping a name, as shown in the import summary.
const (
	skipReasonOneWord    = "aliases of one word, which many people have"
	skipReasonFewLetters = "aliases of up to three letters, which could match many names"
)

// addNames adds the names of a party. A semicolon separates two names. Weak aliases go on the watch
// list.
func (p *party) addNames(kind risk.Kind, text string, quality nameQuality) {
	for _, name := range splitNames(textform.OneLine(text)) {
		for _, form := range nameForms(kind, name) {
			id := identifier{kind: kind, value: "name/" + form, text: name, isWeakAlias: quality == weakAlias}
			if quality != primaryName {
				id.skipReason = shortAliasReason(kind, form, quality)
			}
			p.ids = append(p.ids, id)
		}
	}
}

// splitNames splits text at semicolons, except those inside brackets.
func splitNames(text string) (names []string) {
	depth, start := 0, 0
	for i, c := range text + ";" {
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth = max(0, depth-1)
		case c == ';' && (depth == 0 || i == len(text)):
			if name := strings.TrimSpace(text[start:i]); name != "" && !strings.EqualFold(name, "na") {
				names = append(names, name)
			}
			start = i + 1
		}
	}
	return names
}

// maxBrackets is the maximum number of bracketed parts in a name. nameForms returns a name
// unchanged if it exceeds this limit.
const maxBrackets = 8

// nameForms returns the variants under which a name is listed:
//
//   - The full name, including brackets, as in the branch name EXAMPLE FOUNDATION (KENYA).
//   - The name without its bracketed parts. For a company, this variant is added only if each of
//     these parts is an acronym or contains digits.
//   - The alternative names in brackets. Bracketed text counts as alternative names if it is in
//     another script or contains semicolons.
func nameForms(kind risk.Kind, name string) []string {
	outside, groups := splitBrackets(name)
	if len(groups) > maxBrackets {
		return []string{name}
	}
	fullName := outside[0]
	otherNames := []string{}
	isRemovable := len(groups) > 0
	for i, group := range groups {
		before := strings.TrimSpace(strings.Join(outside[:i+1], " "))
		if before != "" && (strings.Contains(group, ";") || haveDifferentScripts(before, group)) {
			fullName += " "
			for _, other := range strings.Split(group, ";") {
				other = strings.TrimSpace(strings.TrimPrefix(removeBrackets(other), "original script:"))
				if other != "" {
					otherNames = append(otherNames, other)
				}
			}
		} else {
			fullName += "(" + group + ")"
			isRemovable = isRemovable &&
				(kind == risk.KindPerson || strings.ContainsFunc(group, unicode.IsDigit) || isAcronym(before, group))
		}
		fullName += outside[i+1]
	}
	forms := []string{textform.OneLine(fullName)}
	withoutBrackets := textform.OneLine(strings.Join(outside, " "))
	if isRemovable && withoutBrackets != "" && withoutBrackets != forms[0] {
		forms = append(forms, withoutBrackets)
	}
	return append(forms, otherNames...)
}

// splitBrackets splits a name at its outermost brackets, so that inside[i] lies between outside[i]
// and outside[i+1]. An unclosed bracket is treated as an ordinary character.
func splitBrackets(name string) (outside, inside []string) {
	var start int
	var open int
	var depth int
	for i, c := range name {
		switch {
		case c == '(':
			depth++
			if depth == 1 {
				open = i
			}
		case c == ')' && depth > 0:
			depth--
			if depth == 0 {
				outside = append(outside, name[start:open])
				inside = append(inside, name[open+1:i])
				start = i + 1
			}
		}
	}
	return append(outside, name[start:]), inside
}

// removeBrackets removes brackets and the text inside them.
func removeBrackets(name string) string {
	depth := 0
	return textform.OneLine(strings.Map(func(c rune) rune {
		switch {
		case c == '(':
			depth++
			return ' '
		case c == ')':
			depth = max(0, depth-1)
			return ' '
		case depth > 0:
			return -1
		}
		return c
	}, name))
}

// haveDifferentScripts reports whether one text has Latin letters and the other has only letters of
// other scripts.
func haveDifferentScripts(a, b string) bool {
	latin := func(c rune) bool { return unicode.Is(unicode.Latin, c) }
	b = strings.ReplaceAll(b, "original script", "")
	return strings.ContainsFunc(a, latin) != strings.ContainsFunc(b, latin) &&
		strings.ContainsFunc(a, unicode.IsLetter) && strings.ContainsFunc(b, unicode.IsLetter)
}

// isAcronym reports whether abbreviation is an acronym of name. An acronym may take several letters from
// one word: EXICO stands for EXAMPLE INDUSTRIAL COMPANY. A country name is never an acronym,
// because it identifies a local branch of the company.
func isAcronym(name, abbreviation string) bool {
	if lookupCountry(abbreviation) != "" || strings.ContainsAny(abbreviation, " ") {
		return false
	}
	letters := upperLetters(abbreviation)
	words := [][]rune{}
	for _, word := range strings.FieldsFunc(name, func(c rune) bool { return !unicode.IsLetter(c) }) {
		words = append(words, upperLetters(word))
	}
	if len(letters) < 2 || len(letters) > 12 {
		return false
	}
	return canFormAcronym(letters, words) || len(words) > 0 && canFormAcronym(letters, words[1:]) // the first word may be an article
}

func upperLetters(text string) (letters []rune) {
	for _, c := range strings.ToUpper(text) {
		if unicode.IsLetter(c) {
			letters = append(letters, c)
		}
	}
	return letters
}

// canFormAcronym reports whether letters can be formed by picking letters from words, in order. The first
// word must be used. Each word that is used must contribute its initial, and may contribute more.
func canFormAcronym(letters []rune, words [][]rune) bool {
	isSpelt := make([]bool, len(letters)+1) // isSpelt[n]: the words so far can spell the first n letters
	isSpelt[0] = true
	for i, word := range words {
		for start := len(letters) - 1; start >= 0; start-- {
			if !isSpelt[start] || i > 0 && start == 0 {
				continue
			}
			next := start
			for j, c := range word {
				if next < len(letters) && c == letters[next] {
					next++
					isSpelt[next] = true
				} else if j == 0 {
					break
				}
			}
		}
	}
	return isSpelt[len(letters)]
}

// shortAliasReason returns the reason to skip an alias that is too short, or "" if the alias is
// long enough. An alias is always long enough if it has several words, or at least two Chinese,
// Japanese or Korean characters. Names in these languages are written without spaces.
func shortAliasReason(kind risk.Kind, name string, quality nameQuality) string {
	letters := upperLetters(name)
	if strings.Contains(name, " ") ||
		len(letters) > 1 && unicode.In(letters[0], unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana) {
		return ""
	}
	switch {
	case kind == risk.KindPerson || quality == weakAlias:
		return skipReasonOneWord
	case len(letters) <= 3:
		return skipReasonFewLetters
	}
	return ""
}
