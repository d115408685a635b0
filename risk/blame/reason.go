package blame

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Reason determines the tier, the lifetime and the advice of a report.
type Reason uint8

// The first four reasons are the rows of the reporting thresholds; see [Payers.Judge].
const (
	ManyVictims Reason = iota + 1
	NewPayee
	SomeVictims
	FewVictims
	// Involved is for a subject that one fraud is enough to list, such as a payee that an analyst investigated.
	Involved
	// Withdrawn means that the subject has no confirmed fraud left.
	Withdrawn
	// Outnumbered replaces rows 1 and 2 at a payee with many witnesses; see [Sides.Outnumber].
	Outnumbered
)

// Tier returns the strength of the evidence, from 0 (suspicion) to 2 (established).
func (r Reason) Tier() risk.Tier {
	switch r {
	case ManyVictims, NewPayee, Involved:
		return 2
	case SomeVictims, Outnumbered:
		return 1
	}
	return 0
}

// IsReportable reports whether the reason is enough for a new listing. A run creates no listing at tier 0.
//
// A payee must be reportable both at the time of the run and when its last fraud was confirmed. Otherwise a later
// run would list an honest shop only because its satisfied payers have left the [Period].
func (r Reason) IsReportable() bool { return r.Tier() > 0 }

// Advice returns the advice that a report asks for, given the usual advice.
func (r Reason) Advice(usual risk.Advice) risk.Advice {
	if r == SomeVictims || r == Outnumbered {
		return min(usual, risk.StepUp)
	}
	return usual
}

// Report returns a report made at now, given the usual lifetime in milliseconds.
func (r Reason) Report(now, lifetime int64) Report {
	if r == NewPayee || r == SomeVictims || r == Outnumbered {
		lifetime = min(lifetime, week)
	}
	return Report{Tier: r.Tier(), MadeAt: now, Until: now + lifetime}
}

var reasons = [...]i18n.Text{
	ManyVictims: i18n.Textf("row 1 (victims are at least a tenth of the payers plus two)"),
	NewPayee:    i18n.Textf("row 2 (a new payee with two or more victims)"),
	SomeVictims: i18n.Textf("row 3 (victims are at least a third of the payers; step_up needs a second institution)"),
	FewVictims:  i18n.Textf("row 4 (too few victims)"),
	Involved:    i18n.Textf("involved in a confirmed fraud"),
	Withdrawn:   i18n.Textf("no confirmed fraud is left"),
	Outnumbered: i18n.Textf("a weak report, because witnesses at other institutions outnumber the victims"),
}

// Text describes the reason.
func (r Reason) Text() i18n.Text { return reasons[r] }
