package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

// noteRemainingAccess prints the commands that end a suspended institution's access. The suspension
// alone cannot end it, because other members' nodes do not know the institution's reporting id.
func noteRemainingAccess(cmd *cobra.Command, institution *shared.Member) {
	cli.Note(cmd, "%s can still check and export listings at other institutions' nodes, "+
		"which cannot know its stage", institution)
	cli.Note(cmd, "only revoking its certificates and removing its nodes closes everything; when you are sure, run:")
	cli.Note(cmd, "  %s", fmt.Sprintf("risknet ca revoke --institution %s --reason left", cmp.Or(institution.Name, "NAME")))
	for _, node := range institution.Nodes {
		cli.Note(cmd, "  %s", "risknet cluster remove --node "+node)
	}
	if institution.Name == "" {
		cli.Note(cmd, "  %s", "risknet cluster remove --node NODE")
		cli.Note(cmd, "openings.txt does not name the institution; find NAME and each NODE with risknet cluster status")
	}
}
