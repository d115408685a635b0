package risk

// FirstProtocolWithPlainTokens is the first protocol in which a listing or a protection can have a second
// token; see [ListingBody.PlainToken].
const FirstProtocolWithPlainTokens = 9

// plainBodyVersion is the version of a body whose token is followed by a plain token. It is the number
// of the protocol that has introduced it.
const plainBodyVersion = 9

// appendBodyTokens begins a body with its version and its tokens.
func appendBodyTokens(dst []byte, token, plain Token) []byte {
	if plain == (Token{}) {
		return append(append(dst, codecVersion), token[:]...)
	}
	return append(append(append(dst, plainBodyVersion), token[:]...), plain[:]...)
}

// bodyTokens is the inverse of appendBodyTokens.
func (r *reader) bodyTokens() (token, plain Token) {
	if len(r.rest) == 0 || r.rest[0] != plainBodyVersion {
		r.version()
		r.fill(token[:])
		return token, plain
	}
	r.u8()
	r.fill(token[:])
	if r.fill(plain[:]); plain == (Token{}) || plain == token {
		r.fail("has a plain token that is zero or equals its token")
	}
	return token, plain
}

// PlainToken returns the [ListingBody.PlainToken] of a listing's body without decoding the rest.
func (b *Body) PlainToken() Token {
	const start = 1 + len(Token{})
	if len(b.Data) < start+len(Token{}) || b.Data[0] != plainBodyVersion {
		return Token{}
	}
	return Token(b.Data[start:])
}

// equalsWithoutPlainToken reports whether body has a plain token, and other is the same body without it.
func equalsWithoutPlainToken(body, other []byte) bool {
	const tokenEnd, plainEnd = 1 + len(Token{}), 1 + 2*len(Token{})
	return len(body) >= plainEnd && len(other) >= tokenEnd && body[0] == plainBodyVersion && other[0] == codecVersion &&
		string(body[1:tokenEnd]) == string(other[1:tokenEnd]) && string(body[plainEnd:]) == string(other[tokenEnd:])
}

// validatePlainToken refuses a new body with a plain token before protocol 9, just as a node of an earlier
// release does. A range has no other spellings, so it cannot have such a token.
func (s *stateMachine) validatePlainToken(scope Scope, body Body) error {
	switch {
	case body.Erased() || len(body.Data) == 0 || body.Data[0] != plainBodyVersion:
		return nil
	case s.net.Protocol < FirstProtocolWithPlainTokens:
		return refuse(Malformed, "body", "has a plain token, which needs protocol %d", FirstProtocolWithPlainTokens)
	case scope != Scope{}:
		return refuse(BadField, "scope", "a range cannot have a plain token")
	}
	return nil
}

// Twin returns the other kind under which the same subject can be listed, or zero. An outsourcing agent is
// a company, and both have the same identifiers.
func (k Kind) Twin() Kind {
	switch k {
	case KindCompany:
		return KindAgent
	case KindAgent:
		return KindCompany
	}
	return 0
}
