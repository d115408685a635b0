package rules

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Merged is the result of [Merge].
type Merged struct {
	Source   []byte   // the whole text of the new set
	Added    []string // ids of the rules that are new
	Replaced []string // ids of the rules that replaced an existing rule
	Same     []string // ids of the rules that the set already had in identical form
	Counters []string // names of the counters that are new or changed
}

// Merge adds rules to a set, preserving the set's comments, order, name, utc_offset and on_error.
// The addition is a rule set, a list of rules or a single rule. An added rule replaces the rule
// with the same id, or else is appended, and likewise a counter. If the addition is invalid, the error is [Problems], with
// line numbers in the addition.
func Merge(set, addition []byte) (*Merged, error) { return merge(set, addition, false) }

func merge(set, addition []byte, isOwn bool) (*Merged, error) {
	compile := Compile
	if isOwn {
		compile = compileOwnWithoutPrefix
	}
	target, err := compile(set)
	if err != nil {
		return nil, problem.Errorf("the existing rule set does not compile: %v", err)
	}
	addedSet, nodes, fields := readAddition(addition, target.set, isOwn)
	if !isOwn {
		addedSet.reader.refuseBrakeKeys()
	}
	if _, err := compileSet(addedSet, addition); err != nil {
		return nil, err
	}
	if err := refuseAltered(addedSet, addition, set); err != nil {
		return nil, err
	}
	m := &Merged{Source: set}
	if err := m.addFacts(fields["facts"]); err != nil {
		return nil, err
	}
	if err := m.addCounters(target, addedSet, fields["counters"]); err != nil {
		return nil, err
	}
	mergedRules := slices.Clone(target.Rules())
	newNodes := map[string]*yaml.Node{} // nodes of the rules to write, by id
	for i, r := range addedSet.Rules {
		index := slices.IndexFunc(mergedRules, func(other *Rule) bool { return other.ID == r.ID })
		switch {
		case index < 0:
			m.Added, mergedRules = append(m.Added, r.ID), append(mergedRules, r)
		case r.isEqual(mergedRules[index]):
			m.Same = append(m.Same, r.ID)
			continue
		default:
			m.Replaced, mergedRules[index] = append(m.Replaced, r.ID), r
		}
		newNodes[r.ID] = nodes[i]
	}
	if len(newNodes) == 0 && bytes.Equal(m.Source, set) {
		return m, nil
	}
	// Prefer addByLines, which leaves the other lines untouched. If the layout does not allow that,
	// addByNodes re-encodes the whole set. A result is used only if it compiles to the expected
	// rules.
	failure := "failed to produce valid YAML"
	for _, write := range []func([]byte, []string, map[string]*yaml.Node) ([]byte, error){addByLines, addByNodes} {
		source, err := write(m.Source, slices.Concat(m.Replaced, m.Added), newNodes)
		if err != nil {
			continue
		}
		merged, err := compile(source)
		if problems := (Problems)(nil); errors.As(err, &problems) {
			failure = problems[0].Text
		} else if err == nil && merged.set.hasSettingsAndRules(target.set, mergedRules) {
			m.Source = source
			return m, nil
		}
	}
	return nil, problem.Errorf("cannot add the rules to the existing set: %s; edit the rule set by hand and publish the whole file", failure)
}

// isEqual reports whether two rules are equal, ignoring their positions in the file.
func (r *Rule) isEqual(other *Rule) bool {
	a, b := *r, *other
	a.Line, b.Line, a.when, b.when = 0, 0, nil, nil
	a.limit, b.limit = nil, nil
	return a == b
}

// hasSettingsAndRules reports whether s has the same name, utc_offset and on_error as other, and
// contains exactly the given rules.
func (s *Set) hasSettingsAndRules(other *Set, rules []*Rule) bool {
	return s.Name == other.Name && s.UTCOffset == other.UTCOffset && s.OnError == other.OnError && slices.EqualFunc(s.Rules, rules, (*Rule).isEqual)
}

// readAddition parses the rules to add to target, and returns them with their YAML nodes. top has the fields of an
// addition that is a set.
func readAddition(source []byte, target *Set, isOwn bool) (set *Set, nodes []*yaml.Node, top map[string]*yaml.Node) {
	reader, root := newYAMLReader(source)
	reader.isNewSource, reader.knownRules = true, target.Rules // apply the stricter checks of CompileNew
	reader.isOwn = isOwn
	set = &Set{Name: target.Name, UTCOffset: target.UTCOffset, OnError: target.OnError, Facts: target.Facts, Counters: target.Counters, reader: reader}
	if root == nil {
		return set, nil, nil
	}
	restoreTags(root, yamlLines(source))
	list := root
	switch {
	case root.Kind == yaml.MappingNode && valueOf(root, "id") != "":
		list = &yaml.Node{Kind: yaml.SequenceNode, Line: root.Line, Column: root.Column, Content: []*yaml.Node{root}}
	case root.Kind == yaml.MappingNode:
		keys := []string{"name", "utc_offset", "on_error", "counters", "rules"}
		if isOwn {
			keys = append(keys, "facts")
		}
		top = reader.fields(root, i18n.Textf("{yaml}the file"), keys...)
		set.Facts = reader.addedFacts(top["facts"], target.Facts)
		if list = reader.requiredField(top, root, "rules", "add at least one rule"); list == nil {
			return set, nil, nil
		}
		set.Rules = reader.addedRules(list)
		var added []*Counter
		if counters := top["counters"]; counters != nil {
			added = reader.counters(counters, set)
		}
		reader.checkUTCOffset(root, top["utc_offset"], set, added)
		isReplaced := func(c *Counter) bool { return findCounter(added, c.Name) != nil }
		set.Counters = append(slices.DeleteFunc(slices.Clone(set.Counters), isReplaced), added...)
		return set, list.Content, top
	}
	set.Rules = reader.addedRules(list)
	return set, list.Content, nil
}

// checkUTCOffset records an error if the added rules read the hour or weekday and assume a
// different utc_offset than the set. Merging would shift the hours that they refer to. n is the
// utc_offset node of the addition, or nil.
func (reader *yamlReader) checkUTCOffset(root, n *yaml.Node, set *Set, counters []*Counter) {
	errorNode, offset := root, defaultOffset
	if n != nil {
		errorNode, offset = n, reader.offset(n)
	}
	readsClock := func(r *Rule) bool {
		return strings.Contains(r.When, "payment.hour") || strings.Contains(r.When, "payment.weekday") ||
			strings.Contains(r.When, ".paid_count_today") || strings.Contains(r.When, ".paid_amount_today")
	}
	countsByClock := func(c *Counter) bool { return c.Window.Calendar != "" || readsClock(&Rule{When: c.Where}) }
	if offset != set.UTCOffset && (slices.ContainsFunc(set.Rules, readsClock) || slices.ContainsFunc(counters, countsByClock)) {
		formatOffset := func(offset time.Duration) string {
			return time.Unix(0, 0).In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00")
		}
		reader.errorAt(errorNode, "utc_offset is %s here and %s in the existing set; use the offset of the existing set, and adjust the hours in your rules to match", formatOffset(offset), formatOffset(set.UTCOffset))
	}
}

// findRuleList parses a YAML document and returns it with its list of rules.
func findRuleList(source []byte) (document, list *yaml.Node, err error) {
	if document, err = ParseYAML(source); err != nil {
		return nil, nil, err
	}
	top := document.Content[0]
	for i := 0; i+1 < len(top.Content); i += 2 {
		if top.Content[i].Value == "rules" {
			return document, top.Content[i+1], nil
		}
	}
	return nil, nil, errors.New("no rules")
}

func encodeYAML(n *yaml.Node) ([]byte, error) {
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err := errors.Join(encoder.Encode(n), encoder.Close())
	return out.Bytes(), err
}

// addByNodes adds the rules and encodes the whole document again.
func addByNodes(source []byte, ids []string, newNodes map[string]*yaml.Node) ([]byte, error) {
	document, list, err := findRuleList(source)
	if err != nil {
		return nil, err
	}
	list.Style = 0
	for _, id := range ids {
		index := slices.IndexFunc(list.Content, func(n *yaml.Node) bool { return valueOf(n, "id") == id })
		if index < 0 {
			list.Content = append(list.Content, newNodes[id])
		} else {
			list.Content[index] = newNodes[id]
		}
	}
	return encodeYAML(document)
}

// addByLines adds the rules and changes only their lines.
func addByLines(source []byte, ids []string, newNodes map[string]*yaml.Node) ([]byte, error) {
	for _, id := range ids {
		_, list, err := findRuleList(source)
		if err != nil {
			return nil, err
		}
		if list.Style&yaml.FlowStyle != 0 {
			return nil, errors.New("the rules are not on lines of their own")
		}
		text, err := encodeYAML(&yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{newNodes[id]}})
		if err != nil {
			return nil, err
		}
		lines := strings.SplitAfter(string(source), "\n")
		from, to := ruleLineRange(lines, list, id)
		var b strings.Builder
		b.WriteString(strings.Join(lines[:from], ""))
		if from > 0 && !strings.HasSuffix(lines[from-1], "\n") {
			b.WriteString("\n")
		}
		if from == to && strings.Contains(strings.Join(lines[list.Line:from], ""), "\n\n") {
			b.WriteString("\n") // an empty line, as between the other rules
		}
		for line := range strings.Lines(string(text)) {
			if line != "\n" {
				b.WriteString(strings.Repeat(" ", list.Column-1))
			}
			b.WriteString(line)
		}
		b.WriteString(strings.Join(lines[to:], ""))
		source = []byte(b.String())
	}
	return source, nil
}

// ruleLineRange returns the range of a rule's lines. For a new rule, it returns an empty range after the
// last rule.
func ruleLineRange(lines []string, list *yaml.Node, id string) (from, to int) {
	isAfterList := func(i int) bool {
		text := strings.TrimLeft(lines[i], " ")
		column := len(lines[i]) - len(text) + 1
		return !isBlankOrComment(text) && (column < list.Column || column == list.Column && text[0] != '-')
	}
	index := slices.IndexFunc(list.Content, func(n *yaml.Node) bool { return valueOf(n, "id") == id })
	to = list.Content[len(list.Content)-1].Line
	if index >= 0 && index+1 < len(list.Content) {
		to = list.Content[index+1].Line - 1
	} else {
		for to < len(lines) && !isAfterList(to) {
			to++
		}
	}
	// Exclude trailing blank lines and comments, which belong to the next rule or field. At the end
	// of the file, a new rule goes after the trailing comments.
	isAtFileEnd := to == len(lines) && index < 0
	for to > list.Line && (strings.TrimSpace(lines[to-1]) == "" || !isAtFileEnd && isBlankOrComment(strings.TrimSpace(lines[to-1]))) {
		to--
	}
	if index >= 0 {
		return list.Content[index].Line - 1, to
	}
	return to, to
}

func isBlankOrComment(text string) bool { return strings.TrimSpace(text) == "" || text[0] == '#' }
