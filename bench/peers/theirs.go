package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"cel.dev/cel-go/cel"
	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/vm"
	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/rego"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// engine is a third-party rule engine (a peer) that risknet is compared with. countMatches
// evaluates all rules for one payment and returns the number of rules that match.
type engine struct {
	name         string
	countMatches func() (int, error)
}

// facts returns the input that the rules read. Each engine converts it once to its fastest form, so
// the conversion is not measured.
func facts() (nested map[string]any) {
	p := payment()
	unlisted := func() map[string]any { return map[string]any{"listed": false, "level": 0, "reporters": 0} }
	return map[string]any{
		"payment": map[string]any{"amount": int(p.Amount), "mcc": p.MCC, "channel": p.Channel, "country": p.Country, "payer_country": p.PayerCountry},
		"payer":   unlisted(), "payee": unlisted(), "any": unlisted(),
	}
}

// celEngine compiles one cel-go program for each rule, and evaluates the programs in a loop. The
// variables have dotted names, as in risknet. Their values are put into an activation only once.
func celEngine(rules []string) (engine, error) {
	types := map[string]*cel.Type{"amount": cel.IntType, "level": cel.IntType, "reporters": cel.IntType, "listed": cel.BoolType}
	options := []cel.EnvOption{cel.CostModelVersion(1)} // the same version as in risknet's rules package
	flat := map[string]any{}
	for subject, fields := range facts() {
		for field, value := range fields.(map[string]any) {
			kind := types[field]
			if kind == nil {
				kind = cel.StringType
			}
			options = append(options, cel.Variable(subject+"."+field, kind))
			flat[subject+"."+field] = value
		}
	}
	env, err := cel.NewEnv(options...)
	if err != nil {
		return engine{}, err
	}
	var programs []cel.Program
	for _, rule := range rules {
		checked, issues := env.Compile(rule)
		if issues.Err() != nil {
			return engine{}, issues.Err()
		}
		program, err := env.Program(checked, cel.EvalOptions(cel.OptOptimize))
		if err != nil {
			return engine{}, err
		}
		programs = append(programs, program)
	}
	activation, err := cel.NewActivation(flat)
	if err != nil {
		return engine{}, err
	}
	return engine{"a loop over cel-go", func() (matches int, err error) {
		for _, program := range programs {
			value, _, err := program.Eval(activation)
			if err != nil {
				return 0, err
			}
			if value.Value() == true {
				matches++
			}
		}
		return matches, nil
	}}, nil
}

// exprFacts has the same data as facts, but in structs, because expr reads structs faster than
// maps.
type exprFacts struct {
	Payment exprPayment `expr:"payment"`
	Payer   exprSubject `expr:"payer"`
	Payee   exprSubject `expr:"payee"`
	Any     exprSubject `expr:"anybody"` // "any" is a built-in function of expr
}

type exprPayment struct {
	Amount       int    `expr:"amount"`
	MCC          string `expr:"mcc"`
	Channel      string `expr:"channel"`
	Country      string `expr:"country"`
	PayerCountry string `expr:"payer_country"`
}

type exprSubject struct {
	Listed    bool `expr:"listed"`
	Level     int  `expr:"level"`
	Reporters int  `expr:"reporters"`
}

func exprEngine(rules []string) (engine, error) {
	p := payment()
	env := &exprFacts{Payment: exprPayment{int(p.Amount), p.MCC, p.Channel, p.Country, p.PayerCountry}}
	var programs []*vm.Program
	for _, rule := range rules {
		program, err := expr.Compile(strings.ReplaceAll(rule, "any.", "anybody."), expr.Env(env), expr.AsBool())
		if err != nil {
			return engine{}, err
		}
		programs = append(programs, program)
	}
	machine := &vm.VM{}
	return engine{"expr", func() (matches int, err error) {
		for _, program := range programs {
			value, err := machine.Run(program, env)
			if err != nil {
				return 0, err
			}
			if value == true {
				matches++
			}
		}
		return matches, nil
	}}, nil
}

// opaEngine compiles all rules into one Rego partial set, which OPA is free to index. The query is
// prepared and the input is parsed before the measurement.
func opaEngine(ctx context.Context, rules []string) (engine, error) {
	var module strings.Builder
	module.WriteString("package bench\n\nimport rego.v1\n\n")
	for i, rule := range rules {
		body := strings.ReplaceAll(rule, " && ", "\n\t")
		body = variablePrefix.ReplaceAllString(body, "input.$1")
		fmt.Fprintf(&module, "fired contains %d if {\n\t%s\n}\n\n", i, body)
	}
	query, err := rego.New(rego.Query("data.bench.fired"), rego.Module("bench.rego", module.String())).PrepareForEval(ctx)
	if err != nil {
		return engine{}, err
	}
	parsed, err := ast.InterfaceToValue(facts())
	if err != nil {
		return engine{}, err
	}
	return engine{"OPA", func() (int, error) {
		results, err := query.Eval(ctx, rego.EvalParsedInput(parsed))
		if err != nil {
			return 0, err
		}
		matches, ok := results[0].Expressions[0].Value.([]any)
		if !ok {
			return 0, fmt.Errorf("unexpected OPA result: %v", results)
		}
		return len(matches), nil
	}}, nil
}

// variablePrefix matches the start of a variable in a rule. Rego needs the prefix "input." there.
var variablePrefix = regexp.MustCompile(`\b((?:payment|payer|payee|any)\.)`)

// peerRows returns the comparisons of each engine with risknet, for two rule sets. An index can
// skip rules of the first set, but every rule of the second set must be evaluated.
func peerRows(o options, c *check.Checker) (rows []row, err error) {
	ctx := context.Background()
	for _, set := range []ruleSet{bench(100), asked(100)} {
		ours := measureOurChecks(o.each, c, set)
		// The last word of the set's name, "check" or "asked", is the suffix of its row names.
		setSuffix := strings.Fields(set.name)[len(strings.Fields(set.name))-1]
		celPeer, err := celEngine(set.expressions)
		if err != nil {
			return nil, err
		}
		exprPeer, err := exprEngine(set.expressions)
		if err != nil {
			return nil, err
		}
		opaPeer, err := opaEngine(ctx, set.expressions)
		if err != nil {
			return nil, err
		}
		for i, peer := range []engine{celPeer, exprPeer, opaPeer} {
			// No rule may match, so that both sides have the same result. measureOurChecks verifies this
			// for risknet.
			if matches, err := peer.countMatches(); err != nil {
				return nil, fmt.Errorf("%s: rule set %q: %w", peer.name, set.name, err)
			} else if matches != 0 {
				return nil, fmt.Errorf("%s: expected no matches, but got %d in rule set %q", peer.name, matches, set.name)
			}
			name := []string{"cel-go", "expr", "opa"}[i] + "-" + setSuffix
			theirs := func() (float64, error) {
				return nanosPerCall(o.each, func(int) error { _, err := peer.countMatches(); return err })
			}
			rows = append(rows, row{name: name, what: fmt.Sprintf("%s with the same input; risknet also looks up six subjects among %d listings", set.name, o.listings),
				peer: peer.name, unit: "ns/check", theirs: theirs, ours: ours})
			if setSuffix == "check" {
				rows = append(rows, row{name: "allocations-" + name, what: "allocations of one check, " + set.name, peer: peer.name, unit: "allocations",
					theirs: func() (float64, error) {
						return allocations(func() error { _, err := peer.countMatches(); return err })
					},
					ours: measureOurAllocations(c, set)})
			}
		}
	}
	return rows, nil
}

func measureOurAllocations(c *check.Checker, set ruleSet) func() (float64, error) {
	return func() (float64, error) {
		c.ApplyBatch(check.Batch{Head: risk.Head{Size: 1}, Rules: []check.RuleSet{{Version: set.version, Text: set.text}}})
		q, v := sixSubjects(), &risk.Verdict{}
		return allocations(func() error { return c.Check(q, v) })
	}
}
