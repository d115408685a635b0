package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// cosigningAuditorKeys returns the auditor's keys that have to sign a decision about a complaint. For other
// commands it returns none. It also returns none if keys of the hub sign instead: because --cosigner names keys
// of the hub, because the draft is kept on the hub's node, or because there is no live auditor.
func cosigningAuditorKeys(cmd *cobra.Command, c *client.Client) ([]risk.Signer, error) {
	if cmd.Name() != "decide" {
		return nil, nil
	}
	list, err := c.Institutions(cmd.Context())
	if err != nil {
		return nil, err
	}
	keys, err := client.AuditorKeys(list, wallclock.Now())
	if err != nil {
		return nil, err
	}
	texts, _ := cmd.Flags().GetStringArray("cosigner")
	var namedKeys []risk.ID
	for _, text := range texts {
		id, err := parseKeyID(text)
		if err != nil {
			return nil, err
		}
		namedKeys = append(namedKeys, id)
	}
	chosenKeys := slices.DeleteFunc(slices.Clone(keys), func(s risk.Signer) bool { return len(namedKeys) > 0 && !slices.Contains(namedKeys, s.Key) })
	file, _ := cmd.Flags().GetString("draft")
	switch {
	case len(chosenKeys) == 0 || len(namedKeys) > len(chosenKeys) || len(namedKeys) == 0 && isOnNode(file):
		return nil, nil // the cosigners are keys of the hub
	case isOnNode(file):
		return nil, usagef("draft: the hub's node shows drafts only to holders of its keys, and not to an auditor; name a file, and hand it over")
	case len(namedKeys) == 0 && len(chosenKeys) > 1:
		var ids []risk.ID
		for _, s := range chosenKeys {
			ids = append(ids, s.Key)
		}
		return nil, usagef("cosigner: name the auditor's key that signs, of %s", strings.Join(idTexts(ids), ", "))
	}
	return chosenKeys, nil
}
