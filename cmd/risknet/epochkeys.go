package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// findTokenKey returns the key that hashes identifiers during an epoch. If there are several, it
// returns the last, as nodes do.
func findTokenKey(keys []node.TokenKey, epoch risk.Epoch) (key node.TokenKey, found bool) {
	for _, k := range keys {
		if k.Epoch == epoch {
			key, found = k, true
		}
	}
	return key, found
}

// verifyNodeKeys returns an error unless every running node has the epoch's key for hashing
// identifiers. commitment is the hash of the correct key. Nodes that do not answer cause only a
// warning.
func verifyNodeKeys(cmd *cobra.Command, epoch risk.Epoch, commitment risk.Hash) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		network, err := c.Network(cmd.Context())
		if err == nil {
			err = explain.VerifyEpochCanOpen(network, epoch)
		}
		if err != nil {
			return err
		}
		nodes, err := c.Status(cmd.Context())
		if err != nil {
			return err
		}
		for _, n := range nodes {
			switch _, hasCommitment := explain.EpochCommitment(n, epoch); {
			case n.Role == "down":
				cli.Note(cmd, "%s is down and could not be checked; it will not start without the key for epoch %d", n.Name, epoch)
			case !hasCommitment && slices.Contains(n.TokenEpochs, uint32(epoch)):
				cli.Note(cmd, "%s runs an older release, so its key for epoch %d cannot be verified; check that the line for that epoch in its token_keys file matches yours", n.Name, epoch)
			}
		}
		return explain.VerifyNodesHaveKey(nodes, epoch, commitment)
	})
}
