package token_test

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

func TestSpellingsOfEWallets(t *testing.T) {
	const kplus, ecny, tng = "kplus:0812345678", "ecny:0022000012345678", "touchngo:0123456789"
	testAccepted(t, risk.KindWallet, []acceptedCase{
		{"kplus:0812345678", kplus}, {"KPLUS:081-234-5678", kplus}, {"K PLUS:0812345678", kplus}, {"K PLUS：0812345678", kplus},
		{"k-plus/0812345678", kplus}, {"K PLUS 081 234 5678", kplus}, {"K PLUS (0812345678)", kplus}, {"0812345678 (K PLUS)", kplus},
		{"开泰银行:0812345678", kplus}, {"kplus:+66 81 234 5678", kplus}, {"K PLUS:(+66) 0812345678", kplus}, {"KPLUS:0066812345678", kplus},
		{"ecny:0022000012345678", ecny}, {"e-CNY:0022 0000 1234 5678", ecny}, {"数字人民币:0022000012345678", ecny}, {"数字人民币钱包0022000012345678", ecny},
		{"数字人民币钱包编号：００２２０００012345678", ecny}, {"dcep/0022000012345678", ecny},
		{"Touch 'n Go:0123456789", tng}, {"Touch ’n Go eWallet 012-345 6789", tng}, {"TNG:+60123456789", tng}, {"tng:60123456789", tng}, {"Touch 'n Go (Malaysia): 0123456789", tng},
		{"AlipayHK:91234567", "alipayhk:91234567"}, {"支付宝香港:+852 9123 4567", "alipayhk:91234567"}, {"Alipay HK 2088123412341234", "alipayhk:2088123412341234"},
		{"WeChat Pay HK:oUpF8uMuAJO_M2pxb1Q9zNjWeS6o", "wechatpayhk:oUpF8uMuAJO_M2pxb1Q9zNjWeS6o"}, {"微信支付香港/oUpF8uMuAJO_M2pxb1Q9zNjWeS6o", "wechatpayhk:oUpF8uMuAJO_M2pxb1Q9zNjWeS6o"},
		{"GCash 0917 123 4567", "gcash:09171234567"}, {"Kakao Pay: +82 10-1234-5678", "kakaopay:01012345678"},
		{"Some New Pay:0812345678", "somenewpay:0812345678"}, {"48060001/0812345678", "48060001:0812345678"}, {"某某钱包:0812345678", "某某钱包:0812345678"},
	})
	testRefused(t, risk.KindWallet, []refusedCase{
		{"0812345678", "does not specify a chain"},
		{"wallet:0812345678", "no valid operator name"}, {"钱包编号:0812345678", "no valid operator name"}, {"null:0812345678", "no valid operator name"},
		{"kplus:", "no valid wallet number"}, {"kplus:null", "no valid wallet number"}, {"kplus:081****678", "no valid wallet number"}, {"kplus:12", "no valid wallet number"},
		{"kplus:8.12346E+09", "spreadsheet"},
		{"xpr:r4HguWvZbBaee4P9SPUW6SJUoHGxuK4frL", "does not know"}, {"bitcon:abcdefgh", "does not know"},
		{"192.168.0.1:80800", "no valid operator name"}, {"2026/12/23", "does not"}, {"12:30:45", "does not"}, {"00:1a:2b:3c:4d:5e", "no valid operator name"}, {"2001:db8::1", "does not"},
	})
}

func TestPlaceholderWallets(t *testing.T) {
	for raw, isPlaceholder := range map[string]bool{"kplus:0000000000": true, "kplus:1111111111": true, "kplus:081xxxx678": true, "kplus:0812345678": false,
		"eth:0x0000000000000000000000000000000000000000": true, "near:1111111111": false} {
		if s, err := token.Normalise(risk.KindWallet, raw); err != nil || (token.WhyNonIdentifying(s) == token.Placeholder) != isPlaceholder {
			t.Errorf("%s: %v, %v", raw, token.WhyNonIdentifying(s), err)
		}
	}
}

// A wallet blacklisted by the first release is found under every spelling of its operator.
func TestWalletsListedByFirstReleaseAreFound(t *testing.T) {
	directory := &risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060001"}, {Name: "K PLUS"}, {Name: "泰农钱包"}}},
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060002"}, {Name: "MY NEW PAY"}, {Name: "SOL"}}},
	}}
	hasher := token.NewHasher(token.NewKey(1, secretFilledWith(1)))
	for _, ring := range []*token.Keyring{keyringWithEpochs(t, 1), keyringWithEpochs(t, 1).ForProtocol(3), keyringWithEpochs(t, 1).ForProtocol(3).WithCodes(token.NewCodes(directory, 0))} {
		for listed, checkedSpellings := range map[string][]string{
			"kplus:0812345678":      {"kplus:0812345678", "K PLUS 0812345678", "k-plus:0812345678"},
			"k-plus:0812345678":     {"kplus:0812345678", "K PLUS 0812345678", "k-plus:0812345678"},
			"kplus:+66812345678":    {"kplus:0812345678", "kplus:+66812345678"},
			"kplus:66812345678":     {"kplus:0812345678", "kplus:66812345678"},
			"tng:60123456789":       {"tng:60123456789"},
			"kplus:081-234-5678":    {"kplus:081-234-5678"},
			"my-new-pay:0812345678": {"my-new-pay:0812345678"},
			"ecny:0022000012345678": {"数字人民币:0022000012345678"},
		} {
			legacyForm, err := token.NormaliseLegacy(risk.KindWallet, listed)
			if err != nil || legacyForm.Value != listed {
				t.Fatalf("the first release computed %q from %q, %v", legacyForm.Value, listed, err)
			}
			for _, raw := range checkedSpellings {
				got, err := ring.AppendLookups(nil, risk.KindWallet, raw, token.ScopesInUse{}) // AppendLookups returns the tokens to look up
				if err != nil || !slices.Contains(got, risk.TokenLookup{Kind: risk.KindWallet, Epoch: 1, Token: hasher.Token(risk.KindWallet, listed)}) {
					t.Errorf("%q does not find %q (%v)", raw, listed, err)
				}
			}
		}
	}
}

func TestDirectoryDefinesWalletOperators(t *testing.T) {
	codes := token.NewCodes(&risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060001"}, {Name: "K PLUS"}, {Name: "泰农钱包"}}},
		{Kinds: 1 << risk.KindAccount, Names: []risk.InstitutionName{{Name: "48060002"}, {Name: "MY NEW PAY"}, {Name: "SOL"}}},
	}}, 0)
	ring := keyringWithEpochs(t, 1).ForProtocol(3).WithCodes(codes)
	for _, spellings := range [][]string{
		{"48060001:0812345678", "48060001/0812345678", "kplus:0812345678", "K PLUS 0812345678", "泰农钱包:0812345678", "开泰银行:0812345678"},
		{"48060002:0812345678", "my-new-pay:0812345678", "My New Pay:0812345678"},
		{"sol:GiXWF1nR5F3rcEJGmGZRAfFNn76TaT8c6WHB8t8TRYSi", "solana:GiXWF1nR5F3rcEJGmGZRAfFNn76TaT8c6WHB8t8TRYSi"},
	} {
		want, err := ring.TokenForListing(risk.KindWallet, spellings[0]) // TokenForListing returns the token for a new listing
		if err != nil {
			t.Fatal(err)
		}
		for _, raw := range spellings {
			if got, err := ring.TokenForListing(risk.KindWallet, raw); err != nil || got != want {
				t.Errorf("%q and %q get different listings (%v)", raw, spellings[0], err)
			}
		}
	}
	for value, want := range map[string]token.CodeState{"kplus:0812345678": token.CodeKnown, "ecny:0022000012345678": token.CodeKnown, "btc:1NHguWvZbB6eeNP9SPCWhSJCoHGxuKN71L": token.CodeKnown,
		"48060002:0812345678": token.CodeKnown, "kplsu:0812345678": token.CodeUnknown} {
		if state, _ := codes.StateOf(risk.KindWallet, value); state != want {
			t.Errorf("%q: the state of its code is %d; want %d", value, state, want)
		}
	}
}

func TestNormalisedWalletNeedsOneAllocation(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector allocates")
	}
	ring, dst := keyringWithEpochs(t, 1).ForProtocol(3), make([]risk.TokenLookup, 0, 16)
	if allocs := testing.AllocsPerRun(100, func() { dst, _ = ring.AppendLookups(dst[:0], risk.KindWallet, "kplus:0812345678", token.ScopesInUse{}) }); allocs > 1 {
		t.Errorf("got %v allocations, want at most 1", allocs)
	}
}
