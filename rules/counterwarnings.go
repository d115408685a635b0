package rules

import (
	"math"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// isAboutPayments reports whether f is a value of a declared counter that is zero without payments.
func (f *fact) isAboutPayments() bool {
	return f.counter != nil && f.num != nil && !strings.HasSuffix(f.name, ".history") && !strings.HasSuffix(f.name, ".since_last")
}

// reportShortHistory warns if a rule asks for a lack of payments, which everybody has at a new member. A counter of up
// to a day soon has its history.
func (v *review) reportShortHistory(r *reviewedRule) {
	closures := r.condition.closureCompiler
	closures.allowsArithmetic = true
	for _, e := range conjuncts(r.condition.root, nil) {
		names, test := closures.factsIn(e), closures.flag(e)
		if len(names) != 1 || test == nil || !test(&Facts{}) {
			continue
		}
		f := closures.table.byName[names[0]]
		if !f.isAboutPayments() || f.counter.Only.IsSetback() || f.counter.Window.Millis <= dayMillis || r.Advice <= risk.Observe {
			continue
		}
		history := CounterPrefix + f.counter.ShortName() + ".history"
		if !slices.ContainsFunc(r.reads, func(f *fact) bool { return f.name == history }) {
			v.warn(r, "%s is also 0 if the check lacks the identifiers, or if the history is too short; add a condition such as %s >= %d * DAY",
				f.name, history, f.counter.Window.Millis/dayMillis)
			return
		}
	}
}

// reportShortWindow warns if a rule waits for more seconds than its counter's window has.
func (v *review) reportShortWindow(r *reviewedRule) {
	closures := r.condition.closureCompiler
	closures.allowsArithmetic = true
	for _, e := range conjuncts(r.condition.root, nil) {
		names, test := closures.factsIn(e), closures.flag(e)
		if len(names) != 1 || test == nil {
			continue
		}
		f := closures.table.byName[names[0]]
		if f.counter == nil || !strings.HasSuffix(f.name, ".history") && !strings.Contains(f.name, ".since_") {
			continue
		}
		after := func(seconds int64) bool {
			return test(&Facts{Counters: []Reading{{ID: f.counter.ID, Count: 1, SinceFirst: seconds, SinceLast: seconds, History: seconds}}})
		}
		if !after(f.counter.Window.Millis/1000) && after(math.MaxInt32) {
			v.warn(r, "can never be true: %s is at most the length of the window; give the counter a longer window", f.name)
		}
	}
}

// reportCounterConditions looks for the mistakes in a counter's condition that would keep it empty, or count too much.
func (v *review) reportCounterConditions() {
	for _, c := range v.program.set.Counters {
		if c.Condition == nil {
			continue
		}
		inner := newReview(c.Condition)
		r := inner.rules[0]
		if inner.reportImpossibleValues(r); !r.warned && inner.isImpossible(r) {
			inner.warn(r, "can never be true: its conditions contradict each other; correct one of them")
		}
		inner.reportEarlyDivision(r)
		inner.reportZeroDivisors(r)
		inner.reportDefaults(r)
		v.warnings = append(v.warnings, inner.warnings...)
	}
}
