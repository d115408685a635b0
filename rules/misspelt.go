package rules

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Office programs, chat apps and Chinese input methods damage a rule set in typical ways. The
// parsers for YAML (the file) and CEL (its conditions) report the damage with obscure errors. This
// file finds the cause and suggests a fix.

// curlyQuotes are the quotes that office programs and Chinese keyboards insert in place of ".
const curlyQuotes = "“”"

// damagePatterns lists the patterns of damaged lines, each with its error message.
var damagePatterns = []struct {
	line    *regexp.Regexp
	message string
}{
	{regexp.MustCompile(`^\s*\x60{3}`), "the line marks a code block and is not part of the rule set; delete it"},
	{regexp.MustCompile(`^ *\t`), "the line begins with a tab; indent it with spaces"},
	{regexp.MustCompile(`^"(?:[^"]|"")*: (?:[^"]|"")*"\s*$`), "a spreadsheet has put quotes around the line; save the set with a text editor"},
	{regexp.MustCompile(`^\s*(?:- )?[a-z_]+\s*：`), "the colon is a full-width character; write : and a space"},
	{regexp.MustCompile(`^\s*(?:- )?[a-z_]+:?\x{a0}`), "the field is followed by a non-breaking space, as in web pages; type an ordinary space"},
}

// findDamagedLine returns the number of the first line that matches one of damagePatterns, and the
// error message. The number is 0 if no line matches.
func findDamagedLine(lines [][]rune) (line int, message string) {
	for i, text := range lines {
		for _, m := range damagePatterns {
			if m.line.MatchString(string(text)) {
				return i + 1, m.message
			}
		}
	}
	return 0, ""
}

// unknownCharacter matches cel-go's error for an unrecognised character.
var unknownCharacter = regexp.MustCompile(`^Syntax error: token recognition error at: '(.*)'$`)

// wrongSymbols lists symbols that people write by mistake for CEL's operators and quotes. Order
// matters: "=>" must come before "=".
var wrongSymbols = []struct{ wrong, right string }{
	{"=>", ">="}, {"=<", "<="}, {"=", "=="}, {"≥", ">="}, {"≤", "<="}, {"≠", "!="}, {"“", `"`}, {"”", `"`}, {"‘", `"`}, {"’", `"`},
	{"（", "("}, {"）", ")"}, {"，", ","}, {"＞", ">"}, {"＜", "<"}, {"＝", "=="}, {"！", "!"}, {"&", "&&"}, {"|", "||"}, {"#", "//"}, {"且", "&&"}, {"或", "||"},
}

// operatorWords are the words that people write in place of an operator, in lower case.
var operatorWords = map[string]string{"and": "&&", "or": "||", "is": "==", "equals": "=="}

// unexpectedWord matches cel-go's error for a misplaced word.
var unexpectedWord = regexp.MustCompile(`^Syntax error: (?:mismatched|extraneous) input '([A-Za-z]+)' expecting`)

// suggestOperator rewrites a cel-go error about an unknown symbol or word so that it suggests the
// right operator. It returns "" for other errors.
func suggestOperator(message string) i18n.Text {
	if match := unexpectedWord.FindStringSubmatch(message); match != nil && operatorWords[strings.ToLower(match[1])] != "" {
		return i18n.Textf("%s is not valid here; write %s", match[1], operatorWords[strings.ToLower(match[1])])
	}
	match := unknownCharacter.FindStringSubmatch(message)
	if match == nil {
		return i18n.Text{}
	}
	symbol := strings.TrimSpace(match[1])
	for _, s := range wrongSymbols {
		if strings.HasPrefix(symbol, s.wrong) {
			return i18n.Textf("%s is not valid here; write %s", s.wrong, s.right)
		}
	}
	return i18n.Textf("%q is not valid here", symbol)
}
