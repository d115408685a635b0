package token

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// In this file, a pair is an identifier of the form CODE/number.

// newPairKeyrings returns two keyrings. Only the second has a directory of institutions.
func newPairKeyrings(t testing.TB) (rings []*Keyring) {
	t.Helper()
	ring, err := NewKeyring(NewKey(1, [32]byte{7}), NewKey(2, [32]byte{8}))
	if err != nil {
		t.Fatal(err)
	}
	names := []risk.InstitutionName{{Name: "102"}, {Name: "ICBKCNBJ"}, {Name: "AB"}}
	codes := NewCodes(&risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{{Kinds: 1<<risk.KindAccount | 1<<risk.KindMerchant, Names: names}}}, 0)
	return []*Keyring{ring, ring.WithCodes(codes)}
}

// comparePairTokens fails the test if appendPairTokens and appendTextTokens return different
// tokens. It reports whether appendPairTokens accepted the value for any kind.
func comparePairTokens(t *testing.T, rings []*Keyring, raw string) (isPair bool) {
	t.Helper()
	for _, ring := range rings {
		for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
			got, isPairOfKind := ring.appendPairTokens(nil, kind, raw)
			if !isPairOfKind {
				if len(got) != 0 {
					t.Fatalf("%s %q: appendPairTokens returns %d tokens for a value that is not a pair", kind, raw, len(got))
				}
				continue
			}
			isPair = true
			if want, err := ring.appendTextTokens(nil, kind, raw, &ScopesInUse{}); err != nil || !slices.Equal(got, want) {
				t.Fatalf("%s %q: got %v from appendPairTokens, want %v from appendTextTokens (error: %v)", kind, raw, got, want, err)
			}
		}
	}
	return isPair
}

func TestPairFastPathAgreesWithGeneralPath(t *testing.T) {
	rings, pairCount := newPairKeyrings(t), 0
	parts := []string{"102", "icbkcnbj", "ICBKCNBJXXX", "102100099996", "AB", "x", "E+", "1e+18", "6222020000000000000", "4111111111111111", "z9", "0", "-", "_", ".", "/", "/", "/", " ", "'", "é", "none", "NULL"}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		raw := ""
		for range 1 + rng.IntN(5) {
			raw += parts[rng.IntN(len(parts))]
		}
		if comparePairTokens(t, rings, raw) {
			pairCount++
		}
	}
	if pairCount < 500 {
		t.Errorf("got %d pairs among the values, want at least 500", pairCount)
	}
}

func FuzzPair(f *testing.F) {
	rings := newPairKeyrings(f)
	for _, raw := range []string{"a/b", "102/6222020000000000000", "ICBKCNBJ/1", "a/b-c", "a/1e+18", "a.b/_"} {
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw string) { comparePairTokens(t, rings, raw) })
}

// HasPlausibleNumber wants two different digits after the last slash, and no masking with * or xx.
func TestHasPlausibleNumber(t *testing.T) {
	for raw, want := range map[string]bool{
		"a/12": true, "12/a": false, "a/11": false, "a/1*2": false, "12xx34": false, "1x2": true, "1xX2": false, "x/x12": true, "": false, "102/000": false, "é1 2": true,
	} {
		if got := HasPlausibleNumber(raw); got != want {
			t.Errorf("HasPlausibleNumber(%q) = %v", raw, got)
		}
	}
}
