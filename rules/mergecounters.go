package rules

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
)

// addCounters writes the new and changed counters of an addition into m.Source. added is their mapping, or nil.
func (m *Merged) addCounters(target *Program, addition *Set, added *yaml.Node) error {
	return m.editField("counters", added, func(list *yaml.Node) (isChanged bool, err error) {
		for pair := range slices.Chunk(added.Content, 2) {
			name := pair[0].Value
			old := findCounter(target.set.Counters, name)
			switch {
			case old == nil:
				list.Content = append(list.Content, pair...)
			case old.ID == findCounter(addition.Counters, name).ID:
				continue
			default:
				for _, r := range target.RulesReading(func(read *Counter) bool { return read == old }) {
					if !slices.Contains(ruleIDs(addition.Rules), r.ID) {
						return false, problem.Errorf("%s%s is defined differently in the existing set, where rule %q reads it; give your counter another name", CounterPrefix, name, r.ID)
					}
				}
				list.Content[indexOfKey(list, name)+1] = pair[1]
			}
			m.Counters = append(m.Counters, name)
		}
		return len(m.Counters) > 0, nil
	})
}

// editField lets edit change a mapping at the top of m.Source, unless the addition has no such field.
func (m *Merged) editField(name string, added *yaml.Node, edit func(list *yaml.Node) (isChanged bool, err error)) error {
	if added == nil {
		return nil
	}
	document, _, err := findRuleList(m.Source)
	if err != nil {
		return err
	}
	top := document.Content[0]
	key, from, to := findOrAddField(top, name)
	list := top.Content[key+1]
	isChanged, err := edit(list)
	switch {
	case !isChanged:
	case top.Style&yaml.FlowStyle != 0:
		m.Source, err = encodeYAML(document)
	default:
		m.Source, err = replaceLines(m.Source, from, to, top.Content[key], list)
	}
	return err
}

// indexOfKey returns the position of a key in a mapping's content, or -1.
func indexOfKey(mapping *yaml.Node, key string) int {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// findOrAddField returns the position of a key, and the lines from it to the next key. to is -1 for
// the end of the file. A new key goes before the rules.
func findOrAddField(top *yaml.Node, field string) (key, from, to int) {
	if key = indexOfKey(top, field); key < 0 {
		key = indexOfKey(top, "rules")
		name := textNodes(top.Content[key], field)[0]
		top.Content = slices.Insert(top.Content, key, name, &yaml.Node{Kind: yaml.MappingNode})
	}
	if to = -1; key+2 < len(top.Content) {
		to = top.Content[key+2].Line - 1
	}
	return key, top.Content[key].Line - 1, to
}

// replaceLines replaces some lines by a field of the top mapping. Comments at their end belong to the next field.
func replaceLines(source []byte, from, to int, key, value *yaml.Node) ([]byte, error) {
	lines := strings.SplitAfter(string(source), "\n")
	if to < 0 {
		to = len(lines)
	}
	for to > from && isBlankOrComment(strings.TrimSpace(lines[to-1])) {
		to--
	}
	value.Style = 0
	value.Content[len(value.Content)-2].FootComment = ""
	text, err := encodeYAML(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{textNodes(key, key.Value)[0], value}})
	var field []string
	for line := range strings.Lines(string(text)) {
		field = append(field, strings.Repeat(" ", key.Column-1)+line)
	}
	return []byte(strings.Join(slices.Replace(lines, from, to, field...), "")), err
}
