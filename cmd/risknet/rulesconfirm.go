package main

import (
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

// confirmRules asks the user to confirm a change to the active or staged rule set, unless yes is
// true. It then rereads both sets, and fails if another operator changed one of them while the
// prompt was open.
func confirmRules(cmd *cobra.Command, c *client.Client, shown *apiv1.RuleSetsResponse, yes bool, question string) error {
	if yes {
		return nil
	}
	if err := cli.Confirm(cmd, false, "%s", question); err != nil {
		return err
	}
	current, err := c.RuleSets(cmd.Context())
	if err != nil {
		return err
	}
	// MayStop caps the extra share of payments that a new set may stop.
	if current.Active != shown.Active || current.ActiveSinceMs != shown.ActiveSinceMs || current.MayStop != shown.MayStop || !proto.Equal(current.Staged, shown.Staged) {
		return problem.Errorf("rules: the active or staged rule set changed while the prompt was open, so nothing was sent; see risknet rules history, then run the command again")
	}
	return nil
}
