package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

const (
	// maxFactNumber has ten digits, so that no range holds the number of a mobile phone or a card.
	maxFactNumber = 9_999_999_999
	maxFactWords  = 256
	maxWordLength = 32

	declarationExample = "{type: 0..1000, default: -1, meaning: {en: …, zh: …}}"
)

var factWordPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(fmt.Sprintf(`^[\pL\pN_.+-]{1,%d}$`, maxWordLength))
})

// Declaration describes an own fact. Its value is held as a number: a bool as 0 or 1, and a word as
// its index.
type Declaration struct {
	Name                 string // without [risk.FactPrefix]
	MeaningEN, MeaningZH string
	// IsRequired is true if a check that lacks the fact makes the rules fail that depend on it.
	IsRequired bool

	index        int // position in Set.Facts
	isBool       bool
	words        []string // the declared words, and then the default if it is not among them
	low, high    int64    // the declared values
	defaultValue int64
}

// Type returns the type as a rule set declares it.
func (d *Declaration) Type() string {
	switch {
	case d.isBool:
		return "bool"
	case d.words != nil:
		return "[" + strings.Join(d.words[:d.high+1], ", ") + "]"
	}
	return fmt.Sprintf("%d..%d", d.low, d.high)
}

// sort is like Type, without the words or the range. A counter keeps its meaning if those change.
func (d *Declaration) sort() string {
	switch {
	case d.isBool:
		return "bool"
	case d.words != nil:
		return "word"
	}
	return "number"
}

// AppendSubject appends the canonical text of a value by which a counter counts. It appends nothing for a value that is
// unreadable, or none of the declared ones.
func (d *Declaration) AppendSubject(text []byte, sent string) []byte {
	if value, isReadable := d.parse(strings.TrimSpace(sent)); isReadable && d.includes(value) {
		return d.appendValue(text, value)
	}
	return text
}

// Default returns the value that rules read if the fact is missing or unreadable, and not required.
func (d *Declaration) Default() string { return string(d.appendValue(nil, d.defaultValue)) }

// hasSpecialDefault reports whether the default is none of the declared values.
func (d *Declaration) hasSpecialDefault() bool { return !d.includes(d.defaultValue) }

// includes reports whether value is one of the declared values.
func (d *Declaration) includes(value int64) bool { return d.low <= value && value <= d.high }

func (d *Declaration) isNumber() bool { return !d.isBool && d.words == nil }

func (reader *yamlReader) declarations(n *yaml.Node) (list []*Declaration) {
	switch count := len(n.Content) / 2; {
	case n.Kind != yaml.MappingNode:
		reader.errorAt(n, "facts must be a mapping from names to declarations, such as model_score: %s", declarationExample)
		return nil
	case count > risk.MaxFacts:
		reader.errorAt(n, "the set declares %d facts; at most %d are allowed", count, risk.MaxFacts)
		return nil
	}
	for pair := range slices.Chunk(n.Content, 2) {
		name := pair[0].Value
		switch {
		case !risk.IsFactName(name) || slices.Contains(celKeywords, name):
			reader.errorAt(pair[0], "%v", risk.ErrFactName)
		case slices.ContainsFunc(list, func(d *Declaration) bool { return d.Name == name }):
			reader.errorAt(pair[0], "field %q appears twice in %s", name, "facts")
		default:
			list = append(list, reader.declaration(name, pair[1]))
		}
	}
	return list
}

// celKeywords cannot follow a dot.
var celKeywords = []string{"true", "false", "null", "in"}

// declaration reads as much as it can, so that the rules that read the fact cause no further problems.
func (reader *yamlReader) declaration(name string, n *yaml.Node) *Declaration {
	d, label := &Declaration{Name: name}, risk.FactPrefix+name
	if n.Kind != yaml.MappingNode {
		if reader.readFactType(d, n) {
			reader.errorAt(n, "%s also needs a default and a meaning; write {type: %s, default: …, meaning: {en: …, zh: …}}", label, d.Type())
		}
		return d
	}
	fields := reader.fields(n, label, "type", "default", "required", "meaning")
	if required := fields["required"]; required != nil {
		d.IsRequired = reader.flag(required, label+".required")
	}
	factType := reader.requiredField(fields, n, "type", "use a range such as 0..1000, a list of enum values, or bool")
	if fields["required"] == nil || fields["required"].Value == "false" {
		reader.requiredField(fields, n, "default", "specify the value to use if a check lacks the fact, such as -1, unknown or false")
	}
	if factType != nil && reader.readFactType(d, factType) {
		reader.readDefault(d, fields["default"])
	}
	if v := reader.requiredField(fields, n, "meaning", "describe the fact in English and Chinese, in the form {en: …, zh: …}"); v != nil {
		d.MeaningEN, d.MeaningZH = reader.bothLanguages(v, "meaning")
	}
	return d
}

func (reader *yamlReader) bothLanguages(n *yaml.Node, label string) (english, chinese string) {
	texts := reader.fields(n, label, "en", "zh")
	if n.Kind != yaml.MappingNode {
		return "", ""
	}
	english = reader.text(reader.requiredField(texts, n, "en", "write the text in English"), label+".en", risk.MaxTextBytes)
	chinese = reader.text(reader.requiredField(texts, n, "zh", "write the text in Chinese"), label+".zh", risk.MaxTextBytes)
	return english, chinese
}

func (reader *yamlReader) readFactType(d *Declaration, n *yaml.Node) (isValid bool) {
	before := len(reader.problems)
	switch {
	case n.Kind == yaml.SequenceNode:
		reader.readWords(d, n)
	case n.Value == "bool":
		d.isBool, d.high = true, 1
	default:
		reader.readRange(d, n)
	}
	return len(reader.problems) == before
}

func (reader *yamlReader) readRange(d *Declaration, n *yaml.Node) {
	first, last, _ := strings.Cut(n.Value, "..")
	low, lowErr := strconv.ParseInt(strings.TrimSpace(first), 10, 64)
	high, highErr := strconv.ParseInt(strings.TrimSpace(last), 10, 64)
	switch {
	case lowErr != nil || highErr != nil || low > high:
		reader.errorAt(n, "facts.%s: %q is not a type; use a range of whole numbers such as 0..1000, a list of enum values, or bool", d.Name, n.Value)
	case low < -maxFactNumber || high > maxFactNumber:
		reader.errorAt(n, "facts.%s: a number of more than ten digits could be an identifier; use a smaller range, or a larger unit", d.Name)
	default:
		d.low, d.high = low, high
	}
}

func (reader *yamlReader) readWords(d *Declaration, n *yaml.Node) {
	d.words = []string{}
	if len(n.Content) == 0 || len(n.Content) > maxFactWords {
		reader.errorAt(n, "facts.%s: the list has %d enum values; use 1 to %d", d.Name, len(n.Content), maxFactWords)
		return
	}
	for _, item := range n.Content {
		if _, isKnown := d.findDeclared(item.Value); isKnown {
			reader.errorAt(item, "facts.%s: %q appears twice (values are case-insensitive)", d.Name, item.Value)
		}
		reader.addWord(d, item)
	}
	d.high = int64(len(d.words) - 1)
}

func (reader *yamlReader) addWord(d *Declaration, n *yaml.Node) {
	if n.Kind != yaml.ScalarNode || !factWordPattern().MatchString(n.Value) {
		reader.errorAt(n, "facts.%s: %q is not a valid enum value; use up to %d letters, digits and underscores", d.Name, n.Value, maxWordLength)
	}
	d.words = append(d.words, n.Value)
}

// readDefault accepts nil, because a required fact needs no default.
func (reader *yamlReader) readDefault(d *Declaration, n *yaml.Node) {
	if n == nil {
		d.defaultValue = d.low
		return
	}
	label := risk.FactPrefix + d.Name + ".default"
	value, isDeclared := d.findWord(n.Value)
	if !isDeclared {
		value, isDeclared = d.findDeclared(n.Value)
	}
	switch {
	case isDeclared:
		d.defaultValue = value
	case d.isBool:
		reader.errorAt(n, "%s must be true or false; for a third value, use the type [yes, no]", label)
	case d.words != nil:
		d.defaultValue = int64(len(d.words))
		reader.addWord(d, n)
	default:
		d.defaultValue = reader.number(n, label, -maxFactNumber, maxFactNumber)
	}
}

// addDeclared adds the own facts of a set.
func (t *factCatalog) addDeclared(list []*Declaration) {
	t.declaredIndex = map[string]int{}
	for i, d := range list {
		t.declaredIndex[d.Name] = i
		d.index = i
		value := func(f *Facts) int64 {
			if d.IsRequired && f.lacks(d) {
				f.needsCEL = true
			}
			if f.Own == nil {
				return d.defaultValue
			}
			return f.Own.values[i]
		}
		added := &fact{name: risk.FactPrefix + d.Name, doc: i18n.Pair(d.MeaningEN, d.MeaningZH), declared: d}
		switch {
		case d.isBool:
			added.flag = func(f *Facts) bool { return value(f) != 0 }
		case d.words != nil:
			added.text = func(f *Facts) string { return d.words[value(f)] }
			added.size = maxWordLength
		default:
			added.num = value
		}
		t.add(added)
	}
	slices.Sort(t.names)
}
