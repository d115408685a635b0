package audit

import (
	"crypto/ed25519"
	"fmt"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// hub is what the network's id and the hub's own signed commands say about its keys.
type hub struct {
	founding *risk.FoundNetwork
	id       risk.ID
	network  risk.Hash
	keys     map[risk.ID]risk.PublicKey
}

// verifyHubKeys follows the hub's keys from the founding command on. A key that was retired
// later stays good for what it signed before, so retirements are not asked for.
func verifyHubKeys(chain []SignedHeader, network risk.Hash) (*hub, error) {
	if len(chain) == 0 {
		return nil, problem.Errorf("keys: the founding command is missing")
	}
	if risk.CommandID(chain[0].Header) != network {
		return nil, problem.Errorf("keys[0]: is not the command that created this network")
	}
	command, err := risk.DecodeCommand(chain[0].Header)
	if err != nil {
		return nil, fmt.Errorf("keys[0]: %w", err)
	}
	founding, ok := command.Params.(*risk.FoundNetwork)
	if !ok {
		return nil, problem.Errorf("keys[0]: does not create a network")
	}
	h := &hub{founding: founding, id: command.Author, network: network, keys: map[risk.ID]risk.PublicKey{}}
	for _, key := range founding.HubKeys {
		h.keys[key.ID()] = key
	}
	for i, signed := range chain[1:] {
		command, err := h.signed(signed, int(founding.Threshold))
		if err != nil {
			return nil, fmt.Errorf("keys[%d]: %w", i+1, err)
		}
		added, ok := command.Params.(*risk.AddKey)
		if !ok || added.Reporter != h.id {
			return nil, problem.Errorf("keys[%d]: does not add a hub key", i+1)
		}
		h.keys[added.Key.ID()] = added.Key
	}
	return h, nil
}

// signed verifies a command of the hub that at least so many of its keys signed.
func (h *hub) signed(s SignedHeader, least int) (*risk.Command, error) {
	command, err := risk.DecodeCommand(s.Header)
	if err != nil {
		return nil, err
	}
	if command.Network != h.network || command.Author != h.id {
		return nil, problem.Errorf("is not a command from this network's hub")
	}
	if len(s.Signatures) != len(command.Signers) {
		return nil, problem.Errorf("has %d signatures for %d signers", len(s.Signatures), len(command.Signers))
	}
	good := 0
	for i, signer := range command.Signers {
		key, known := h.keys[signer.Key]
		if !known || signer.Reporter != h.id {
			continue
		}
		if !ed25519.Verify(key.Bytes[:], risk.SigningBytes(s.Header), s.Signatures[i]) {
			return nil, problem.Errorf("the signature of key %s does not verify", signer.Key)
		}
		good++
	}
	if good < least {
		return nil, problem.Errorf("is signed by %d hub keys, but needs %d", good, least)
	}
	return command, nil
}
