package mask

import (
	"cmp"
	"slices"
	"time"
	"unicode"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Find returns the personal numbers in text, in order and without overlaps.
//
// It errs on the side of false positives. For example, an order number of 13 to 19 digits has a
// 10% chance of passing the Luhn check. It is then reported as a card, unless it starts with a date.
// An 11-digit number may look like a Chinese mobile number. Any long number after a word such as
// "phone" or 账号 (account number) is reported too.
func Find(text string) []Match {
	if !MayContainNumber(text) {
		return nil
	}
	s := newScanner(text)
	s.findEmails()
	s.findNumbers()
	s.findIBANs()
	s.findForeignPhones()
	s.findLabelled()
	slices.SortFunc(s.found, func(a, b Match) int { return cmp.Or(a.From-b.From, b.To-a.To) })
	var merged []Match
	for _, m := range s.found {
		if last := len(merged) - 1; last >= 0 && m.From < merged[last].To {
			merged[last].To = max(merged[last].To, m.To)
			continue
		}
		merged = append(merged, m)
	}
	return merged
}

// scanner holds the text being searched, with full-width characters folded to ASCII and invisible
// characters removed.
type scanner struct {
	runes   []rune
	offsets []int // byte offset of each rune, plus len(text)
	found   []Match
}

func newScanner(text string) *scanner {
	s := &scanner{runes: make([]rune, 0, len(text)), offsets: make([]int, 0, len(text)+1)}
	for i, r := range text {
		if r > unicode.MaxASCII && unicode.In(r, unicode.Cf, unicode.Variation_Selector) {
			continue
		}
		s.runes, s.offsets = append(s.runes, fold(r)), append(s.offsets, i)
	}
	s.offsets = append(s.offsets, len(text))
	return s
}

func (s *scanner) add(kind risk.Kind, from, to int) {
	s.found = append(s.found, Match{Kind: kind, From: s.offsets[from], To: s.offsets[to]})
}

func isValid(kind risk.Kind, number string) bool {
	_, err := token.Normalise(kind, number)
	return err == nil
}

// group is a run of digits.
type group struct{ from, to int }

func (g group) len() int { return g.to - g.from }

// nextGroup returns the first run of digits at or after pos.
func (s *scanner) nextGroup(pos int) (group, bool) {
	for pos < len(s.runes) && !isDigit(s.runes[pos]) {
		pos++
	}
	g := group{pos, pos}
	for g.to < len(s.runes) && isDigit(s.runes[g.to]) {
		g.to++
	}
	return g, g.to > g.from
}

// maxGroups limits the digit groups in one number, as in "4111 1111 1111 1111".
const maxGroups = 6

// findNumbers finds identity, phone and card numbers, whose digits may be split into groups.
func (s *scanner) findNumbers() {
	for g, found := s.nextGroup(0); found; g, found = s.nextGroup(g.to) {
		groups := []group{g}
		for len(groups) < maxGroups {
			last := groups[len(groups)-1]
			next, ok := s.nextGroup(last.to)
			if !ok || next.from != last.to+1 || !isSeparator(s.runes[last.to]) {
				break
			}
			groups = append(groups, next)
		}
		for n := len(groups); n > 0; n-- {
			if kind, end := s.classify(groups[:n]); kind != 0 {
				s.add(kind, g.from, end)
				g.to = end
				break
			}
		}
	}
}

// classify returns the kind and end index of the number that the groups form. The kind is 0 if they
// do not form a personal number.
func (s *scanner) classify(groups []group) (risk.Kind, int) {
	digits, end := "", groups[len(groups)-1].to
	for _, g := range groups {
		digits += string(s.runes[g.from:g.to])
	}
	if len(digits) < minDigits {
		return 0, end
	}
	if len(digits) == 17 && end < len(s.runes) && s.runes[end]|0x20 == 'x' && isValid(risk.KindPerson, "CN-ID/"+digits+"X") {
		return risk.KindPerson, end + 1
	}
	switch {
	case len(digits) == 18 && isValid(risk.KindPerson, "CN-ID/"+digits):
		return risk.KindPerson, end
	case isPhone(digits, groups):
		return risk.KindPhone, end
	case isCard(digits, groups):
		return risk.KindCard, end
	}
	return 0, end
}

// isPhone reports whether digits is a Chinese mobile number, with or without the 86 prefix, or a
// landline number with a separate area code.
func isPhone(digits string, groups []group) bool {
	if digits[0] == '0' && len(groups) > 1 && digits[1] != '0' {
		return isLandline(groups, digits[groups[0].len():])
	}
	for _, country := range []string{"0086", "86"} {
		if rest := digits[min(len(country), len(digits)):]; len(rest) == 11 && digits[:len(country)] == country {
			if digits = rest; groups[0].len() == len(country) {
				groups = groups[1:]
			}
		}
	}
	isMobile := len(digits) == 11 && digits[0] == '1' && digits[1] >= '3'
	return isMobile && (len(groups) == 1 || isGroupedAs(groups, mobileGroupings))
}

// isLandline reports whether the groups form a landline number. Local numbers start with a digit
// from 2 to 8. The rare prefix 20 is excluded, because it is usually the start of a year, as in
// the case number 0571-20260001.
func isLandline(groups []group, local string) bool {
	areaCodeLength := groups[0].len()
	if areaCodeLength < 3 || areaCodeLength > 4 || len(local) < 7 || len(local) > 8 || local[0] < '2' || local[0] > '8' || local[:2] == "20" {
		return false
	}
	return len(groups) == 2 || len(groups) == 3 && groups[2].len() == 4
}

// isCard reports whether digits is a card number: 13 to 19 digits that pass the Luhn check. Grouped
// digits must follow a customary card layout. Ungrouped digits that start with a date are taken as
// an order number.
func isCard(digits string, groups []group) bool {
	if len(digits) < 13 || len(digits) > 19 || !isValid(risk.KindCard, digits) {
		return false
	}
	if len(groups) > 1 {
		return isGroupedInFours(groups) || isGroupedAs(groups, cardGroupings) || len(groups) == 2 && groups[0].len() == 6
	}
	return !beginsWithDate(digits)
}

func beginsWithDate(digits string) bool {
	if len(digits) < 8 {
		return false
	}
	day, err := time.Parse("20060102", digits[:8])
	return err == nil && 2000 <= day.Year() && day.Year() < 2050
}

// Customary group lengths.
var (
	mobileGroupings = [][]int{{3, 4, 4}, {4, 3, 4}, {4, 4, 3}, {3, 3, 5}, {3, 8}, {7, 4}}
	cardGroupings   = [][]int{{4, 6, 5}, {4, 6, 4}}
)

func isGroupedAs(groups []group, groupings [][]int) bool {
	return slices.ContainsFunc(groupings, func(lengths []int) bool {
		return slices.EqualFunc(groups, lengths, func(g group, length int) bool { return g.len() == length })
	})
}

func isGroupedInFours(groups []group) bool {
	last := len(groups) - 1
	return groups[last].len() <= 4 && !slices.ContainsFunc(groups[:last], func(g group) bool { return g.len() != 4 })
}
