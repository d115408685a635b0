package check

import (
	"slices"
	"sync"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// isRead reports whether the check reads the counter for one of its subjects.
func (c *usedCounter) isRead() bool {
	return c.wanted != nil && slices.ContainsFunc(c.uses, func(use counterUse) bool { return use.isRead })
}

// addCounterNotes adds the reasons why the counts may be too low. If a limit depends on a counter that is still being
// loaded or copied, the payer could spend it twice. The verdict is then stale, so that the client asks another node or
// stops the payment.
func (w *workspace) addCounterNotes(q *Query) {
	d := w.checker.config.Dynamics
	var isBehind, isLimitBehind, lacksNode bool
	for i := range w.counting.counters {
		c := &w.counting.counters[i]
		if c.Stage() == counters.Behind && c.isRead() {
			isBehind, isLimitBehind = true, isLimitBehind || w.isLimit(c.wanted)
		}
		lacksNode = lacksNode || c.LacksNode.Load() && c.isRead()
	}
	note := restoringNote
	if isBehind && d.AwaitsSibling.Load() {
		note = incompleteNote
	}
	switch {
	case isLimitBehind:
		w.verdict.Stale = true
		w.addReason(risk.Reason{
			Rule: risk.ReasonStale, IsOwn: true, Advice: max(risk.StepUp, w.checker.config.StaleAdvice),
			Subject: noSubject, Text: note().Text, TextZH: note().TextZH,
		})
	case isBehind:
		w.addNote(note())
	case lacksNode:
		w.addNote(lacksNodeNote())
	}
	if changes := d.keyChanges.Load(); changes != nil {
		w.addKeyChangeNote(q, changes)
	}
}

// isLimit reports whether a rule could stop the payment because of a counter.
func (w *workspace) isLimit(c *rules.Counter) bool {
	hasLimit := func(program *rules.Program) bool { return program != nil && program.HasLimit(w.phase, c) }
	if hasLimit(w.programs.program) || slices.ContainsFunc(w.programs.fallbacks, hasLimit) {
		return true
	}
	return w.own != nil && (hasLimit(w.own.running) || slices.ContainsFunc(w.own.fallbacks, hasLimit))
}

// addForeignNote says that the network's rules have read no counts, if they would have.
func (w *workspace) addForeignNote() {
	readsCounts := func(program *rules.Program) bool {
		return program != nil && slices.ContainsFunc(w.counting.counters, func(c usedCounter) bool {
			return c.isRead() && slices.ContainsFunc(program.NeededFacts().Counters, func(read *rules.Counter) bool { return read.ID == c.ID })
		})
	}
	if readsCounts(w.programs.program) || slices.ContainsFunc(w.programs.fallbacks, readsCounts) {
		w.addNote(foreignCountsNote())
	}
}

// HasLimits reports whether a rule reads a count or a sum of earlier payments.
func (c *Checker) HasLimits() bool { return c.neededFacts().HasLimits() }

func (c *Checker) neededFacts() *rules.NeededFacts {
	return &c.Load().ownPeriodAt(c.config.Now().UnixMilli()).neededFacts
}

func newCounterNote(english, chinese string) *Note {
	return &Note{Subject: noSubject, Text: english, TextZH: chinese}
}

// restoringNote is added to answers while the saved counters are being loaded at startup.
var restoringNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node has just started and is still loading its velocity counters, so rules may count too few payments"))
})

// lacksNodeNote is added to answers until a counter has the stored decisions of all siblings.
var lacksNodeNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("another of your nodes is down, and a declared counter lacks its stored decisions, so rules may count too few payments"))
})

// incompleteNote is added to answers until the node has a copy of its siblings' counters.
var incompleteNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node is still copying velocity counters from the institution's other nodes, so rules may count too few payments"))
})

// foreignCountsNote is added to answers for other institutions.
var foreignCountsNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node belongs to another institution, so the payment was not counted and rules ran without payment history"))
})
