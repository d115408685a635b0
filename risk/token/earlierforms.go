package token

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// The normal form of an identifier is the spelling from which its token (keyed hash) is computed.
// Some normal forms changed after the first release. This file computes the old forms, so that old
// listings can still be found.
//
// newFormsProtocol is the first protocol version in which listings use the new forms. A network on
// an older version may still include programs from the first release.
const newFormsProtocol = 3

// firstReleaseForm normalises raw as the first release did. The caller must first pass raw through
// validateInput.
func firstReleaseForm(kind risk.Kind, raw string) (value string, scope risk.Scope, err error) {
	if value, scope, err = normalisers[kind](raw); err != nil {
		return "", risk.Scope{}, err
	}
	if len(value) > MaxValueBytes {
		if limits := limitsOf(kind); len(value) > limits.value {
			return "", risk.Scope{}, limits.errValue
		}
	}
	if !isASCII(value) && strings.ContainsFunc(value, isInvisible) {
		return "", risk.Scope{}, errInvisible
	}
	return value, scope, nil
}

// NormaliseLegacy returns the normal form under which the first release listed an identifier. Use it
// only to find older listings, because it accepts some values that [Normalise] refuses.
func NormaliseLegacy(kind risk.Kind, raw string) (Subject, error) {
	raw, err := validateInput(kind, raw)
	if err != nil {
		return Subject{}, err
	}
	value, scope, err := firstReleaseForm(kind, raw)
	if err != nil {
		return Subject{}, invalidValueError(kind, err)
	}
	return Subject{Kind: kind, Value: value, Scope: scope}, nil
}

// hasEarlierForms marks the kinds for which appendEarlierForms can return values.
var hasEarlierForms = [risk.Kinds]bool{risk.KindDevice: true, risk.KindWallet: true, risk.KindPerson: true, risk.KindAccount: true}

// appendEarlierForms appends other spellings under which the first release may have listed s. It
// covers only identifiers with a small number of possible spellings. The caller must also look up
// s.Former, which is the input as the first release normalised it.
func appendEarlierForms(dst []string, s *Subject) []string {
	switch s.Kind {
	case risk.KindDevice:
		return appendDeviceSpellings(dst, s.Value)
	case risk.KindWallet:
		chain, addr, _ := strings.Cut(s.Value, ":")
		if chain == "ton" {
			for _, form := range otherTONSpellings(addr) {
				dst = append(dst, "ton:"+form)
			}
		}
		for _, name := range aliasesByChain[chain] {
			dst = append(dst, name+":"+addr)
		}
	case risk.KindPerson:
		if name, ok := strings.CutPrefix(s.Value, namePrefix); ok {
			return appendNamePermutations(dst, strings.Fields(name))
		}
		if number, ok := strings.CutPrefix(s.Value, hongKongIDPrefix); ok {
			end := len(number) - 1
			return append(dst, hongKongIDPrefix+number[:end]+"("+number[end:]+")")
		}
	case risk.KindAccount:
		if slash := strings.IndexByte(s.Value, '/'); slash == 8 && isBIC(s.Value[:slash]) {
			return append(dst, s.Value[:slash]+"XXX"+s.Value[slash:])
		}
	}
	return dst
}

func appendDeviceSpellings(dst []string, value string) []string {
	if len(value) != 17 || !isSeparatedHex(value, ":", 2, 5, 8, 11, 14) {
		return dst
	}
	dashed := strings.ReplaceAll(value, ":", "-")
	return append(dst, strings.ToUpper(value), dashed, strings.ToUpper(dashed))
}

const uuidBytes = 36

// appendUpperUUIDTokens appends the tokens of a UUID in capitals, which is its only earlier form. Most
// devices have a UUID, so this avoids the allocation of appendEarlierForms.
func (r *Keyring) appendUpperUUIDTokens(dst []risk.TokenLookup, s *Subject) []risk.TokenLookup {
	if !isUUID(s.Value) {
		return dst
	}
	var upper [uuidBytes]byte
	for i := range upper {
		upper[i] = pairBytes[s.Value[i]]
	}
	if string(upper[:]) == s.Value || string(upper[:]) == s.Former {
		return dst
	}
	return appendTokens(r, dst, s.Kind, risk.Scope{}, upper[:])
}

// A name of up to maxPermutedWords words is looked up in every word order.
const maxPermutedWords = 3

func appendNamePermutations(dst, words []string) []string {
	if len(words) > maxPermutedWords {
		return dst
	}
	var appendOrders func(ordered, remaining []string)
	appendOrders = func(ordered, remaining []string) {
		if len(remaining) == 0 {
			dst = append(dst, namePrefix+strings.Join(ordered, " "))
		}
		for i := range remaining {
			appendOrders(append(slices.Clip(ordered), remaining[i]), slices.Delete(slices.Clone(remaining), i, i+1))
		}
	}
	appendOrders(nil, words)
	return dst
}
