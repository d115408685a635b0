package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// yamlFile holds the values of a YAML file by dotted key, such as "limits.streams".
type yamlFile map[string]any

func readYAML(t *testing.T, path string) yamlFile {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var sections map[string]any
	if err := yaml.Unmarshal(text, &sections); err != nil {
		t.Fatal(err)
	}
	f := yamlFile{}
	f.add("", sections)
	return f
}

func (f yamlFile) add(prefix string, section map[string]any) {
	for name, value := range section {
		if subsection, ok := value.(map[string]any); ok {
			f.add(prefix+name+".", subsection)
		} else {
			f[prefix+name] = value
		}
	}
}

func (f yamlFile) write(t *testing.T, path string) string {
	t.Helper()
	sections := map[string]any{}
	for key, value := range f {
		parent, names := sections, strings.Split(key, ".")
		for _, name := range names[:len(names)-1] {
			if parent[name] == nil {
				parent[name] = map[string]any{}
			}
			parent = parent[name].(map[string]any)
		}
		parent[names[len(names)-1]] = value
	}
	text, err := yaml.Marshal(sections)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func (f yamlFile) keys() (keys []string) {
	for key := range f {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
