package check

import "github.com/risknet/risknet/risk"

// Protects reports whether the hub protects a token against reports of members at a time.
func (v *View) Protects(asked risk.TokenLookup, now int64) bool {
	return v.protections.Lookup(&asked, now) != nil
}
