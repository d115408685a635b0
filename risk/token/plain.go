package token

import (
	"cmp"
	"strings"

	"github.com/risknet/risknet/risk"
)

// Some spellings of one subject have different normal forms, such as José and Jose. The normal forms
// cannot change, because programs of earlier releases compute them. So a value also has a plain form,
// which all of its spellings share. A check looks up the tokens of both forms, and a new listing can
// be found by both; see [risk.ListingBody.PlainToken].
//
// Listings keep their tokens for years. A rule that changes an existing plain form therefore needs
// a further look-up of the form before it.

// plainBufferBytes is the length up to which a plain form is computed without an allocation.
const plainBufferBytes = 512

// appendPlainForm appends the plain form of s. It may append nothing if that equals s.unwrapped, or
// else s.Value.
func appendPlainForm(dst []byte, s *Subject) []byte {
	value := cmp.Or(s.unwrapped, s.Value)
	switch s.Kind {
	case risk.KindPerson, risk.KindCompany, risk.KindAgent:
		if name, isName := strings.CutPrefix(cmp.Or(s.orderedName, value), namePrefix); isName {
			return appendPlainName(dst, s.Kind, name)
		}
		return appendPlainDocument(dst, s.Kind, value)
	case risk.KindURL:
		return appendPlainURL(dst, value)
	case risk.KindEmail:
		return appendPlainMailbox(dst, value)
	case risk.KindDevice:
		return appendPlainDevice(dst, value)
	case risk.KindWallet:
		if classic, hasTag := classicRippleWallet(value); !hasTag {
			return append(dst, classic...)
		}
	}
	return dst
}

// hasPlainForms marks the kinds for which appendPlainForm can append a value.
var hasPlainForms = [risk.Kinds]bool{risk.KindPerson: true, risk.KindCompany: true, risk.KindAgent: true,
	risk.KindURL: true, risk.KindEmail: true, risk.KindDevice: true, risk.KindWallet: true}

// appendSpellingTokens appends the tokens of the normal forms and of the plain form of s.
func (r *Keyring) appendSpellingTokens(dst []risk.TokenLookup, s *Subject, inUse *ScopesInUse) []risk.TokenLookup {
	first := len(dst)
	dst = r.appendNormalTokens(dst, s, inUse)
	from := len(dst)
	if s.unwrapped != "" {
		dst = r.appendValueTokens(dst, s.Kind, s.unwrapped, inUse)
	}
	if merchant, isLabel := s.WithoutLabel(); isLabel {
		dst = r.appendCodeTokens(dst, s.Kind, merchant.Value)
	}
	if s.walletAlias != "" && r.findsWalletAliases {
		dst = r.appendValueTokens(dst, s.Kind, s.walletAtKnownOperator(), inUse)
	}
	if hasPlainForms[s.Kind] {
		var buffer [plainBufferBytes]byte
		if plain := appendPlainForm(buffer[:0], s); len(plain) > 0 && string(plain) != s.Value {
			dst = appendTokens(r, dst, s.Kind, risk.Scope{}, plain)
		}
	}
	if len(dst) == from {
		return dst
	}
	return r.removeDuplicates(dst, first, from)
}

// PlainTokens returns the tokens of the plain form of s, under which a new listing, protection or
// exception is found in other spellings. There is one for each epoch in use, the newest first. It
// returns nil if they equal [Keyring.ListingTokens], or if the network's protocol has no plain forms.
func (r *Keyring) PlainTokens(s Subject) []risk.TokenLookup {
	if plain := r.plainForm(&s); plain != "" {
		return appendTokens(r, nil, s.Kind, risk.Scope{}, plain)
	}
	return nil
}

// plainForm returns "" if a listing of s needs no plain token.
func (r *Keyring) plainForm(s *Subject) string {
	var buffer [plainBufferBytes]byte
	plain := appendPlainForm(buffer[:0], s)
	switch {
	case len(plain) > 0:
	case s.unwrapped != "":
		plain = append(plain, r.codes.Canonical(s.Kind, s.unwrapped)...)
	case r.codes.isPadded(s.Kind, s.Value): // a check of v0.10.0 looks up only this spelling
		plain = append(plain, s.Value...)
	}
	if !r.listsPlainForms || len(plain) == 0 || string(plain) == r.listedAs(s) {
		return ""
	}
	return string(plain)
}
