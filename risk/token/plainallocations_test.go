//go:build !race

// The race detector makes sync.Pool allocate.

package token

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestPlainFormCostsNoAllocation(t *testing.T) {
	ring, dst := testKeyring(t, risk.ProtocolVersion), make([]risk.TokenLookup, 0, 64)
	for kind, subjects := range subjectsBySpelling {
		for _, raw := range slices.Concat(subjects...) {
			s, _ := Normalise(kind, raw)
			if s.unwrapped != "" || raw == untaggedX || raw == "CN/居民身份证/110105491231002" {
				continue // these are decoded once more
			}
			normal := testing.AllocsPerRun(50, func() { ring.appendNormalTokens(dst, &s, &ScopesInUse{}) })
			if all := testing.AllocsPerRun(50, func() { ring.appendSpellingTokens(dst, &s, &ScopesInUse{}) }); all > normal {
				t.Errorf("%s %q: %v allocations with the plain form, %v without", kind, raw, all, normal)
			}
		}
	}
}
