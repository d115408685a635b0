package rules

import (
	"math/bits"

	"github.com/risknet/risknet/risk"
)

// MaxCodes is the maximum number of risk codes in one [SubjectFacts]. The cost estimate of rules relies on
// it, so code that fills the facts must respect it.
const MaxCodes = 64

// Facts has everything that rules can know about a payment. Only one goroutine may use it, because
// Decide stores the position of a loop in it.
//
// [Facts.Reset] and the index of a [Program] rely on these conditions:
//
//   - A SubjectFacts that is not Present and not Listed is empty.
//   - A SubjectFacts that is not Listed has only zeros, except for Present and Moves.
//   - Any is Listed if another SubjectFacts is.
type Facts struct {
	Payment risk.Payment
	Any     SubjectFacts             // over all subjects of the check
	ByRole  [risk.Roles]SubjectFacts // the payer, the payee, others
	ByKind  [risk.Kinds]SubjectFacts // the merchant, the address, …

	item int64 // the current code of an exists or all loop
}

// SubjectFacts has the facts about some subjects of a check. Most of them are about the listings in force.
type SubjectFacts struct {
	Present   bool        // the check names such a subject
	Listed    bool        // a listing is in force
	Suspect   bool        // a listing is not for the protection of a victim
	Victim    bool        // a listing protects it as a victim
	Black     bool        // it is on a black list
	Hint      bool        // it is on a hint list
	Watch     bool        // it is on a watch list
	Level     uint8       // the gravest level: 1 is gravest, 3 mildest, 0 none
	Advice    risk.Advice // strictest advice of the listings; 0 if there is none
	Codes     []uint16    // risk codes of the listings, at most MaxCodes
	Reporters int         // number of reporters
	Own       bool        // this node's own institution is a reporter

	// The policy computes these from the listings; see risk.Policy.
	Confidence int // 0 to 1000
	Origins    int // number of independent origins
	Authority  bool
	Moves      Velocity    // velocity, also of subjects without listings
	AtMost     risk.Advice // strictest advice of a rule that needs them; 0: no limit
}

// Reset empties the facts for the next check, but keeps the memory of the code lists. It skips
// subjects that are neither Present nor Listed, because they are empty already. A check names about
// six of more than twenty possible subjects, and a SubjectFacts is large.
func (f *Facts) Reset() {
	f.Payment = risk.Payment{}
	f.Any.reset()
	for i := range f.ByRole {
		if a := &f.ByRole[i]; a.Present || a.Listed {
			a.reset()
		}
	}
	for i := range f.ByKind {
		if a := &f.ByKind[i]; a.Present || a.Listed {
			a.reset()
		}
	}
}

// FilledSubjects has the roles and kinds that were filled in, as bits. Moves is true if velocity was filled
// in.
type FilledSubjects struct {
	Roles, Kinds uint32
	Moves        bool
}

// ResetOnly does the same as Reset for facts of which only the named subjects were filled in. That
// is faster, because looking at all subjects takes longer than emptying a few.
func (f *Facts) ResetOnly(n FilledSubjects) {
	f.Payment = risk.Payment{}
	f.Any.resetOnly(n.Moves)
	for ; n.Roles != 0; n.Roles &= n.Roles - 1 {
		f.ByRole[bits.TrailingZeros32(n.Roles)].resetOnly(n.Moves)
	}
	for ; n.Kinds != 0; n.Kinds &= n.Kinds - 1 {
		f.ByKind[bits.TrailingZeros32(n.Kinds)].resetOnly(n.Moves)
	}
}

// resetOnly writes only one of about 300 bytes for most subjects, because most are not listed.
func (a *SubjectFacts) resetOnly(velocity bool) {
	switch {
	case a.Listed:
		*a = SubjectFacts{Codes: a.Codes[:0]}
	case velocity:
		a.Present, a.Moves = false, Velocity{}
	default:
		a.Present = false
	}
}

// reset skips a SubjectFacts that is empty, because emptying all of them would take about a tenth of a
// check.
func (a *SubjectFacts) reset() {
	if a.Present || a.Listed {
		*a = SubjectFacts{Codes: a.Codes[:0]}
	}
}

// subjects is a set of subjects, with a bit for any, for each role and for each kind.
type subjects uint32

const (
	subjectAny   subjects = 1
	subjectRoles          = 1
	subjectKinds          = subjectRoles + int(risk.Roles)
)

// bears returns the strictest advice that the policy allows for the listings of some subjects. Zero
// means no limit.
func (f *Facts) bears(set subjects) risk.Advice {
	most := risk.Advice(0)
	bounded := true
	each := func(bit subjects, a *SubjectFacts) {
		if set&bit != 0 {
			most, bounded = max(most, a.AtMost), bounded && a.AtMost != 0
		}
	}
	each(subjectAny, &f.Any)
	for r := risk.Role(1); r < risk.Roles; r++ {
		each(roleBit(r), &f.ByRole[r])
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		each(kindBit(k), &f.ByKind[k])
	}
	if !bounded {
		return 0
	}
	return most
}

func roleBit(r risk.Role) subjects { return 1 << (subjectRoles + int(r)) }
func kindBit(k risk.Kind) subjects { return 1 << (subjectKinds + int(k)) }

// listed returns the subjects that are listed.
func (f *Facts) listed() subjects {
	if !f.Any.Listed {
		return 0
	}
	set := subjectAny
	for r := risk.Role(1); r < risk.Roles; r++ {
		if f.ByRole[r].Listed {
			set |= roleBit(r)
		}
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		if f.ByKind[k].Listed {
			set |= kindBit(k)
		}
	}
	return set
}
