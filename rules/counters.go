package rules

import (
	"slices"
	"strings"
)

// Counter is a velocity fact that a rule reads, such as payee.count_30d.
type Counter struct {
	Name  string
	Needs NeededFacts // what a node must collect for this fact alone

	fact *fact
}

// Counters returns each velocity fact that the program's rules read, once.
func (p *Program) Counters() (counters []Counter) {
	for _, r := range p.rules {
		for _, f := range r.counters {
			if slices.ContainsFunc(counters, func(c Counter) bool { return c.fact == f }) {
				continue
			}
			needs := NeededFacts{Today: f.isAboutToday, StolenCardSigns: f.isAboutStolenCard, Habits: f.windows == 0 && !f.isAboutToday}
			needs.add(f.subjectSet, f.windows)
			needs.bySubject.addFact(f)
			counters = append(counters, Counter{Name: f.name, Needs: needs, fact: f})
		}
	}
	return counters
}

// Clear sets the counter to zero in the counters of its subject.
func (c *Counter) Clear(subject *Velocity) {
	_, field, _ := strings.Cut(c.Name, ".")
	*subject.field(field) = 0
}
