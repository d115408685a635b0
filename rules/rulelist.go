package rules

import "go.yaml.in/yaml/v3"

// IsRulesOnly reports whether source is a single rule or a list of rules rather than a complete
// rule set. [Merge] can add such rules to a set.
func IsRulesOnly(source []byte) bool {
	var file yaml.Node
	if err := yaml.Unmarshal(source, &file); err != nil || len(file.Content) == 0 {
		return false
	}
	top := file.Content[0]
	if top.Kind != yaml.MappingNode {
		return top.Kind == yaml.SequenceNode
	}
	for i := 0; i < len(top.Content); i += 2 {
		if top.Content[i].Value == "id" {
			return true
		}
	}
	return false
}
