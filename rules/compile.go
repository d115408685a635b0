package rules

import (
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
	// Version is the number that the network assigned to the rule set. It is zero until the caller
	// sets it, which must happen before other goroutines use the program.
	Version uint32

	set         *Set
	hash        risk.Hash
	table       *factCatalog
	rules       []*compiledRule
	index       [risk.Phases]index
	words       [len(wordFields)]mentionedWords
	neededFacts NeededFacts
	listNames   []string
	celPrograms func() ([]cel.Program, error)
}

// compiledRule is an executable rule. It is evaluated only if the index does not exclude it. The rule
// fires if all its guards are true and celProgram is nil or evaluates to true.
type compiledRule struct {
	*Rule
	ast             *cel.Ast
	remainingGuards []guard
	celProgram      cel.Program    // the whole condition in cel-go; nil if the guards suffice
	arithmetic      flagFunc       // usually stands in for celProgram; may be nil
	amount          *compiledLimit // nil if the rule names no amount
	listingsRead    subjects       // subjects whose listings the condition or the amount reads
	victimsRead     subjects       // subjects whose victim fact the condition reads
	excludesWatch   subjects       // see watchlist.go
	ownListings     subjects       // subjects whose listings an own rule reads
	needsListingOf  subjects       // the rule fires only if one of these is listed; 0 if no listing is needed
	listingGroups   []subjects     // for each guard that requires a listing, the subjects that it tests
	indexKey        indexKeyChoice

	isLong    bool     // the rule exceeds the hub's limits; see longlists.go
	listNames []string // the named lists that the rule reads

	products bool // the rule reads the products of the payee's acquirer

	wordFieldsRead wordSet // the enumerated fields that the rule reads, such as the channel
	words          [len(wordFields)]*fieldUsage
	allGuards      []guard    // all guards, including those that the index evaluates
	counters       []*Counter // the counters that the rule reads
	values         []CounterValue
}

// guard is an operand of the top-level && in a rule's condition. Evaluating a guard cannot fail.
type guard struct {
	test  flagFunc
	text  string // the operand as CEL text; empty if it cannot be printed
	reads wordSet
}

// Compile reads, validates and compiles a rule set. If the source is invalid, the error is a
// [Problems] that lists every problem.
func Compile(source []byte) (*Program, error) { return compileSet(parseForHub(source), source) }

func compileSet(set *Set, source []byte) (*Program, error) {
	p := &Program{set: set, hash: sha256.Sum256(source), table: newTable(set.UTCOffset)}
	p.table.addDeclared(set.Facts)
	p.table.addCounters(set.Counters)
	p.table.isOwn = set.reader.isOwn
	environment, err := newEnvironment(p.table)
	if err != nil {
		return nil, fmt.Errorf("declare the facts: %w", err)
	}
	c := &compiler{reader: set.reader, env: environment, table: p.table}
	for _, counter := range set.Counters {
		if counter.ID == 0 { // an addition shares the counters of its set
			c.compileCounter(counter, set)
		}
	}
	for _, r := range set.Rules {
		if r.When == "" {
			continue // already reported as a problem
		}
		if rule := c.compile(r); rule != nil {
			p.rules = append(p.rules, rule)
		}
	}
	if err := set.reader.problems.asError(); err != nil {
		return nil, err
	}
	set.reader, set.facts = nil, nil                          // the text is not needed any more
	p.neededFacts.Merge(&NeededFacts{Counters: set.Counters}) // one that no rule reads yet collects its history
	p.finish(environment)
	return p, nil
}

// finish prepares a program whose rules have all compiled.
func (p *Program) finish(environment *cel.Env) {
	for _, r := range p.set.Rules {
		r.when, r.limit = nil, nil
	}
	p.buildIndexes()
	p.celPrograms = sync.OnceValues(func() ([]cel.Program, error) { return buildCostLimitedPrograms(environment, p.rules) })
}

// buildIndexes builds the indexes and other data that depend on the rule set as a whole.
func (p *Program) buildIndexes() {
	p.collectWords()
	p.chooseKeys()
	p.listNames = listNamesOf(p.rules)
	for _, r := range p.rules {
		p.neededFacts.Merge(&NeededFacts{Counters: r.counters, Products: r.products})
	}
	gates := p.extractGates()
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

// OnError returns the advice to use if a rule fails to evaluate in the given phase.
func (p *Program) OnError(phase risk.Phase) risk.Advice { return p.set.OnError[phaseOf(phase)] }

// compiler compiles the rules of one rule set.
type compiler struct {
	reader *yamlReader
	env    *cel.Env
	table  *factCatalog

	isLong bool // the current rule exceeds the hub's limits
}

// compile compiles one rule, or reports its problems. If YAML parsing altered the condition, only
// that problem is reported, because it causes the others.
func (c *compiler) compile(r *Rule) *compiledRule {
	c.reader.ruleID = r.ID
	defer func() { c.reader.ruleID = "" }()
	before := len(c.reader.problems)
	c.isLong = len(r.when.Value) > risk.MaxRuleBytes
	rule := c.compileCondition(r)
	if offset, message := c.reader.findYAMLChange(r, rule != nil); message.String() != "" {
		c.reader.problems = c.reader.problems[:before]
		c.errorAt(r, offset, "%s", message)
		return nil
	}
	if rule != nil && r.Limit != "" {
		c.addLimit(rule)
	}
	if rule != nil {
		rule.isLong = c.isLong
	}
	return rule
}

// checkExpression parses r.When and checks its types. It returns nil if it has reported a problem.
func (c *compiler) checkExpression(r *Rule) *cel.Ast {
	text := r.when.Value
	if nested := bracketDepth(text); nested > maxDepth {
		c.errorAt(r, 0, "the expression nests %d brackets deep; at most %d are allowed", nested, maxDepth)
		return nil
	}
	parsed, issues := c.env.Parse(text)
	if issues.Err() != nil {
		c.reportIssues(r, parsed, issues)
		return nil
	}
	if !c.checkSize(r, parsed) || !c.checkNames(r, parsed) {
		return nil
	}
	checked, issues := c.env.Check(parsed)
	if issues.Err() != nil {
		c.reportIssues(r, parsed, issues)
		return nil
	}
	if !c.checkNamedLists(r, checked) {
		return nil
	}
	return checked
}

func (c *compiler) compileCondition(r *Rule) *compiledRule {
	checked := c.checkExpression(r)
	if checked == nil {
		return nil
	}
	if !checked.OutputType().IsExactType(cel.BoolType) {
		c.errorAt(r, 0, "the expression must be a bool, but its type is %s: compare it with a value", checked.OutputType())
		return nil
	}
	if !c.checkCost(r, checked) {
		return nil
	}
	return c.prepare(r, checked)
}

// maxDepth limits the nesting of brackets, so that the recursive parser needs only a small stack.
const maxDepth = 32

// bracketDepth returns the maximum nesting depth of the brackets in text.
func bracketDepth(text string) int {
	depth, maxSeen := 0, 0
	for _, b := range []byte(text) {
		switch b {
		case '(', '[', '{':
			depth++
			maxSeen = max(maxSeen, depth)
		case ')', ']', '}':
			depth--
		}
	}
	return maxSeen
}

func (c *compiler) checkSize(r *Rule, parsed *cel.Ast) bool {
	nodes := 0
	ast.PreOrderVisit(parsed.NativeRep().Expr(), ast.NewExprVisitor(func(ast.Expr) { nodes++ }))
	if nodes > risk.MaxRuleNodes && c.reader.isOwn {
		constants, ok := c.countConstants(r, parsed)
		if !ok {
			return false
		}
		nodes -= constants
		c.isLong = true
	}
	if nodes > risk.MaxRuleNodes {
		c.errorAt(r, 0, "the expression has %d nodes; at most %d are allowed: split the rule", nodes, risk.MaxRuleNodes)
	}
	return nodes <= risk.MaxRuleNodes
}

func (c *compiler) checkCost(r *Rule, checked *cel.Ast) bool {
	estimate, err := c.env.EstimateCost(checked, sizeEstimator{c.table})
	if err == nil && estimate.Max > risk.MaxRuleCost && c.reader.isOwn {
		estimate, err = c.env.EstimateCost(checked, lookupEstimator{sizeEstimator{c.table}})
		c.isLong = true
	}
	switch {
	case err != nil:
		c.errorAt(r, 0, "the cost cannot be estimated: %v", err)
	case estimate.Max == math.MaxUint64:
		c.errorAt(r, 0, "the cost is unbounded, but the limit is %d: loop only over lists of codes or constants", risk.MaxRuleCost)
	case estimate.Max > risk.MaxRuleCost:
		c.errorAt(r, 0, "the cost is estimated at up to %d, but the limit is %d: loop over fewer lists or split the rule", estimate.Max, risk.MaxRuleCost)
	default:
		return true
	}
	return false
}

// prepare splits the condition at its top-level && operators. Each part that cannot fail becomes a
// guard. In CEL, a false operand makes && false, even if the other operand fails, and the order
// does not matter. So one false guard is enough to know that the rule does not fire. If all guards
// are true, the rest of the condition decides.
func (c *compiler) prepare(r *Rule, checked *cel.Ast) *compiledRule {
	rule := &compiledRule{Rule: r, ast: checked}
	guardsSuffice := true
	closures := &closureCompiler{ast: checked.NativeRep(), table: c.table}
	rule.addNeededFacts(closures)
	rule.listingsRead, rule.excludesWatch = closures.listingsRead(), closures.groupsExcludingWatchList()
	rule.victimsRead = closures.groupsWithFactRead("victim")
	if c.reader.isOwn {
		rule.ownListings = rule.listingsRead
	}
	rule.words = closures.fieldUsages()
	for _, e := range conjuncts(checked.NativeRep().Expr(), nil) {
		test := closures.flag(e)
		if test == nil {
			guardsSuffice = false
			continue
		}
		rule.remainingGuards = append(rule.remainingGuards, guard{test, textOf(e, checked), closures.wordFieldsIn(e)})
		if needs := closures.subjectsNeedingListing(e, test); needs != 0 {
			rule.listingGroups = append(rule.listingGroups, needs)
			if rule.needsListingOf == 0 || hasFewerSubjects(needs, rule.needsListingOf) {
				rule.needsListingOf = needs
			}
		}
		if k := closures.parseValueTest(e); k.fact != nil {
			rule.indexKey.candidates = append(rule.indexKey.candidates, k)
		}
	}
	rule.allGuards = slices.Clone(rule.remainingGuards)
	if guardsSuffice {
		return rule
	}
	celProgram, err := c.env.Program(checked, celOptions(c.isLong)...)
	if err != nil {
		c.errorAt(r, 0, "failed to prepare the expression for evaluation: %v", err)
		return nil
	}
	rule.celProgram = celProgram
	closures.allowsArithmetic = true
	rule.arithmetic = closures.flag(closures.ast.Expr())
	return rule
}

// addNeededFacts records what a node has to count or look up for one expression of the rule.
func (r *compiledRule) addNeededFacts(closures *closureCompiler) {
	r.listNames = append(r.listNames, closures.listsRead()...)
	closures.eachFact(func(f *fact) {
		if value, ok := closures.table.counterValue(f); ok {
			r.counters = unionOfCounters(r.counters, []*Counter{value.Counter})
			r.values = append(r.values, value)
		}
	})
	r.products = r.products || closures.readsFact(func(f *fact) bool { return f.isAboutProducts })
}

// errorAt reports a problem at a character offset in the rule's expression.
func (c *compiler) errorAt(r *Rule, offset int, format string, args ...any) {
	line, column := c.reader.position(r.when, offset)
	c.reader.addProblem(line, column, format, args...)
}

// reportIssues reports the problems found by cel-go, with their positions in the file.
func (c *compiler) reportIssues(r *Rule, parsed *cel.Ast, issues *cel.Issues) {
	found := issues.Errors()
	if at := slices.IndexFunc(found, func(e *cel.Error) bool { return suggestOperator(e.Message).String() != "" }); at >= 0 {
		found = found[at : at+1] // this error causes the others
	}
	for _, e := range found {
		line, column := 1, 0
		if e.Location != nil && e.Location.Line() > 0 {
			line, column = e.Location.Line(), e.Location.Column()
		}
		text := clarifyMessage(e.Message)
		if parsed != nil {
			if better := c.explainTypeError(parsed, e.ExprID); better.String() != "" {
				text = better
			}
		}
		c.errorAt(r, offsetOf(r.when.Value, line, column), "%s", text)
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
