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
			v.warn(&reviewedRule{compiledRule: r}, "has no public_reason, so a customer's notice says little; add public_reason: {en: …, zh: …}, without thresholds")
		}
	}
	return v.warnings
}

// reportListingCap tells the author of an own rule that its advice may be lowered.
func (v *review) reportListingCap(r *reviewedRule) {
	if r.ownListings != 0 && r.Advice > risk.Observe {
		v.warn(r, "reads a listing, so it is no stricter than that listing may be, and may not reach %s; to stop a subject at your institution, use risknet override", r.Advice)
	}
}

// reportDefaults warns about a condition such as "facts.age < 7", which also holds for the default -1.
// A rule that names the default means to match it.
func (v *review) reportDefaults(r *reviewedRule) {
	for _, f := range r.reads {
		if f.declared == nil || !f.declared.hasSpecialDefault() || strings.Contains(r.When, f.declared.Default()) {
			continue
		}
		if r.acceptsDefaultOf(f) {
			v.warn(r, "also matches checks that lack %[1]s, because its default is %[2]s; exclude that value, or name it if you mean it", f.name, f.declared.Default())
		}
	}
}

// acceptsDefaultOf reports whether the rule has conditions on this fact alone, and all hold for its default.
func (r *reviewedRule) acceptsDefaultOf(f *fact) (accepts bool) {
	for _, e := range conjuncts(r.condition.root, nil) {
		var read []*fact
		ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
			if other := r.condition.fact(e); other != nil && !slices.Contains(read, other) {
				read = append(read, other)
			}
		}))
		test := r.condition.flag(e)
		if test == nil || !slices.Equal(read, []*fact{f}) {
			continue
		}
		if !test(&Facts{}) {
			return false
		}
		accepts = true
	}
	return accepts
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
			c.report("%[1]s is compared by the alphabet, not by the declared order; name the words, as in %[1]s in […]", f.name)
		}
	}
}

// spans returns the values that a declared number can have.
func (d *Declaration) spans() []span {
	declared, special := span{d.low, d.high}, span{d.defaultValue, d.defaultValue}
	switch {
	case d.defaultValue < d.low:
		return []span{special, declared}
	case d.defaultValue > d.high:
		return []span{declared, special}
	}
	return []span{declared}
}
