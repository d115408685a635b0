package rules

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// HabitReach is how much history a habit is filled from, in milliseconds. A node reports a shortage if it remembers less.
const HabitReach = 30 * dayMillis

// Reach returns the milliseconds of history that a node must have counted before the counter's rules can take effect.
func (c *Counter) Reach() int64 {
	if c.Only == Usual {
		return HabitReach
	}
	return c.Window.Millis
}

// Counters returns the counters that the rules read.
func (p *Program) Counters() (list []*Counter) {
	for _, r := range p.rules {
		list = unionOfCounters(list, r.counters)
	}
	return list
}

// RulesReading returns the rules that read a counter for which test returns true.
func (p *Program) RulesReading(test func(*Counter) bool) (list []*Rule) {
	for _, r := range p.rules {
		if slices.ContainsFunc(r.counters, test) {
			list = append(list, r.Rule)
		}
	}
	return list
}

// Reach returns how far back the rules look, in milliseconds.
func (p *Program) Reach() (millis int64) {
	for _, c := range p.Counters() {
		millis = max(millis, c.Reach())
	}
	return millis
}

// HasLimit reports whether a rule that reads a counter can stop a payment in this phase. Rules in shadow mode are no
// limits, and neither are habits and signs.
func (p *Program) HasLimit(phase risk.Phase, c *Counter) bool {
	return !c.Only.IsAboutHabit() && slices.ContainsFunc(p.rules, func(r *compiledRule) bool {
		return r.In(phase) && r.Mode == On && r.Advice > risk.Observe && hasCounter(r.counters, c.ID)
	})
}

// NeededFacts describes the data that a node must collect for a program's rules, including rules in shadow mode.
type NeededFacts struct {
	// Counters has the built-in and the declared counters, sorted by ID. It must not be changed.
	Counters []*Counter
	// Products is true if a rule reads which payment products, such as palm payment, the payee's acquirer may offer.
	Products bool
}

// NeededFacts returns the facts that the node has to count or look up for this program.
func (p *Program) NeededFacts() *NeededFacts { return &p.neededFacts }

// Merge adds the facts that another program reads.
func (w *NeededFacts) Merge(o *NeededFacts) {
	w.Counters, w.Products = unionOfCounters(w.Counters, o.Counters), w.Products || o.Products
}

// Counts reports whether a counter has one of these kinds of payment.
func (w *NeededFacts) Counts(kinds ...Only) bool {
	return slices.ContainsFunc(w.Counters, func(c *Counter) bool { return slices.Contains(kinds, c.Only) })
}

// ReadsSetbacks reports whether a rule reads declines, frauds or refunds.
func (w *NeededFacts) ReadsSetbacks() bool {
	return w.Counts(Declined, Fraudulent, Refunded, ChargedBack)
}

// ReadsToday reports whether a rule reads a built-in fact about the payments since midnight.
func (w *NeededFacts) ReadsToday() bool {
	return slices.ContainsFunc(w.Counters, func(c *Counter) bool { return c.IsBuiltIn && c.Only == Paid })
}

// HasLimits reports whether a counter has counts and sums, and not only habits and signs.
func (w *NeededFacts) HasLimits() bool {
	return slices.ContainsFunc(w.Counters, func(c *Counter) bool { return !c.Only.IsAboutHabit() })
}

// RulesWithUncollectedFacts returns the rules that read data which the node did not collect in the
// past. A node collects some data, such as payment counters, only if an active rule needs it.
// The argument describes what was collected. For payments from that time, the returned rules read
// zeros, so their results may be wrong.
func (p *Program) RulesWithUncollectedFacts(collected *NeededFacts) (list []*Rule) {
	for _, r := range p.rules {
		if r.readsUncollectedFacts(collected) {
			list = append(list, r.Rule)
		}
	}
	return list
}

func (r *compiledRule) readsUncollectedFacts(collected *NeededFacts) bool {
	isMissing := func(c *Counter) bool { return !hasCounter(collected.Counters, c.ID) }
	return slices.ContainsFunc(r.counters, isMissing) || r.products && !collected.Products
}
