package serving

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Keyring returns the keys and scopes that a client needs to compute tokens, the keyed hashes of
// identifiers. A scope is an address prefix length or a parent domain level that some listing uses,
// or by which payments are counted. isOwn is true if the client belongs to the institution that runs this node.
func (k *Keys) Keyring(st *store.Store, isOwn bool) (*apiv1.KeyringResponse, error) {
	state := k.Current()
	keyring := &apiv1.KeyringResponse{ScopesVersion: state.ScopesVersion, AcceptsMarks: true}
	for _, key := range state.keys {
		keyring.Keys = append(keyring.Keys, &apiv1.TokenKey{Epoch: uint32(key.Epoch), Secret: key.Secret[:]})
	}
	for _, key := range state.closedKeys {
		keyring.ClosedKeys = append(keyring.ClosedKeys, &apiv1.TokenKey{Epoch: uint32(key.Epoch), Secret: key.Secret[:]})
	}
	network, err := st.Network()
	if err != nil {
		return nil, err
	}
	if network != nil {
		keyring.Protocol = network.Protocol
	}
	scopes, err := st.Scopes()
	if err != nil {
		return nil, err
	}
	for _, count := range scopes.Counts {
		keyring.Scopes = append(keyring.Scopes, wire.Scope(count.Scope))
	}
	if state.codes != nil {
		keyring.InstitutionCodes = wire.InstitutionCodes(state.directory)
	}
	addScopes(keyring, check.CountedScopes())
	state.adaptKeyringToClient(isOwn, keyring)
	return keyring, nil
}

// adaptKeyringToClient adapts a keyring to its client. A client of this node's institution also gets the scopes
// that only the institution's local overrides use. The upper bits of the keyring's ScopesVersion count
// those scopes. For other clients, these bits are cleared.
func (s *KeyState) adaptKeyringToClient(isOwn bool, keyring *apiv1.KeyringResponse) {
	if !isOwn {
		keyring.ScopesVersion &= 1<<overrideScopesShift - 1
		return
	}
	addScopes(keyring, s.overrideScopes)
}

// addScopes adds the scopes that a keyring does not have yet.
func addScopes(keyring *apiv1.KeyringResponse, scopes []risk.Scope) {
	for _, scope := range scopes {
		if !slices.ContainsFunc(keyring.Scopes, func(existing *apiv1.Scope) bool { return wire.ScopeOf(existing) == scope }) {
			keyring.Scopes = append(keyring.Scopes, wire.Scope(scope))
		}
	}
}
