package check

import "github.com/risknet/risknet/risk"

// Protects reports whether, at time now, the hub (the network operator) protects the token (a
// hashed identifier) from being blocked by the reports of member institutions.
func (v *View) Protects(lookup risk.TokenLookup, now int64) bool {
	return v.protections.Lookup(&lookup, now) != nil
}
