package token

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"iter"
	"maps"
	"slices"

	"github.com/risknet/risknet/risk"
)

// A listing names its subject's tokens under the two keys before its own. Each is encrypted as one AES-256 block, so
// whoever has only an earlier key cannot tell whom a newer listing is about. The encryption is deterministic, so a node
// finds the listing by encrypting the token that it has.

// formerKeys is the number of earlier keys that a listing names: the other open one, and the newest closed one.
const formerKeys = 2

func (k Key) formerCipher() cipher.Block {
	secret := k.Secret()
	derived, _ := hkdf.Key(sha256.New, secret[:], nil, "risknet former tokens", len(secret)) // both lengths are valid
	block, _ := aes.NewCipher(derived)
	return block
}

func encrypt(block cipher.Block, token risk.Token) risk.Token {
	block.Encrypt(token[:], token[:])
	return token
}

// WithClosedKey returns a copy of the keyring whose listings also name the key of closed.
func (r *Keyring) WithClosedKey(closed *Keyring) *Keyring {
	ring := *r
	ring.closed = closed.hashers[0]
	return &ring
}

// FormerTokens returns the [risk.ListingBody.FormerTokens] of a listing of s in an open epoch. They may include the
// listing's own token.
func (r *Keyring) FormerTokens(s Subject, epoch risk.Epoch) (tokens []risk.Token) {
	absorbed := r.codes.absorbedSpellings(&s, false)
	i := slices.IndexFunc(r.hashers, func(h *Hasher) bool { return h.epoch == epoch })
	if !r.listsFormerTokens || i < 0 || len(absorbed) == 0 && len(r.hashers) == 1 && r.closed == nil {
		return nil
	}
	own, values := r.hashers[i], append(absorbed, r.listedAs(&s))
	for _, value := range values {
		tokens = append(tokens, own.Token(s.Kind, value))
	}
	if plain := r.plainForm(&s); plain != "" {
		values = append(values, plain)
	}
	for _, h := range append(slices.Clip(r.hashers[i+1:]), r.closed) {
		for j := 0; h != nil && j < len(values); j++ {
			tokens = append(tokens, encrypt(own.cipher(), h.Token(s.Kind, values[j])))
		}
	}
	return tokens
}

// FormerToken returns the form in which a new listing names a token of an earlier key, if the network allows that.
func (r *Keyring) FormerToken(earlier risk.TokenLookup) (token risk.Token, ok bool) {
	if !r.listsFormerTokens || earlier.Epoch >= r.Newest() {
		return token, false
	}
	return encrypt(r.hashers[0].cipher(), earlier.Token), true
}

// IsUnderAbsorbedCode reports whether a token of s has the newest key, and an absorbed code that is not retired.
func (r *Keyring) IsUnderAbsorbedCode(s Subject, token risk.Token) bool {
	return slices.ContainsFunc(r.codes.absorbedSpellings(&s, true), func(value string) bool { return r.hashers[0].Token(s.Kind, value) == token })
}

// absorbedSpellings returns the value of s under each absorbed code of its institution.
func (c *Codes) absorbedSpellings(s *Subject, onlyInUse bool) (values []string) {
	if c.AbsorbedNames(s.Kind) == 0 {
		return nil
	}
	name, codeEnd := c.find(s.Kind, s.Value)
	for i := 1; name.institution != nil && i < len(name.institution.names); i++ {
		code := name.institution.names[i]
		if other := c.names[s.Kind][code]; other.isAbsorbed && (!onlyInUse || !other.isRetired) {
			values = append(values, code+s.Value[codeEnd:])
		}
	}
	return values
}

// IsAbsorbed reports whether a code has been absorbed by another.
func (c *Codes) IsAbsorbed(kind risk.Kind, code string) bool {
	return c != nil && c.names[kind][code].isAbsorbed
}

// AbsorbedNames returns how many of the tokens that follow a subject's first one, in each epoch, may have an absorbed code.
func (c *Codes) AbsorbedNames(kind risk.Kind) int {
	if c == nil {
		return 0
	}
	return c.absorbedNames[kind]
}

// Converter connects the tokens that a node has stored with the listings under later keys. The zero value has no keys.
type Converter struct {
	ciphers map[risk.Epoch]cipher.Block
	newest  []risk.Epoch
}

// NewConverter returns a converter for all the keys that a node has.
func NewConverter(keys ...Key) Converter {
	c := Converter{ciphers: map[risk.Epoch]cipher.Block{}}
	for _, key := range keys {
		if key.Epoch > 1 {
			c.ciphers[key.Epoch] = key.formerCipher()
		}
	}
	c.newest = slices.Sorted(maps.Keys(c.ciphers))
	c.newest = c.newest[max(0, len(c.newest)-risk.MaxLiveEpochs-1):] // the last one may not be open yet
	return c
}

// Convert yields the former tokens by which the listings of later epochs name a token, with those epochs.
func (c Converter) Convert(epoch risk.Epoch, token risk.Token) iter.Seq2[risk.Epoch, risk.Token] {
	return func(yield func(risk.Epoch, risk.Token) bool) {
		for later := epoch + 1; later <= epoch+formerKeys; later++ {
			if block := c.ciphers[later]; block != nil && !yield(later, encrypt(block, token)) {
				return
			}
		}
	}
}

// Meanings yields the tokens that a token of a listing can stand for: itself, and its decryption with each recent key.
// All but one of them are noise, which matches nothing.
func (c Converter) Meanings(token risk.Token) iter.Seq[risk.Token] {
	return func(yield func(risk.Token) bool) {
		for i, goesOn := 0, yield(token); goesOn && i < len(c.newest); i++ {
			var earlier risk.Token
			c.ciphers[c.newest[i]].Decrypt(earlier[:], slices.Clone(token[:]))
			goesOn = yield(earlier)
		}
	}
}
