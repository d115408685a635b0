package token

import "github.com/risknet/risknet/risk"

// This file keeps the names of earlier releases working.

// Deprecated: Use [NonIdentifyingReason].
type Nobody = NonIdentifyingReason

// Deprecated: Use [Identifying].
const Somebody = Identifying

// Deprecated: Use [SubjectForLookup].
func Askable(s Subject) Subject { return SubjectForLookup(s) }

// Deprecated: Use [WhyLookupIgnored].
func NobodyAsked(s Subject, lookup risk.TokenLookup) NonIdentifyingReason {
	return WhyLookupIgnored(s, lookup)
}

// Deprecated: Use [WhyNonIdentifying].
func NobodyOf(s Subject) NonIdentifyingReason { return WhyNonIdentifying(s) }

// Deprecated: Use [NormaliseLegacy].
func NormaliseFirst(kind risk.Kind, raw string) (Subject, error) { return NormaliseLegacy(kind, raw) }

// Deprecated: Use [HasPlausibleNumber].
func HasNumber(raw string) bool { return HasPlausibleNumber(raw) }

// Deprecated: Use [Codes.IsComplete].
func (c *Codes) Closed() bool { return c.IsComplete() }

// Deprecated: Use [Codes.AppendAliases].
func (c *Codes) Others(dst []string, kind risk.Kind, value string) []string {
	return c.AppendAliases(dst, kind, value)
}

// Deprecated: Use [Keyring.ExactTokens].
func (r *Keyring) Itself(s Subject) []risk.TokenLookup { return r.ExactTokens(s) }

// Deprecated: Use [Keyring.ListingTokens].
func (r *Keyring) Listed(s Subject) []risk.TokenLookup { return r.ListingTokens(s) }

// Deprecated: Use [Keyring.NonIdentifyingTokens].
func (r *Keyring) NobodyTokens() map[risk.TokenLookup]NonIdentifyingReason {
	return r.NonIdentifyingTokens()
}

// Deprecated: Use [Keyring.ReplacedTokens].
func (r *Keyring) Replaced(s Subject) []risk.TokenLookup { return r.ReplacedTokens(s) }

// Deprecated: Use [Keyring.ForProtocol].
func (r *Keyring) Under(protocol uint32) *Keyring { return r.ForProtocol(protocol) }

// Deprecated: Use [NonIdentifyingReason.Suggestion].
func (n NonIdentifyingReason) Cure() string { return n.Suggestion() }

// Deprecated: Use [Keyring.AppendLookups].
func (r *Keyring) Ask(dst []risk.TokenLookup, kind risk.Kind, raw string, inUse ScopesInUse) ([]risk.TokenLookup, error) {
	return r.AppendLookups(dst, kind, raw, inUse)
}

// Deprecated: Use [Keyring.AppendSubjectLookups].
func (r *Keyring) AskSubject(dst []risk.TokenLookup, s Subject, inUse ScopesInUse) []risk.TokenLookup {
	return r.AppendSubjectLookups(dst, s, inUse)
}

// Deprecated: Use [Keyring.TokenForListing].
func (r *Keyring) List(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	return r.TokenForListing(kind, raw)
}
