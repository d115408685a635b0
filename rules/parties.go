package rules

import "github.com/risknet/risknet/risk"

// Party is a set of subjects of a payment, such as all identifiers of the payee. The zero value is
// empty.
type Party struct{ set subjects }

// Add adds a subject.
func (p *Party) Add(role risk.Role, kind risk.Kind) {
	p.set |= subjectAny | roleBit(role) | kindBit(kind)
}

// Grounds records the subjects whose facts made a rule fire. A subject's velocity is its payment
// counters.
type Grounds struct {
	listed subjects // listed subjects whose listings the rule tests
	moves  subjects // subjects whose velocity the rule reads
}

func (r *compiled) grounds(listed subjects) Grounds {
	g := Grounds{moves: r.moves}
	for _, asked := range r.asks {
		g.listed |= asked & listed
	}
	return g
}

// AreOnlyThePayment reports whether the rule fired because of the payment's own fields alone,
// without reading a listing or a velocity.
func (g Grounds) AreOnlyThePayment() bool { return g == Grounds{} }

// AreAbout reports whether the rule fired because of party. That is the case if the rule read one
// of the party's listings. It is also the case if the rule read velocity but no listings, and all
// of that velocity is the party's. The argument listed contains the subjects of the party that have
// listings.
func (g Grounds) AreAbout(party, listed Party) bool {
	return g.listed&listed.set != 0 || g.listed == 0 && g.moves != 0 && g.moves&^party.set == 0
}
