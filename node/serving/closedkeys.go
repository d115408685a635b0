package serving

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// A customer may not pay while both token keys are open. So while a rule looks back to a closed key, the counters also
// get the tokens of raw identifiers under that key. They are neither looked up nor stored.

// maxClosedKeys bounds the hashing in a network that has rotated its key often.
const maxClosedKeys = 4

func (k *Keys) loadClosed(state *KeyState, network *risk.Network) error {
	rings, err := k.rings()
	if err != nil || network == nil {
		return err
	}
	oldestOpen, _ := state.Epochs()
	for epoch := oldestOpen - 1; epoch > 0 && len(state.closed) < maxClosedKeys; epoch-- {
		i := slices.IndexFunc(k.secrets, func(key TokenKey) bool { return key.Epoch == epoch })
		if i < 0 {
			break
		}
		state.closed = append(state.closed, rings[i].ForProtocol(network.Protocol).WithCodes(state.codes))
		state.closedKeys = append(state.closedKeys, k.secrets[i])
	}
	return nil
}

// addClosedTokens fills in the query's field Closed.
func (scratch *checkScratch) addClosedTokens(keys *KeyState) {
	for i := range scratch.decoded.subjects {
		start := len(scratch.tokens)
		if subject := &scratch.decoded.subjects[i]; subject.isRaw() {
			for _, ring := range keys.closed {
				scratch.tokens, _ = ring.AppendLookups(scratch.tokens, subject.kind, subject.value, keys.checkScopes) // an unreadable value has been noted
			}
		}
		scratch.query.Closed = append(scratch.query.Closed, scratch.tokens[start:])
	}
}
