package rules

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// emptyOwnSet holds the default settings for an institution's first own rule.
const emptyOwnSet = `name: rules
on_error: {pre: step_up, in: step_up, post: observe}
rules: []
`

// MergeOwn is like [Merge], for an institution's own set. An added rule runs in the phases pre and in
// unless it names others, and needs its reasons in only one language. The result spells out these
// defaults. Its ids lack [OwnPrefix].
//
// The set is empty if the institution has none. An addition that is a whole set then keeps its
// settings and facts.
func MergeOwn(set, addition []byte) (*Merged, error) {
	if len(set) > 0 {
		return merge(set, addition, true)
	}
	if IsRulesOnly(addition) || parse(addition, true).Name == "" {
		return merge([]byte(emptyOwnSet), addition, true)
	}
	program, err := compileOwnWithoutPrefix(addition)
	if err != nil {
		return nil, err
	}
	return &Merged{Source: addition, Added: ruleIDs(program.Rules())}, nil
}

// addedRules reads the rules of an addition. It first writes the defaults of own rules into list.
func (reader *yamlReader) addedRules(list *yaml.Node) []*Rule {
	if !reader.isOwn || list.Kind != yaml.SequenceNode {
		return reader.rules(list)
	}
	if len(list.Content) == 0 {
		reader.errorAt(list, "the file is empty")
	}
	for _, rule := range list.Content {
		if rule.Kind == yaml.MappingNode {
			fillRuleDefaults(rule)
		}
	}
	return reader.rules(list)
}

func fillRuleDefaults(rule *yaml.Node) {
	hasPhase := false
	for pair := range slices.Chunk(rule.Content, 2) {
		switch pair[0].Value {
		case "phase":
			hasPhase = true
		case "reason", "public_reason":
			pair[1] = inBothLanguages(pair[1])
		}
	}
	if !hasPhase {
		phases := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle, Content: textNodes(rule, "pre", "in")}
		rule.Content = append(rule.Content, textNodes(rule, "phase")[0], phases)
	}
}

// inBothLanguages turns a text, or a mapping with one language, into a mapping with that text for
// both languages. It returns any other node unchanged, for the reader to validate.
func inBothLanguages(n *yaml.Node) *yaml.Node {
	text := n
	if len(n.Content) == 2 && valueOf(n, "en")+valueOf(n, "zh") != "" {
		text = n.Content[1]
	}
	if text.Kind != yaml.ScalarNode || text.ShortTag() == "!!null" {
		return n
	}
	return &yaml.Node{Kind: yaml.MappingNode, Content: textNodes(text, "en", text.Value, "zh", text.Value)}
}

// textNodes returns a scalar for each text. Problems in them are reported at the position of at.
func textNodes(at *yaml.Node, texts ...string) []*yaml.Node {
	nodes := make([]*yaml.Node, len(texts))
	for i, text := range texts {
		nodes[i] = &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text, Line: at.Line, Column: at.Column}
	}
	return nodes
}

// requireSameFacts records an error for each fact in n that the existing set lacks or declares
// differently. A changed declaration would also change the existing rules. n may be nil.
func (reader *yamlReader) requireSameFacts(n *yaml.Node, existing []*Declaration) {
	if n == nil {
		return
	}
	before := len(reader.problems)
	declarations := reader.declarations(n)
	if len(reader.problems) > before {
		return
	}
	for _, d := range declarations {
		isSame := func(other *Declaration) bool {
			return d.Name == other.Name && d.Type() == other.Type() && d.Default() == other.Default() && d.IsRequired == other.IsRequired
		}
		if !slices.ContainsFunc(existing, isSame) {
			reader.errorAt(n, "facts.%s is missing or different in your active set; declare it there, and publish that set with risknet rules publish --here", d.Name)
		}
	}
}
