package check

import "github.com/risknet/risknet/risk"

// Protects reports whether the hub protects a token at time now. Reports from member institutions
// alone cannot block a protected token.
func (v *View) Protects(lookup risk.TokenLookup, now int64) bool {
	return v.protections.Lookup(&lookup, now) != nil
}
