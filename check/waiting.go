package check

import (
	"slices"

	"github.com/risknet/risknet/rules"
)

// A rule takes effect when its counters are filled. Until then it runs in shadow mode, and its former version stands in.

// EarlierSet is a set that was in force before the present one.
type EarlierSet struct {
	Program *rules.Program
	Off     []string // ids of its rules that were braked or turned off
}

// MaxEarlierSets is how many sets back a former version is sought.
const MaxEarlierSets = 4

// waitingRules says which rules of a set wait, and what runs in their place.
type waitingRules struct {
	ids      []string
	standIns []*rules.Program
	filledAt int64 // when the last rule that does not wait took effect; may be 0
}

// findWaiting ignores the rules that are off. It calls earlier only if a rule waits.
func (d *VelocityCounters) findWaiting(program *rules.Program, off []string, earlier func() []EarlierSet) (w waitingRules) {
	if d == nil || program == nil {
		return w
	}
	isEmpty := func(c *rules.Counter) bool {
		_, isFilled := d.registry.FilledAt(c.ID)
		return !isFilled
	}
	for _, c := range program.Counters() {
		at, _ := d.registry.FilledAt(c.ID)
		w.filledAt = max(w.filledAt, at)
	}
	w.ids = slices.DeleteFunc(enforcedIDs(program.RulesReading(isEmpty)), func(id string) bool { return slices.Contains(off, id) })
	if len(w.ids) == 0 {
		return w
	}
	lacking, seen := w.ids, enforcedIDs(program.Rules())
	for _, set := range earlier() {
		if set.Program == nil || len(lacking) == 0 {
			break
		}
		ids := slices.DeleteFunc(replacementIDs(program, set.Program, lacking), func(id string) bool {
			return slices.Contains(off, id) || slices.Contains(seen, id) && !slices.Contains(lacking, id)
		})
		unusable := slices.Concat(set.Off, enforcedIDs(set.Program.RulesReading(isEmpty)))
		usable := slices.DeleteFunc(enforcedIDs(set.Program.Rules()), func(id string) bool { return !slices.Contains(ids, id) || slices.Contains(unusable, id) })
		if len(usable) > 0 {
			w.standIns = append(w.standIns, set.Program.WithOnly(usable...))
		}
		program, seen = set.Program, append(seen, ids...)
		lacking = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(unusable, id) })
	}
	return w
}

func enforcedIDs(list []*rules.Rule) (ids []string) {
	for _, r := range list {
		if r.Mode == rules.On {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// running returns a program without the rules that are off, and with the waiting ones in shadow mode.
func (w *waitingRules) running(program *rules.Program, off []string) *rules.Program {
	if program = removeRules(program, off); len(w.ids) > 0 {
		return program.InShadow(w.ids...)
	}
	return program
}

// fallbacks returns the programs that run besides the set. brakeFallback may be nil.
func (w *waitingRules) fallbacks(brakeFallback *rules.Program) (all []*rules.Program) {
	if brakeFallback == nil {
		return w.standIns
	}
	var ids []string
	for _, r := range brakeFallback.Rules() {
		ids = append(ids, r.ID)
	}
	for _, standIn := range w.standIns {
		all = append(all, standIn.Without(ids...))
	}
	return append(all, brakeFallback)
}

// RefreshRules lets the rules take effect, or wait, after a change of their counters.
func (c *Checker) RefreshRules() {
	now := c.config.Now().UnixMilli()
	c.updateView(func(v *View) bool {
		if v.rules != noActiveRules {
			next := *v.rules
			next.prepare(v.rules, max(now, v.Time))
			v.rules = &next
		}
		if v.own != nil {
			v.own = c.prepareOwnRules(v.own.OwnRules)
		}
		return true
	})
}

// RulePrograms holds the programs whose counters a node needs. An element may be nil.
type RulePrograms struct {
	// Network and Own have the set in force, and the former versions that run in place of some of its rules.
	Network, Own []*rules.Program
	// Others have no effect on the advice.
	Others []*rules.Program
}

// All returns the programs that are not nil.
func (p RulePrograms) All() []*rules.Program {
	return slices.DeleteFunc(slices.Concat(p.Own, p.Network, p.Others), func(p *rules.Program) bool { return p == nil })
}

// RulePrograms returns the programs that run at a time.
func (v *View) RulePrograms(now int64) RulePrograms {
	period := v.rules.periodAt(now)
	p := RulePrograms{
		Network: append([]*rules.Program{v.rules.program}, period.fallbacks...),
		Others:  []*rules.Program{v.rules.stagedProgram, period.formerProgram},
	}
	if v.own != nil {
		p.Own, p.Others = append([]*rules.Program{v.own.Program}, v.own.fallbacks...), append(p.Others, v.own.Former)
	}
	return p
}

// WaitingRules returns the ids of the hub's and the own rules that wait for their counters.
func (v *View) WaitingRules() (network, own []string) {
	if v.own != nil {
		own = v.own.waiting.ids
	}
	return v.rules.waiting.ids, own
}

// FirstDayStart returns when the last rule of the hub's set took effect, or 0 if no former set is compared with it.
func (v *View) FirstDayStart() int64 { return v.rules.firstDayStart() }

// FilledAt returns when the last counter of a program was filled, or 0.
func (c *Checker) FilledAt(program *rules.Program) int64 {
	return c.config.Dynamics.findWaiting(program, nil, func() []EarlierSet { return nil }).filledAt
}

// Changed returns a channel that is closed when there is a newer view.
func (v *View) Changed() <-chan struct{} { return v.next }

// HasSameRules reports whether two views run the same rules.
func (v *View) HasSameRules(other *View) bool {
	return other != nil && v.rules == other.rules && v.own == other.own
}
