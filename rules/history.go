package rules

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// History is something that a node must have counted before a rule can take effect.
type History struct {
	// Counter is nil for built-in counters.
	Counter *Counter
	// Series names built-in counters that a node counts together, such as payee or payee.declined. Nodes save it.
	Series string
	Reach  int64 // how far back the rule looks, in milliseconds
}

// WindowMillis follows [WindowNames].
var WindowMillis = [Windows]int64{60_000, 600_000, hourMillis, dayMillis, 7 * dayMillis, 30 * dayMillis}

// habitReach is how much history a habit is rebuilt from. A node reports a shortage if it remembers less.
const habitReach = 30 * dayMillis

// HabitsSuffix ends the series of habits and signs, for which a node need not keep single payments.
const HabitsSuffix = ".habits"

var setbackSeries = [setbackLimit]string{Decline: ".declined", Fraud: ".fraud", Refund: ".refund"}

// history returns what a counter's fact needs.
func (f *fact) history() History {
	if f.counter != nil {
		return History{Counter: f.counter, Reach: f.counter.Window.Millis}
	}
	subject, attribute, _ := strings.Cut(f.name, ".")
	h := History{Series: subject + setbackSeries[f.setback], Reach: habitReach}
	if subject == risk.RolePayer.String() && strings.HasPrefix(attribute, "parties_") { // a shared identifier has another list for them
		h.Series += ".parties"
	}
	switch {
	case f.windows != 0:
		h.Reach = WindowMillis[bits.Len8(f.windows)-1]
	case f.isAboutToday:
		h.Reach = dayMillis
	case f.isAboutStolenCard:
		h.Series, h.Reach = subject+HabitsSuffix, 7*dayMillis
	default:
		h.Series += HabitsSuffix
	}
	return h
}

// Histories returns what the rules read. The list may have repetitions.
func (p *Program) Histories() (list []History) {
	for _, r := range p.rules {
		list = append(list, r.histories...)
	}
	return list
}

// RulesReading returns the rules that read a history for which test returns true.
func (p *Program) RulesReading(test func(History) bool) (list []*Rule) {
	for _, r := range p.rules {
		if slices.ContainsFunc(r.histories, test) {
			list = append(list, r.Rule)
		}
	}
	return list
}

// Reach returns how far back the rules look, in milliseconds.
func (p *Program) Reach() (millis int64) {
	for _, h := range p.Histories() {
		millis = max(millis, h.Reach)
	}
	return millis
}

// HasCounterLimit is like [Program.HasVelocityLimit], for a declared counter.
func (p *Program) HasCounterLimit(phase risk.Phase, id uint64) bool {
	return slices.ContainsFunc(p.rules, func(r *compiledRule) bool {
		return r.In(phase) && r.Mode == On && r.Advice > risk.Observe && hasCounter(r.counters, id)
	})
}

// ReadsPaid reports whether a decline can change a counter of paid payments.
func (w *NeededFacts) ReadsPaid() bool {
	return w.Today || slices.ContainsFunc(w.Counters, func(c *Counter) bool { return c.Only == Paid })
}
