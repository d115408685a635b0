package settings

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
)

// fill sets v from a YAML node. Recursive aliases cannot make it loop, because the type of v limits
// the depth.
func fill(v reflect.Value, n *yaml.Node, key string) error {
	n = resolve(n)
	switch v.Kind() {
	case reflect.Struct:
		return eachEntry(n, key, yamlKeys(v.Type()), func(name string, value *yaml.Node) error {
			return fill(field(v, name), value, joinKey(key, name))
		})
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		return eachEntry(n, key, nil, func(name string, value *yaml.Node) error {
			item := reflect.New(v.Type().Elem()).Elem()
			err := fill(item, value, joinKey(key, quoteShort(name)))
			v.SetMapIndex(reflect.ValueOf(name), item)
			return err
		})
	case reflect.Slice:
		return fillList(v, n, key)
	}
	if err := setScalar(v, n); err != nil {
		return errorAt(n, "%s: %w", key, err)
	}
	return nil
}

// eachEntry calls visit for each entry of a mapping. path is the mapping's full key. If allowedKeys
// is not nil, any other key is an error. A null node counts as an empty mapping, because every line
// of a section may be commented out.
func eachEntry(n *yaml.Node, path string, allowedKeys []string, visit func(name string, value *yaml.Node) error) error {
	switch {
	case isNull(n):
		return nil
	case n.Kind != yaml.MappingNode && path == "":
		return errorAt(n, "expected settings; write one `key: value` pair per line")
	case n.Kind != yaml.MappingNode:
		return errorAt(n, "%s: must be a section, not a value; write its settings below it, one `key: value` pair per line", path)
	}
	lineByKey := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		name, value := resolve(n.Content[i]), n.Content[i+1]
		switch {
		case name.Kind != yaml.ScalarNode || name.ShortTag() == "!!merge":
			return errorAt(n.Content[i], "a key must be a word, not << or a list; write one `key: value` pair per line")
		case allowedKeys != nil && strings.Contains(name.Value, ".") && slices.Contains(allowedKeys, firstPart(name.Value)):
			return errorAt(name, "%s: keys cannot contain dots; write `%s:` on its own line and indent the rest below it", joinKey(path, quoteShort(name.Value)), firstPart(name.Value))
		case allowedKeys != nil && !slices.Contains(allowedKeys, name.Value):
			return errorAt(name, "%s is not a known key; use %s", joinKey(path, describeUnknownKey(name, value)), strings.Join(allowedKeys, ", "))
		case lineByKey[name.Value] > 0:
			return errorAt(name, "%s: this key is set twice, first on line %d; remove one of the two", joinKey(path, quoteShort(name.Value)), lineByKey[name.Value])
		}
		lineByKey[name.Value] = name.Line
		if err := visit(name.Value, value); err != nil {
			return err
		}
	}
	return nil
}

func firstPart(key string) string {
	name, _, _ := strings.Cut(key, ".")
	return name
}

// describeUnknownKey formats an unknown key for an error message. If the key is a section, the
// result includes the section's first key, because the user may have put that key in the wrong
// section.
func describeUnknownKey(name, value *yaml.Node) string {
	if value = resolve(value); value.Kind == yaml.MappingNode && len(value.Content) > 0 && value.Content[0].Kind == yaml.ScalarNode {
		return joinKey(quoteShort(name.Value), quoteShort(value.Content[0].Value))
	}
	return quoteShort(name.Value)
}

// fillList sets v from a sequence. A single string counts as a list with one item.
func fillList(v reflect.Value, n *yaml.Node, key string) error {
	items := n.Content
	switch {
	case isNull(n):
		items = nil
	case n.Kind == yaml.ScalarNode && v.Type().Elem().Kind() == reflect.String:
		items = []*yaml.Node{n}
	case n.Kind != yaml.SequenceNode:
		return errorAt(n, "%s: must be a list; write it as [a, b]", key)
	}
	filled := reflect.Zero(v.Type())
	for i, node := range items {
		item := reflect.New(v.Type().Elem()).Elem()
		name := fmt.Sprintf("%s[%d]", key, i)
		if err := fill(item, node, name); err != nil {
			return err
		}
		if item.Kind() == reflect.String && item.Len() == 0 {
			return errorAt(node, "%s: this list item is empty; fill it in or remove it", name)
		}
		filled = reflect.Append(filled, item)
	}
	v.Set(filled)
	return nil
}

// errorAt returns an error prefixed with the node's line number. Values from the environment have
// no line number.
func errorAt(n *yaml.Node, format string, args ...any) error {
	err := problem.Errorf(format, args...)
	if n.Line > 0 {
		err = problem.Errorf("line %d: %w", n.Line, err)
	}
	return err
}

func joinKey(key, name string) string {
	if key == "" {
		return name
	}
	return key + "." + name
}

// resolve follows n if it is an alias.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// quoteShort truncates and, if necessary, quotes a text for an error message.
func quoteShort(text string) string {
	const maxRunes = 60
	if runes := []rune(text); len(runes) > maxRunes {
		text = string(runes[:maxRunes]) + "…"
	}
	if quoted := fmt.Sprintf("%q", text); text == "" || strings.ContainsAny(text, " \t") || quoted != `"`+text+`"` {
		return quoted
	}
	return text
}
