package risk

import "slices"

// maxOptionalReports bounds the search in combineBest to 64 combinations.
const maxOptionalReports = 6

// combineBest is like combineByStrength, but another report never weakens the result. Otherwise a weak first-hand
// report would displace a copied list, and a copy or a citation would displace its reporter's own case.
func (p *Policy) combineBest(base Weight, reports []reportWeight) Weight {
	best := p.combineByStrength(base, reports)
	isSecondHand := func(r reportWeight) bool { return r.origin.Kind != OriginOwn || r.isLink }
	if len(reports) < 2 || best.AtMost == Deny || best.Authority || !slices.ContainsFunc(reports, isSecondHand) {
		return best
	}
	// An observation counts only if there are no other reports, and then the strongest one has been chosen.
	reports = slices.DeleteFunc(reports, func(r reportWeight) bool { return r.strength == observation })
	var buffer [8]reportWeight
	try := func(include func(index int) bool) {
		chosen := buffer[:0]
		for i, r := range reports {
			if include(i) {
				chosen = append(chosen, r)
			}
		}
		if len(chosen) == 0 || len(chosen) == len(reports) {
			return
		}
		if w := p.combineByStrength(base, chosen); w.AtMost > best.AtMost || w.AtMost == best.AtMost && w.Origins > best.Origins {
			best = w
		}
	}
	isCopy := func(index int) bool { return reports[index].origin.Kind == OriginCopy }
	try(isCopy)

	var optional []int
	for i, r := range reports {
		isRival := func(other reportWeight) bool { return other.reporter == r.reporter && other != r }
		if isSecondHand(r) && !isCopy(i) && len(optional) < maxOptionalReports && slices.ContainsFunc(reports, isRival) {
			optional = append(optional, i)
		}
	}
	for omitted := range 1 << len(optional) {
		try(func(index int) bool {
			bit := slices.Index(optional, index)
			return !isCopy(index) && (bit < 0 || omitted>>bit&1 == 0)
		})
	}
	return best
}
