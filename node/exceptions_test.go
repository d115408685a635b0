package node

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// An exception replaces the node's advice, here for an IP prefix. The API calls it an override.
// Clients send IP addresses as hashes (tokens), one for each prefix length (scope) that their
// keyring lists. So an exception with a new prefix length requires a new keyring, and checks that
// use the old one are rejected.
func TestNewExceptionScopeInvalidatesKeyring(t *testing.T) {
	node := newTestNode(t)
	ownCaller, otherCaller := node.creds.Identity, identity.Identity{Institution: "other", Role: identity.RoleMember}
	keyringBefore, err := node.keys.Keyring(node.store, true)
	if err != nil {
		t.Fatal(err)
	}
	check := func(caller identity.Identity, scopesVersion uint64) codes.Code {
		_, err := node.newChecks().Answer(t.Context(), &apiv1.CheckRequest{ScopesVersion: scopesVersion,
			Subjects: []*apiv1.Subject{{Kind: "ip", Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16), Scope: &apiv1.Scope{Family: 1, Length: 32}}}}}}, caller)
		return status.Code(err)
	}
	addException := func(prefix string) {
		t.Helper()
		listingToken, err := node.keys.Current().Ring.TokenForListing(risk.KindIP, prefix)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := node.features.exceptions.PutOverride(t.Context(), &apiv1.Override{Kind: "ip", Advice: "deny", Comment: "our own", Scope: wire.Scope(listingToken.Scope),
			ExpiresAtMs: node.at.Add(time.Hour).UnixMilli(), Tokens: []*apiv1.AskedListing{{Epoch: uint32(listingToken.Epoch), Token: listingToken.Token[:]}}}); err != nil {
			t.Fatal(err)
		}
	}
	addException("203.0.113.0/24")
	keyringAfter, _ := node.keys.Keyring(node.store, true)
	otherKeyring, _ := node.keys.Keyring(node.store, false)
	for name, tc := range map[string]struct {
		caller  identity.Identity
		version uint64
		want    codes.Code
	}{
		"the keyring from before the exception":                 {ownCaller, keyringBefore.ScopesVersion, codes.FailedPrecondition},
		"the keyring from after the exception":                  {ownCaller, keyringAfter.ScopesVersion, codes.OK},
		"another institution, whose keyring has no such scopes": {otherCaller, otherKeyring.ScopesVersion, codes.OK},
	} {
		if got := check(tc.caller, tc.version); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
	if len(keyringAfter.Scopes) != len(keyringBefore.Scopes)+1 || len(otherKeyring.Scopes) != len(keyringBefore.Scopes) || otherKeyring.ScopesVersion != keyringBefore.ScopesVersion {
		t.Errorf("got own scopes %v, and other scopes %v with version %d; want only the own keyring to change", keyringAfter.Scopes, otherKeyring.Scopes, otherKeyring.ScopesVersion)
	}
	addException("203.0.114.0/24")
	if got := check(ownCaller, keyringAfter.ScopesVersion); got != codes.OK {
		t.Errorf("after a second exception with the same scope, the keyring is too old: %v", got)
	}
}
