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

	"github.com/risknet/risknet/risk"
)

// yamlReader reads one YAML document strictly and collects every problem in it.
type yamlReader struct {
	lines       [][]rune
	rule        string // id of the current rule, for problems
	test        string
	problems    Problems
	isNewSource bool    // the text is new and not a stored one; see [CompileNew]
	known       []*Rule // rules of the network, which a new text may repeat
}

// newYAMLReader parses the text. If the returned node is nil, the problems say why.
func newYAMLReader(source []byte) (*yamlReader, *yaml.Node) {
	s := &yamlReader{}
	switch {
	case len(source) > risk.MaxRuleSetBytes:
		s.problem(1, 1, "the file has %d bytes; at most %d are allowed: split the set or shorten it", len(source), risk.MaxRuleSetBytes)
		return s, nil
	case !utf8.Valid(source):
		s.problem(1, 1, "the file is not UTF-8 text: save it as UTF-8")
		return s, nil
	}
	for line := range strings.SplitSeq(string(source), "\n") {
		s.lines = append(s.lines, []rune(line))
	}
	decoder := yaml.NewDecoder(bytes.NewReader(source))
	var document, more yaml.Node
	if err := decoder.Decode(&document); err == io.EOF {
		s.problem(1, 1, "the file is empty")
		return s, nil
	} else if err != nil {
		s.syntax(err)
		return s, nil
	}
	switch err := decoder.Decode(&more); {
	case err == nil:
		s.problem(max(1, more.Line), max(1, more.Column), "only one YAML document is allowed in a file")
		return s, nil
	case err != io.EOF:
		s.syntax(err)
		return s, nil
	}
	return s, document.Content[0]
}

// syntax reports an error of the YAML parser. If a typical mistake is the cause, it reports that
// mistake.
func (s *yamlReader) syntax(err error) {
	if line, why := findDamagedLine(s.lines); why != "" {
		s.problem(line, 1, "not YAML: %s", why)
		return
	}
	if line, column, why := s.findBrokenCondition(); why != "" {
		s.problem(line, column, "%s", why)
		return
	}
	text, line := strings.TrimPrefix(err.Error(), "yaml: "), 1
	if rest, ok := strings.CutPrefix(text, "line "); ok {
		number, message, _ := strings.Cut(rest, ": ")
		if n, err := strconv.Atoi(number); err == nil {
			line, text = n, message
		}
	}
	s.problem(line, 1, "not YAML: %s", text)
}

func (s *yamlReader) problem(line, column int, format string, args ...any) {
	s.problems = append(s.problems, &Problem{Line: line, Column: column, Rule: s.rule, Test: s.test, Text: fmt.Sprintf(format, args...)})
}

func (s *yamlReader) errorAt(n *yaml.Node, format string, args ...any) {
	s.problem(n.Line, n.Column, format, args...)
}

// fields returns the values of a mapping by key, and reports unknown and repeated keys. The
// argument what names the mapping in messages.
func (s *yamlReader) fields(n *yaml.Node, what string, known ...string) map[string]*yaml.Node {
	values := map[string]*yaml.Node{}
	if n.Kind != yaml.MappingNode {
		s.errorAt(n, "%s must be a mapping of %s", what, strings.Join(known, ", "))
		return values
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch {
		case strings.ContainsAny(key.Value, curlyQuotes):
			s.errorAt(key, "%s has quotes that YAML does not know: write \" in place of “ and ”", what)
		case n.Style&yaml.FlowStyle != 0 && value.ShortTag() == "!!null" && value.Value == "" && !contains(known, key.Value):
			s.errorAt(key, "within {…}, a comma ends an unquoted value; put the value in quotes")
		case key.Kind != yaml.ScalarNode || !contains(known, key.Value):
			s.errorAt(key, "unknown field %q in %s%s", key.Value, what, Suggest(key.Value, known))
		case values[key.Value] != nil:
			s.errorAt(key, "field %q is given twice in %s", key.Value, what)
		default:
			values[key.Value] = value
		}
	}
	return values
}

func contains(list []string, name string) bool {
	for _, known := range list {
		if known == name {
			return true
		}
	}
	return false
}

// list returns the elements of a sequence.
func (s *yamlReader) list(n *yaml.Node, what string) []*yaml.Node {
	if n.Kind != yaml.SequenceNode {
		s.errorAt(n, "%s must be a list", what)
		return nil
	}
	return n.Content
}

// requiredField returns a field. If the field is missing, it reports an error at the parent.
func (s *yamlReader) requiredField(values map[string]*yaml.Node, parent *yaml.Node, name, cure string) *yaml.Node {
	if values[name] == nil {
		s.errorAt(parent, "%s is missing: %s", name, cure)
	}
	return values[name]
}

// text reads a scalar that is not empty and not longer than limit bytes.
func (s *yamlReader) text(n *yaml.Node, what string, limit int) string {
	switch {
	case n == nil:
	case n.Kind != yaml.ScalarNode || n.ShortTag() == "!!null" || strings.TrimSpace(n.Value) == "":
		s.errorAt(n, "%s must be text", what)
	case len(n.Value) > limit:
		s.errorAt(n, "%s has %d bytes; at most %d are allowed", what, len(n.Value), limit)
	default:
		return strings.TrimSpace(n.Value)
	}
	return ""
}

// number reads a decimal number between low and high. Leading zeros are allowed, as in the code 02.
func (s *yamlReader) number(n *yaml.Node, what string, low, high int64) int64 {
	if n == nil {
		return 0
	}
	v, err := strconv.ParseInt(n.Value, 10, 64)
	if n.Kind != yaml.ScalarNode || err != nil || v < low || v > high {
		s.errorAt(n, "%s must be a whole number from %d to %d", what, low, high)
		return 0
	}
	return v
}

// flag reads true or false.
func (s *yamlReader) flag(n *yaml.Node, what string) bool {
	if n == nil {
		return false
	}
	if n.Kind != yaml.ScalarNode || n.Value != "true" && n.Value != "false" {
		s.errorAt(n, "%s must be true or false", what)
	}
	return n.Value == "true"
}

// position returns the line and column in the file for a character of a scalar's value. It compares
// the value with its source, and skips the characters that only the source has: indentation, folded
// line ends, quotes and escapes. It is exact, except after a hexadecimal escape: there it returns
// the place of the escape.
func (s *yamlReader) position(n *yaml.Node, offset int) (line, column int) {
	c := s.cursorAt(n)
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

// cursorAt returns the place where the value of a scalar begins.
func (s *yamlReader) cursorAt(n *yaml.Node) *cursor {
	c := &cursor{lines: s.lines, line: n.Line - 1, column: n.Column - 1}
	switch {
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		c.line, c.column = c.line+1, 0
	case n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0:
		c.column++
	}
	return c
}

// cursor is a place in the text of a file, counted from zero in characters.
type cursor struct {
	lines        [][]rune
	line, column int
}

func (c *cursor) here() (rune, bool) {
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
	if r, _ := c.here(); r == '\n' {
		c.line, c.column = c.line+1, 0
	} else {
		c.column++
	}
}

// find moves to the next character of the source from which the wanted one can come.
func (c *cursor) find(want rune) bool {
	for {
		r, ok := c.here()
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
