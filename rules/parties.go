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

func (r *compiledRule) grounds(listed subjects) Grounds {
	var g Grounds
	for _, c := range r.counters {
		g.velocity |= c.subjectsRead()
	}
	for _, group := range r.listingGroups {
		g.listed |= group & listed
	}
	return g
}

// UseOnlyPaymentFields reports whether the rule fired because of the payment's own fields alone,
// without reading a listing or a velocity.
func (g Grounds) UseOnlyPaymentFields() bool { return g == Grounds{} }

// AreAbout reports whether the rule fired because of party. listedSubjects is the subset of party
// that is listed. The result is true in two cases:
//   - the rule fired on listings, and at least one of them is about the party
//   - the rule fired on payment counters alone, and all of them belong to the party
func (g Grounds) AreAbout(party, listedSubjects Party) bool {
	return g.listed&listedSubjects.set != 0 || g.listed == 0 && g.velocity != 0 && g.velocity&^party.set == 0
}
