package rules

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// yamlReader reads one YAML document, which is a rule set or a file of tests for rules. Its methods
// do not return errors. They add to problems and continue, so the user sees all mistakes at once.
// The label parameter of a method identifies the value in error messages. It is the name of a key, or
// an [i18n.Text] for a value without a key.
type yamlReader struct {
	lines       [][]rune
	ruleID      string // rule being read; problems are marked with it
	testName    string
	problems    Problems
	isOwn       bool    // the document is an institution's own rule set
	isNewSource bool    // apply the stricter validation of [CompileNew]
	knownRules  []*Rule // existing rules, exempt from the stricter validation

	brakeValues []*yaml.Node // values of the key "brake", which only an own set may have
}

// newYAMLReader parses the source, and returns a reader and the document's root node. If parsing
// fails, the node is nil, and the reader's problems hold the reason.
func newYAMLReader(source []byte) (*yamlReader, *yaml.Node) {
	reader := &yamlReader{}
	switch {
	case len(source) > risk.MaxRuleSetBytes:
		reader.addProblem(1, 1, "the file is %d bytes; at most %d are allowed: split the set or shorten it", len(source), risk.MaxRuleSetBytes)
		return reader, nil
	case !utf8.Valid(source):
		reader.addProblem(1, 1, "the file is not UTF-8 text: save it as UTF-8")
		return reader, nil
	}
	for line := range strings.SplitSeq(string(source), "\n") {
		reader.lines = append(reader.lines, []rune(line))
	}
	decoder := yaml.NewDecoder(bytes.NewReader(source))
	var document, secondDocument yaml.Node
	if err := decoder.Decode(&document); err == io.EOF {
		reader.addProblem(1, 1, "the file is empty")
		return reader, nil
	} else if err != nil {
		reader.addSyntaxProblem(err)
		return reader, nil
	}
	switch err := decoder.Decode(&secondDocument); {
	case err == nil:
		reader.addProblem(max(1, secondDocument.Line), max(1, secondDocument.Column), "only one YAML document is allowed in a file")
		return reader, nil
	case err != io.EOF:
		reader.addSyntaxProblem(err)
		return reader, nil
	}
	return reader, document.Content[0]
}

// addSyntaxProblem records an error of the YAML parser. If it finds a common mistake in the source,
// it describes that mistake instead of using the parser's message.
func (reader *yamlReader) addSyntaxProblem(err error) {
	if line, message := findDamagedLine(reader.lines); message != "" {
		reader.addProblem(line, 1, "not YAML: %s", i18n.Textf(message))
		return
	}
	if line, column, message := reader.findBrokenCondition(); line != 0 {
		reader.addProblem(line, column, "%s", message)
		return
	}
	text, line := strings.TrimPrefix(err.Error(), "yaml: "), 1
	if rest, ok := strings.CutPrefix(text, "line "); ok {
		number, detail, _ := strings.Cut(rest, ": ")
		if n, err := strconv.Atoi(number); err == nil {
			line, text = n, detail
		}
	}
	reader.addProblem(line, 1, "not YAML: %s", text)
}

func (reader *yamlReader) addProblem(line, column int, format string, args ...any) {
	reader.problems = append(reader.problems, &Problem{
		Line: line, Column: column, Rule: reader.ruleID, Test: reader.testName,
		Text: fmt.Sprintf(format, args...), chinese: i18n.Textf(format, args...).Chinese(),
	})
}

func (reader *yamlReader) errorAt(n *yaml.Node, format string, args ...any) {
	reader.addProblem(n.Line, n.Column, format, args...)
}

// fields returns the values of a mapping by key. It records a problem for each key that is repeated
// or is not in known.
func (reader *yamlReader) fields(n *yaml.Node, label any, known ...string) map[string]*yaml.Node {
	values := map[string]*yaml.Node{}
	if n.Kind != yaml.MappingNode {
		reader.errorAt(n, "%s must be a mapping; its valid keys are %s", label, strings.Join(known, ", "))
		return values
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case strings.ContainsAny(key.Value, curlyQuotes):
			reader.errorAt(key, "%s contains curly quotes, which YAML does not recognize: write \" in place of “ and ”", label)
		case n.Style&yaml.FlowStyle != 0 && value.ShortTag() == "!!null" && value.Value == "" && !containsString(known, key.Value):
			reader.errorAt(key, "within {…}, a comma ends an unquoted value; put the value in quotes")
		case key.Kind != yaml.ScalarNode || !containsString(known, key.Value):
			reader.errorAt(key, "unknown field %q in %s%s", key.Value, label, problem.SuggestText(key.Value, known))
		case values[key.Value] != nil:
			reader.errorAt(key, "field %q appears twice in %s", key.Value, label)
		default:
			values[key.Value] = value
		}
	}
	return values
}

func containsString(list []string, name string) bool {
	for _, known := range list {
		if known == name {
			return true
		}
	}
	return false
}

// list returns the elements of a sequence.
func (reader *yamlReader) list(n *yaml.Node, label any) []*yaml.Node {
	if n.Kind != yaml.SequenceNode {
		reader.errorAt(n, "%s must be a list", label)
		return nil
	}
	return n.Content
}

// requiredField returns the named field. If the field is missing, it returns nil and records a
// problem at parent's position. The message includes the hint.
func (reader *yamlReader) requiredField(values map[string]*yaml.Node, parent *yaml.Node, name, hint string, hintArgs ...any) *yaml.Node {
	if values[name] == nil {
		reader.errorAt(parent, "%s is missing: %s", name, i18n.Textf(hint, hintArgs...))
	}
	return values[name]
}

// text returns the value of a scalar, without surrounding spaces. It records a problem if the value
// is empty or longer than limit bytes. For a nil node, it returns "".
func (reader *yamlReader) text(n *yaml.Node, label string, limit int) string {
	switch {
	case n == nil:
	case n.Kind != yaml.ScalarNode || n.ShortTag() == "!!null" || strings.TrimSpace(n.Value) == "":
		reader.errorAt(n, "%s must be text", label)
	case len(n.Value) > limit:
		reader.errorAt(n, "%s is %d bytes; at most %d are allowed", label, len(n.Value), limit)
	default:
		return strings.TrimSpace(n.Value)
	}
	return ""
}

// number returns the value of a decimal integer from low to high, or zero for a nil node. Leading
// zeros are allowed, because risk codes are written like 02.
func (reader *yamlReader) number(n *yaml.Node, label string, low, high int64) int64 {
	if n == nil {
		return 0
	}
	v, err := strconv.ParseInt(n.Value, 10, 64)
	if n.Kind != yaml.ScalarNode || err != nil || v < low || v > high {
		reader.errorAt(n, "%s must be a whole number from %d to %d", label, low, high)
		return 0
	}
	return v
}

// flag returns the value of a boolean, or false for a nil node.
func (reader *yamlReader) flag(n *yaml.Node, label string) bool {
	if n == nil {
		return false
	}
	if n.Kind != yaml.ScalarNode || n.Value != "true" && n.Value != "false" {
		reader.errorAt(n, "%s must be true or false", label)
	}
	return n.Value == "true"
}

// position returns the line and column in the file of the character at offset in a scalar's value.
// It walks through the value and the source together. It skips characters that occur only in the
// source: indentation, folded line ends, quotes and escapes. The result is exact unless a
// hexadecimal escape comes before the character. In that case, it is the position of the escape.
func (reader *yamlReader) position(n *yaml.Node, offset int) (line, column int) {
	c := reader.cursorAt(n)
	value := []rune(n.Value)
	for i, want := range value[:min(offset, len(value))] {
		if !c.find(want) {
			return c.line + 1, c.column + 1
		}
		if next := i + 1; next < len(value) || offset < len(value) {
			c.step()
		} else {
			c.column++
		}
	}
	if offset < len(value) {
		c.find(value[offset])
	}
	return c.line + 1, c.column + 1
}

// cursorAt returns a cursor at the first character of a scalar's value.
func (reader *yamlReader) cursorAt(n *yaml.Node) *cursor {
	c := &cursor{lines: reader.lines, line: n.Line - 1, column: n.Column - 1}
	switch {
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		c.line, c.column = c.line+1, 0
	case n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0:
		c.column++
	}
	return c
}

// cursor is a position in a file. Lines and columns start at zero, and columns count runes.
type cursor struct {
	lines        [][]rune
	line, column int
}

func (c *cursor) current() (rune, bool) {
	if c.line >= len(c.lines) {
		return 0, false
	}
	text := c.lines[c.line]
	if c.column >= len(text) {
		return '\n', true
	}
	return text[c.column], true
}

func (c *cursor) step() {
	if r, _ := c.current(); r == '\n' {
		c.line, c.column = c.line+1, 0
	} else {
		c.column++
	}
}

// find advances to the next character that matches want. Any two white space characters match. It
// skips only white space, backslashes and single quotes. It returns false if it reaches another
// character or the end of the file first.
func (c *cursor) find(want rune) bool {
	for {
		r, ok := c.current()
		switch {
		case !ok:
			return false
		case r == want || unicode.IsSpace(r) && unicode.IsSpace(want):
			return true
		case unicode.IsSpace(r) || r == '\\' || r == '\'':
			c.step()
		default:
			return false
		}
	}
}
