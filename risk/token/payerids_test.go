package token_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// These tests hold the spellings that docs/integrate/china.md recommends. All ids are made up.

const (
	weChatApp    = "wx1a2b3c4d5e6f7a8b"
	weChatOpenID = "oQk7Rt2-LmZa_9XcVb4NpYs1HdEw"
	alipayUserID = "2088402915736184"
	alipayOpenID = "2021004100000001.061bQ7xKe2-TmWd9LsYv4RnHc8_ZpUa3GfJo5NiEqB1tXy0"
	unionPayUser = "48021000.Zk3_q8Lw+Tn5RbYc1HxVgA=="
)

func TestPayerIDsAgreeInEachNameOfTheProvider(t *testing.T) {
	for _, provider := range []struct{ names, id string }{
		{"wechatpay WeChatPay wechat weixin 微信 微信支付", weChatApp + "." + weChatOpenID},
		{"alipay Alipay 支付宝", alipayUserID},
		{"alipay Alipay 支付宝", alipayOpenID},
		{"unionpay UnionPay 云闪付 银联云闪付", unionPayUser},
	} {
		names := strings.Fields(provider.names)
		want := names[0] + ":" + provider.id
		for _, name := range names {
			testAccepted(t, risk.KindWallet, []acceptedCase{{name + ":" + provider.id, want}, {name + "：" + provider.id, want}})
		}
		if s, _ := token.Normalise(risk.KindWallet, want); token.WhyNonIdentifying(s) != token.Identifying {
			t.Errorf("%s counts as a placeholder", want)
		}
	}
}

func TestPayerIDsThatDifferInCaseShareNoToken(t *testing.T) {
	ring := keyringWithEpochs(t, 1).ForProtocol(risk.ProtocolVersion)
	for _, id := range []string{"wechatpay:" + weChatApp + "." + weChatOpenID, "alipay:" + alipayOpenID, "unionpay:" + unionPayUser} {
		seen := map[risk.TokenLookup]string{}
		for _, spelling := range []string{id, strings.ToLower(id), strings.ToUpper(id)} {
			lookups, err := ring.AppendLookups(nil, risk.KindWallet, spelling, token.ScopesInUse{})
			if err != nil || len(lookups) == 0 {
				t.Fatalf("%s: %d tokens, %v", spelling, len(lookups), err)
			}
			for _, lookup := range lookups {
				if other, isSeen := seen[lookup]; isSeen && other != spelling {
					t.Errorf("%s and %s share a token", spelling, other)
				}
				seen[lookup] = spelling
			}
		}
	}
}

func TestPayerIDsStayUnchangedBehindAnAppID(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		raw := "wechatpay:" + weChatApp + "." + rapid.StringMatching(`o[A-Za-z0-9_-]{27}`).Draw(t, "openid")
		if s, err := token.Normalise(risk.KindWallet, raw); err != nil || s.Value != raw {
			t.Fatalf("%s: got %q, %v", raw, s.Value, err)
		}
	})
}

func TestPayerIDsInSpellingsThatTheManualWarnsOf(t *testing.T) {
	const withoutDigit = "oQkxRtb-LmZa_uXcVbeNpYsiHdEw"
	const withApp = "wechatpay:" + weChatApp + "." + withoutDigit
	testAccepted(t, risk.KindWallet, []acceptedCase{{withApp, withApp}})
	testRefused(t, risk.KindWallet, []refusedCase{
		{"wechatpay:" + withoutDigit, "no valid wallet number"},
		{"wechatpay:" + weChatApp + "/" + weChatOpenID, "no valid wallet number"},
		{"unionpay:" + strings.ReplaceAll(unionPayUser, "_", "/"), "no valid wallet number"},
		{"alipay:159****5620", "no valid wallet number"},
	})
	const folded = "WECHAT/OQK7RT2LMZA_9XCVB4NPYS1HDEW"
	testAccepted(t, risk.KindAccount, []acceptedCase{{"wechat/" + weChatOpenID, folded}, {"wechat/" + strings.ToLower(weChatOpenID), folded}})
}
