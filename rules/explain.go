package rules

import (
	"fmt"

	"cel.dev/cel-go/cel"

	"github.com/risknet/risknet/risk"
)

// Trace is the result of evaluating one rule in [Program.Explain].
type Trace struct {
	Rule  *Rule
	Fired bool
	Err   error  // why the rule failed; nil otherwise
	Cost  uint64 // in CEL cost units
}

// Explain evaluates every rule of the payment's phase in cel-go, and returns the results. A rule
// fails if it costs more than [risk.MaxRuleCost]. Explain uses none of the optimizations in Decide,
// so tests use it as a reference.
func (p *Program) Explain(f *Facts) ([]Trace, error) {
	programs, err := p.celPrograms()
	if err != nil {
		return nil, err
	}
	phase := phaseOf(f.Payment.Phase)
	paymentWords, _ := p.findSpellings(&f.Payment, nil)
	var traces []Trace
	for i, r := range p.rules {
		if !r.In(phase) {
			continue
		}
		trace := Trace{Rule: r.Rule}
		spellings := paymentWords.variants(r)
		evaluate := func() bool {
			value, details, err := programs[i].Eval(activation{p.table, f})
			if trace.Fired = err == nil && value.Value() == true; trace.Fired {
				trace.Err = nil
			} else if err != nil {
				trace.Err = err
			}
			if spent := details.ActualCost(); spent != nil {
				trace.Cost += *spent
			}
			return trace.Fired
		}
		for _, view := range f.appendViews(nil) {
			if !trace.Fired && (view == f.allEvidence || view&f.evidenceAbout(r.listingsRead) != 0) {
				f.show(view)
				spellings.forEach(&f.Payment, evaluate)
				trace.Fired = trace.Fired && !r.borrowsList(p.table, f, paymentWords)
			}
		}
		f.show(f.allEvidence)
		traces = append(traces, trace)
	}
	return traces, nil
}

// buildCostLimitedPrograms returns a cel-go program for each rule.
func buildCostLimitedPrograms(environment *cel.Env, rules []*compiledRule) ([]cel.Program, error) {
	programs := make([]cel.Program, len(rules))
	for i, r := range rules {
		options := append(celOptions(r.isLong), cel.CostLimit(risk.MaxRuleCost))
		program, err := environment.Program(r.ast, options...)
		if err != nil {
			return nil, fmt.Errorf("prepare rule %q for evaluation: %w", r.ID, err)
		}
		programs[i] = program
	}
	return programs, nil
}
