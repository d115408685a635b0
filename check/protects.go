package check

import "github.com/risknet/risknet/risk"

// Protects reports whether, at time now, the hub (the network operator) protects the token against
// reports by member institutions.
func (v *View) Protects(asked risk.TokenLookup, now int64) bool {
	return v.protections.Lookup(&asked, now) != nil
}
