package rules

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/ast"
	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// An own set belongs to one institution, and runs after the hub's. It can declare facts, and it may
// have no rules, so that facts can be collected first.

const (
	// OwnPrefix begins the id of each compiled rule of an own set.
	OwnPrefix = "own/"
	// MaxOwnRules is the largest number of rules in an own set.
	MaxOwnRules = 500
)

// CompileOwn is like [Compile], for an institution's own set. It has always refused comments that hide code.
func CompileOwn(source []byte) (*Program, error) {
	program, err := compileOwnWithoutPrefix(source)
	if err != nil {
		return nil, err
	}
	for _, r := range program.Rules() {
		r.ID = OwnPrefix + r.ID
	}
	for _, c := range program.set.Counters {
		c.Name = OwnPrefix + c.Name
	}
	return program, nil
}

func compileOwnWithoutPrefix(source []byte) (*Program, error) {
	set := parse(source, true)
	set.reader.isNewSource = true
	return compileSet(set, source)
}

// DeclaresFacts reports whether source has the key "facts", and so can only be an own set.
func DeclaresFacts(source []byte) bool { return parse(source, false).facts != nil }

// parseForHub is like parse, but refuses what only an own set may have.
func parseForHub(source []byte) *Set {
	set := parse(source, false)
	if reader := set.reader; set.facts != nil {
		reader.errorAt(set.facts, "facts: only an institution's own rule set can declare facts; add --only-here, or remove them")
	}
	set.reader.refuseBrakeKeys()
	return set
}

// brake reads the value of a rule's key "brake".
func (reader *yamlReader) brake(n *yaml.Node) (isOn, isOff bool) {
	reader.brakeValues = append(reader.brakeValues, n)
	if n.Kind != yaml.ScalarNode || n.Value != "on" && n.Value != "off" {
		reader.errorAt(n, "brake: must be on or off")
	}
	return n.Value == "on", n.Value == "off"
}

// refuseBrakeKeys is for the hub's rules. The brake protects members from them, so the hub must not
// be able to turn it off.
func (reader *yamlReader) refuseBrakeKeys() {
	for _, n := range reader.brakeValues {
		reader.errorAt(n, "brake: only an institution's own rule can be exempt from the brake; add --only-here, or remove this key")
	}
}

// OwnSetID returns the name of the own set with this hash.
func OwnSetID(hash risk.Hash) string { return hex.EncodeToString(hash[:8]) }

// Set returns the parsed rule set. The caller must not change it.
func (p *Program) Set() *Set { return p.set }

// SetOwnRuleMode returns an own set in which one rule has the given mode. The id may lack [OwnPrefix].
func SetOwnRuleMode(source []byte, id string, mode Mode) ([]byte, error) {
	program, err := CompileOwn(source)
	if err != nil {
		return nil, err
	}
	id = strings.TrimPrefix(id, OwnPrefix)
	wanted, ids := program.Rules(), ruleIDs(program.Rules())
	index := slices.Index(ids, OwnPrefix+id)
	if index < 0 {
		return nil, problem.Errorf("rule: your own rule set has no rule %q%s", id, problem.SuggestText(OwnPrefix+id, ids))
	}
	if wanted[index].Mode == mode {
		return source, nil
	}
	wanted[index].Mode = mode
	_, list, err := findRuleList(source)
	if err != nil {
		return nil, err
	}
	nodes := map[string]*yaml.Node{id: withMode(list.Content[index], mode)}
	changed, err := addByLines(source, []string{id}, nodes)
	if err != nil || !slices.EqualFunc(ownRulesOf(changed), wanted, (*Rule).isEqual) {
		return addByNodes(source, []string{id}, nodes)
	}
	return changed, nil
}

// ownRulesOf returns nil if the set does not compile.
func ownRulesOf(source []byte) []*Rule {
	program, err := CompileOwn(source)
	if err != nil {
		return nil
	}
	return program.Rules()
}

// withMode returns a copy of a rule's mapping, without the comments around it.
func withMode(rule *yaml.Node, mode Mode) *yaml.Node {
	changed := &yaml.Node{Kind: yaml.MappingNode, Style: rule.Style}
	for pair := range slices.Chunk(rule.Content, 2) {
		if pair[0].Value != "mode" {
			changed.Content = append(changed.Content, pair...)
		}
	}
	if mode == Shadow {
		key := &yaml.Node{Kind: yaml.ScalarNode, Value: "mode"}
		value := &yaml.Node{Kind: yaml.ScalarNode, Value: mode.String()}
		changed.Content = append(changed.Content, key, value)
	}
	return changed
}

// listingsRead returns the subjects whose listings the expression reads.
func (c *closureCompiler) listingsRead() (set subjects) {
	ast.PreOrderVisit(c.ast.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if f := c.fact(e); f != nil && !f.isKnownIfUnlisted {
			set |= f.subjectSet
		}
	}))
	return set
}

// StopsLike reports whether both programs have a rule with this id, and it matches the same payments
// with the same effect.
func (p *Program) StopsLike(other *Program, id string) bool {
	describe := func(program *Program) (parts []string) {
		index := slices.IndexFunc(program.rules, func(r *compiledRule) bool { return r.ID == id })
		if index < 0 {
			return nil
		}
		r := program.rules[index]
		for _, d := range program.set.Facts {
			if r.readsDeclared(program.table, d) {
				parts = append(parts, d.Name, d.Type(), d.Default(), strconv.FormatBool(d.IsRequired))
			}
		}
		for _, c := range r.counters {
			if !c.IsBuiltIn {
				parts = append(parts, fmt.Sprint(c.ShortName(), c.ID))
			}
		}
		return append(parts, r.When, r.Limit, fmt.Sprint(r.Phases, r.Advice, r.Mode))
	}
	own := describe(p)
	return own != nil && slices.Equal(own, describe(other))
}

func (r *compiledRule) readsDeclared(t *factCatalog, d *Declaration) bool {
	closures := &closureCompiler{ast: r.ast.NativeRep(), table: t}
	return closures.readsFact(func(f *fact) bool {
		return f.declared == d || f.counter != nil && slices.Contains(f.counter.OwnFacts, d.Name)
	})
}
