package serving

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// CoversAllListings reports whether the tokens (keyed hashes) of an old query can still find all
// listings for its subjects. ledgerSize is the size of the ledger when the tokens were computed.
//
// The old tokens can miss a newer listing if the key was replaced or an institution has gained
// another name. They can also miss a listing for a whole address range or a parent domain.
func (k *Keys) CoversAllListings(subjects []check.Subject, ledgerSize uint64) bool {
	state := k.Current()
	// Tokens are complete if they were computed after the token scheme last changed. The low bits of
	// ScopesVersion hold the ledger size at that change.
	return ledgerSize >= state.ScopesVersion&(1<<overrideScopesShift-1) || !slices.ContainsFunc(subjects, state.mayNeedMoreTokens)
}

// mayNeedMoreTokens reports whether the subject's tokens could miss a listing.
func (s *KeyState) mayNeedMoreTokens(subject check.Subject) bool {
	switch {
	case hasScopes(subject.Kind) && s.Scopes != (token.ScopesInUse{}):
		return true
	case risk.KindsWithCodes.Has(subject.Kind) && slices.ContainsFunc(s.directory.List, func(c risk.InstitutionCodeEntry) bool { return len(c.Names) > 1 }):
		return true
	}
	return slices.ContainsFunc(s.keys, func(key TokenKey) bool {
		return !slices.ContainsFunc(subject.Asked, func(lookup risk.TokenLookup) bool { return lookup.Epoch == key.Epoch })
	})
}

// hasScopes reports whether subjects of this kind can match the listing of an address prefix or a
// parent domain.
func hasScopes(kind risk.Kind) bool {
	return kind == risk.KindIP || kind == risk.KindDomain || kind == risk.KindEmail || kind == risk.KindURL
}
