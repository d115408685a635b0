package token_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Different spellings of one subject have one normal form. All wallet addresses here belong to one
// invented key.
func TestSpellingsOfIdentifiers(t *testing.T) {
	const (
		tron = "tron:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE"
		btc  = "btc:1NHguWvZbB6eeNP9SPCWhSJCoHGxuKN71L"
		ton  = "ton:EQDpgpu1dAvG4EYu34TjkvlA-YFvTEg91ZT1nyQYfCI6Lwy-"
	)
	testAccepted(t, risk.KindWallet, []acceptedCase{
		{"TRC-20:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", tron},
		{"USDT (TRC20): TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", tron},
		{"usdttrc20:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", tron},
		{"Tron Mainnet:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", tron},
		{"tron:41e9829bb5740bc6e0462edf84e392f940f9816f4c", tron},
		{"somewhere:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", tron},
		{"bitcoin_mainnet:1NHguWvZbB6eeNP9SPCWhSJCoHGxuKN71L", btc},
		{"USDT-ERC-20:0xE9829BB5740BC6E0462EDF84E392F940F9816F4C", "eth:0xe9829bb5740bc6e0462edf84e392f940f9816f4c"},
		{"ton:UQDpgpu1dAvG4EYu34TjkvlA-YFvTEg91ZT1nyQYfCI6L1F7", ton},
		{"ton:EQDpgpu1dAvG4EYu34TjkvlA+YFvTEg91ZT1nyQYfCI6Lwy+", ton},
		{"toncoin:0:E9829BB5740BC6E0462EDF84E392F940F9816F4C483DD594F59F24187C223A2F", ton},
		{"stellar:gduyfg5voqf4nycgf3pyjy4s7faptalpjred3vmu6wpsigd4ei5c7org", "xlm:GDUYFG5VOQF4NYCGF3PYJY4S7FAPTALPJRED3VMU6WPSIGD4EI5C7ORG"},
		{"cosmos:COSMOS1AXPFHDT5P0RWQ33WM7ZW8YHEGRUCZM6VHAGPVJ", "atom:cosmos1axpfhdt5p0rwq33wm7zw8yhegruczm6vhagpvj"},
		{"cardano:addr1v85c9xa4ws9udczx9m0cfcujl9q0nqt0fn5c9xa4ws9udcqytftsx", "ada:addr1v85c9xa4ws9udczx9m0cfcujl9q0nqt0fn5c9xa4ws9udcqytftsx"},
	})
	testRefused(t, risk.KindWallet, []refusedCase{
		{"my-chain:Ab_c/1", "does not know"},
		{"xrp:r4HguWvZbBaee4P9SPUW6SJUoHGxuK4frp", "checksum"},
		{"xlm:GDUYFG5VOQF4NYCGF3PYJY4S7FAPTALPJRED3VMU6WPSIGD4EI5C7ORH", "checksum"},
		{"ton:EQDpgpu1dAvG4EYu34TjkvlA-YFvTEg91ZT1nyQYfCI6Lwy_", "checksum"},
		{"atom:cosmos1axpfhdt5p0rwq33wm7zw8yhegruczm6vhagpvk", "bech32"},
		{"usdt-btc-tron:abc", "does not know"},
	})
	testAccepted(t, risk.KindEmail, []acceptedCase{
		{"ZHANG.San@EXAMPLE.COM", "zhang.san@example.com"},
		{"jose\u0301@example.org", "josé@example.org"},
		{`"A\ b"@example.org`, `"a b"@example.org`},
		{"a@STRAẞE.example", "a@xn--strae-oqa.example"},
	})
	testAccepted(t, risk.KindDomain, []acceptedCase{{"STRAẞE.example", "xn--strae-oqa.example"}})
	testAccepted(t, risk.KindURL, []acceptedCase{
		{"wxp://f2f0AbCdEf-01", "wxp://f2f0AbCdEf-01"},
		{"WXP://f2f0AbCdEf-01/", "wxp://f2f0AbCdEf-01"},
		{"wxp://f2f0" + strings.Repeat("AbCdEf", 12), "wxp://f2f0" + strings.Repeat("AbCdEf", 12)},
		{"https://STRAẞE.example/ẞ", "https://xn--strae-oqa.example/%E1%BA%9E"},
	})
	testAccepted(t, risk.KindDevice, []acceptedCase{
		{"38400000-8CF0-11BD-B23E-10B96E40000D", "38400000-8cf0-11bd-b23e-10b96e40000d"},
		{"{38400000-8CF0-11BD-B23E-10B96E40000D}", "38400000-8cf0-11bd-b23e-10b96e40000d"},
		{"00-1A-2B-3C-4D-5E", "00:1a:2b:3c:4d:5e"},
		{"35-209900-176148-1", "352099001761481"},
		{"AbC-0123", "AbC-0123"},
	})
}

func TestSpellingsOfNumbers(t *testing.T) {
	testAccepted(t, risk.KindPhone, []acceptedCase{
		{"(+86) 138 0013 8000", "+8613800138000"},
		{"（+86）13800138000", "+8613800138000"},
		{"86 138-0013-8000", "+8613800138000"},
		{"013800138000", "+8613800138000"},
		{"010-65529988", "+861065529988"},
		{"(0755) 8613 8000", "+8675586138000"},
		{"'13800138000", "+8613800138000"},
		{"+86 95588", "+8695588"},
	})
	testRefused(t, risk.KindPhone, []refusedCase{
		{"+86 138 0013 800", "too few"},
		{"+86 138 0013 8000 0", "too many"},
		{"+8613800138000.0", "spreadsheet"},
		{"+1 555-0143", "too few"},
		{"+44 7911 12345", "too few"},
	})
	testAccepted(t, risk.KindCard, []acceptedCase{{"'4111111111111111", "4111111111111111"}, {"’4111111111111111’", "4111111111111111"}})
	testAccepted(t, risk.KindAccount, []acceptedCase{{"icbkcnbjxxx/6222020000000000000", "ICBKCNBJ/6222020000000000000"}})
	testRefused(t, risk.KindAccount, []refusedCase{{"CN6712345678901234", "does not use IBANs"}, {"GB19BARC202015300934", "too few or too many"}})
}

func TestSpellingsOfNames(t *testing.T) {
	testAccepted(t, risk.KindPerson, []acceptedCase{
		{"name/ZHANG, San", "name/san zhang"},
		{"name/San ZHANG", "name/san zhang"},
		{"name/买买提•艾力", "name/买买提·艾力"},
		{"name/买买提 ‧ 艾力", "name/买买提·艾力"},
		{"name/O’Brien, John F.", "name/f john o'brien"},
		{"11010519491231002x", "CN-ID/11010519491231002X"},
		{"HK/ID/A123456(3)", "HK/ID/A1234563"},
		{"HK/ID/AB987654（3）", "HK/ID/AB9876543"},
		{"UK/PASSPORT/123456789", "GB/PASSPORT/123456789"},
	})
	testRefused(t, risk.KindPerson, []refusedCase{
		{"ZZ/PASSPORT/E12345678", "ISO 3166-1"},
		{"HK/ID/A1234564", "Hong Kong"},
	})
	testAccepted(t, risk.KindCompany, []acceptedCase{
		{"name/Example Trading Co., Ltd.", "name/example trading co ltd"},
		{"name/EXAMPLE TRADING CO LTD", "name/example trading co ltd"},
		{"name/Muster S.A.", "name/muster sa"},
		{"name/示例（上海）有限公司", "name/示例(上海)有限公司"},
	})
	testRefused(t, risk.KindCompany, []refusedCase{{"ZZ/CH/1", "ISO 3166-1"}})
}

// Quotation marks appear around a value when JSON was quoted twice, when a spreadsheet cell was
// forced to text, or when Python printed bytes. They are not part of the value.
func TestQuotationMarksAroundAValueAreRemoved(t *testing.T) {
	for _, quoted := range []string{`"x"`, `'x'`, "`x`", "`x", "'x", "‘x’", "“x”", `="x"`, `'"x"'`, "'`x", `b'x'`, `" x "`, "「x」"} {
		testAccepted(t, risk.KindMerchant, []acceptedCase{{strings.Replace(quoted, "x", "0102/7103", 1), "0102/7103"}})
		testAccepted(t, risk.KindDevice, []acceptedCase{{strings.Replace(quoted, "x", "AbCd-7103", 1), "AbCd-7103"}})
		testAccepted(t, risk.KindEmail, []acceptedCase{{strings.Replace(quoted, "x", "li@example.org", 1), "li@example.org"}})
		testAccepted(t, risk.KindCard, []acceptedCase{{strings.Replace(quoted, "x", "4111111111111111", 1), "4111111111111111"}})
	}
	testAccepted(t, risk.KindEmail, []acceptedCase{{`"li lei"@example.org`, `"li lei"@example.org`}, {`'"li lei"@example.org`, `"li lei"@example.org`}})
	testAccepted(t, risk.KindDevice, []acceptedCase{{"b-7103", "b-7103"}, {"O'Neil's phone", "O'Neil's phone"}})
	for _, kind := range []risk.Kind{risk.KindMerchant, risk.KindTerminal, risk.KindStore} {
		testRefused(t, kind, []refusedCase{{`"0102/7103`, "quotation mark"}, {`0102/"7103"`, "quotation mark"}, {"0102/7103`", "quotation mark"}})
	}
	testRefused(t, risk.KindAccount, []refusedCase{{`0102/"6222020000000000000"`, "quotation mark"}})
	testRefused(t, risk.KindDevice, []refusedCase{{`"AbCd`, "quotation mark"}, {`{"id":"AbCd"}`, "quotation mark"}})
}

// drawIdentifier draws an identifier in a random spelling. The spellings include forms that the
// first release accepted.
func drawIdentifier(t *rapid.T) (risk.Kind, string) {
	shapes := map[risk.Kind]string{
		risk.KindEmail:   `[A-Za-zÉé.]{1,8}@[A-Za-zß]{1,6}\.(org|EXAMPLE)`,
		risk.KindPerson:  `name/[A-Za-zÉß]{1,6}(, | |•|\.)[A-Za-z']{1,6}( [A-Z]\.)?`,
		risk.KindCompany: `name/[A-Za-z]{1,6}( [A-Z]\.[A-Z]\.| Co\., Ltd\.|,Inc)?`,
		risk.KindDevice:  `[0-9a-fA-F]{8}-[0-9A-F]{4}-[0-9a-f]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}|([0-9A-F]{2}-){5}[0-9a-f]{2}|[a-zA-Z0-9]{1,20}`,
		risk.KindPhone:   `(\+86 ?|0086|86|\(\+86\))?1[3-9][0-9]{8,9}|\+(1|44|7)[0-9]{8,11}|0(10|21|755)-?[0-9]{8}`,
		risk.KindAccount: `[A-Z]{6}[A-Z0-9]{2}(XXX|xxx)?/[0-9]{5,12}|[0-9]{12}/[0-9 ]{1,12}1`,
		risk.KindWallet:  `(TRC-20|usdt-trc20|tron|near|some-chain|cosmos):[A-Za-z0-9]{5,34}`,
		risk.KindURL:     `(wxp|https|WXP)://[A-Za-z0-9]{1,40}(/[A-Za-z]{0,5})?`,
	}
	kind := rapid.SampledFrom(risk.AllKinds()).Draw(t, "kind")
	if shapes[kind] == "" {
		kind = risk.KindEmail
	}
	return kind, rapid.StringMatching(shapes[kind]).Draw(t, "raw")
}

// Old and new releases run in the same network. If the first release finds a blacklist entry under
// some spelling, the current release must find it too. Up to protocol version 2, the first release
// must also find the entries that the current release creates.
func TestOlderListingsAreFound(t *testing.T) {
	keyring := keyringWithEpochs(t, 1, 2)
	rapid.Check(t, func(t *rapid.T) {
		kind, raw := drawIdentifier(t)
		oldForm, err := token.NormaliseLegacy(kind, raw)
		if err != nil {
			return
		}
		listing := risk.TokenLookup{Kind: kind, Scope: oldForm.Scope, Epoch: 1, Token: token.NewHasher(token.NewKey(1, secretFilledWith(1))).Token(kind, oldForm.Value)}
		lookups, lookupErr := keyring.AppendLookups(nil, kind, raw, token.AllScopes())
		if !slices.Contains(lookups, listing) {
			t.Fatalf("%s %q: a check does not look up %q", kind, raw, oldForm.Value)
		}
		if lookupErr != nil {
			return
		}
		s, err := token.Normalise(kind, raw)
		if err != nil && kind == risk.KindPhone {
			return // Normalise validates phone numbers more strictly than AppendLookups
		}
		if err != nil {
			t.Fatal(err)
		}
		if listed := keyring.ListingTokens(s); !slices.Contains(listed, listing) {
			t.Fatalf("%s %q: a node of the first release would not find it as %q", kind, raw, oldForm.Value)
		}
		if firstReleaseForm, err := token.NormaliseLegacy(kind, s.Value); (err != nil || firstReleaseForm.Value != s.Value) && !strings.HasPrefix(s.Value, "wxp://") {
			t.Fatalf("%s %q: the first release computes %q from the normal form %q, want it unchanged", kind, raw, firstReleaseForm.Value, s.Value)
		}
	})
}

// From protocol version 3 on, all spellings share one token. A new listing replaces listings under
// the first release's normal forms.
func TestAllSpellingsShareOneToken(t *testing.T) {
	ring := keyringWithEpochs(t, 1).ForProtocol(3)
	for kind, spellings := range map[risk.Kind][]string{
		risk.KindEmail:   {"john.smith@example.org", "John.Smith@example.org"},
		risk.KindPerson:  {"name/san zhang", "name/ZHANG, San", "name/Zhang San"},
		risk.KindWallet:  {"tron:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE", "TRC-20:TXFtuaJHjuDboYSn2erEDazLi52HCQLHNE"},
		risk.KindDevice:  {"38400000-8cf0-11bd-b23e-10b96e40000d", "38400000-8CF0-11BD-B23E-10B96E40000D"},
		risk.KindAccount: {"ICBKCNBJ/6222", "ICBKCNBJXXX/6222"},
	} {
		var want risk.TokenLookup
		for i, spelling := range spellings {
			s, err := token.Normalise(kind, spelling)
			if err != nil {
				t.Fatal(err)
			}
			if got := ring.ListSubject(s); i == 0 {
				want = got
			} else if got != want {
				t.Errorf("%s: %q and %q get different listings", kind, spelling, spellings[0])
			}
			oldForm, err := token.NormaliseLegacy(kind, spelling)
			if err != nil {
				t.Fatal(err)
			}
			olderListing := risk.TokenLookup{Kind: kind, Epoch: 1, Token: token.NewHasher(token.NewKey(1, secretFilledWith(1))).Token(kind, oldForm.Value)}
			if olderListing != want && !slices.Contains(ring.ReplacedTokens(s), olderListing) {
				t.Errorf("%s: an older listing of %q would remain beside the new one", kind, spelling)
			}
		}
	}
}
