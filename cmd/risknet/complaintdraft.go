package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// cosigningAuditorKeys returns the auditor keys that must add their signature to a saved
// `complaint decide` command, called a draft. For any other command, it returns nil.
//
// The hub, which administers the network, can cosign with a second key of its own. The result is
// then nil too. That happens in three cases:
//   - --cosigner selects a hub key.
//   - --cosigner is not given, and the draft is stored on the hub's node.
//   - There is no active auditor.
func cosigningAuditorKeys(cmd *cobra.Command, c *client.Client) ([]risk.Signer, error) {
	if cmd.Name() != "decide" {
		return nil, nil
	}
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(institutions, wallclock.Now())
	if err != nil {
		return nil, err
	}
	cosignerArgs, _ := cmd.Flags().GetStringArray("cosigner")
	var requestedKeys []risk.ID
	for _, text := range cosignerArgs {
		id, err := parseKeyID(text)
		if err != nil {
			return nil, err
		}
		requestedKeys = append(requestedKeys, id)
	}
	chosenKeys := slices.DeleteFunc(slices.Clone(keys), func(s risk.Signer) bool { return len(requestedKeys) > 0 && !slices.Contains(requestedKeys, s.Key) })
	file, _ := cmd.Flags().GetString("draft")
	switch {
	case len(chosenKeys) == 0 || len(requestedKeys) > len(chosenKeys) || len(requestedKeys) == 0 && isNodeDraft(file):
		return nil, nil // the cosigners are keys of the hub
	case isNodeDraft(file):
		return nil, usagef("draft: auditors cannot read drafts on the hub's node, because that requires a hub key; save the draft to a file and send it to the auditor")
	case len(requestedKeys) == 0 && len(chosenKeys) > 1:
		var ids []risk.ID
		for _, s := range chosenKeys {
			ids = append(ids, s.Key)
		}
		return nil, usagef("cosigner: use --cosigner to choose one of these auditor keys: %s", strings.Join(idTexts(ids), ", "))
	}
	return chosenKeys, nil
}
