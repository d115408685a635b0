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

// Keyring computes tokens with the keys in use. It normally has one key, and two during key
// rotation. Each key belongs to a numbered period, its epoch. A Keyring is immutable.
type Keyring struct {
	hashers         []*Hasher // the newest epoch first
	newForms        bool      // listings use the new normal forms
	listsPlainForms bool      // listings can have the token of a plain form
	codes           *Codes    // the directory of institution codes, or nil

	findsWalletAliases bool    // see walletAliasProtocol
	listsFormerTokens  bool    // see [Keyring.FormerTokens]
	closed             *Hasher // of the newest closed key, or nil

	// borrowed holds a state of each hasher. It is set only in the private copy that AppendManyLookups uses.
	borrowed [risk.MaxLiveEpochs]*state
}

// NewKeyring returns a keyring with one or two keys, in any order.
func NewKeyring(keys ...Key) (*Keyring, error) {
	if len(keys) == 0 || len(keys) > risk.MaxLiveEpochs {
		return nil, fmt.Errorf("keyring: got %d keys, but one or two are required; pass only the keys in use", len(keys))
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
		return nil, errors.New("keyring: both keys have the same epoch; pass only one key per epoch")
	}
	return ring, nil
}

// ForProtocol returns a copy of the keyring for a network that uses the given protocol version.
// Before version 3, listings use the first release's normal forms, because some programs support
// only those. A keyring from [NewKeyring] also uses the old forms.
func (r *Keyring) ForProtocol(protocol uint32) *Keyring {
	return &Keyring{
		hashers: r.hashers, newForms: protocol >= newFormsProtocol, listsPlainForms: protocol >= risk.FirstProtocolWithPlainTokens,
		findsWalletAliases: protocol >= walletAliasProtocol, codes: r.codes,
		listsFormerTokens: protocol >= risk.FirstProtocolWithFormerTokens, closed: r.closed,
	}
}

// Newest returns the newest epoch, which new listings use.
func (r *Keyring) Newest() risk.Epoch { return r.hashers[0].epoch }

// Epochs returns the epochs in use, the newest first.
func (r *Keyring) Epochs() []risk.Epoch {
	epochs := make([]risk.Epoch, len(r.hashers))
	for i, h := range r.hashers {
		epochs[i] = h.epoch
	}
	return epochs
}

// TokenForListing returns the token and scope under which to list an identifier in the newest
// epoch. It returns the same errors as [Normalise].
func (r *Keyring) TokenForListing(kind risk.Kind, raw string) (risk.TokenLookup, error) {
	subject, err := Normalise(kind, raw)
	if err != nil {
		return risk.TokenLookup{}, err
	}
	return r.ListSubject(subject), nil
}

// ListSubject returns the token under which to list s. It is [Keyring.TokenForListing] for an
// identifier in normal form.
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

// Marks returns pseudonyms for a name, such as the name of an imported list. There is one for each
// epoch in use, the newest first. Each is a keyed hash, so it is deterministic but cannot be
// guessed without the keys. It never equals the token of an identifier.
func (r *Keyring) Marks(name string) []risk.ID {
	marks := make([]risk.ID, len(r.hashers))
	for i, h := range r.hashers {
		marks[i] = risk.ID(h.Token(0, name))
	}
	return marks
}

// ReplacedTokens returns the tokens of the older listings that a new listing of s by the same
// reporter replaces. These tokens belong to other epochs or to earlier normal forms of s. A listing
// in the plain spelling is not replaced, because programs of earlier releases find only that one.
func (r *Keyring) ReplacedTokens(s Subject) []risk.TokenLookup {
	if !r.newForms {
		return r.ListingTokens(s)[1:]
	}
	newToken := r.ListSubject(s)
	return slices.DeleteFunc(r.appendNormalTokens(nil, &s, onlyScopeOf(&s)), func(a risk.TokenLookup) bool { return a == newToken || !s.isExact(a) })
}

// AppendLookups appends all tokens needed to check an identifier, for each epoch in use. Besides
// the identifier itself, the tokens cover these related values:
//   - for an ip, every enclosing prefix;
//   - for a domain, every parent, including the top-level domain;
//   - for an email or url, its domain or host, expanded as above;
//   - for an account whose number is a card number, the card;
//   - for a value with an institution's code, the same value under its other codes (see [Codes]);
//   - for a wallet identified by a phone number, the number with the country calling code;
//   - for a wallet with a [Subject.WalletAlias], the wallet at the known operator;
//   - for an XRP address with a tag, the whole account;
//   - for a company, the agent with the same value, and the reverse;
//   - for a merchant whose number is followed by its name, the number alone;
//   - the plain form, which all spellings of a subject share (see [Keyring.PlainTokens]);
//   - the first release's normal form of raw;
//   - other spellings that the first release treated as distinct, such as a UUID in upper case,
//     if the identifier has only a few.
//
// An ip prefix or domain is included only if inUse contains its prefix length or number of labels.
//
// AppendLookups returns the same errors as [Normalise], but does not validate phone numbers against
// full national numbering plans. Even on error, it may append tokens for the first release's normal
// form, because older listings may use that form, or for a [CardWithoutLuhn].
func (r *Keyring) AppendLookups(dst []risk.TokenLookup, kind risk.Kind, raw string, inUse ScopesInUse) ([]risk.TokenLookup, error) {
	if kind == risk.KindIP { // fast path: avoid formatting the prefix and parsing it again
		prefix, err := prefixOf(raw)
		if err != nil {
			return dst, err
		}
		return r.appendPrefixTokens(dst, prefix, &inUse), nil
	}
	if dst, isPair := r.appendPairTokens(dst, kind, raw); isPair {
		return dst, nil
	}
	return r.appendTextTokens(dst, kind, raw, &inUse)
}

// appendTextTokens implements AppendLookups for every kind except ip. It accepts all spellings.
func (r *Keyring) appendTextTokens(dst []risk.TokenLookup, kind risk.Kind, raw string, inUse *ScopesInUse) ([]risk.TokenLookup, error) {
	text, err := validateInput(kind, raw)
	if err != nil {
		return dst, err
	}
	validate := validators[kind]
	if kind == risk.KindPhone { // consulting the full numbering plans would be too slow
		validate = validatePhoneLength
	}
	s := Subject{Kind: kind}
	if err = s.normalise(text, validate); err != nil {
		if oldForm, _, oldErr := firstReleaseForm(kind, text); oldErr == nil {
			dst = r.appendValueTokens(dst, kind, oldForm, inUse)
		} else if card, isCard := CardWithoutLuhn(text); isCard && kind == risk.KindCard {
			dst = appendTokens(r, dst, kind, risk.Scope{}, card.Value)
		}
		return dst, invalidValueError(kind, err)
	}
	return r.appendSubjectTokens(dst, &s, inUse), nil
}

// AppendSubjectLookups is [Keyring.AppendLookups] for an identifier in normal form.
func (r *Keyring) AppendSubjectLookups(dst []risk.TokenLookup, s Subject, inUse ScopesInUse) []risk.TokenLookup {
	return r.appendSubjectTokens(dst, &s, &inUse)
}

func (r *Keyring) appendSubjectTokens(dst []risk.TokenLookup, s *Subject, inUse *ScopesInUse) []risk.TokenLookup {
	dst = r.appendSpellingTokens(dst, s, inUse)
	if twinKind := s.Kind.Twin(); twinKind != 0 {
		twin := *s
		twin.Kind = twinKind
		return r.appendSpellingTokens(dst, &twin, inUse)
	}
	if s.Kind == risk.KindWallet {
		if account, hasTag := classicRippleWallet(s.Value); hasTag {
			return appendTokens(r, dst, s.Kind, risk.Scope{}, account)
		}
	}
	return dst
}

// appendNormalTokens appends the tokens of the normal forms that s has, or had in an earlier release.
func (r *Keyring) appendNormalTokens(dst []risk.TokenLookup, s *Subject, inUse *ScopesInUse) []risk.TokenLookup {
	first := len(dst)
	dst = r.appendValueTokens(dst, s.Kind, s.Value, inUse)
	if s.Former != "" {
		from := len(dst)
		dst = r.removeDuplicates(r.appendValueTokens(dst, s.Kind, s.Former, inUse), first, from)
	}
	if !hasEarlierForms[s.Kind] {
		return dst
	}
	if s.Kind == risk.KindDevice && len(s.Value) == uuidBytes {
		return r.appendUpperUUIDTokens(dst, s)
	}
	var buffer [8]string
	for _, value := range appendEarlierForms(buffer[:0], s) {
		if value != s.Value && value != s.Former && r.codes.Canonical(s.Kind, value) == value {
			dst = appendTokens(r, dst, s.Kind, risk.Scope{}, value)
		}
	}
	return dst
}

// removeDuplicates removes the tokens in lookups[mid:] that appear earlier in lookups[start:].
// Duplicates arise when two spellings of a mailbox share a domain. The tokens before start belong
// to other subjects.
func (r *Keyring) removeDuplicates(lookups []risk.TokenLookup, start, mid int) []risk.TokenLookup {
	r.finishTokens(lookups)
	kept := mid
	for _, a := range lookups[mid:] {
		if !slices.Contains(lookups[start:kept], a) {
			lookups[kept] = a
			kept++
		}
	}
	return lookups[:kept]
}

// appendValueTokens appends the tokens of a value and of related values, such as parent domains.
func (r *Keyring) appendValueTokens(dst []risk.TokenLookup, kind risk.Kind, value string, inUse *ScopesInUse) []risk.TokenLookup {
	switch kind {
	case risk.KindIP:
		return r.appendPrefixTokens(dst, netip.MustParsePrefix(value), inUse)
	case risk.KindDomain:
		return r.appendDomainTokens(dst, value, inUse)
	}
	dst = r.appendCodeTokens(dst, kind, value)
	switch kind {
	case risk.KindAccount:
		return r.appendCardTokens(dst, value)
	case risk.KindWallet:
		return r.appendCallingCodeTokens(dst, value)
	case risk.KindEmail:
		return r.appendDomainTokens(dst, value[strings.LastIndexByte(value, '@')+1:], inUse)
	case risk.KindURL:
		host := hostOf(value)
		if host == "" {
			return dst
		}
		if addr, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
			return r.appendPrefixTokens(dst, singleAddressPrefix(addr), inUse)
		}
		return r.appendDomainTokens(dst, host, inUse)
	}
	return dst
}

func (r *Keyring) appendPrefixTokens(dst []risk.TokenLookup, p netip.Prefix, inUse *ScopesInUse) []risk.TokenLookup {
	var text [64]byte
	scope := scopeOf(p)
	for length := inUse.below(scope.Family, p.Bits()); length >= 0; length = inUse.below(scope.Family, length-1) {
		if scope.Length = uint8(length); inUse.Has(scope) {
			enclosing := netip.PrefixFrom(p.Addr(), length).Masked()
			dst = appendTokens(r, dst, risk.KindIP, scope, enclosing.AppendTo(text[:0]))
		}
	}
	return dst
}

func (r *Keyring) appendDomainTokens(dst []risk.TokenLookup, name string, inUse *ScopesInUse) []risk.TokenLookup {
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

// appendTokens appends a lookup for each epoch. Within AppendManyLookups, its token may be left to finishTokens.
func appendTokens[T string | []byte](r *Keyring, dst []risk.TokenLookup, kind risk.Kind, scope risk.Scope, value T) []risk.TokenLookup {
	for i, h := range r.hashers {
		dst = append(dst, risk.TokenLookup{})
		lookup := &dst[len(dst)-1]
		lookup.Kind, lookup.Scope, lookup.Epoch = kind, scope, h.epoch
		switch s := r.borrowed[i]; {
		case s == nil:
			lookup.Token = hashed(h, kind, value)
		case s.lanes == nil || len(value) > maxShort:
			lookup.Token = hashedWith(s, kind, value)
		default:
			copy(s.lanes.add(dst, kind, len(value)), value)
		}
	}
	return dst
}

// ExactTokens returns the tokens of an identifier itself, excluding related values such as parent
// domains. There is one token for each epoch in use and each spelling under which the identifier
// may be listed.
func (r *Keyring) ExactTokens(s Subject) []risk.TokenLookup {
	return slices.DeleteFunc(r.appendSpellingTokens(nil, &s, onlyScopeOf(&s)), func(a risk.TokenLookup) bool { return !s.isExact(a) })
}

func onlyScopeOf(s *Subject) *ScopesInUse {
	var scopes ScopesInUse
	scopes.Set(s.Scope)
	return &scopes
}

// isExact reports whether a lookup is for s itself, and not for a related value of another kind or scope.
func (s *Subject) isExact(lookup risk.TokenLookup) bool {
	return lookup.Kind == s.Kind && lookup.Scope == s.Scope
}
