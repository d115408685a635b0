package registry

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/store"
)

// Tokens serves the keys with which clients hash identifiers into tokens. Its callers are the
// institutions that this node serves, and auditors.
type Tokens struct {
	apiv1.UnimplementedTokensServer
	*env.Env
	store *store.Store
	keys  *serving.Keys
}

// NewTokens returns a Tokens service.
func NewTokens(e *env.Env, st *store.Store, keys *serving.Keys) *Tokens {
	return &Tokens{Env: e, store: st, keys: keys}
}

// Keyring returns the keys currently in use. There are two during a key rotation.
func (t *Tokens) Keyring(ctx context.Context, _ *apiv1.KeyringRequest) (*apiv1.KeyringResponse, error) {
	response, err := t.keys.Keyring(t.store, t.Caller(ctx).Institution == t.Institution())
	if err != nil {
		return nil, env.InternalError(err)
	}
	return response, nil
}
