package client_test

import (
	"context"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func (n *fakeNode) PutOverride(_ context.Context, in *apiv1.Override) (*apiv1.OverridesResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.overrides = append(n.overrides, in)
	return &apiv1.OverridesResponse{Overrides: n.overrides}, nil
}

// PutOverride stores an exception, which is our own advice about an identifier. An exception for a
// placeholder value or a huge IP range would apply to many unrelated payments.
func TestPutOverrideRejectsSharedValue(t *testing.T) {
	p := newPKI(t)
	n := p.startNode(t, nil)
	c := dialNode(t, p, n.address, "")
	for _, test := range []struct {
		kind             risk.Kind
		value, wantError string // wantError is a prefix; empty means success
	}{
		{risk.KindIP, "0.0.0.0/0", "ip: the range covers many"},
		{risk.KindIP, "203.0.0.0/8", "ip: the range covers many"},
		{risk.KindIP, "2001::/16", "ip: the range covers many"},
		{risk.KindDomain, "com", "domain: is a suffix below which anybody can register"},
		{risk.KindDomain, "qq.com", "domain: is a public mail provider; list the mailboxes one by one"},
		{risk.KindDevice, "NULL", "device: is a placeholder for a missing value"},
		{risk.KindDevice, "00000000", "device: is a placeholder for a missing value"},
		{risk.KindIP, "203.0.0.0/16", ""},
		{risk.KindDomain, "shop.example", ""},
	} {
		e := client.Exception{Kind: test.kind, Value: test.value, Advice: risk.Deny, Until: time.Now().Add(time.Hour), Comment: "case 17"}
		countBefore := len(n.overrides)
		_, err := c.PutOverride(t.Context(), e)
		switch {
		case test.wantError == "" && err != nil:
			t.Errorf("%s: got %v", test.value, err)
		case test.wantError != "" && (err == nil || !strings.HasPrefix(err.Error(), test.wantError) || !strings.Contains(err.Error(), "--anybody") || len(n.overrides) != countBefore):
			t.Errorf("%s: got %v, want %q", test.value, err, test.wantError)
		}
		e.Anybody = true // permits values that many people share
		if _, err := c.PutOverride(t.Context(), e); err != nil {
			t.Errorf("%s is refused although Anybody is set: %v", test.value, err)
		}
	}
}
