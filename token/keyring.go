package token

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// Keyring computes tokens with the keys in use. There are one or two of them; two while a new epoch
// replaces the old one. A Keyring never changes.
type Keyring struct {
	hashers  []*Hasher // the newest epoch first
	newForms bool      // listings use the new normal forms
	codes    *Codes    // nil without a directory
}

// NewKeyring returns a keyring with one or two keys, in any order.
func NewKeyring(keys ...Key) (*Keyring, error) {
	if len(keys) == 0 || len(keys) > risk.MaxLiveEpochs {
		return nil, fmt.Errorf("keyring: has %d keys; give the one or two that are in use", len(keys))
	}
	ring := &Keyring{}
	for _, key := range keys {
		if key.Secret() == [32]byte{} {
			return nil, fmt.Errorf("keyring: the secret of epoch %d is not set; fetch the key from the institution's node", key.Epoch)
		}
		ring.hashers = append(ring.hashers, NewHasher(key))
	}
	slices.SortFunc(ring.hashers, func(a, b *Hasher) int { return cmp.Compare(b.epoch, a.epoch) })
	if len(keys) == 2 && keys[0].Epoch == keys[1].Epoch {
		return nil, errors.New("keyring: both keys are of one epoch; give each epoch's key once")
	}
	return ring, nil
}

// ForProtocol returns the keyring for a network with this protocol in force. Below protocol 3, and
// without a call of ForProtocol, listings use the normal form of the first release, because some programs
// know no other.
func (r *Keyring) ForProtocol(protocol uint32) *Keyring {
	return &Keyring{hashers: r.hashers, newForms: protocol >= newFormsProtocol, codes: r.codes}
}

// Newest returns the epoch of new listings.
func (r *Keyring) Newest() risk.Epoch { return r.hashers[0].epoch }

// Epochs returns the epochs in use, the newest first.
func (r *Keyring) Epochs() []risk.Epoch {
	epochs := make([]risk.Epoch, len(r.hashers))
	for i, h := range r.hashers {
		epochs[i] = h.epoch
	}
	return epochs
}

// TokenForListing returns the token and the scope for a listing of an identifier, in the newest epoch. The
// error is that of [Normalise].
func (r *Keyring) TokenForListing(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	subject, err := Normalise(kind, raw)
	if err != nil {
		return risk.TokenLookup{}, err
	}
	return r.ListSubject(subject), nil
}

// ListSubject is [Keyring.TokenForListing] for an identifier in normal form.
func (r *Keyring) ListSubject(s Subject) risk.TokenLookup {
	h := r.hashers[0]
	return risk.TokenLookup{Kind: s.Kind, Scope: s.Scope, Epoch: h.epoch, Token: h.Token(s.Kind, r.listedAs(&s))}
}

// listedAs returns the value under which a new listing is made.
func (r *Keyring) listedAs(s *Subject) string {
	if s.Former != "" && !r.newForms {
		return s.Former
	}
	return r.codes.Canonical(s.Kind, s.Value)
}

// ListingTokens returns the token of a new listing, and the tokens of the same value under the other
// epochs in use.
func (r *Keyring) ListingTokens(s Subject) []risk.TokenLookup {
	return appendTokens(r, nil, s.Kind, s.Scope, r.listedAs(&s))
}

// Marks returns the keyed hash of a name under each epoch in use, the newest first. The same name
// always has the same mark. Without the keys, nobody can guess it. It differs from the tokens of
// all identifiers.
func (r *Keyring) Marks(name string) []risk.ID {
	marks := make([]risk.ID, len(r.hashers))
	for i, h := range r.hashers {
		marks[i] = risk.ID(h.Token(0, name))
	}
	return marks
}

// ReplacedTokens returns the tokens of older listings that end when their reporter lists the subject
// again. They are under other epochs, or under other values that the first release made of the subject.
func (r *Keyring) ReplacedTokens(s Subject) []risk.TokenLookup {
	if !r.newForms {
		return r.ListingTokens(s)[1:]
	}
	now := r.ListSubject(s)
	return slices.DeleteFunc(r.ExactTokens(s), func(a risk.TokenLookup) bool { return a == now })
}

// AppendLookups appends all tokens that a check of an identifier must look up, under each epoch in use. They
// are the tokens of the identifier itself, and of more:
//   - an ip: every prefix around it whose length is in use;
//   - a domain: itself and every parent, down to the top-level domain, whose number of labels is in
//     use;
//   - an email: its domain, like a domain;
//   - a url: its host, like a domain or an ip;
//   - an account with the number of a card: the card;
//   - a value with an institution's code: the value under the other codes; see [Codes];
//   - a wallet with a phone number: the number with the country's calling code;
//   - older listings: the value that the first release made of this spelling, and those that it made of other
//     spellings, if there are few.
//
// The error is that of [Normalise]. But AppendLookups accepts phone numbers that are not in another country's
// plan. Together with an error, it may append the token of the first release, because older
// listings can have it.
func (r *Keyring) AppendLookups(dst []risk.TokenLookup, kind risk.Kind, raw string, inUse ScopesInUse) ([]risk.TokenLookup, error) {
	if kind == risk.KindIP { // this saves making the normal form and reading it again
		prefix, err := prefixOf(raw)
		if err != nil {
			return dst, err
		}
		return r.askPrefixes(dst, prefix, &inUse), nil
	}
	if dst, is := r.appendPairTokens(dst, kind, raw); is {
		return dst, nil
	}
	return r.appendTextTokens(dst, kind, raw, &inUse)
}

// appendTextTokens is AppendLookups for identifiers that are not an ip. It accepts all spellings.
func (r *Keyring) appendTextTokens(dst []risk.TokenLookup, kind risk.Kind, raw string, inUse *ScopesInUse) ([]risk.TokenLookup, error) {
	text, err := readIdentifier(kind, raw)
	if err != nil {
		return dst, err
	}
	exists := validators[kind]
	if kind == risk.KindPhone { // the plans of all countries would take too long
		exists = validatePhoneLength
	}
	s := Subject{Kind: kind}
	if err = s.normalise(text, exists); err != nil {
		if first, _, failed := firstReleaseForm(kind, text); failed == nil {
			dst = r.askValue(dst, kind, first, inUse)
		}
		return dst, invalidValueError(kind, err)
	}
	return r.askSubject(dst, &s, inUse), nil
}

// AppendSubjectLookups is [Keyring.AppendLookups] for an identifier in normal form.
func (r *Keyring) AppendSubjectLookups(dst []risk.TokenLookup, s Subject, inUse ScopesInUse) []risk.TokenLookup {
	return r.askSubject(dst, &s, &inUse)
}

func (r *Keyring) askSubject(dst []risk.TokenLookup, s *Subject, inUse *ScopesInUse) []risk.TokenLookup {
	first := len(dst)
	dst = r.askValue(dst, s.Kind, s.Value, inUse)
	if s.Former != "" {
		from := len(dst)
		dst = withoutTwins(r.askValue(dst, s.Kind, s.Former, inUse), first, from)
	}
	if !hasEarlierForms[s.Kind] {
		return dst
	}
	var room [8]string
	for _, value := range earlierForms(room[:0], s) {
		if value != s.Value && value != s.Former && r.codes.Canonical(s.Kind, value) == value {
			dst = appendTokens(r, dst, s.Kind, risk.Scope{}, value)
		}
	}
	return dst
}

// withoutTwins removes tokens after from that are also between first and from: two spellings of one
// mailbox have the same domain. Tokens before first belong to other subjects.
func withoutTwins(asked []risk.TokenLookup, first, from int) []risk.TokenLookup {
	kept := from
	for _, a := range asked[from:] {
		if !slices.Contains(asked[first:from], a) {
			asked[kept] = a
			kept++
		}
	}
	return asked[:kept]
}

// askValue appends the tokens of one value, and of the values around it.
func (r *Keyring) askValue(dst []risk.TokenLookup, kind risk.Kind, value string, inUse *ScopesInUse) []risk.TokenLookup {
	switch kind {
	case risk.KindIP:
		return r.askPrefixes(dst, netip.MustParsePrefix(value), inUse)
	case risk.KindDomain:
		return r.askParents(dst, value, inUse)
	}
	dst = r.appendCodeTokens(dst, kind, value)
	switch kind {
	case risk.KindAccount:
		return r.appendCardTokens(dst, value)
	case risk.KindWallet:
		return r.appendCallingCodeTokens(dst, value)
	case risk.KindEmail:
		return r.askParents(dst, value[strings.LastIndexByte(value, '@')+1:], inUse)
	case risk.KindURL:
		host := hostOf(value)
		if host == "" {
			return dst
		}
		if addr, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
			return r.askPrefixes(dst, wholeAddress(addr), inUse)
		}
		return r.askParents(dst, host, inUse)
	}
	return dst
}

func (r *Keyring) askPrefixes(dst []risk.TokenLookup, p netip.Prefix, inUse *ScopesInUse) []risk.TokenLookup {
	var text [64]byte
	scope := scopeOf(p)
	for length := inUse.below(scope.Family, p.Bits()); length >= 0; length = inUse.below(scope.Family, length-1) {
		if scope.Length = uint8(length); inUse.Has(scope) {
			around := netip.PrefixFrom(p.Addr(), length).Masked()
			dst = appendTokens(r, dst, risk.KindIP, scope, around.AppendTo(text[:0]))
		}
	}
	return dst
}

func (r *Keyring) askParents(dst []risk.TokenLookup, name string, inUse *ScopesInUse) []risk.TokenLookup {
	for labels := 1 + strings.Count(name, "."); ; labels-- {
		scope := risk.Scope{Family: risk.FamilyDomain, Length: uint8(labels)}
		if inUse.Has(scope) {
			dst = appendTokens(r, dst, risk.KindDomain, scope, name)
		}
		if labels == 1 {
			return dst
		}
		_, name, _ = strings.Cut(name, ".")
	}
}

func appendTokens[T string | []byte](r *Keyring, dst []risk.TokenLookup, kind risk.Kind, scope risk.Scope, value T) []risk.TokenLookup {
	for _, h := range r.hashers {
		dst = append(dst, risk.TokenLookup{Kind: kind, Scope: scope, Epoch: h.epoch, Token: hashed(h, kind, value)})
	}
	return dst
}

// ExactTokens returns the tokens of an identifier without those of the values around it. It has one for
// each epoch in use and each value under which the identifier may be listed.
func (r *Keyring) ExactTokens(s Subject) []risk.TokenLookup {
	var scopes ScopesInUse
	scopes.Set(s.Scope)
	return slices.DeleteFunc(r.AppendSubjectLookups(nil, s, scopes), func(a risk.TokenLookup) bool {
		return a.Kind != s.Kind || a.Scope != s.Scope
	})
}
