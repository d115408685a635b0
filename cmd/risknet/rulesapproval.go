package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
)

// verifyKeysToActivate returns an error if the user has too few keys to activate a new rule set.
// Call it before publishing, or the set would be published and then fail to activate.
func verifyKeysToActivate(cmd *cobra.Command, c *client.Client, signer *client.Author, ruleSetText []byte) error {
	if cli.WritesDraft(cmd) {
		return nil
	}
	network, err := c.Network(cmd.Context())
	if err != nil {
		return err
	}
	keyCount := len(signer.KeyIDs())
	if network.Protocol < firstProtocolWithApproval || keyCount >= int(network.Threshold) {
		return nil
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil || explain.WasInForce(sets, ruleSetText) {
		return err
	}
	return problem.Errorf("activate: a new rule set must be signed with %d hub keys, but you are using only %d; nothing was published. Add --draft FILE so that another key holder can sign", network.Threshold, keyCount)
}
