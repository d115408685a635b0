package token

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestLacksID(t *testing.T) {
	for _, c := range []struct {
		kind  risk.Kind
		value string
		want  bool
	}{
		{risk.KindWallet, "wechatpay:wx5e6f7a8b1a2b3c4d.null", true},
		{risk.KindWallet, "alipay:2021004100000001.Undefined", true},
		{risk.KindWallet, "wechatpay:wx5e6f7a8b1a2b3c4d.", true},
		{risk.KindWallet, "wechatpay:wx5e6f7a8b1a2b3c4d.0", true},
		{risk.KindWallet, "wechatpay:wx5e6f7a8b1a2b3c4d.oRt4Kq8-NbZc_7XvLm3Ys_null", false},
		{risk.KindDevice, "d41d8cd98f00b204e9800998ecf8427e", true},
		{risk.KindDevice, "idfa:9F89C84A559F573636A47FF8DAED0D33", true},
		{risk.KindDevice, "a8f5f167f44f4964", false},
		{risk.KindDevice, "build-1.2.0", false},
		{risk.KindAccount, "shop-customer/d41d8cd98f00b204e9800998ecf8427e", true},
		{risk.KindAccount, "shop-customer/C100", false},
		{risk.KindDomain, "example.none", false},
	} {
		if got := LacksID(c.kind, c.value); got != c.want {
			t.Errorf("%s %s: got %v, want %v", c.kind, c.value, got, c.want)
		}
		if allocations := testing.AllocsPerRun(10, func() { LacksID(c.kind, c.value) }); allocations > 0 {
			t.Errorf("%s %s: %v allocations", c.kind, c.value, allocations)
		}
	}
}

func TestIsRawName(t *testing.T) {
	for value, want := range map[string]bool{"name/张伟": true, " NAME/Sam Carter": true, "ｎａｍｅ／张伟": true, "11010519491231002X": false} {
		if got := IsRawName(risk.KindPerson, value); got != want {
			t.Errorf("%s: got %v, want %v", value, got, want)
		}
	}
}
