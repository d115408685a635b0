package exceptions

import (
	"fmt"
	"os"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// The scope of an exception is the number of labels in its domain, or the prefix length of its IP
// range. Clients of the first release do not send a scope.
func TestExceptionWithoutScopeCoversItsDomain(t *testing.T) {
	for _, domain := range []string{"shop.example", "shop.evil.example.com", "a.b.c.d.e.f.g.h.shop.example"} {
		node := newTestNode(t)
		listingToken, err := node.keyring().TokenForListing(risk.KindDomain, domain)
		if err != nil {
			t.Fatal(err)
		}
		withoutScope := &apiv1.Override{Kind: "domain", Advice: "deny", Comment: "old", ExpiresAtMs: node.now.Add(time.Hour).UnixMilli(), Tokens: []*apiv1.AskedListing{{Epoch: uint32(listingToken.Epoch), Token: listingToken.Token[:]}}}
		if _, err := node.PutOverride(t.Context(), withoutScope); err != nil {
			t.Fatal(err)
		}
		if verdict := node.checkPayee("domain", domain); verdict.Advice != risk.Deny {
			t.Errorf("%s: got %s, want deny", domain, verdict.Advice)
		}
	}
}

func TestExceptionAppliesWithEmptyBlacklist(t *testing.T) {
	for name, c := range map[string]struct {
		kind                risk.Kind
		value, checkedValue string
	}{
		"a range":                     {risk.KindIP, "203.0.113.0/24", "203.0.113.9"},
		"a single address":            {risk.KindIP, "203.0.113.9", "203.0.113.9"},
		"an IPv6 range":               {risk.KindIP, "2001:db8::/48", "2001:db8::7"},
		"a domain":                    {risk.KindDomain, "shop.example", "shop.example"},
		"a subdomain":                 {risk.KindDomain, "shop.example", "a.b.shop.example"},
		"a domain of 5 labels":        {risk.KindDomain, "a.b.c.shop.example", "a.b.c.shop.example"},
		"a phone, which has no scope": {risk.KindPhone, "+8613800138000", "+8613800138000"},
		"a /9 range":                  {risk.KindIP, "11.0.0.0/9", "11.1.2.3"},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			node.addException(c.kind, c.value, risk.Deny)
			if verdict := node.checkPayee(c.kind.String(), c.checkedValue); verdict.Advice != risk.Deny {
				t.Errorf("%s: got %s, want deny", c.checkedValue, verdict.Advice)
			}
			node.mustOpen() // restart
			if verdict := node.checkPayee(c.kind.String(), c.checkedValue); verdict.Advice != risk.Deny {
				t.Errorf("after a restart %s: got %s, want deny", c.checkedValue, verdict.Advice)
			}
		})
	}
}

// The first release stored exceptions without their scope.
func TestLegacyExceptionWithoutScopeIsFound(t *testing.T) {
	for name, c := range map[string]struct{ kind, value string }{
		"address":                {"ip", "203.0.113.9"},
		"IPv6 address":           {"ip", "2001:db8::7"},
		"domain of two labels":   {"domain", "shop.example"},
		"domain of three labels": {"domain", "www.shop.example"},
	} {
		t.Run(name, func(t *testing.T) {
			node := newTestNode(t)
			kind, _ := risk.ParseKind(c.kind)
			tokens, err := node.keyring().AppendLookups(nil, kind, c.value, token.AllScopes())
			if err != nil {
				t.Fatal(err)
			}
			text := fmt.Sprintf(`[{"kind": %q, "epoch": 1, "token": %q, "advice": "deny", "expires_at_ms": %d, "comment": "c"}]`,
				c.kind, risk.ID(tokens[0].Token), node.now.Add(time.Hour).UnixMilli())
			if err := os.WriteFile(node.overridesFile(), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := node.open(); err != nil {
				t.Fatal(err)
			}
			if verdict := node.checkPayee(c.kind, c.value); verdict.Advice != risk.Deny {
				t.Errorf("got %s, want deny", verdict.Advice)
			}
		})
	}
}

// An epoch is the lifetime of a hash key. An exception is stored only for the epochs that were open
// when it was created. CountWithoutNewestToken takes an older and a newer epoch. It counts the exceptions
// that are stored only for the older epoch.
func TestExceptionsOfOldEpochAreCounted(t *testing.T) {
	node := newTestNode(t)
	node.addException(risk.KindPhone, "+8613800138000", risk.Deny)
	node.addException(risk.KindPhone, "+8613800138001", risk.Deny)
	if got := node.CountWithoutNewestToken(1, 1); got != 0 {
		t.Errorf("with one epoch: got %d, want 0", got)
	}
	node.epochs.Live = append(node.epochs.Live, risk.OpenEpoch{Epoch: 2})
	if got := node.CountWithoutNewestToken(1, 2); got != 2 {
		t.Errorf("after opening a new epoch: got %d, want 2", got)
	}
	node.addExceptionInAllEpochs(risk.KindPhone, "+8613800138000")
	node.addExceptionInAllEpochs(risk.KindPhone, "+8613800138009")
	if got := node.CountWithoutNewestToken(1, 2); got != 1 {
		t.Errorf("after recreating one exception and adding another: got %d, want 1", got)
	}
	node.now = node.now.Add(2 * time.Hour)
	if got := node.CountWithoutNewestToken(1, 2); got != 0 {
		t.Errorf("after expiry: got %d, want 0", got)
	}
}
