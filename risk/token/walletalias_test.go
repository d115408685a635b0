package token

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestWalletAliasFindsTheKnownOperator(t *testing.T) {
	ring, released := testKeyring(t, walletAliasProtocol), testKeyring(t, walletAliasProtocol-1)
	for raw, known := range map[string]string{
		"WeChat港币钱包:61234567":           "WeChat Pay HK:61234567",
		"WeChat Pay HKD:+852 6123 4567": "WeChat Pay HK:61234567",
		"微信（港币钱包）:61234567":             "WeChat Pay HK:61234567",
		"微信(港币钱包) 61234567":             "WeChat Pay HK:61234567",
		"支付宝港币钱包/91234567":              "AlipayHK:91234567",
		"PayMe by HSBC:91234567":        "payme:91234567",
		"Boost (Malaysia):0123456789":   "boost:0123456789",
		"拍住赏:91234567":                  "Tap & Go:91234567",
	} {
		listed, err := ring.TokenForListing(risk.KindWallet, known)
		if err != nil {
			t.Fatal(err)
		}
		s, err := Normalise(risk.KindWallet, raw)
		if err != nil {
			t.Fatal(err)
		}
		before, after := released.AppendSubjectLookups(nil, s, ScopesInUse{}), ring.AppendSubjectLookups(nil, s, ScopesInUse{})
		if slices.Contains(before, listed) || !slices.Contains(after, listed) {
			t.Errorf("%s must find %s from protocol %d on, and not before", raw, known, walletAliasProtocol)
		}
		if !slices.Equal(before, after[:len(before)]) || released.ListSubject(s) != ring.ListSubject(s) ||
			ring.PlainTokens(s) != nil || slices.Contains(ring.ReplacedTokens(s), listed) {
			t.Errorf("the tokens of %s have changed", raw)
		}
	}
}

var ordinaryWallets = []string{"wechatpayhk:61234567", "boost:0123456789", "48060001:0812345678", "eth:0x0123456789abcdef0123456789abcdef01234567"}

func TestOrdinaryWalletsHaveNoAlias(t *testing.T) {
	for _, raw := range append([]string{"微信:61234567", "K PLUS (0812345678)", "Alipay (HK):91234567"}, ordinaryWallets...) {
		s, err := Normalise(risk.KindWallet, raw)
		if err != nil || s.WalletAlias() != "" {
			t.Errorf("%s: alias %q, error %v", raw, s.WalletAlias(), err)
		}
		if slices.Contains(ordinaryWallets, raw) && testing.AllocsPerRun(10, func() { s.recordWalletAlias(raw) }) > 0 {
			t.Errorf("%s: looking for an alias allocates", raw)
		}
	}
}

func BenchmarkWalletLookups(b *testing.B) {
	ring, dst := testKeyring(b, risk.ProtocolVersion), make([]risk.TokenLookup, 0, 64)
	for _, raw := range ordinaryWallets {
		b.Run(raw, func(b *testing.B) {
			for b.Loop() {
				_, _ = ring.AppendLookups(dst, risk.KindWallet, raw, ScopesInUse{})
			}
		})
	}
}
