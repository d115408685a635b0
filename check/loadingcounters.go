package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// addLoadingReason says that the counters are still being loaded or copied. If a limit depends on them, the payer could
// spend it twice. The verdict is then stale, so that the client asks another node or stops the payment.
func (w *workspace) addLoadingReason(note *Note) {
	if !w.readsLimit() {
		w.addNote(note)
		return
	}
	w.verdict.Stale = true
	w.addReason(risk.Reason{
		Rule: risk.ReasonStale, IsOwn: true, Advice: max(risk.StepUp, w.checker.config.StaleAdvice),
		Subject: noSubject, Text: note.Text, TextZH: note.TextZH,
	})
}

// HasLimits reports whether a rule reads a count or a sum of earlier payments.
func (c *Checker) HasLimits() bool {
	now := c.config.Now().UnixMilli()
	window, _ := c.neededHistory(now)
	return window > 0 || len(c.Load().ownPeriodAt(now).neededFacts.Counters) > 0
}

// readsLimit reports whether a rule could stop the payment because of the earlier payments of one of its subjects.
func (w *workspace) readsLimit() bool {
	if w.isLimitedBy(w.programs.program) || slices.ContainsFunc(w.programs.fallbacks, w.isLimitedBy) {
		return true
	}
	return w.own != nil && (w.isLimitedBy(w.own.running) || slices.ContainsFunc(w.own.fallbacks, w.isLimitedBy))
}

// isLimitedBy is readsLimit for one program, which may be nil.
func (w *workspace) isLimitedBy(program *rules.Program) bool {
	return w.readsDeclared(program, true) || program != nil && slices.ContainsFunc(w.countedSubjects, func(s countedSubject) bool {
		return program.HasVelocityLimit(w.phase, s.countedRole(), s.kind)
	})
}
