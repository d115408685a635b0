package list

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestMatchedRange(t *testing.T) {
	for _, test := range []struct {
		kind             risk.Kind
		raw, scope, want string
	}{
		{risk.KindIP, "203.0.113.9", "ipv4/28", "203.0.113.0/28"},
		{risk.KindIP, "2001:db8::1", "ipv6/32", "2001:db8::/32"},
		{risk.KindIP, "203.0.113.16/30", "ipv4/24", "203.0.113.0/24"},
		{risk.KindDomain, "Pay.Shop.example.com", "domain/2", "example.com"},
		{risk.KindEmail, "a@mail.example.com", "domain/2", "example.com"},
		{risk.KindURL, "https://u@pay.example.com:8443/a@b", "domain/2", "example.com"},
		{risk.KindIP, "203.0.113.9", "exact", "exact"},
	} {
		if got := matchedRange(test.kind, test.raw, test.scope); got != test.want {
			t.Errorf("%s %s in scope %s: got %q, want %q", test.kind, test.raw, test.scope, got, test.want)
		}
	}
}
