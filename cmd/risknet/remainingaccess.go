package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"
)

// noteRemainingAccess prints the commands that end a suspended institution's access. The suspension
// alone cannot end it, because other members' nodes do not know the institution's reporting id.
func noteRemainingAccess(cmd *cobra.Command, institution *member) {
	note(cmd, "%s can still check and export listings at other institutions' nodes, "+
		"which cannot know its stage", institution)
	note(cmd, "only revoking its certificates and removing its nodes closes everything; when you are sure, run:")
	note(cmd, "  %s", fmt.Sprintf("risknet ca revoke --institution %s --reason left", cmp.Or(institution.name, "NAME")))
	for _, node := range institution.nodes {
		note(cmd, "  %s", "risknet cluster remove --node "+node)
	}
	if institution.name == "" {
		note(cmd, "  %s", "risknet cluster remove --node NODE")
		note(cmd, "openings.txt does not name the institution; find NAME and each NODE with risknet cluster status")
	}
}
