// Package merchants holds an institution's own table of merchants in memory, so that the desk's pages can show a
// number and a name in place of a token. Nothing of the table is stored, logged or sent to a node.
package merchants

import (
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Merchant is a row of the table.
type Merchant struct {
	Number, Name string
	Subject      *apiv1.Subject

	folded string // the name, for comparisons
}

// bareNumber is the number without the acquirer's code.
func (m *Merchant) bareNumber() string { return m.Number[strings.IndexByte(m.Number, '/')+1:] }

type content struct {
	all     []*Merchant
	byToken map[risk.Token]*Merchant
	byOwner map[string][]*Merchant // by the token of an owner's identifier
}

// Table is safe for concurrent use. A nil table is empty.
type Table struct {
	current atomic.Pointer[content]
	err     atomic.Pointer[error]
}

func (t *Table) content() *content {
	if t == nil || t.current.Load() == nil {
		return &content{}
	}
	return t.current.Load()
}

// Err says why the table is not that of the file as it is now.
func (t *Table) Err() error {
	if t == nil || t.err.Load() == nil {
		return nil
	}
	return *t.err.Load()
}

// Lookup returns the merchant with one of a subject's tokens, or the zero value.
func (t *Table) Lookup(subject *apiv1.Subject) Merchant {
	byToken := t.content().byToken
	for _, asked := range subject.GetTokens() {
		if token := asked.GetToken(); len(token) == len(risk.Token{}) && byToken[risk.Token(token)] != nil {
			return *byToken[risk.Token(token)]
		}
	}
	return Merchant{}
}

// fold makes the cases of letters alike, and the two widths of brackets and digits. It removes spaces and
// invisible characters.
func fold(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) {
			return -1
		}
		return unicode.ToLower(c)
	}, norm.NFKC.String(text))
}

// unfolded returns a pattern for the texts that fold to a name.
func unfolded(name string) string {
	var characters []string
	for _, c := range name {
		characters = append(characters, regexp.QuoteMeta(string(c)))
	}
	return strings.Join(characters, `[\s\v\x{85}\pZ\p{Cf}]*`)
}

// Search returns the merchants whose name has a text, or whose number is that text. Exact matches come first.
func (t *Table) Search(text string, limit int) (found []Merchant, hasMore bool) {
	const shortest = 2
	text = fold(text)
	if utf8.RuneCountInString(text) < shortest {
		return nil, false
	}
	var exact, partial []Merchant
	for _, m := range t.content().all {
		switch {
		case len(exact) <= limit && (m.folded == text || strings.EqualFold(m.bareNumber(), text)):
			exact = append(exact, *m)
		case len(partial) <= limit && strings.Contains(m.folded, text):
			partial = append(partial, *m)
		}
	}
	found = slices.Concat(exact, partial)
	return found[:min(len(found), limit)], len(found) > limit
}

// Mask hides the names and numbers of the table in a note. Very short ones stay, because they are common words.
func (t *Table) Mask(note string) string {
	const shortestName, shortestNumber = 3, 6
	folded := fold(note)
	var patterns []string
	for _, m := range t.content().all {
		if strings.Contains(folded, m.folded) && utf8.RuneCountInString(m.folded) >= shortestName {
			patterns = append(patterns, unfolded(m.folded))
		}
		if number := m.bareNumber(); len(number) >= shortestNumber && strings.Contains(note, number) {
			patterns = append(patterns, regexp.QuoteMeta(m.Number), regexp.QuoteMeta(number))
		}
	}
	pattern, err := regexp.Compile("(?i)" + strings.Join(patterns, "|"))
	switch {
	case len(patterns) == 0:
		return note
	case err != nil:
		return "***"
	}
	pattern.Longest()
	return pattern.ReplaceAllString(norm.NFKC.String(note), "***")
}
