package serving

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// A customer may not pay while both token keys are open. So while a rule looks back to a closed key, the counters also
// get the tokens under that key, which the node computes or the caller sends. They are neither looked up nor stored.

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
		subject := &scratch.decoded.subjects[i]
		for j := 0; subject.isRaw() && j < len(keys.closed); j++ {
			scratch.tokens, _ = keys.closed[j].AppendLookups(scratch.tokens, subject.kind, subject.value, keys.checkScopes) // an unreadable value has been noted
		}
		_, closed := keys.cutClosed(scratch.decoded.tokens[subject.tokenStart:subject.tokenEnd])
		scratch.tokens = append(scratch.tokens, closed...)
		scratch.query.Closed = append(scratch.query.Closed, scratch.tokens[start:])
	}
}

// cutClosed splits off the tokens of closed keys, which a caller sends after the others.
func (s *KeyState) cutClosed(tokens []risk.TokenLookup) (open, closed []risk.TokenLookup) {
	end, oldest := len(tokens), min(s.keys[0].Epoch, s.keys[len(s.keys)-1].Epoch)
	for end > 1 && tokens[end-1].Epoch < oldest && tokens[0].Epoch >= oldest {
		end--
	}
	return tokens[:end:end], tokens[end:]
}
