package settings

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// EachEmptyKey calls visit for each key in the YAML text that has no value, and returns the first
// error from visit. The arguments of visit are the key's full name, such as kinds.ip or tiers[2],
// and the spelling of the missing value: "", "null" or "~".
func EachEmptyKey(text []byte, visit func(key, spelling string) error) error {
	root, err := parse(text)
	if err != nil || root == nil {
		return err
	}
	return eachEmpty(root, "", visit)
}

// eachEmpty calls visit for each null value below n. It does not follow aliases, because their
// values are visited at the anchor.
func eachEmpty(n *yaml.Node, key string, visit func(key, spelling string) error) error {
	if n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" {
		return visit(key, n.Value)
	}
	for i, item := range n.Content {
		name := fmt.Sprintf("%s[%d]", key, i)
		if n.Kind == yaml.MappingNode {
			if i%2 == 0 {
				continue // this is a key; its value is the next item
			}
			name = joinKey(key, quoteShort(n.Content[i-1].Value))
		}
		if err := eachEmpty(item, name, visit); err != nil {
			return err
		}
	}
	return nil
}
