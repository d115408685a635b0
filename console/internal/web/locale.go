package web

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/language"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Locale is the language of a page.
type Locale struct{ Chinese bool }

var languageMatcher = language.NewMatcher([]language.Tag{language.English, language.SimplifiedChinese})

// ParseLocale returns the locale for an Accept-Language header or a single language tag.
func ParseLocale(acceptLanguage string) Locale {
	_, index := language.MatchStrings(languageMatcher, acceptLanguage)
	return Locale{Chinese: index == 1}
}

func (l Locale) LanguageTag() string {
	if l.Chinese {
		return "zh-CN"
	}
	return "en"
}

func (l Locale) OtherLanguage() Locale { return Locale{!l.Chinese} }

// Translate looks up an English text in the catalogue and returns it in the page's language,
// formatted with args.
func (l Locale) Translate(english string, args ...any) string {
	return i18n.Textf(english, args...).In(l.Chinese, nil)
}

// plainEnglishTerms maps protocol terms to plainer English.
var plainEnglishTerms = map[string]string{
	"step_up":          "verify payer",
	"delay_settlement": "settle later",
}

// TermLabel returns the everyday word for a protocol term, such as "verify payer" for "step_up".
func (l Locale) TermLabel(name string) string {
	if !l.Chinese && plainEnglishTerms[name] != "" {
		return plainEnglishTerms[name]
	}
	return l.literalTerm(name)
}

// literalTerm is like TermLabel, except that English pages show the protocol term itself, with
// spaces for underscores. Use it when quoting rules or commands.
func (l Locale) literalTerm(name string) string {
	if l.Chinese && ProtocolTermsInChinese[name] != "" {
		return ProtocolTermsInChinese[name]
	}
	return strings.ReplaceAll(name, "_", " ")
}

// Localize chooses from a pair of texts that a node or a code table provides. It falls back to English
// if chinese is empty.
func (l Locale) Localize(english, chinese string) string {
	if l.Chinese && chinese != "" {
		return chinese
	}
	return english
}

// SubjectLabel returns a label for an identifier's role and kind, such as "payer phone".
func (l Locale) SubjectLabel(role, kind string) string {
	r, _ := risk.ParseRole(role)
	k, err := risk.ParseKind(kind)
	if !l.Chinese || err != nil && kind != "" {
		return strings.TrimSpace(l.TermLabel(role) + " " + l.TermLabel(kind))
	}
	return rules.RoleInChinese(r) + rules.KindInChinese(k)
}

// Format returns t in the page's language.
func (l Locale) Format(t explain.Text) string { return t.In(l.Chinese, l.literalTerm) }

func (l Locale) FormatAll(texts []explain.Text) (out []string) {
	for _, t := range texts {
		out = append(out, l.Format(t))
	}
	return out
}

// WarningLines returns the warnings of a job as sentences.
func (l Locale) WarningLines(warnings usecase.Warnings) (lines []string) {
	for _, warning := range warnings {
		clause := l.Format(warning.ForConsole())
		lines = append(lines, l.Translate("{sentence}%s.", Capitalize(clause)))
	}
	return lines
}

// Capitalize upper-cases the first letter of text.
func Capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// Phrase is an English text that the catalogue translates.
type Phrase string

// These patterns match a count followed by an English plural, so that WithCount can substitute the
// singular if the count is 1.
var (
	pluralPattern    = regexp.MustCompile(`%d ((?:new |more |ledger |rule set )*[a-z]+)s\b`)
	pluralIesPattern = regexp.MustCompile(`%d ((?:new |more |ledger |rule set )*[a-z]+)ies\b`)
)

// WithCount returns p in the page's language, with n substituted for %d.
func (l Locale) WithCount(p Phrase, n int) string {
	text := l.Translate(string(p))
	if n == 1 {
		text = pluralPattern.ReplaceAllString(pluralIesPattern.ReplaceAllString(text, "%d ${1}y"), "%d $1")
	}
	return strings.ReplaceAll(text, "%d", explain.FormatNumber(n))
}

// JoinWords joins the non-empty words with commas.
func (l Locale) JoinWords(words ...string) string {
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), l.Translate(", "))
}

func ContainsChinese(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
}

// JoinSentences joins two whole sentences, of which either may be empty.
func (l Locale) JoinSentences(first, second string) string {
	if first == "" || second == "" {
		return first + second
	}
	return l.Translate("{sentences}%s %s", first, second)
}
