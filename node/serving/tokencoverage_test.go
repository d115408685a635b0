package serving

import (
	"testing"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// A scope is a size of IP range, or a level of parent domain, that some blacklist entry uses. A query
// covers all listings if it has a token for each scope. Here the scopes last changed at ledger size 100.
// ledgerSize is the size at which the query's tokens were computed.
func TestCoversAllListings(t *testing.T) {
	newSubject := func(kind risk.Kind, epochs ...risk.Epoch) check.Subject {
		s := check.Subject{Kind: kind}
		for _, e := range epochs {
			s.Asked = append(s.Asked, risk.TokenLookup{Kind: kind, Epoch: e}) // the tokens to look up
		}
		return s
	}
	allScopes, noScopes := token.AllScopes(), token.ScopesInUse{}
	severalNames := []risk.InstitutionCodeEntry{{Names: []risk.InstitutionName{{Name: "0102"}, {Name: "嘉联"}}}}
	for name, c := range map[string]struct {
		subject    check.Subject
		ledgerSize uint64
		scopes     token.ScopesInUse
		codes      []risk.InstitutionCodeEntry
		want       bool
	}{
		"an IP address, if no scope was added since the query": {newSubject(risk.KindIP, 1, 2), 100, allScopes, severalNames, true},
		"a phone with tokens of both keys":                     {newSubject(risk.KindPhone, 1, 2), 99, allScopes, severalNames, true},
		"a phone with a token of the older key only":           {newSubject(risk.KindPhone, 1), 99, noScopes, nil, false},
		"an IP address, if prefixes are listed":                {newSubject(risk.KindIP, 1, 2), 99, allScopes, nil, false},
		"an IP address, if no prefix is listed":                {newSubject(risk.KindIP, 1, 2), 99, noScopes, nil, true},
		"an e-mail, if domains are listed":                     {newSubject(risk.KindEmail, 1, 2), 99, allScopes, nil, false},
		"a merchant whose acquirer has one code":               {newSubject(risk.KindMerchant, 1, 2), 99, allScopes, severalNames[:0], true},
		"a merchant whose acquirer has several names":          {newSubject(risk.KindMerchant, 1, 2), 99, noScopes, severalNames, false},
	} {
		k := NewKeys(nil, nil)
		// The low bits of ScopesVersion hold the ledger size. The 3 in the high bits must be ignored.
		k.current.Store(&KeyState{ScopesVersion: 3<<overrideScopesShift | 100, Scopes: c.scopes, keys: []TokenKey{{Epoch: 1}, {Epoch: 2}},
			directory: &risk.InstitutionCodes{List: c.codes}})
		if got := k.CoversAllListings([]check.Subject{c.subject}, c.ledgerSize); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
