package token

import (
	"math/bits"

	"github.com/risknet/risknet/risk"
)

// ScopesInUse has the scopes of which there is at least one listing, so that checks look up no
// others. The zero value has none. It can be copied.
type ScopesInUse struct {
	ipv4   [1]uint64 // a bit for each length from 0 to 32
	ipv6   [3]uint64 // a bit for each length from 0 to 128
	labels [2]uint64 // a bit for each number of labels from 1 to 127
}

// AllScopes returns a value with all scopes.
func AllScopes() ScopesInUse {
	return ScopesInUse{
		ipv4:   [1]uint64{^uint64(0)},
		ipv6:   [3]uint64{^uint64(0), ^uint64(0), ^uint64(0)},
		labels: [2]uint64{^uint64(0), ^uint64(0)},
	}
}

// Set adds a scope. It ignores the exact scope, which is always in use, and scopes that no listing
// can have.
func (u *ScopesInUse) Set(s risk.Scope) {
	if bits := u.of(s); bits != nil {
		bits[s.Length/64] |= 1 << (s.Length % 64)
	}
}

// Has reports whether a scope is in use. The exact scope always is.
func (u *ScopesInUse) Has(s risk.Scope) bool {
	if s == (risk.Scope{}) {
		return true
	}
	bits := u.of(s)
	return bits != nil && bits[s.Length/64]>>(s.Length%64)&1 == 1
}

// of returns the bits for the family of a scope, or nil if no listing can have the scope.
func (u *ScopesInUse) of(s risk.Scope) []uint64 {
	switch {
	case s.Family == risk.FamilyIPv4 && s.FitsKind(risk.KindIP):
		return u.ipv4[:]
	case s.Family == risk.FamilyIPv6 && s.FitsKind(risk.KindIP):
		return u.ipv6[:]
	case s.FitsKind(risk.KindDomain):
		return u.labels[:]
	default:
		return nil
	}
}

// below returns the largest prefix length in use up to a maximum, or -1 if there is none. So a
// check need not try all 129 lengths.
func (u *ScopesInUse) below(family risk.Family, most int) int {
	words := u.ipv6[:]
	if family == risk.FamilyIPv4 {
		words = u.ipv4[:]
	}
	for i := min(most/64, len(words)-1); i >= 0 && most >= 0; i-- {
		word := words[i]
		if most < 64*i+63 {
			word &= 1<<(most-64*i+1) - 1
		}
		if word != 0 {
			return 64*i + bits.Len64(word) - 1
		}
	}
	return -1
}
