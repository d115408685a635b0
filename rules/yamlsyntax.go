package rules

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
)

// Conditions are written in CEL, inside a YAML file. Some characters, such as # and !, mean
// different things in the two languages. The parsers report only the position where they stopped.
// This file finds the character that caused the error.

// yamlIndicators are the characters that are special in YAML at the beginning of a value.
const yamlIndicators = "!&*%@`\"'[]{}|>?-,#"

var (
	// conditionLine matches a line that begins with the field "when".
	conditionLine = regexp.MustCompile(`^(\s*(?:- +)*)when:(?:\s+(.*))?$`)
	// inlineCondition matches a condition inside {…} that begins with a special character.
	inlineCondition = regexp.MustCompile(`[{,]\s*when:\s+([!&*%@\x60])`)
	// yamlDelimiter matches the sequences that end an unquoted string in YAML: " #" begins a comment,
	// and ": " turns the preceding text into a key.
	yamlDelimiter = regexp.MustCompile(`\s#|:(?:\s|$)`)
)

// explainYAMLSyntax returns an error message if the condition contains a character that is special
// in YAML, and "" otherwise.
func explainYAMLSyntax(condition string) i18n.Text {
	condition = strings.TrimSpace(condition)
	if condition == "" {
		return i18n.Text{}
	}
	if first := condition[:1]; strings.Contains(yamlIndicators, first) {
		return i18n.Textf("the condition begins with %s, which has a special meaning in YAML; %s", first, useBlockScalarHint)
	}
	switch delimiter := yamlDelimiter.FindString(condition); {
	case delimiter == "":
		return i18n.Text{}
	case delimiter[0] == ':':
		return i18n.Textf(`the condition contains ": ", which has a special meaning in YAML; %s`, useBlockScalarHint)
	default:
		return i18n.Textf(`the condition contains " #", which begins a comment in YAML; %s, and begin comments with //`, useBlockScalarHint)
	}
}

// findBrokenCondition finds a condition that makes the file invalid YAML. The line is 0 if there is
// none.
func (reader *yamlReader) findBrokenCondition() (line, column int, message i18n.Text) {
	for i, text := range reader.lines {
		if inlineMatch := inlineCondition.FindStringSubmatch(string(text)); inlineMatch != nil {
			return i + 1, 1, i18n.Textf("the condition begins with %s, which has a special meaning in YAML; put the whole condition in quotes", inlineMatch[1])
		}
		match := conditionLine.FindStringSubmatch(string(text))
		if match == nil {
			continue
		}
		condition := []string{match[2]}
		for _, next := range reader.lines[i+1:] {
			inner := strings.TrimLeft(string(next), " ")
			if inner != "" && len(next)-len([]rune(inner)) <= len(match[1]) {
				break
			}
			condition = append(condition, string(next))
		}
		fullCondition := strings.Join(condition, "\n")
		var parsed yaml.Node
		if yaml.Unmarshal([]byte("when: "+fullCondition+"\n"), &parsed) == nil {
			continue
		}
		if message := explainYAMLSyntax(fullCondition); message.String() != "" {
			return i + 1, len([]rune(match[0])) - len([]rune(match[2])) + 1, message
		}
	}
	return 0, 0, i18n.Text{}
}

// explainAlteredCondition returns an error message if YAML silently altered the condition in n
// because of a special character, and "" otherwise.
func (reader *yamlReader) explainAlteredCondition(n *yaml.Node) i18n.Text {
	c := reader.cursorAt(n)
	if c.line < 0 || c.line >= len(reader.lines) || c.column > len(reader.lines[c.line]) {
		return i18n.Text{}
	}
	source := string(reader.lines[n.Line-1][n.Column-1:])
	switch {
	case n.Kind != yaml.ScalarNode, n.Style&yaml.TaggedStyle != 0 && source[0] == '!':
		return explainYAMLSyntax(source)
	case n.Style != 0:
		return i18n.Text{}
	}
	if _, hasOpenString := findComments([]rune(n.Value)); hasOpenString { // YAML cut the condition inside a string literal
		line, column := reader.position(n, len([]rune(n.Value)))
		return explainYAMLSyntax("x" + string(reader.lines[line-1][column-1:]))
	}
	return i18n.Text{}
}
