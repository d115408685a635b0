package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Foreign has the additional parts of an answer to another institution. That institution needs them
// to apply its own exceptions (its own advice about some identifiers) to the answer. See
// Query.Foreign.
type Foreign struct {
	// OnError is the advice of the active rule set for errors.
	OnError risk.Advice
	// Unlisted has the reasons that the rules would return if no subject were listed. It is empty
	// if no subject is listed.
	Unlisted []risk.Reason
	// Standing has the current listings of the tokens, even if they are suspended or do not count
	// for this purpose.
	Standing []ForeignListing

	decision rules.Decision
}

// ForeignListing identifies a listing. The other institution compares it with the exceptions that
// came with listings.
type ForeignListing struct {
	Token      risk.Token
	Reporter   risk.ID
	ReportedAt int64
	Leaf       uint64 // leaf of the ledger at which it was first reported
}

// isCurrent reports whether a listing is current.
func isCurrent(l *risk.Listing, now int64) bool { return l.EndedAt == 0 && now < l.Item.Expiry }

func (f *Foreign) reset() { f.Unlisted, f.Standing = f.Unlisted[:0], f.Standing[:0] }

func (f *Foreign) addListings(token risk.Token, list []risk.Standing, now int64) {
	for i := range list {
		if l := &list[i].Listing; isCurrent(l, now) {
			f.Standing = append(f.Standing, ForeignListing{token, l.Reporter, l.ReportedAt, l.ID.Leaf})
		}
	}
}

// addRemaining sets OnError. If a subject is listed, it also runs the rules again as if no subject
// were listed.
func (f *Foreign) addRemaining(w *work) {
	f.OnError = w.errorAdvice()
	switch {
	case len(w.inForce) == 0:
		return
	case w.view.Program == nil:
		if w.view.RulesVersion != 0 {
			f.Unlisted = append(f.Unlisted, noProgramReason(w.view.RulesVersion, w.checker.config.DamageAdvice))
		}
		return
	}
	facts := rules.Facts{Payment: w.facts.Payment, Any: withoutListings(&w.facts.Any)}
	for i := range w.facts.ByRole {
		facts.ByRole[i] = withoutListings(&w.facts.ByRole[i])
	}
	for i := range w.facts.ByKind {
		facts.ByKind[i] = withoutListings(&w.facts.ByKind[i])
	}
	f.addUnlisted(w, w.period.program, &facts)
	if w.period.replacements != nil {
		f.addUnlisted(w, w.period.replacements, &facts)
	}
}

func (f *Foreign) addUnlisted(w *work, program *rules.Program, facts *rules.Facts) {
	program.Decide(facts, &f.decision)
	for i := range f.decision.Fired {
		f.Unlisted = append(f.Unlisted, w.firedReason(&f.decision, i))
	}
	for _, r := range f.decision.Failed {
		f.Unlisted = append(f.Unlisted, failedReason(r, program.OnError(facts.Payment.Phase)))
	}
	clear(f.decision.Unknown) // the words would keep the caller's query in memory
}

// withoutListings returns the facts that do not depend on listings.
func withoutListings(a *rules.About) rules.About {
	return rules.About{Present: a.Present, Moves: a.Moves}
}
