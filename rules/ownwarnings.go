package rules

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"

	"github.com/risknet/risknet/risk"
)

// NoticeWarnings returns a warning for each rule that can cause a notice and has no public reason.
func (p *Program) NoticeWarnings() []Warning {
	v := &review{}
	for _, r := range p.rules {
		if r.Advice > risk.Observe && r.PublicReasonEN == "" && !risk.IsSecretRisk(uint32(r.Code)) {
			v.warn(&reviewedRule{compiledRule: r}, "has no public_reason, so the customer notice will explain little; add public_reason: {en: …, zh: …}, without thresholds")
		}
	}
	return v.warnings
}

// reportListingCap tells the author of an own rule that its advice may be lowered.
func (v *review) reportListingCap(r *reviewedRule) {
	if r.ownListings != 0 && r.Advice > risk.Observe {
		v.warn(r, "reads a listing, so its advice is capped at what that listing allows, and might not reach %s; to stop a subject at your institution, use risknet override", r.Advice)
	}
}

// reviewDeclaredWords warns about words that an own fact never has.
func (c *valueReview) reviewDeclaredWords(f *fact, words []string) {
	for _, word := range words {
		if !slices.Contains(f.declared.words, word) {
			c.report("%s is compared with %q, which is not declared; use one of %s", f.name, word, strings.Join(f.declared.words, ", "))
		}
	}
}

// reviewOrderOfWords warns about facts.kyc < "full", which does not follow the declared order.
func (c *valueReview) reviewOrderOfWords(call ast.CallExpr) {
	for _, operand := range call.Args() {
		if f := c.fact(operand); f != nil && f.declared != nil && f.declared.words != nil {
			c.report("%[1]s is compared alphabetically, not in the declared order; list the values, as in %[1]s in […]", f.name)
		}
	}
}

// spans returns the values that a declared number can have.
func (d *Declaration) spans() []span {
	declared, special := span{d.low, d.high}, span{d.defaultValue, d.defaultValue}
	switch {
	case d.IsRequired:
	case d.defaultValue < d.low:
		return []span{special, declared}
	case d.defaultValue > d.high:
		return []span{declared, special}
	}
	return []span{declared}
}
