package rules

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"

	"github.com/risknet/risknet/risk"
)

// Program is a compiled rule set. It never changes, except for Version.
type Program struct {
	// Version is the number that the network gave to the rule set. It is zero until the caller sets
	// it, which must happen before other goroutines use the program.
	Version uint32

	set         *Set
	hash        risk.Hash
	table       *table
	rules       []*compiled
	index       [risk.Phases]index
	words       [len(wordFields)]lexicon
	wants       NeededFacts
	celPrograms func() ([]cel.Program, error)
}

// compiled is one compiled rule. If the index does not exclude it, it is evaluated: it fires if all
// guards are true and rest, if there is one, is true, too.
type compiled struct {
	*Rule
	ast           *cel.Ast
	guard         []guard
	rest          cel.Program // the whole condition in cel-go; nil if the guards suffice
	needs         subjects    // one of these must be listed; 0 if no listing is needed
	listingGroups []subjects  // the same for each condition that needs a listing
	key           key
	velocity      subjects // subjects whose velocity it reads
	windows       uint8    // the windows of this velocity, as bits
	habits        bool     // it reads usual amounts

	products        bool // it reads the products of the payee's acquirer
	stolenCardSigns bool // it reads signs that the payer's card is stolen

	reads     wordSet // fields with words that it reads; see wordFields
	words     [len(wordFields)]*fieldUsage
	allGuards []guard // all guards, including those that the index evaluates
}

// guard is a part of a rule's condition that cannot fail. The parts of a condition are joined with
// &&.
type guard struct {
	test  flagFunc
	text  string // the part as text; empty if it cannot be written
	reads wordSet
}

// Compile reads, validates and compiles a rule set. The error is [Problems] with all faults of the
// file.
func Compile(source []byte) (*Program, error) { return compileSet(parse(source), source) }

func compileSet(set *Set, source []byte) (*Program, error) {
	p := &Program{set: set, hash: sha256.Sum256(source), table: newTable(set.UTCOffset)}
	environment, err := newEnvironment(p.table)
	if err != nil {
		return nil, fmt.Errorf("declare the facts: %w", err)
	}
	c := &compiler{reader: set.reader, env: environment, table: p.table}
	for _, r := range set.Rules {
		if r.When == "" {
			continue // already a problem
		}
		if ready := c.compile(r); ready != nil {
			p.rules = append(p.rules, ready)
		}
	}
	if err := set.reader.problems.asError(); err != nil {
		return nil, err
	}
	set.reader = nil // the text is not needed any more
	for _, r := range set.Rules {
		r.when = nil
	}
	p.arrange()
	p.celPrograms = sync.OnceValues(func() ([]cel.Program, error) { return planMetered(environment, p.rules) })
	return p, nil
}

// arrange prepares the data that depends on all rules together.
func (p *Program) arrange() {
	p.collectWords()
	p.chooseKeys()
	for _, r := range p.rules {
		p.wants.add(r.velocity, r.windows)
		p.wants.Products, p.wants.Habits, p.wants.StolenCardSigns = p.wants.Products || r.products, p.wants.Habits || r.habits, p.wants.StolenCardSigns || r.stolenCardSigns
	}
	gates := p.openGates()
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		p.index[phase] = newIndex(p.rules, phase, gates)
	}
}

// Hash returns the SHA-256 of the source text.
func (p *Program) Hash() risk.Hash { return p.hash }

// Name returns the name of the rule set.
func (p *Program) Name() string { return p.set.Name }

// Rules returns the rules in the order of the file. The caller must not change them.
func (p *Program) Rules() []*Rule { return p.set.Rules }

// OnError returns the advice of a rule that fails in this phase.
func (p *Program) OnError(phase risk.Phase) risk.Advice { return p.set.OnError[phaseOf(phase)] }

// Closures returns the number of rules that run without cel-go.
func (p *Program) Closures() int {
	n := 0
	for _, r := range p.rules {
		if r.rest == nil {
			n++
		}
	}
	return n
}

// compiler compiles the rules of one rule set.
type compiler struct {
	reader *yamlReader
	env    *cel.Env
	table  *table
}

// compile compiles one rule, or reports its faults. If YAML has changed the condition, it reports
// only that, because the other faults follow from it.
func (c *compiler) compile(r *Rule) *compiled {
	c.reader.ruleID = r.ID
	defer func() { c.reader.ruleID = "" }()
	before := len(c.reader.problems)
	ready := c.compileCondition(r)
	if offset, why := c.reader.findYAMLChange(r, ready != nil); why != "" {
		c.reader.problems = c.reader.problems[:before]
		c.at(r, offset, "%s", why)
		return nil
	}
	return ready
}

func (c *compiler) compileCondition(r *Rule) *compiled {
	text := r.when.Value
	if nested := deepest(text); nested > maxDepth {
		c.at(r, 0, "the expression nests %d brackets deep; at most %d are allowed", nested, maxDepth)
		return nil
	}
	parsed, issues := c.env.Parse(text)
	if issues.Err() != nil {
		c.issues(r, parsed, issues)
		return nil
	}
	if !c.checkSize(r, parsed) || !c.checkNames(r, parsed) {
		return nil
	}
	checked, issues := c.env.Check(parsed)
	if issues.Err() != nil {
		c.issues(r, parsed, issues)
		return nil
	}
	if !checked.OutputType().IsExactType(cel.BoolType) {
		c.at(r, 0, "the expression must be a bool, and is of type %s: compare it with something", checked.OutputType())
		return nil
	}
	if !c.checkCost(r, checked) {
		return nil
	}
	return c.prepare(r, checked)
}

// maxDepth limits the nesting of brackets, so that the recursive parser needs only a small stack.
const maxDepth = 32

// deepest returns how deep the brackets in a text are nested.
func deepest(text string) int {
	depth, most := 0, 0
	for _, b := range []byte(text) {
		switch b {
		case '(', '[', '{':
			depth++
			most = max(most, depth)
		case ')', ']', '}':
			depth--
		}
	}
	return most
}

func (c *compiler) checkSize(r *Rule, parsed *cel.Ast) bool {
	nodes := 0
	ast.PreOrderVisit(parsed.NativeRep().Expr(), ast.NewExprVisitor(func(ast.Expr) { nodes++ }))
	if nodes > risk.MaxRuleNodes {
		c.at(r, 0, "the expression has %d nodes; at most %d are allowed: split the rule", nodes, risk.MaxRuleNodes)
	}
	return nodes <= risk.MaxRuleNodes
}

func (c *compiler) checkCost(r *Rule, checked *cel.Ast) bool {
	estimate, err := c.env.EstimateCost(checked, sizes{c.table})
	switch {
	case err != nil:
		c.at(r, 0, "the cost cannot be estimated: %v", err)
	case estimate.Max == math.MaxUint64:
		c.at(r, 0, "the cost has no bound, and at most %d is allowed: loop over a list of codes or of constants only", risk.MaxRuleCost)
	case estimate.Max > risk.MaxRuleCost:
		c.at(r, 0, "the cost is estimated at up to %d, and at most %d is allowed: loop over fewer lists or split the rule", estimate.Max, risk.MaxRuleCost)
	default:
		return true
	}
	return false
}

// prepare splits the condition into the parts that && joins. Each part that cannot fail becomes a
// guard. In CEL, a false operand makes && false, even if the other operand fails, and the order
// does not matter. So one false guard is enough to know that the rule does not fire. If all guards
// are true, the rest of the condition decides.
func (c *compiler) prepare(r *Rule, checked *cel.Ast) *compiled {
	rule := &compiled{Rule: r, ast: checked}
	whole := true
	closures := &closureCompiler{ast: checked.NativeRep(), table: c.table}
	rule.velocity, rule.windows = closures.velocity()
	rule.products = closures.reads(func(f *fact) bool { return f.products })
	rule.habits = closures.reads(func(f *fact) bool { return f.velocity && f.windows == 0 })
	rule.stolenCardSigns = closures.reads(func(f *fact) bool { return f.stolenCardSigns })
	rule.words = closures.fieldUsages()
	for _, e := range conjuncts(checked.NativeRep().Expr(), nil) {
		test := closures.flag(e)
		if test == nil {
			whole = false
			continue
		}
		rule.guard = append(rule.guard, guard{test, textOf(e, checked), closures.wordFieldsIn(e)})
		if needs := closures.needs(e, test); needs != 0 {
			rule.listingGroups = append(rule.listingGroups, needs)
			if rule.needs == 0 || fewer(needs, rule.needs) {
				rule.needs = needs
			}
		}
		if k := closures.equality(e); k.fact != nil {
			rule.key.candidates = append(rule.key.candidates, k)
		}
	}
	rule.allGuards = slices.Clone(rule.guard)
	if whole {
		return rule
	}
	rest, err := c.env.Program(checked)
	if err != nil {
		c.at(r, 0, "the expression cannot be planned: %v", err)
		return nil
	}
	rule.rest = rest
	return rule
}

// at reports a problem at a character of the expression.
func (c *compiler) at(r *Rule, offset int, format string, args ...any) {
	line, column := c.reader.position(r.when, offset)
	c.reader.addProblem(line, column, format, args...)
}

// issues reports the problems that cel-go has found, with their places in the file.
func (c *compiler) issues(r *Rule, parsed *cel.Ast, issues *cel.Issues) {
	found := issues.Errors()
	if at := slices.IndexFunc(found, func(e *cel.Error) bool { return suggestOperator(e.Message) != "" }); at >= 0 {
		found = found[at : at+1] // the others follow from it
	}
	for _, e := range found {
		line, column := 1, 0
		if e.Location != nil && e.Location.Line() > 0 {
			line, column = e.Location.Line(), e.Location.Column()
		}
		text := plain(e.Message)
		if parsed != nil {
			text = cmp.Or(c.explainTypeError(parsed, e.ExprID), text)
		}
		c.at(r, offsetOf(r.when.Value, line, column), "%s", text)
	}
}

// offsetOf turns a line and a column of an expression into an offset in characters.
func offsetOf(text string, line, column int) int {
	offset := 0
	for range line - 1 {
		end := strings.IndexByte(text, '\n')
		if end < 0 {
			break
		}
		offset += len([]rune(text[:end])) + 1
		text = text[end+1:]
	}
	return offset + column
}
