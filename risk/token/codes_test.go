package token_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

const acquirerKinds = risk.KindSet(1<<risk.KindMerchant | 1<<risk.KindTerminal | 1<<risk.KindStore)

const retiredAt = int64(1_700_000_000_000)

// newInstitutionCodes returns a directory with an acquirer, a retired acquirer and two banks. A †
// marks a retired name.
func newInstitutionCodes() *risk.InstitutionCodes {
	entry := func(kinds risk.KindSet, names ...string) (code risk.InstitutionCodeEntry) {
		code.Kinds = kinds
		for _, text := range names {
			name := risk.InstitutionName{Name: strings.TrimSuffix(text, "†")}
			if name.Name != text {
				name.RetiredAt = retiredAt
			}
			code.Names = append(code.Names, name)
		}
		return code
	}
	return &risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{
		entry(1<<risk.KindAccount, "102", "ICBKCNBJ", "工商银行"),
		entry(1<<risk.KindAccount, "BJCNCNBJ", "313100000013"),
		entry(acquirerKinds, "48021000", "JIALIAN", "嘉联", "OLD†"),
		entry(acquirerKinds, "GONE†", "WENT"),
	}}
}

func TestCodesResolveAliases(t *testing.T) {
	codes := token.NewCodes(newInstitutionCodes(), retiredAt)
	for _, c := range []struct {
		kind             risk.Kind
		value, canonical string
		aliases          string
		state            token.CodeState
	}{
		{risk.KindMerchant, "JIALIAN/880000", "48021000/880000", "JIALIAN/880000 嘉联/880000 OLD/880000", token.CodeKnown},
		{risk.KindMerchant, "48021000/880000", "48021000/880000", "JIALIAN/880000 嘉联/880000 OLD/880000", token.CodeKnown},
		{risk.KindStore, "嘉联/7", "48021000/7", "JIALIAN/7 嘉联/7 OLD/7", token.CodeKnown},
		{risk.KindTerminal, "OLD/7", "48021000/7", "JIALIAN/7 嘉联/7 OLD/7", token.CodeRetired},
		{risk.KindTerminal, "WENT/7", "GONE/7", "WENT/7", token.CodeRetired},
		{risk.KindMerchant, "102/7", "102/7", "", token.CodeUnknown}, // a bank is not an acquirer
		{risk.KindAccount, "JIALIAN/7", "JIALIAN/7", "", token.CodeUnknown},
		{risk.KindAccount, "102/7", "102/7", "ICBKCNBJ/7 工商银行/7 ICBKCNBJXXX/7", token.CodeKnown},
		{risk.KindAccount, "ICBKCNBJXXX/7", "102/7", "ICBKCNBJ/7 工商银行/7 ICBKCNBJXXX/7", token.CodeKnown},
		{risk.KindAccount, "102100099996/7", "102/7", "ICBKCNBJ/7 工商银行/7 ICBKCNBJXXX/7 102100099996/7", token.CodeKnown},
		{risk.KindAccount, "ICBKCNBJSHI/7", "102/7", "ICBKCNBJ/7 工商银行/7 ICBKCNBJXXX/7 ICBKCNBJSHI/7", token.CodeKnown},
		{risk.KindAccount, "313100000013/7", "BJCNCNBJ/7", "313100000013/7 BJCNCNBJXXX/7", token.CodeKnown},
		{risk.KindAccount, "313290000017/7", "313290000017/7", "", token.CodeUnknown}, // a branch of a different bank
		{risk.KindAccount, "10210009999/7", "10210009999/7", "", token.CodeUnknown},
		{risk.KindAccount, "GB82WEST12345698765432", "GB82WEST12345698765432", "", token.CodeKnown},
		{risk.KindPhone, "+8613800138000", "+8613800138000", "", token.CodeKnown},
	} {
		canonical, aliases := codes.Canonical(c.kind, c.value), strings.Join(codes.AppendAliases(nil, c.kind, c.value), " ")
		state, code := codes.StateOf(c.kind, c.value)
		if canonical != c.canonical || aliases != c.aliases || state != c.state || !strings.HasPrefix(c.value, code) {
			t.Errorf("%s %s: got canonical %s, aliases %q, state %d, code %q", c.kind, c.value, canonical, aliases, state, code)
		}
	}
	if got := codes.InUse(risk.KindMerchant); !slices.Equal(got, []string{"48021000", "JIALIAN", "嘉联"}) {
		t.Errorf("InUse returned %q", got)
	}
	expiredCodes := token.NewCodes(newInstitutionCodes(), retiredAt+risk.MaxListingMillis)
	if aliases := expiredCodes.AppendAliases(nil, risk.KindMerchant, "48021000/7"); slices.Contains(aliases, "OLD/7") {
		t.Errorf("got %q, want OLD/7 omitted, because it was retired long ago", aliases)
	}
}

// A check finds a listing under any name of the institution, even if the listing is older than the
// directory.
func TestListingIsFoundUnderEachCode(t *testing.T) {
	ringWithoutCodes := keyringWithEpochs(t, 1, 2)
	ring := ringWithoutCodes.WithCodes(token.NewCodes(newInstitutionCodes(), retiredAt))
	for kind, names := range map[risk.Kind][]string{
		risk.KindMerchant: {"48021000/880000", "jialian/880000", "嘉联/880000", "old/880000"},
		risk.KindAccount:  {"102/6222020000000000000", "icbkcnbj/6222020000000000000", "ICBKCNBJXXX/6222 0200 0000 0000 000", "工商银行/6222020000000000000"},
	} {
		for _, listed := range names {
			for _, checked := range append(names, strings.Replace(names[0], "102/", "102100099996/", 1)) {
				for _, listingRing := range []*token.Keyring{ringWithoutCodes, ring} {
					listing, err := listingRing.TokenForListing(kind, listed)
					tokens, lookupErr := ring.AppendLookups(nil, kind, checked, token.ScopesInUse{})
					if err != nil || lookupErr != nil || !slices.Contains(tokens, listing) {
						t.Errorf("%s %s does not look up %s: %v, %v", kind, checked, listed, err, lookupErr)
					}
					if len(tokens) > risk.MaxTokenLookups/risk.MaxSubjects {
						t.Errorf("%s %s looks up %d tokens", kind, checked, len(tokens))
					}
				}
			}
		}
	}
}

func TestAccountWithCardNumberIsAlsoLookedUpAsCard(t *testing.T) {
	ring := keyringWithEpochs(t, 1)
	for account, card := range map[string]string{
		"102/6222020000000000000": "6222020000000000000", "102/4111 1111 1111 1111": "4111111111111111",
		"102/4111111111111112": "", "102/18": "", "GB82WEST12345698765432": "",
	} {
		got, err := ring.AppendLookups(nil, risk.KindAccount, account, token.ScopesInUse{})
		if err != nil || len(got) != 1+len(card)/12 {
			t.Errorf("%s looks up %d tokens, %v", account, len(got), err)
			continue
		}
		if card != "" {
			if listing, err := ring.TokenForListing(risk.KindCard, card); err != nil || got[1] != listing {
				t.Errorf("%s does not look up card %s: %v", account, card, err)
			}
		}
	}
}

func TestDirectoryAddsNoAllocations(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector allocates")
	}
	ring := keyringWithEpochs(t, 1).WithCodes(token.NewCodes(newInstitutionCodes(), retiredAt))
	dst := make([]risk.TokenLookup, 0, 64)
	for _, c := range []struct {
		kind  risk.Kind
		value string
	}{{risk.KindMerchant, "UNKNOWN/880000"}, {risk.KindMerchant, "48021000/880000"}, {risk.KindAccount, "102/6222020000000000000"}, {risk.KindCard, "4111111111111111"}} {
		s := token.Subject{Kind: c.kind, Value: c.value}
		if n := testing.AllocsPerRun(100, func() { ring.AppendSubjectLookups(dst, s, token.ScopesInUse{}) }); n != 0 {
			t.Errorf("%s %s: got %v allocations, want 0", c.kind, c.value, n)
		}
	}
}

func TestEmptyDirectoryIsNil(t *testing.T) {
	emptyCodes := token.NewCodes(&risk.InstitutionCodes{}, 0)
	if state, _ := emptyCodes.StateOf(risk.KindMerchant, "A/1"); emptyCodes != nil || state != token.CodeKnown || emptyCodes.IsComplete() || emptyCodes.InUse(risk.KindMerchant) != nil ||
		emptyCodes.Canonical(risk.KindMerchant, "A/1") != "A/1" || emptyCodes.AppendAliases(nil, risk.KindMerchant, "A/1") != nil {
		t.Error("an empty directory has codes")
	}
}

func TestNormaliseCode(t *testing.T) {
	const banks = risk.KindSet(1 << risk.KindAccount)
	for _, c := range []struct {
		kinds                risk.KindSet
		raw, name, wantError string
	}{
		{acquirerKinds, " jialian ", "JIALIAN", ""}, {acquirerKinds, "嘉联　支付", "嘉联 支付", ""}, {acquirerKinds, "４８０２１０００", "48021000", ""}, {acquirerKinds, "313", "313", ""}, {banks, "icbkcnbjxxx", "ICBKCNBJ", ""},
		{banks, "313", "", "stands for many banks"}, {banks, "102/7", "", "has a slash"}, {banks, " ", "", "is empty"}, {banks, "a\u200bb", "", "contains an invisible character"},
		{banks, strings.Repeat("行", 22), "", "longer than 64 bytes"}, {banks, "a\nb", "", "control character"},
	} {
		name, err := token.NormaliseCode(c.kinds, c.raw)
		if name != c.name || (err == nil) != (c.wantError == "") || err != nil && !strings.Contains(err.Error(), c.wantError) {
			t.Errorf("NormaliseCode(%q) = %q, %v", c.raw, name, err)
		}
		if refusal := (*risk.Error)(nil); err != nil && (!errors.As(err, &refusal) || refusal.Field != "name") {
			t.Errorf("%q: the error is %v", c.raw, err)
		}
		if c.name == "" {
			continue
		}
		kind := risk.KindMerchant
		if c.kinds == banks {
			kind = risk.KindAccount
		}
		if s, err := token.Normalise(kind, c.raw+"/1"); err != nil || s.Value != c.name+"/1" {
			t.Errorf("a value with the code %q is normalised to %q, %v", c.raw, s.Value, err)
		}
	}
}

func BenchmarkLookupsWithCodes(b *testing.B) {
	ring := keyringWithEpochs(b, 1)
	for _, codes := range []*token.Codes{nil, token.NewCodes(newInstitutionCodes(), retiredAt)} {
		ring := ring.WithCodes(codes)
		for _, value := range []string{"48021000/880000", "OTHER/880000"} {
			b.Run(fmt.Sprintf("%s/%t", value, codes != nil), func(b *testing.B) {
				dst := make([]risk.TokenLookup, 0, 64)
				b.ReportAllocs()
				for b.Loop() {
					ring.AppendSubjectLookups(dst, token.Subject{Kind: risk.KindMerchant, Value: value}, token.ScopesInUse{})
				}
			})
		}
	}
}

// For any directory, a value listed under one name of an institution is found under every other
// name, even if the listing was created without the directory.
func TestCheckByOneNameFindsListingsUnderAllNames(t *testing.T) {
	ringWithoutCodes := keyringWithEpochs(t, 1, 2)
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]risk.Kind{risk.KindMerchant, risk.KindAccount}).Draw(t, "kind")
		names := rapid.SliceOfNDistinct(rapid.StringMatching(`[1-9]{3}|[0-9]{8}|[0-9]{12}|[A-Z]{6}[A-Z0-9]{2}|[甲乙丙丁]{1,4}`), 1, 24, rapid.ID).Draw(t, "names")
		directory := &risk.InstitutionCodes{Version: 1}
		for len(names) > 0 {
			n := rapid.IntRange(1, min(len(names), risk.MaxInstitutionNames)).Draw(t, "name count")
			institution := risk.InstitutionCodeEntry{Kinds: 1 << kind}
			for _, name := range names[:n] {
				institution.Names = append(institution.Names, risk.InstitutionName{Name: name})
			}
			directory.List, names = append(directory.List, institution), names[n:]
		}
		if err := directory.Check(); err != nil {
			t.Fatal(err)
		}
		ring := ringWithoutCodes.ForProtocol(3).WithCodes(token.NewCodes(directory, 0))
		institution := rapid.SampledFrom(directory.List).Draw(t, "institution")
		listed, checked := rapid.SampledFrom(institution.Names).Draw(t, "listed").Name, rapid.SampledFrom(institution.Names).Draw(t, "checked").Name
		tokens, err := ring.AppendLookups(nil, kind, checked+"/4111111111111111", token.ScopesInUse{})
		if err != nil || len(tokens) > risk.MaxTokenLookups/risk.MaxSubjects+risk.MaxLiveEpochs {
			t.Fatalf("%s looks up %d tokens, %v", checked, len(tokens), err)
		}
		for _, listingRing := range []*token.Keyring{ringWithoutCodes, ringWithoutCodes.ForProtocol(3), ring} {
			if listing, err := listingRing.TokenForListing(kind, listed+"/4111111111111111"); err != nil || !slices.Contains(tokens, listing) {
				t.Fatalf("%s does not look up %s (%v) in %+v", checked, listed, err, directory.List)
			}
		}
		seen := map[risk.TokenLookup]bool{}
		for _, q := range tokens {
			if seen[q] {
				t.Fatalf("%s looks up a token twice in %+v", checked, directory.List)
			}
			seen[q] = true
		}
	})
}

func TestTheDirectoryRestoresLeadingZeros(t *testing.T) {
	directory := &risk.InstitutionCodes{Version: 1}
	for _, code := range []string{"0102", "0305", "00305", "0403", "403", "0313"} {
		directory.List = append(directory.List, risk.InstitutionCodeEntry{Kinds: acquirerKinds | 1<<risk.KindAccount, Names: []risk.InstitutionName{{Name: code}}})
	}
	codes := token.NewCodes(directory, 0)
	for value, want := range map[string]string{"102/51": "0102/51", "305/51": "305/51", "403/51": "403/51", "313/51": "313/51", "104/51": "104/51"} {
		if got := codes.Canonical(risk.KindAccount, value); got != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
	if got := codes.AppendAliases(nil, risk.KindMerchant, "102/51"); !slices.Equal(got, []string{"102/51"}) {
		t.Errorf("a listing under the short code is not looked up: %q", got)
	}
}
