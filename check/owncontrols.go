package check

import (
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// OwnControlsState says how far a node can rely on its copy of the institution's own controls: its rules,
// lists and exceptions. The zero value means that they are complete and current.
type OwnControlsState struct {
	// AreMissing makes the institution's answers stale.
	AreMissing bool
	// OldFrom is the time from which its answers have the reason [risk.ReasonOwnControlsOld]. It is a time
	// and no flag, so that it also holds in a process that was paused. Zero means never.
	OldFrom time.Time
}

// SetOwnControlsState takes effect with the next check. Answers to other institutions do not change.
func (c *Checker) SetOwnControlsState(state OwnControlsState) {
	if !state.AreMissing && state.OldFrom.IsZero() {
		c.ownControls.Store(nil)
		return
	}
	c.ownControls.Store(&state)
}

// loadOwnControls must precede the loading of the view. Otherwise a check could join a view from before
// the controls have arrived with the state from after it.
func (w *workspace) loadOwnControls(q *Query) {
	w.ownControls = w.checker.ownControls.Load()
	if w.ownControls != nil && !w.checker.exceptionsApplyTo(q) {
		w.ownControls = nil
	}
}

func (w *workspace) addMissingControls() {
	if w.ownControls == nil || !w.ownControls.AreMissing {
		return
	}
	english, chinese := i18n.Both("this node is missing the institution's own rules, lists or exceptions")
	w.verdict.Stale = true
	w.addReason(risk.Reason{
		Rule: risk.ReasonStale, IsOwn: true, Advice: w.checker.config.StaleAdvice,
		Subject: noSubject, Text: english, TextZH: chinese,
	})
}

func (w *workspace) markOldControls() {
	state := w.ownControls
	if state == nil {
		return
	}
	isOld := !state.OldFrom.IsZero() && !w.age.now.Before(state.OldFrom)
	isMissingUnsaid := state.AreMissing && w.verdict.IsOwnAlone
	if !isOld && !isMissingUnsaid {
		return
	}
	english, chinese := i18n.Both("this node may be missing recent changes to the institution's own rules, lists, exceptions and velocity counters")
	w.addReason(risk.Reason{
		Rule: risk.ReasonOwnControlsOld, IsOwn: true, Advice: risk.Allow,
		Subject: noSubject, Text: english, TextZH: chinese,
	})
}
