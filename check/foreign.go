package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// ForeignDetails holds extra data for a query that comes from another institution. That institution
// needs the data to apply its own overrides (exceptions) to the answer. See Query.Foreign.
type ForeignDetails struct {
	// OnError is the advice that the active rule set prescribes if a rule fails.
	OnError risk.Advice
	// Unlisted holds the reasons that the rules would return if every subject were unlisted. It is
	// empty unless a subject is listed.
	Unlisted []risk.Reason
	// Standing holds the subjects' listings that still stand, meaning neither lifted nor expired. It
	// includes those that are suspended or not shared for the query's purpose.
	Standing []ForeignListing

	decision rules.Decision
}

// ForeignListing identifies a listing, so that the other institution can match exceptions that are
// tied to it.
type ForeignListing struct {
	Token      risk.Token
	Reporter   risk.ID
	ReportedAt int64
	Leaf       uint64 // ledger index of the first report
}

// isCurrent reports whether a listing has neither been lifted nor expired.
func isCurrent(l *risk.Listing, now int64) bool { return l.EndedAt == 0 && now < l.Item.Expiry }

func (f *ForeignDetails) reset() { f.Unlisted, f.Standing = f.Unlisted[:0], f.Standing[:0] }

func (f *ForeignDetails) addListings(token risk.Token, list []risk.ListingDetail, now int64) {
	for i := range list {
		if l := &list[i].Listing; isCurrent(l, now) {
			f.Standing = append(f.Standing, ForeignListing{token, l.Reporter, l.ReportedAt, l.ID.Leaf})
		}
	}
}

// addRuleResults sets OnError. If a subject is listed, it also fills Unlisted by running the rules
// again as if no subject were listed.
func (f *ForeignDetails) addRuleResults(w *workspace) {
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
	f.addUnlisted(w, w.programs.program, &facts)
	for _, fallback := range w.programs.fallbacks {
		f.addUnlisted(w, fallback, &facts)
	}
}

func (f *ForeignDetails) addUnlisted(w *workspace, program *rules.Program, facts *rules.Facts) {
	program.Decide(facts, &f.decision)
	f.Unlisted = w.appendRuleReasons(f.Unlisted, &f.decision)
	clear(f.decision.Unknown) // release the strings of the caller's query
}

// withoutListings returns the facts that do not depend on listings: whether the subject is present,
// and its payment counters, which are in the field Moves.
func withoutListings(facts *rules.SubjectFacts) rules.SubjectFacts {
	return rules.SubjectFacts{Present: facts.Present, Moves: facts.Moves}
}
