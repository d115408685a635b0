package rules

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/risk"
)

// OwnFacts holds the own facts of one payment, as one program has read them.
type OwnFacts struct {
	// Missing and Unreadable have a bit for each declaration whose default is used.
	Missing, Unreadable uint64
	// Undeclared has a bit for each sent fact that the program does not declare.
	Undeclared uint64

	declared  []*Declaration
	values    [risk.MaxFacts]int64
	lastOrder [risk.MaxFacts]uint8 // the declaration of each fact that the previous check sent
}

// ReadFacts fills own from at most [risk.MaxFacts] facts of a check. An empty value counts as missing.
// p may be nil, and then declares nothing.
func (p *Program) ReadFacts(sent []risk.Fact, own *OwnFacts) {
	var indexes map[string]int
	own.declared = nil
	if p != nil {
		indexes, own.declared = p.table.declaredIndex, p.set.Facts
	}
	own.Missing, own.Unreadable, own.Undeclared = 1<<len(own.declared)-1, 0, 0
	for i, d := range own.declared {
		own.values[i] = d.defaultValue
	}
	for i := range sent {
		text := strings.TrimSpace(sent[i].Value)
		index, isDeclared := own.find(indexes, i, sent[i].Name)
		switch {
		case text == "":
		case isDeclared:
			own.set(index, text)
		default:
			own.Undeclared |= 1 << i
		}
	}
}

// find returns the declaration of a sent fact. Most callers keep their order, which spares the map.
func (o *OwnFacts) find(indexes map[string]int, position int, name string) (index int, isDeclared bool) {
	index = int(o.lastOrder[position])
	if index < len(o.declared) && o.declared[index].Name == name {
		return index, true
	}
	index, isDeclared = indexes[name]
	o.lastOrder[position] = uint8(index)
	return index, isDeclared
}

func (o *OwnFacts) set(index int, text string) {
	o.Missing &^= 1 << index
	o.Unreadable &^= 1 << index
	value, isReadable := o.declared[index].parse(text)
	if !isReadable {
		o.Unreadable |= 1 << index
		value = o.declared[index].defaultValue
	}
	o.values[index] = value
}

// Declared returns the declarations by which the facts were read.
func (o *OwnFacts) Declared() []*Declaration { return o.declared }

// AppendValue appends the text of a declared fact, or nothing if it is missing or unreadable.
func (o *OwnFacts) AppendValue(text []byte, index int) []byte {
	if (o.Missing|o.Unreadable)>>index&1 == 1 {
		return text
	}
	return o.declared[index].appendValue(text, o.values[index])
}

// boolWords alternates between the spellings of false and true.
var boolWords = []string{"false", "true", "0", "1", "no", "yes", "n", "y", "否", "是"}

// parse accepts the declared values and the default.
func (d *Declaration) parse(text string) (value int64, ok bool) {
	text = strings.TrimSuffix(text, ".0") // Python and Java may write 12 as 12.0
	isText := func(word string) bool { return strings.EqualFold(word, text) }
	switch {
	case d.isBool:
		index := slices.IndexFunc(boolWords, isText)
		return int64(index % 2), index >= 0
	case d.words != nil:
		index := slices.IndexFunc(d.words, isText)
		return int64(index), index >= 0
	}
	value, ok = parseWholeNumber(text)
	return value, ok && (d.low <= value && value <= d.high || value == d.defaultValue)
}

// parseWholeNumber is used instead of strconv, whose errors allocate.
func parseWholeNumber(text string) (value int64, ok bool) {
	const maxDigits = 18
	digits, isNegative := strings.CutPrefix(text, "-")
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			return 0, false
		}
		value = 10*value + int64(c-'0')
	}
	if isNegative {
		value = -value
	}
	return value, digits != "" && len(digits) <= maxDigits
}

func (d *Declaration) appendValue(text []byte, value int64) []byte {
	switch {
	case d.isBool:
		return strconv.AppendBool(text, value != 0)
	case d.words != nil:
		return append(text, d.words[value]...)
	}
	return strconv.AppendInt(text, value, 10)
}

// DecidingFacts returns the names of the own facts that the conditions of rules outside shadow read.
func (p *Program) DecidingFacts() (names []string) {
	for _, d := range p.set.Facts {
		readsIt := func(r *compiledRule) bool { return r.Mode != Shadow && r.readsDeclared(p.table, d) }
		if slices.ContainsFunc(p.rules, readsIt) {
			names = append(names, d.Name)
		}
	}
	return names
}

// readTestFacts reads the own facts of a test. Unlike a check, it refuses a value that is unreadable.
func (reader *yamlReader) readTestFacts(p *Program, n *yaml.Node) *OwnFacts {
	var names []string
	for _, d := range p.set.Facts {
		names = append(names, d.Name)
	}
	own := &OwnFacts{}
	p.ReadFacts(nil, own)
	for name, value := range reader.fields(n, "facts", names...) {
		index := p.table.declaredIndex[name]
		own.set(index, value.Value)
		if own.Unreadable>>index&1 == 1 {
			reader.errorAt(value, "facts.%s: %q is not of the type %s; correct it, or leave it out to test the default", name, value.Value, own.declared[index].Type())
		}
	}
	return own
}
