package rules

import (
	"cmp"

	"github.com/risknet/risknet/risk"
)

// This file caps rules if the facts only summarize the listings, and have no [Evidence]. That is so in checks up to
// protocol 10, in the decisions that they stored, and for programs that fill [Facts] themselves. Auditors reproduce
// those decisions, so the results must not change. See also check/protocol10.go.

// adviceFromSummaries returns the capped advice of a rule that fired.
func (d *Decision) adviceFromSummaries(p *Program, r *compiledRule, f *Facts, listed subjects, spellings *paymentSpellings) risk.Advice {
	advice := min(r.Advice, cmp.Or(r.adviceLimit(f, listed), risk.Deny))
	if r.ownListings&listed != 0 {
		advice = min(advice, cmp.Or(d.ownAdviceLimit(p, r, f, spellings), risk.Deny))
	}
	return advice
}

// adviceLimit returns the strictest advice that the listings read by the rule can justify. It is the
// lowest cap among the rule's conditions. Zero means no cap.
func (r *compiledRule) adviceLimit(f *Facts, listed subjects) risk.Advice {
	lowest := risk.Advice(0)
	for _, group := range r.listingGroups {
		if groupCap := f.adviceCap(group & listed); groupCap != 0 && (lowest == 0 || groupCap < lowest) {
			lowest = groupCap
		}
	}
	return lowest
}

// ownAdviceLimit returns the cap of an own rule that has fired because of a listing, and
// otherwise 0. It covers conditions such as "payee.listed || facts.score > 900", in which the
// compiler cannot tell what decides. Nobody reviews an own set, so no spelling may escape the cap.
func (d *Decision) ownAdviceLimit(p *Program, r *compiledRule, f *Facts, spellings *paymentSpellings) risk.Advice {
	if d.unlisted == nil {
		d.unlisted = &Facts{}
	}
	d.unlisted.copyWithoutListings(f)
	fires, err := r.firesWithoutIndex(p.table, d.unlisted, spellings)
	d.unlisted.Payment = risk.Payment{} // release the strings of the caller's query
	if fires && err == nil {
		return 0
	}
	return f.adviceCap(r.ownListings & f.listed())
}

func (f *Facts) copyWithoutListings(from *Facts) {
	f.Payment, f.Own, f.Counters = from.Payment, from.Own, from.Counters
	f.Any.Present, f.Any.Lists = from.Any.Present, from.Any.Lists
	for i := range f.ByRole {
		f.ByRole[i].Present, f.ByRole[i].Moves = from.ByRole[i].Present, from.ByRole[i].Moves
		f.ByRole[i].Lists = from.ByRole[i].Lists
	}
	for i := range f.ByKind {
		f.ByKind[i].Present, f.ByKind[i].Moves = from.ByKind[i].Present, from.ByKind[i].Moves
		f.ByKind[i].Lists = from.ByKind[i].Lists
	}
}

// adviceCap returns the strictest advice that the policy allows for the listings of the given
// subjects. Zero means no limit.
func (f *Facts) adviceCap(set subjects) risk.Advice {
	strictest := risk.Advice(0)
	bounded := true
	include := func(bit subjects, a *SubjectFacts) {
		if set&bit != 0 {
			strictest, bounded = max(strictest, a.AtMost), bounded && a.AtMost != 0
		}
	}
	include(subjectAny, &f.Any)
	for r := risk.Role(1); r < risk.Roles; r++ {
		include(roleBit(r), &f.ByRole[r])
	}
	for k := risk.Kind(1); k < risk.Kinds; k++ {
		include(kindBit(k), &f.ByKind[k])
	}
	if !bounded {
		return 0
	}
	return strictest
}
