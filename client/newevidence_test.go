package client

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

func TestExceptionOnFailoverYieldsToLaterListing(t *testing.T) {
	lookup := &risk.TokenLookup{Kind: risk.KindMerchant, Token: risk.Token{1}}
	secondToken := duty.SecondToken(lookup.Token)
	answer := &apiv1.CheckResponse{Reasons: []*apiv1.Reason{{Listing: "8.0", Advice: "deny"}}}
	for _, c := range []struct {
		advice string
		leaf   uint64
		yields bool
	}{{"delay_settlement", 7, true}, {"delay_settlement", 8, false}, {"allow", 0, false}, {"allow", 7, true}, {"allow", 8, false}} {
		set := &ownExceptions{}
		if err := set.addPart(&apiv1.ExceptionsPart{Groups: []*apiv1.ExceptionGroup{
			{Kind: "merchant", Advice: c.advice, ExpiresAtMs: 2, ListedAtLeaf: c.leaf, Tokens: lookup.Token[:]},
			{Kind: "merchant", Advice: "deny", ExpiresAtMs: 2, ListedAtLeaf: 8, Tokens: secondToken[:], Reporter: "us", Second: true},
		}}); err != nil {
			t.Fatal(err)
		}
		set.sortTokens()
		manual, applier := set.find(lookup, 1), exceptionApplier{keys: &Keyring{hasDuties: true}}
		if applier.hasNewListing(answer, 0, manual) != c.yields || (set.findSecond(lookup, manual, 1) != nil) != c.yields {
			t.Errorf("%s since leaf %d: want yielding to be %t", c.advice, c.leaf, c.yields)
		}
	}
}
