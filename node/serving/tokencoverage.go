package serving

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// CoversAllListings reports whether the tokens (keyed hashes) of an old query can still find all
// listings for its subjects. ledgerSize is the size of the ledger when the tokens were computed. It
// returns false if the query might be missing a token for a newer listing. Such a listing could use a
// different key, institution name, address prefix length or parent domain level.
func (k *Keys) CoversAllListings(subjects []check.Subject, ledgerSize uint64) bool {
	state := k.Current()
	// The low bits of ScopesVersion hold the ledger size as of the last change to how tokens are
	// computed.
	return ledgerSize >= state.ScopesVersion&(1<<ownScopesShift-1) || !slices.ContainsFunc(subjects, state.mayNeedMoreTokens)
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
