package rules

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"

	"github.com/risknet/risknet/risk"
)

// A word is the value of an enumerated field, such as the channel or the currency of a payment.
// Payments and rules may spell a word differently: OUTBOUND and outbound, RMB and CNY. So each rule
// is evaluated with its own spelling of the payment's word. In the common case, everybody uses the
// documented spelling and no respelling is needed.

// wordField is a payment field whose value is a word.
type wordField struct {
	name       string // the name in check.proto and in rules
	value      func(*risk.Payment) *string
	vocabulary *risk.Vocabulary
	// allowsCustom is true if institutions may use undocumented words.
	allowsCustom bool
}

var wordFields = [...]wordField{
	{"payment.channel", func(p *risk.Payment) *string { return &p.Channel }, risk.Channels, true},
	{"payment.scene", func(p *risk.Payment) *string { return &p.Scene }, risk.Scenes, true},
	{"payment.currency", func(p *risk.Payment) *string { return &p.Currency }, risk.Currencies, false},
	{"payment.country", func(p *risk.Payment) *string { return &p.Country }, risk.Countries, false},
	{"payment.payer_country", func(p *risk.Payment) *string { return &p.PayerCountry }, risk.Countries, false},
}

// wordSet is a bit set of indexes into wordFields.
type wordSet uint8

// mentionedWords holds the words that a program's rules mention for one field.
type mentionedWords struct {
	exactWords     map[string]bool // the words as the rules spell them
	foldedWords    map[string]bool // the same words, normalised with [risk.FoldWord]
	substringTests []substringTest
	respelledWords map[string]bool // documented words that a rule spells differently
}

// substringTest is a call of startsWith, endsWith or contains, with its argument.
type substringTest struct {
	function, text string
}

// matches reports whether word matches p exactly, without respelling.
func (p substringTest) matches(word string) bool {
	switch p.function {
	case overloads.StartsWith:
		return strings.HasPrefix(word, p.text)
	case overloads.EndsWith:
		return strings.HasSuffix(word, p.text)
	default:
		return strings.Contains(word, p.text)
	}
}

// matchingSpelling returns a spelling of word that matches p. For example, contains("PROGRAM") turns
// mini_program into mini_PROGRAM. It returns false if no spelling matches.
func (p substringTest) matchingSpelling(word string) (string, bool) {
	first, last := 0, len(word)-len(p.text)
	switch p.function {
	case overloads.StartsWith:
		last = min(last, 0)
	case overloads.EndsWith:
		first = last
	}
	for i := max(first, 0); i <= last; i++ {
		if end := i + len(p.text); risk.SameWord(word[i:end], p.text) {
			return word[:i] + p.text + word[end:], true
		}
	}
	return "", false
}

// fieldUsage describes how one rule uses one field.
type fieldUsage struct {
	words          []string // words with which the rule compares the field
	substringTests []substringTest
	spellings      map[string][]string // the rule's spellings of a word, by [risk.FoldWord]
	candidates     []string            // words for which the rule may be true
	reads          int                 // how often the rule reads the field
	comparisons    int                 // how many of these reads are comparisons with words
}

// hasNonComparisonUse reports whether the rule uses the field for more than comparisons, for
// example for its length.
func (u *fieldUsage) hasNonComparisonUse() bool { return u.comparisons < u.reads }

// wordFieldsIn returns the wordFields that an expression reads.
func (c *closureCompiler) wordFieldsIn(e ast.Expr) (set wordSet) {
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
		if i := c.wordField(e); i >= 0 {
			set |= 1 << i
		}
	}))
	return set
}

// wordField returns the index in wordFields of the field that e refers to, or -1.
func (c *closureCompiler) wordField(e ast.Expr) int {
	f := c.fact(e)
	return slices.IndexFunc(wordFields[:], func(w wordField) bool { return f != nil && f.name == w.name })
}

// fieldUsages returns the rule's usage of each field, or nil for a field that the rule does not
// read.
func (c *closureCompiler) fieldUsages() (usages [len(wordFields)]*fieldUsage) {
	usageFor := func(e ast.Expr) *fieldUsage {
		i := c.wordField(e)
		if i < 0 {
			return nil
		}
		if usages[i] == nil {
			usages[i] = &fieldUsage{}
		}
		return usages[i]
	}
	var texts []string
	ast.PreOrderVisit(c.ast.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if text, ok := literalText(e); ok {
			texts = append(texts, text)
		}
		if u := usageFor(e); u != nil {
			u.reads++
		}
		if e.Kind() == ast.CallKind {
			recordComparison(e.AsCall(), usageFor)
		}
	}))
	for i, u := range usages {
		if u == nil {
			continue
		}
		if u.hasNonComparisonUse() {
			u.words = append(u.words, texts...) // the rule may compare the field with any of these texts
		}
		u.prepareSpellings(&wordFields[i])
	}
	return usages
}

// recordComparison records the words with which a call compares fields.
func recordComparison(call ast.CallExpr, usageFor func(ast.Expr) *fieldUsage) {
	operands := call.Args()
	if call.IsMemberFunction() {
		operands = append([]ast.Expr{call.Target()}, operands...)
	}
	switch call.FunctionName() {
	case overloads.StartsWith, overloads.EndsWith, overloads.Contains:
		if text, ok := literalText(operands[1]); ok {
			if u := usageFor(operands[0]); u != nil {
				u.substringTests, u.comparisons = append(u.substringTests, substringTest{call.FunctionName(), text}), u.comparisons+1
			}
		}
		return
	case operators.Equals, operators.NotEquals, operators.In:
	default:
		return
	}
	var words []string
	var usages []*fieldUsage
	for _, e := range operands {
		elements := []ast.Expr{e}
		if e.Kind() == ast.ListKind {
			elements = e.AsList().Elements()
		}
		for _, e := range elements {
			if text, ok := literalText(e); ok {
				words = append(words, text)
			} else if u := usageFor(e); u != nil {
				usages = append(usages, u)
			} else {
				return // the field is compared with a value that is not constant
			}
		}
	}
	for _, u := range usages {
		u.words, u.comparisons = append(u.words, words...), u.comparisons+1
	}
}

// prepareSpellings fills u.spellings and u.candidates.
func (u *fieldUsage) prepareSpellings(field *wordField) {
	u.spellings = map[string][]string{}
	var documented []string
	if len(u.substringTests) > 0 || u.hasNonComparisonUse() {
		documented = field.vocabulary.Words()
	}
	add := func(standard, spelled string) {
		if key := risk.FoldWord(standard); !slices.Contains(u.spellings[key], spelled) {
			u.spellings[key] = append(u.spellings[key], spelled)
		}
		u.candidates = append(u.candidates, spelled)
	}
	for _, word := range u.words {
		add(word, word)
	}
	for _, p := range u.substringTests {
		u.candidates = append(u.candidates, p.text)
		for _, word := range documented {
			if spelled, ok := p.matchingSpelling(word); ok {
				add(word, spelled)
			}
		}
	}
	if u.hasNonComparisonUse() && field.allowsCustom {
		u.candidates = append(u.candidates, documented...)
	}
	slices.Sort(u.candidates)
	u.candidates = slices.DeleteFunc(slices.Compact(u.candidates), func(word string) bool { return word == "" })
}

// collectWords builds the mentionedWords of each field.
func (p *Program) collectWords() {
	for i, field := range wordFields {
		l := &p.words[i]
		*l = mentionedWords{exactWords: map[string]bool{}, foldedWords: map[string]bool{}, respelledWords: map[string]bool{}}
		for _, r := range p.rules {
			u := r.words[i]
			if u == nil {
				continue
			}
			r.wordFieldsRead |= 1 << i
			l.substringTests = append(l.substringTests, u.substringTests...)
			for _, word := range u.words {
				l.exactWords[word], l.foldedWords[risk.FoldWord(word)] = true, true
			}
			for _, spelled := range u.spellings {
				for _, word := range spelled {
					if standard, ok := field.vocabulary.Canonical(word); ok && standard != word && risk.SameWord(standard, word) {
						l.respelledWords[standard] = true
					}
				}
			}
		}
	}
}

// knows reports whether some rule mentions or matches word in exactly this spelling.
func (l *mentionedWords) knows(word string) bool {
	return l.exactWords[word] || slices.ContainsFunc(l.substringTests, func(p substringTest) bool { return p.text != "" && p.matches(word) })
}
