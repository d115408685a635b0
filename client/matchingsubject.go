package client

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// MatchingSubject is like [Client.ListedSubject], and adds the tokens of the IP ranges and domains that contain
// the identifier. Only the added tokens have a kind and a scope.
func (c *Client) MatchingSubject(ctx context.Context, kind risk.Kind, raw string) (*apiv1.Subject, error) {
	subject, err := c.ListedSubject(ctx, kind, raw)
	if err != nil {
		return nil, err
	}
	keys, err := c.Keyring(ctx)
	if err != nil {
		return nil, err
	}
	lookups, _ := keys.widerTokens(kind, raw) // a value that only the first release accepted has none
	for _, l := range lookups {
		scope := &apiv1.Scope{Family: uint32(l.Scope.Family), Length: uint32(l.Scope.Length)}
		subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Kind: l.Kind.String(), Scope: scope, Epoch: uint32(l.Epoch), Token: l.Token[:]})
	}
	return subject, nil
}
