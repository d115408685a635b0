package rules

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// UnknownWord is an unrecognized value (word) in an enumerated payment field, such as the channel.
// The word is neither documented nor mentioned in any rule.
type UnknownWord struct {
	Field string // as in check.proto, for example payment.channel
	Word  string
}

// paymentSpellings holds the words of one payment that rules may spell differently, such as APP for
// app.
type paymentSpellings struct {
	fields        wordSet // the fields that contain such a word
	givenWords    [len(wordFields)]string
	standardWords [len(wordFields)]string // documented spelling, or else the given word
}

// MentionsWord reports whether any rule of p mentions u, a word that was unknown to another rule
// set.
func (p *Program) MentionsWord(u UnknownWord) bool {
	index := slices.IndexFunc(wordFields[:], func(w wordField) bool { return w.name == u.Field })
	return index >= 0 && (p.words[index].knows(u.Word) || p.words[index].foldedWords[risk.FoldWord(u.Word)])
}

// hasStandardWords reports whether the payment's words need no respelling: they are all documented,
// and no rule spells them differently.
func (p *Program) hasStandardWords(pay *risk.Payment) bool {
	return p.words[0].isStandardWord(risk.Channels, pay.Channel) && p.words[1].isStandardWord(risk.Scenes, pay.Scene) &&
		p.words[2].isStandardWord(risk.Currencies, pay.Currency) &&
		p.words[3].isStandardWord(risk.Countries, pay.Country) && p.words[4].isStandardWord(risk.Countries, pay.PayerCountry)
}

func (l *mentionedWords) isStandardWord(vocabulary *risk.Vocabulary, word string) bool {
	return word == "" || vocabulary.Has(word) && (len(l.respelledWords) == 0 || !l.respelledWords[word])
}

// findSpellings returns the payment's words that need respelling, and appends unrecognised words to
// unknown.
func (p *Program) findSpellings(pay *risk.Payment, unknown []UnknownWord) (*paymentSpellings, []UnknownWord) {
	s := &paymentSpellings{}
	for i := range wordFields {
		field, ruleWords := &wordFields[i], &p.words[i]
		word := *field.value(pay)
		if ruleWords.isStandardWord(field.vocabulary, word) {
			continue
		}
		standardWord, documented := field.vocabulary.Canonical(word)
		switch {
		case documented:
		case !field.allowsCustom || ruleWords.knows(word):
			continue // use the word unchanged
		case ruleWords.foldedWords[risk.FoldWord(word)]:
			standardWord = word
		default:
			unknown = append(unknown, UnknownWord{field.name, word})
			continue
		}
		s.fields |= 1 << i
		s.givenWords[i], s.standardWords[i] = word, standardWord
	}
	return s, unknown
}

// wordsFor returns the values to try for field i when evaluating the rule. These are the rule's own
// spellings of the payment's word, or else the documented spelling. The word as given is included
// if the rule depends on its exact text, for example by testing its length.
func (s *paymentSpellings) wordsFor(rule *compiledRule, i int) []string {
	use, givenWord, standardWord := rule.words[i], s.givenWords[i], s.standardWords[i]
	key := risk.FoldWord(givenWord)
	words := slices.Clone(use.spellings[key])
	if standardKey := risk.FoldWord(standardWord); standardKey != key {
		words = append(words, use.spellings[standardKey]...)
	}
	if use.hasNonComparisonUse() || slices.ContainsFunc(use.substringTests, func(p substringTest) bool { return p.matches(givenWord) }) {
		words = append(words, givenWord)
	}
	if len(words) == 0 || use.hasNonComparisonUse() {
		words = append(words, standardWord)
	}
	return words
}

// variants holds, for each field, the words to try when evaluating a rule. A nil list leaves the
// field unchanged.
type variants [len(wordFields)][]string

func (s *paymentSpellings) variants(rule *compiledRule) (v variants) {
	for i := range v {
		if s.fields&rule.wordFieldsRead&(1<<i) != 0 {
			v[i] = s.wordsFor(rule, i)
		}
	}
	return v
}

// forEach writes each combination of the words into the payment and calls try. It stops as soon as
// try returns true, and reports whether that happened. The payment is restored afterward.
func (v *variants) forEach(pay *risk.Payment, try func() bool) bool {
	return v.forEachFrom(0, pay, try)
}

func (v *variants) forEachFrom(i int, pay *risk.Payment, try func() bool) bool {
	for i < len(v) && v[i] == nil {
		i++
	}
	if i == len(v) {
		return try()
	}
	value := wordFields[i].value(pay)
	original := *value
	defer func() { *value = original }()
	for _, word := range v[i] {
		if *value = word; v.forEachFrom(i+1, pay, try) {
			return true
		}
	}
	return false
}

// firesWithVariants evaluates a rule with each spelling of the payment's words until it fires.
func (r *compiledRule) firesWithVariants(t *factCatalog, f *Facts, v variants) (fires bool, err error) {
	v.forEach(&f.Payment, func() bool {
		var runErr error
		if fires, runErr = r.run(r.allGuards, t, f); runErr != nil {
			err = runErr
		}
		return fires
	})
	if fires {
		err = nil
	}
	return fires, err
}

// maxSpellingTries limits the word combinations that findRuleAffectedByUnknownWords tries per rule.
// Beyond that limit, the rule is assumed to fire.
const maxSpellingTries = 4096

func (d *Decision) hasMatched(r *compiledRule, _ *paymentSpellings) bool {
	return slices.Contains(d.Fired, r.Rule) || slices.Contains(d.Failed, r.Rule)
}

// findRuleAffectedByUnknownWords returns a rule that did not fire, but would fire or fail if the words
// in d.Unknown were replaced by other words. Such a rule may have been meant for this payment, and
// missed it only because of a different spelling. The result is nil if there is no such rule. f and d
// must come from the same call of [Program.Decide].
func (p *Program) findRuleAffectedByUnknownWords(f *Facts, d *Decision, skip func(*compiledRule, *paymentSpellings) bool) *Rule {
	var unknown wordSet
	for i := range wordFields {
		if slices.ContainsFunc(d.Unknown, func(u UnknownWord) bool { return u.Field == wordFields[i].name }) {
			unknown |= 1 << i
		}
	}
	if unknown == 0 {
		return nil
	}
	spellings, _ := p.findSpellings(&f.Payment, nil)
	for _, rule := range p.index[phaseOf(f.Payment.Phase)].rules {
		if rule.wordFieldsRead&unknown == 0 || rule.Mode == Shadow || skip(rule, spellings) ||
			!rule.otherConditionsHold(unknown|spellings.fields, f) {
			continue
		}
		v := spellings.variants(rule)
		for i := range v {
			if rule.wordFieldsRead&unknown&(1<<i) != 0 {
				v[i] = append([]string{*wordFields[i].value(&f.Payment)}, rule.words[i].candidates...)
			}
		}
		tries := 0
		if v.forEach(&f.Payment, func() bool {
			tries++
			fires, err := rule.run(rule.allGuards, p.table, f)
			return fires || err != nil || tries > maxSpellingTries
		}) {
			return rule.Rule
		}
	}
	return nil
}

// otherConditionsHold reports whether all conditions that do not read the given fields are true. If
// not, changing those fields cannot make the rule fire.
func (r *compiledRule) otherConditionsHold(fields wordSet, f *Facts) bool {
	return !slices.ContainsFunc(r.allGuards, func(g guard) bool { return g.reads&fields == 0 && !g.test(f) })
}
