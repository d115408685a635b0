package token

import "github.com/risknet/risknet/risk"

// Identifier is an input of [Keyring.AppendManyLookups], with its result.
type Identifier struct {
	Kind risk.Kind
	Raw  string

	Start, End int   // the range of its tokens in the returned slice
	Err        error // as from [Keyring.AppendLookups]
}

// AppendManyLookups is like calling [Keyring.AppendLookups] for each identifier, and sets their Start, End and Err.
// It is faster on processors that can compute several hashes at once.
func (r *Keyring) AppendManyLookups(dst []risk.TokenLookup, identifiers []Identifier, inUse ScopesInUse) []risk.TokenLookup {
	ring := *r
	for i, h := range r.hashers {
		ring.borrowed[i] = h.states.Get().(*state)
	}
	for i := range identifiers {
		id := &identifiers[i]
		id.Start = len(dst)
		dst, id.Err = ring.AppendLookups(dst, id.Kind, id.Raw, inUse)
		id.End = len(dst)
	}
	ring.finishTokens(dst)
	for i, h := range r.hashers {
		h.states.Put(ring.borrowed[i])
	}
	return dst
}

// finishTokens computes the tokens that appendTokens has queued. Call it before reading or moving any lookup.
func (r *Keyring) finishTokens(lookups []risk.TokenLookup) {
	for _, s := range r.borrowed {
		if s != nil && s.lanes != nil {
			s.lanes.finish(lookups)
		}
	}
}
