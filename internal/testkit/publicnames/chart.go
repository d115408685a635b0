package publicnames

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Chart lists the values of the Helm chart in dir, with their defaults and what the schema demands.
func Chart(dir string) ([]string, error) {
	defaults, err := readYAML(filepath.Join(dir, "values.yaml"))
	if err != nil {
		return nil, err
	}
	schema, err := readYAML(filepath.Join(dir, "values.schema.json")) // JSON is YAML too
	if err != nil {
		return nil, err
	}
	lines := append(listDefaults("values", defaults), listSchema("values", schema)...)
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

func readYAML(path string) (content map[string]any, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(text, &content); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}

// listDefaults includes the defaults themselves, because an upgrade would apply a changed one to
// each installation that omits the value. Only the requests for CPU and memory may change.
func listDefaults(path string, value any) []string {
	lines := []string{path}
	section, isSection := value.(map[string]any)
	if !isSection && !strings.HasPrefix(path, "values.resources.") {
		format := "%s defaults to %v"
		if _, isText := value.(string); isText {
			format = "%s defaults to %q"
		}
		lines = append(lines, fmt.Sprintf(format, path, value))
	}
	for name, child := range section {
		lines = append(lines, listDefaults(path+"."+name, child)...)
	}
	return lines
}

// listSchema treats each keyword that it does not know as a demand. So a pattern or a limit can be
// removed, but not changed.
func listSchema(path string, schema map[string]any) []string {
	lines := []string{path}
	for keyword, argument := range schema {
		object, isObject := argument.(map[string]any)
		switch {
		case slices.Contains([]string{"$schema", "title", "description", "deprecated"}, keyword):
		case keyword == "properties":
			for name, property := range object {
				child, _ := property.(map[string]any)
				lines = append(lines, listSchema(path+"."+name, child)...)
			}
		case keyword == "enum":
			lines = append(lines, path+demand+"a listed word")
			words, _ := argument.([]any)
			for _, word := range words {
				lines = append(lines, fmt.Sprintf("%s allows %v", path, word))
			}
		case isObject: // a schema for the keys or the items, such as propertyNames
			lines = append(lines, path+demand+keyword)
			lines = append(lines, listSchema(path+"/"+keyword, object)...)
		default:
			lines = append(lines, fmt.Sprintf("%s%s%s %v", path, demand, keyword, argument))
		}
	}
	return lines
}
