package risk

import "slices"

// A merger or a new token key changes a subject's token, and a node cannot compute one token from another. So a report
// names the tokens under which institutions may still know its subject. Such a body begins as follows:
//
//	u8 version=14 | token 16 | plain token or zeros 16 | u64 since_leaf | u8 n { token 16 }
//
// What follows the plain token there does not count towards [MaxBodyBytes], so that every listing can move.

const (
	// FirstProtocolWithFormerTokens is the first protocol with [ListingBody.FormerTokens] and [InstitutionName.IsAbsorbed].
	FirstProtocolWithFormerTokens = 14
	// MaxFormerTokens allows each name and the plain form under three token keys, and the token of a replaced listing.
	MaxFormerTokens = 3*(MaxInstitutionNames+1) + 1

	formerBodyVersion = 14
	// maxFormerBytes is how much longer such a body can be.
	maxFormerBytes = 8 + 1 + (MaxFormerTokens+1)*len(Token{})
)

func (b *ListingBody) appendTokens(dst []byte) []byte {
	if len(b.FormerTokens) == 0 {
		return appendBodyTokens(dst, b.Token, b.PlainToken)
	}
	dst = append(append(append(dst, formerBodyVersion), b.Token[:]...), b.PlainToken[:]...)
	dst = append(putU64(dst, b.SinceLeaf), uint8(min(len(b.FormerTokens), MaxFormerTokens+1)))
	for _, token := range b.FormerTokens {
		dst = append(dst, token[:]...)
	}
	return dst
}

// readTokens is the inverse of appendTokens. It returns the number of bytes that the former tokens have added.
func (b *ListingBody) readTokens(r *reader) (added int) {
	if b.FormerTokens, b.SinceLeaf = nil, 0; len(r.rest) == 0 || r.rest[0] != formerBodyVersion {
		b.Token, b.PlainToken = r.bodyTokens()
		return 0
	}
	r.u8()
	r.fill(b.Token[:])
	before := len(r.rest)
	if r.fill(b.PlainToken[:]); b.PlainToken != (Token{}) {
		before = len(r.rest)
	}
	b.SinceLeaf, b.FormerTokens = r.u64(), make([]Token, r.u8())
	for i := range b.FormerTokens {
		r.fill(b.FormerTokens[i][:])
	}
	if len(b.FormerTokens) == 0 || b.PlainToken == b.Token || !b.hasValidFormerTokens() {
		r.fail("must have 1 to %d former tokens, which differ from zero and from its other tokens", MaxFormerTokens)
	}
	return before - len(r.rest)
}

func (b *ListingBody) hasValidFormerTokens() bool {
	for i, token := range b.FormerTokens {
		if i >= MaxFormerTokens || token == (Token{}) || token == b.Token || token == b.PlainToken || slices.Contains(b.FormerTokens[:i], token) {
			return false
		}
	}
	return true
}

// AddFormerTokens adds the tokens that the body lacks, as far as they fit.
func (b *ListingBody) AddFormerTokens(tokens ...Token) {
	for _, token := range tokens {
		if len(b.FormerTokens) < MaxFormerTokens && token != b.Token && token != b.PlainToken && !slices.Contains(b.FormerTokens, token) {
			b.FormerTokens = append(slices.Clip(b.FormerTokens), token)
		}
	}
}

// OtherTokens returns the plain token and the former tokens. The caller must not change them.
func (b *ListingBody) OtherTokens() []Token {
	if b.PlainToken == (Token{}) {
		return b.FormerTokens
	}
	return append([]Token{b.PlainToken}, b.FormerTokens...)
}

// OtherTokens is [ListingBody.OtherTokens], without decoding the rest of a listing's body.
func (b *Body) OtherTokens() []Token {
	if len(b.Data) == 0 || b.Data[0] == codecVersion {
		return nil
	}
	var tokens ListingBody
	tokens.readTokens(readerOf("body", b.Data))
	return tokens.OtherTokens()
}

// ContentLeaf returns the ledger index from which a listing's present content dates.
func (s *ListingDetail) ContentLeaf() uint64 {
	l := &s.Listing
	if revised := max(l.Rev.Leaf, l.ContentItem().Leaf); revised > l.ID.Leaf {
		return revised
	}
	return s.FirstLeaf()
}

// FirstLeaf returns the ledger index at which a listing was reported, or else the one that it replaces unchanged.
func (s *ListingDetail) FirstLeaf() uint64 {
	if s.Body.SinceLeaf != 0 {
		return min(s.Body.SinceLeaf, s.Listing.ID.Leaf)
	}
	return s.Listing.ID.Leaf
}
