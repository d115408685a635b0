// Package settings reads settings into structs, from YAML files and from environment variables that
// override them.
//
// It accepts a value only if it is unambiguous. For example, 5 is not a valid duration and 2.5 is
// not a valid count, but "256" in quotes is a valid count. Unknown keys, repeated keys and values
// of the wrong type are refused. Errors include the line, the key and a suggested fix. YAML aliases
// are not expanded in advance, so no input can make parsing slow.
package settings

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
)

// MaxBytes is the size limit of a settings file. It is generous, yet any file of this size is
// parsed in well under a second.
const MaxBytes = 256 << 10

// ReadFile is like [Read] for a file. If the file is larger than limit, the error includes its
// size.
func ReadFile(path string, limit int) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > int64(limit) {
		return nil, problem.Errorf("has %d bytes; the limit is %d", info.Size(), limit)
	}
	return Read(file, limit)
}

// Read reads all of its input and converts it to UTF-8. It rejects input longer than limit bytes.
func Read(in io.Reader, limit int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, int64(limit)+1))
	if err != nil {
		return nil, err
	}
	if len(text) > limit {
		return nil, problem.Errorf("exceeds the limit of %d bytes", limit)
	}
	return textform.AsUTF8(text)
}

// Decode fills a struct from the text of a YAML file. The yaml tags of the fields are the keys.
// Fields that are not in the text keep their values.
func Decode(text []byte, target any) error {
	root, err := parse(text)
	if err != nil || root == nil {
		return err
	}
	return fill(reflect.ValueOf(target).Elem(), root, "")
}

// Keys returns the top-level keys of a YAML text, so that a caller can detect missing keys.
func Keys(text []byte) ([]string, error) {
	root, err := parse(text)
	if err != nil || root == nil {
		return nil, err
	}
	var keys []string
	err = eachEntry(resolve(root), "", nil, func(name string, _ *yaml.Node) error {
		keys = append(keys, name)
		return nil
	})
	return keys, err
}

// Set sets the field with the given dotted key to text, the value of an environment variable. The
// items of a list are separated by commas, or written as in YAML: [a, "b, c"].
func Set(target any, key, text string) error {
	v := reflect.ValueOf(target).Elem()
	for name := range strings.SplitSeq(key, ".") {
		if v = field(v, name); !v.IsValid() {
			return problem.Errorf("%s is not a known key", key)
		}
	}
	node := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	if v.Kind() == reflect.Slice {
		var err error
		if node, err = parseList(text); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return fill(v, node, key)
}

func parseList(text string) (*yaml.Node, error) {
	if strings.HasPrefix(strings.TrimSpace(text), "[") {
		return parse([]byte(text))
	}
	list := &yaml.Node{Kind: yaml.SequenceNode}
	if strings.TrimSpace(text) == "" {
		return list, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		list.Content = append(list.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: strings.TrimSpace(part)})
	}
	return list, nil
}

// Each calls visit with the full key and value of every setting in a struct, in field order.
func Each(settings any, visit func(key string, value any)) {
	visitSettings(reflect.ValueOf(settings), "", visit)
}

func visitSettings(v reflect.Value, prefix string, visit func(key string, value any)) {
	for i := range v.NumField() {
		if !v.Type().Field(i).IsExported() {
			continue
		}
		key := prefix + yamlKey(v.Type().Field(i))
		if v.Field(i).Kind() == reflect.Struct {
			visitSettings(v.Field(i), key+".", visit)
			continue
		}
		visit(key, v.Field(i).Interface())
	}
}

// Encode returns YAML for the settings that differ from defaults. Decoding it into a copy of
// defaults restores the settings. Both arguments must have the same type.
func Encode(settings, defaults any) ([]byte, error) {
	defaultValues := map[string]any{}
	Each(defaults, func(key string, value any) { defaultValues[key] = value })
	changed := map[string]any{}
	Each(settings, func(key string, value any) {
		if reflect.DeepEqual(value, defaultValues[key]) {
			return
		}
		parent, names := changed, strings.Split(key, ".")
		for _, name := range names[:len(names)-1] {
			section, ok := parent[name].(map[string]any)
			if !ok {
				section = map[string]any{}
				parent[name] = section
			}
			parent = section
		}
		parent[names[len(names)-1]] = value // yaml writes a duration as 5s
	})
	return yaml.Marshal(changed)
}

// parse returns the root of the only document, or nil if the text has no settings.
func parse(text []byte) (*yaml.Node, error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var root *yaml.Node
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		switch {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, problem.Errorf("%s; use YAML, with one `key: value` pair per line", strings.TrimPrefix(textform.OneLine(err.Error()), "yaml: "))
		case root == nil || isNull(root):
			root = document.Content[0]
		case !isNull(document.Content[0]):
			return nil, problem.Errorf("line %d: found a second YAML document; put all settings in one document", document.Content[0].Line)
		}
	}
}

func yamlKey(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
	return name
}

// field returns the struct field with the given YAML key, or the zero Value if there is none.
func field(v reflect.Value, key string) reflect.Value {
	for i := range v.Type().NumField() {
		if f := v.Type().Field(i); f.IsExported() && yamlKey(f) == key {
			return v.Field(i)
		}
	}
	return reflect.Value{}
}

func yamlKeys(t reflect.Type) []string {
	var keys []string
	for i := range t.NumField() {
		if t.Field(i).IsExported() {
			keys = append(keys, yamlKey(t.Field(i)))
		}
	}
	return slices.Clip(keys)
}
