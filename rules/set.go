package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Mode says whether a rule has an effect.
type Mode uint8

// The modes. A shadow rule is evaluated and reported, but does not change the advice.
const (
	On Mode = 1 + iota
	Shadow
)

func (m Mode) String() string {
	if m == Shadow {
		return "shadow"
	}
	return "on"
}

// Rule is one rule of a set.
type Rule struct {
	ID       string
	Phases   uint8 // bit set; bit 1<<phase is set if the rule runs in that phase
	When     string
	Advice   risk.Advice
	Code     uint16 // risk code of the rule; 0 if it has none
	ReasonEN string
	ReasonZH string
	Mode     Mode
	Line     int // line of the rule in its file

	Limit string // with the advice limit: an expression for the amount; may be empty
	// The public reason is what a customer may be told. It may be empty.
	PublicReasonEN, PublicReasonZH string
	// IsBrakeOff exempts the rule from the brake. Only an own set can have such a rule.
	IsBrakeOff bool
	// IsBrakeOn keeps a spending limit under the brake; see [Program.SpendingLimits].
	IsBrakeOn bool

	when, limit *yaml.Node
}

// In reports whether the rule runs in the given phase.
func (r *Rule) In(phase risk.Phase) bool { return r.Phases&(1<<phase) != 0 }

// FindRule returns nil if no rule has this id.
func FindRule(list []*Rule, id string) *Rule {
	if i := slices.IndexFunc(list, func(r *Rule) bool { return r.ID == id }); i >= 0 {
		return list[i]
	}
	return nil
}

// Set is a parsed rule set whose conditions have not been compiled.
type Set struct {
	Name      string
	UTCOffset time.Duration
	OnError   [risk.Phases]risk.Advice // advice to use if a rule fails, by phase
	Rules     []*Rule
	Facts     []*Declaration // only in an own set
	Counters  []*Counter

	reader *yamlReader
	facts  *yaml.Node
}

// defaultOffset is the time zone of Beijing.
const defaultOffset = 8 * time.Hour

var ruleIDPattern = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

const maxRuleID = 64

// Parse reads a rule set without compiling the conditions. Any error is of type [Problems].
func Parse(source []byte) (*Set, error) { return parseWhole(source, false) }

// ParseOwn is like [Parse], for an institution's own set, which may have longer conditions.
func ParseOwn(source []byte) (*Set, error) { return parseWhole(source, true) }

func parseWhole(source []byte, isOwn bool) (*Set, error) {
	set := parse(source, isOwn)
	if err := set.reader.problems.asError(); err != nil {
		return nil, err
	}
	return set, nil
}

// parse reads as much of the source as it can, and records errors in set.reader.problems.
func parse(source []byte, isOwn bool) *Set {
	reader, root := newYAMLReader(source)
	set := &Set{UTCOffset: defaultOffset, reader: reader}
	if root == nil {
		return set
	}
	top := reader.fields(root, i18n.Textf("{yaml}the rule set"), "name", "utc_offset", "on_error", "facts", "counters", "rules")
	if set.facts = top["facts"]; set.facts != nil {
		set.Facts = reader.declarations(set.facts)
	}
	reader.isOwn = isOwn || set.facts != nil
	set.Name = reader.text(reader.requiredField(top, root, "name", "add a name for the rule set"), "name", risk.MaxNameBytes)
	if n := top["utc_offset"]; n != nil {
		set.UTCOffset = reader.offset(n)
	}
	if n := top["counters"]; n != nil {
		set.Counters = reader.counters(n, set)
	}
	if n := reader.requiredField(top, root, "on_error", "specify the advice to use if a rule fails, such as {pre: step_up, in: step_up, post: observe}"); n != nil {
		set.OnError = reader.onError(n)
	}
	if n := reader.requiredField(top, root, "rules", "add at least one rule"); n != nil {
		set.Rules = reader.rules(n)
	}
	return set
}

func (reader *yamlReader) offset(n *yaml.Node) time.Duration {
	at, err := time.Parse("-07:00", n.Value)
	if n.Kind != yaml.ScalarNode || err != nil {
		reader.errorAt(n, `utc_offset must be an offset from UTC, such as "+08:00"`)
		return 0
	}
	_, seconds := at.Zone()
	if seconds < -12*3600 || seconds > 14*3600 {
		reader.errorAt(n, "utc_offset must be between -12:00 and +14:00")
	}
	return time.Duration(seconds) * time.Second
}

func (reader *yamlReader) onError(n *yaml.Node) (advice [risk.Phases]risk.Advice) {
	fields := reader.fields(n, "on_error", "pre", "in", "post")
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		value := reader.requiredField(fields, n, phase.String(), "on_error must specify advice for every phase")
		if value != nil {
			advice[phase] = reader.advice(value, "on_error."+phase.String())
		}
	}
	return advice
}

// advice reads an advice that is stricter than allow.
func (reader *yamlReader) advice(n *yaml.Node, label string) risk.Advice {
	advice, err := risk.ParseAdvice(n.Value)
	switch {
	case n.Kind != yaml.ScalarNode || err != nil:
		hint := problem.SuggestText(n.Value, adviceNames())
		if hint.String() == "" {
			hint = i18n.Textf("; use one of %s", strings.Join(adviceNames(), ", "))
		}
		reader.errorAt(n, "%s: %q is not a valid advice value%s", label, n.Value, hint)
	case advice == risk.Allow && strings.HasPrefix(label, "on_error"):
		reader.errorAt(n, "%s must not be allow: a rule that fails must not let a payment through unnoticed", label)
	case advice == risk.Allow:
		reader.errorAt(n, "%s must be stricter than allow: a rule can only raise the advice", label)
	}
	return advice
}

// adviceNames returns the names of all advice that a rule can give.
func adviceNames() []string {
	var names []string
	for a := risk.Observe; a.Valid(); a++ {
		names = append(names, a.String())
	}
	return names
}

func (reader *yamlReader) rules(n *yaml.Node) []*Rule {
	list := reader.list(n, "rules")
	maxRules := risk.MaxRules
	if reader.isOwn {
		maxRules = MaxOwnRules
	}
	switch {
	case n.Kind == yaml.SequenceNode && len(list) == 0 && !reader.isOwn:
		reader.errorAt(n, "rules is empty: an empty set would let everything through; add at least one rule")
	case len(list) > maxRules:
		reader.errorAt(n, "the set has %d rules; at most %d are allowed", len(list), maxRules)
		return nil
	}
	rules, lines := make([]*Rule, 0, len(list)), map[string]int{}
	for _, item := range list {
		r := reader.readRule(item)
		reader.ruleID = r.ID
		if first := lines[r.ID]; r.ID != "" && first > 0 {
			reader.errorAt(item, "duplicate id; first used on line %d", first)
		} else {
			lines[r.ID] = item.Line
		}
		reader.ruleID = ""
		rules = append(rules, r)
	}
	return rules
}

func (reader *yamlReader) readRule(n *yaml.Node) *Rule {
	r := &Rule{Mode: On, Line: n.Line}
	defer func() { reader.ruleID = "" }()
	reader.ruleID = fmt.Sprintf("%.*s", risk.MaxTextBytes, valueOf(n, "id")) // each problem repeats it
	if n.Kind != yaml.MappingNode {
		reader.errorAt(n, "a rule must be a mapping with the keys id, phase, when, advice and reason")
		return r
	}
	fields := reader.fields(n, i18n.Textf("{yaml}the rule"), "id", "phase", "when", "advice", "limit", "code", "reason", "public_reason", "mode", "brake")
	if v := reader.requiredField(fields, n, "id", "add a unique id for the rule"); v != nil {
		r.ID = v.Value
		if v.Kind != yaml.ScalarNode || len(r.ID) > maxRuleID || !ruleIDPattern.MatchString(r.ID) {
			reader.errorAt(v, "id must be lower-case words joined by hyphens, such as night-large, and have at most %d characters", maxRuleID)
		}
	}
	if v := reader.requiredField(fields, n, "phase", "use pre, in, post or a list of them"); v != nil {
		r.Phases = reader.phases(v)
	}
	if v := reader.requiredField(fields, n, "when", "write the condition as a CEL expression"); v != nil {
		r.when, r.When = v, reader.condition(v)
	}
	if v := reader.requiredField(fields, n, "advice", "use one of %s", strings.Join(adviceNames(), ", ")); v != nil {
		r.Advice = reader.advice(v, "advice")
	}
	r.Code = uint16(reader.number(fields["code"], "code", 1, 1<<16-1))
	if v := reader.requiredField(fields, n, "reason", "write a reason in English and Chinese, in the form {en: …, zh: …}"); v != nil {
		reason := reader.fields(v, "reason", "en", "zh")
		r.ReasonEN = reader.text(reader.requiredField(reason, v, "en", "write the reason in English"), "reason.en", risk.MaxTextBytes)
		r.ReasonZH = reader.text(reader.requiredField(reason, v, "zh", "write the reason in Chinese"), "reason.zh", risk.MaxTextBytes)
	}
	if v := fields["public_reason"]; v != nil {
		r.PublicReasonEN, r.PublicReasonZH = reader.bothLanguages(v, "public_reason")
	}
	if v := fields["limit"]; v != nil {
		r.limit, r.Limit = v, reader.text(v, "limit", risk.MaxRuleBytes)
		if r.Advice != risk.Limit {
			reader.errorAt(v, "limit applies only if the advice is limit; change the advice, or remove the amount")
		}
	}
	if v := fields["mode"]; v != nil {
		r.Mode = reader.mode(v)
	}
	if v := fields["brake"]; v != nil {
		r.IsBrakeOn, r.IsBrakeOff = reader.brake(v)
	}
	return r
}

// condition reads the text of a condition, or reports how YAML has changed it.
func (reader *yamlReader) condition(n *yaml.Node) string {
	if n.Kind != yaml.ScalarNode || strings.TrimSpace(n.Value) == "" {
		if why := reader.explainAlteredCondition(n); why.String() != "" {
			reader.errorAt(n, "%s", why)
			return ""
		}
	}
	return reader.text(n, "when", maxConditionBytes(reader.isOwn))
}

// valueOf returns the value of a key in a mapping, or "" if the key is absent. It does not validate
// the mapping.
func valueOf(n *yaml.Node, key string) string {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return n.Content[i+1].Value
		}
	}
	return ""
}

func (reader *yamlReader) phases(n *yaml.Node) (set uint8) {
	list := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		list = n.Content
	}
	if len(list) == 0 {
		reader.errorAt(n, "phase is empty; use pre, in, post or a list of them")
	}
	for _, item := range list {
		phase, err := risk.ParsePhase(item.Value)
		switch {
		case item.Kind != yaml.ScalarNode || err != nil:
			reader.errorAt(item, "phase: %q is not a phase; use pre, in or post", item.Value)
		case set&(1<<phase) != 0:
			reader.errorAt(item, "phase: %s appears twice", phase)
		default:
			set |= 1 << phase
		}
	}
	return set
}

func (reader *yamlReader) mode(n *yaml.Node) Mode {
	switch {
	case n.Kind == yaml.ScalarNode && n.Value == "on":
		return On
	case n.Kind == yaml.ScalarNode && n.Value == "shadow":
		return Shadow
	}
	reader.errorAt(n, "mode: %q is not a mode; use on or shadow", n.Value)
	return On
}
