package serving

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

func TestContainsPersonalIdentifier(t *testing.T) {
	for text, want := range map[string]bool{
		"":                                    false,
		"called 13800138000":                  true,
		"called 138 0013 8000, no answer":     true,
		"card 4111-1111-1111-1111.":           true,
		"mail to li.ming@example.com":         true,
		"号码13800138000已停机":                    false, // no space before the number; only package risk/mask finds it
		"case 2026-12-22 10:02, dispute 4853": false,
		"ARN 74537604221222222222222":         false,
		"called 13*******00":                  false,
		"refund 995000 of order 20261222001":  false,
	} {
		if got := ContainsPersonalIdentifier(text); got != want {
			t.Errorf("ContainsPersonalIdentifier(%q) = %t, want the opposite", text, got)
		}
	}
}

// A search of stored answers needs a token for each key, because old answers used older keys.
func TestExactTokensReturnsOnePerKey(t *testing.T) {
	secrets := []TokenKey{{Epoch: 1, Secret: [32]byte{1}}, {Epoch: 2, Secret: [32]byte{2}}, {Epoch: 3, Secret: [32]byte{3}}}
	keys := NewKeys(secrets, nil)
	got, err := keys.ExactTokens(risk.KindPhone, "138 0013 8000")
	if err != nil {
		t.Fatal(err)
	}
	for i, secret := range secrets {
		ring, err := token.NewKeyring(token.NewKey(secret.Epoch, secret.Secret))
		if err != nil {
			t.Fatal(err)
		}
		tokens, err := ring.AppendLookups(nil, risk.KindPhone, "13800138000", token.ScopesInUse{}) // computes the tokens
		if err != nil || len(got) != len(secrets) || got[i] != tokens[0] {
			t.Errorf("epoch %d: got %v, want it to include %v (error %v)", secret.Epoch, got, tokens, err)
		}
	}
	if _, err := keys.ExactTokens(risk.KindIP, "300.1.1.1"); err == nil {
		t.Error("300.1.1.1 was accepted as an address")
	}
}
