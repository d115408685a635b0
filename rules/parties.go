package rules

import "github.com/risknet/risknet/risk"

// Party is a set of a payment's subjects (identifiers), such as all identifiers of the payee. The
// zero value is empty.
type Party struct{ set subjects }

// Add adds a subject.
func (p *Party) Add(role risk.Role, kind risk.Kind) {
	p.set |= subjectAny | roleBit(role) | kindBit(kind)
}

// Grounds records which subjects made a rule fire, through their listings or
// their payment counters (velocity).
type Grounds struct {
	listed   subjects // listed subjects that the rule tests
	velocity subjects // subjects whose velocity the rule reads
}

func (r *compiled) grounds(listed subjects) Grounds {
	g := Grounds{velocity: r.velocity}
	for _, group := range r.listingGroups {
		g.listed |= group & listed
	}
	return g
}

// UseOnlyPaymentFields reports whether the rule fired because of the payment's own fields alone,
// without reading a listing or a velocity.
func (g Grounds) UseOnlyPaymentFields() bool { return g == Grounds{} }

// AreAbout reports whether the rule fired because of party. listedPart holds the subjects of party
// that are listed. If the rule fired on listings, at least one must be about the party. If it fired
// on payment counters alone, all of those counters must belong to the party.
func (g Grounds) AreAbout(party, listedPart Party) bool {
	return g.listed&listedPart.set != 0 || g.listed == 0 && g.velocity != 0 && g.velocity&^party.set == 0
}
