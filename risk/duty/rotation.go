package duty

import "github.com/risknet/risknet/risk"

// IsOlderToken reports whether lookups[i] is the identifier of lookups[j] under an older token key. lookups holds one
// subject's tokens, which have the same order in every epoch.
func IsOlderToken(lookups []risk.TokenLookup, i, j int) bool {
	a, b := &lookups[i], &lookups[j]
	return a.Epoch < b.Epoch && a.Kind == b.Kind && a.Scope == b.Scope && spellingIndex(lookups, i) == spellingIndex(lookups, j)
}

func spellingIndex(lookups []risk.TokenLookup, i int) (index int) {
	for _, other := range lookups[:i] {
		if other.Epoch == lookups[i].Epoch && other.Kind == lookups[i].Kind && other.Scope == lookups[i].Scope {
			index++
		}
	}
	return index
}
